package ddl

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// foldPartitionValues replaces the expressions in partition definitions, such as TO_DAYS('2026-01-01'), with their constant values.
// temporary says that the table is one.
func (s *Statement) foldPartitionValues(temporary bool) error {
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		if stmt.Partition == nil {
			return nil
		}
		if stmt.TemporaryKeyword != ast.TemporaryNone {
			return schema.NewError(mysql.ErrPartitionNoTemporary)
		}
		return s.foldDefinitions(stmt.Partition.Definitions)
	case *ast.AlterTableStmt:
		for _, spec := range stmt.Specs {
			if err := s.foldDefinitions(spec.PartDefinitions); err != nil {
				return err
			}
			if spec.Partition != nil {
				if temporary {
					return schema.NewError(mysql.ErrPartitionNoTemporary)
				}
				if err := s.foldDefinitions(spec.Partition.Definitions); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (s *Statement) foldDefinitions(defs []*ast.PartitionDefinition) error {
	for _, def := range defs {
		var tuples [][]ast.ExprNode
		switch clause := def.Clause.(type) {
		case *ast.PartitionDefinitionClauseLessThan:
			tuples = [][]ast.ExprNode{clause.Exprs}
		case *ast.PartitionDefinitionClauseIn:
			tuples = clause.Values
		}
		for _, tuple := range tuples {
			for i, x := range tuple {
				var err error
				if tuple[i], err = s.foldConstant(x); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// foldConstant evaluates x and returns it as a literal. Literals, MAXVALUE and DEFAULT are returned unchanged.
func (s *Statement) foldConstant(x ast.ExprNode) (ast.ExprNode, error) {
	switch x := x.(type) {
	case *driver.ValueExpr, *ast.MaxValueExpr, *ast.DefaultExpr:
		return x, nil
	case *ast.ParenthesesExpr:
		return s.foldConstant(x.Expr)
	case *ast.ColumnNameExpr:
		return nil, schema.NewError(mysql.ErrBadField, x.Name.Name.O, "partition function")
	}
	v, ft, err := s.Eval(x)
	if err != nil {
		return nil, err
	}
	switch v.Kind() {
	case datum.Null:
		return ast.NewValueExpr(nil, "", ""), nil
	case datum.Int64:
		return ast.NewValueExpr(v.Int64(), "", ""), nil
	case datum.Uint64:
		return ast.NewValueExpr(v.Uint64(), "", ""), nil
	default:
		return ast.NewValueExpr(string(v.AppendText(nil, ft)), "", ""), nil
	}
}
