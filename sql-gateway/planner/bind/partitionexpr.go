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

// PartitionExpr is the bound expression whose value determines the partition of a row.
type PartitionExpr struct {
	*RowExpr
	*logical.PartitionFunction
}

// PartitionFunction binds the partitioning expression of a table. The result is cached for each version of the table. It is nil if
// the table is not partitioned, or is partitioned by columns.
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
	e, err := c.definition(t, t.Partitioning.Function, "", "partition function")
	if err != nil {
		return nil, err
	}
	out := &PartitionExpr{PartitionFunction: &logical.PartitionFunction{Typed: e}}
	for _, off := range t.PartitionColumns() {
		out.Cols = append(out.Cols, r.Cols[off])
	}
	out.RowExpr, err = r.rowExpr(e)
	return out, err
}

// SelectPartitions reports, for each partition of t, whether a PARTITION clause names it. It returns nil if names is empty.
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
			if err := t.Partitioning.RefuseSubpartition(name.O); err != nil {
				return nil, err
			}
			return nil, sqlerr.New(mysql.ErrUnknownPartition, name.O, t.Name)
		}
		out[at] = true
	}
	return out, nil
}

// bindPartitions sets the selected partitions and the partitioning expression of a scan.
func (b *builder) bindPartitions(s *logical.Scan, names []ast.CIStr) (err error) {
	if s.Partitions, err = SelectPartitions(s.Table, names); err != nil || s.Table.Partitioning == nil {
		return err
	}
	if len(names) > 0 {
		if text := s.Table.PlacementWarning(); text != "" {
			b.warn(mysql.ErrNotSupportedYet, text)
		}
	}
	f, err := PartitionFunction(s.Table)
	if f != nil {
		s.PartitionFunction = f.PartitionFunction
	}
	return err
}

// physicalID returns a new scan column for the ID of the partition that holds the row.
func (b *builder) physicalID() *scalar.Column { return b.NewColumn(scalar.IntType(), "_tidb_tid") }
