package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const vecDistance = "vec_distance"

// vecDistance builds MariaDB's VEC_DISTANCE(a, b), which has the distance of the first vector index on one of its arguments.
func (c *clause) vecDistance(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	if len(n.Args) != 2 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, vecDistance)
	}
	args, err := c.buildAll(n.Args)
	if err != nil {
		return nil, err
	}
	for _, arg := range n.Args {
		name, ok := arg.(*ast.ColumnNameExpr)
		if !ok {
			continue
		}
		src, offset, err := c.tableColumn(name.Name)
		if err != nil || src == nil { // a variable, or a column of a derived table
			continue
		}
		for _, ix := range src.table.Vectors {
			if ix.Column == offset {
				return c.b.Function("distance", append(args, c.b.TextConst(ix.Distance)))
			}
		}
	}
	return nil, sqlerr.New(mysql.ErrWrongArguments, vecDistance+": want a column that has a vector index")
}

// sortKey matches ORDER BY items with the select list. It does not read the vector of a search, so that one plan serves all
// vectors.
func sortKey(e *scalar.Expr) string {
	if slices.ContainsFunc(e.Args, func(a *scalar.Expr) bool { return column.IsVector(a.Type) }) && !e.IsVolatile() {
		return e.Identity()
	}
	return e.Key()
}
