package rewrite

import (
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// countType is that of counts and numbers of rows.
func countType() *tipb.FieldType {
	return scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0)
}

// calculation makes an expression of several steps, up to the first error.
type calculation struct {
	*Rewriter
	err error
}

func (c *calculation) try(make func() (*scalar.Expr, error)) (e *scalar.Expr) {
	if c.err == nil {
		e, c.err = make()
	}
	return e
}

func (c *calculation) do(op opcode.Op, x, y *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Arithmetic(op, x, y) })
}

func (c *calculation) real(e *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.As(e, scalar.EvalReal) })
}

func (c *calculation) call(name string, args ...*scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Function(name, args) })
}

func (c *calculation) compare(op scalar.CmpOp, x, y *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Compare(op, x, y) })
}
