package planner

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// PartitionFunction types the function that decides about the partition of a row, see bind.PartitionFunction.
func PartitionFunction(t *schema.Table) (*RowExpr, error) {
	f, err := bind.PartitionFunction(t)
	if f == nil {
		return nil, err
	}
	return f.RowExpr, err
}

// SelectPartitions marks the partitions that a PARTITION clause names.
func SelectPartitions(t *schema.Table, names []ast.CIStr) ([]bool, error) {
	return bind.SelectPartitions(t, names)
}
