package bind

import (
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// PartitionExpr is the function whose value decides about the partition of a row.
type PartitionExpr struct {
	*RowExpr
	*logical.PartitionFunction
}

// PartitionFunction types the partitioning function of a table, once for each of its versions; nil: columns decide.
func PartitionFunction(t *schema.Table) (*PartitionExpr, error) {
	if t.Partitioning == nil || t.Partitioning.Function == "" {
		return nil, nil
	}
	type result struct {
		expr *PartitionExpr
		err  error
	}
	r := t.Partitioning.Memo(func() any {
		expr, err := typePartitionFunction(t)
		return result{expr, err}
	}).(result)
	return r.expr, r.err
}

func typePartitionFunction(t *schema.Table) (*PartitionExpr, error) {
	ctx := definitionContext(new(definitionVars))
	ctx.Expr.Location = time.UTC
	r := new(RowExprs)
	var c *clause
	c, r.Cols = rowClause(newBuilder(ctx), tableFields(t), nil)
	e, err := c.definition(t.Partitioning.Function, "", "partition function")
	if err != nil {
		return nil, err
	}
	out := &PartitionExpr{PartitionFunction: &logical.PartitionFunction{Typed: e}}
	for _, off := range t.PartitionColumns() {
		out.Cols = append(out.Cols, r.Cols[off])
	}
	out.RowExpr, err = r.over(e)
	return out, err
}

// SelectPartitions marks the partitions that a PARTITION clause names.
func SelectPartitions(t *schema.Table, names []ast.CIStr) ([]bool, error) {
	if len(names) == 0 {
		return nil, nil
	}
	if t.Partitioning == nil {
		return nil, sqlerr.New(mysql.ErrPartitionClauseOnNonpartitioned)
	}
	out := make([]bool, len(t.Partitioning.Partitions))
	for _, name := range names {
		at := t.Partitioning.Find(name.O)
		if at < 0 {
			return nil, sqlerr.New(mysql.ErrUnknownPartition, name.O, t.Name)
		}
		out[at] = true
	}
	return out, nil
}

// partitions enters what a scan has to know of its table's partitions.
func (b *builder) partitions(s *logical.Scan, names []ast.CIStr) (err error) {
	if s.Partitions, err = SelectPartitions(s.Table, names); err != nil || s.Table.Partitioning == nil {
		return err
	}
	f, err := PartitionFunction(s.Table)
	if f != nil {
		s.PartitionFunction = f.PartitionFunction
	}
	return err
}

// physicalID is the column of a scan that tells the partition of a row.
func (b *builder) physicalID() *scalar.Column { return b.NewColumn(scalar.IntType(), "_tidb_tid") }
