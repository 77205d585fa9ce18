package rewrite

import (
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// countType returns the type of COUNT and ROW_NUMBER results.
func countType() *tipb.FieldType {
	return scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0)
}

// exprChain builds a nested expression with one error check at the end. After the first error, which it stores in err, its methods
// return nil.
type exprChain struct {
	*Rewriter
	err error
}

func (c *exprChain) try(make func() (*scalar.Expr, error)) (e *scalar.Expr) {
	if c.err == nil {
		e, c.err = make()
	}
	return e
}

func (c *exprChain) arithmetic(op opcode.Op, x, y *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Arithmetic(op, x, y) })
}

func (c *exprChain) asReal(e *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.As(e, scalar.EvalReal) })
}

func (c *exprChain) call(name string, args ...*scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Function(name, args) })
}

func (c *exprChain) compare(op scalar.CmpOp, x, y *scalar.Expr) *scalar.Expr {
	return c.try(func() (*scalar.Expr, error) { return c.Compare(op, x, y) })
}
