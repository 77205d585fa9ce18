package planner

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// PartitionFunction binds the partitioning expression of a table. See bind.PartitionFunction.
func PartitionFunction(t *schema.Table) (*RowExpr, error) {
	f, err := bind.PartitionFunction(t)
	if f == nil {
		return nil, err
	}
	return f.RowExpr, err
}

// SelectPartitions reports, for each partition of t, whether a PARTITION clause names it. It returns nil if names is empty.
func SelectPartitions(t *schema.Table, names []ast.CIStr) ([]bool, error) {
	return bind.SelectPartitions(t, names)
}
