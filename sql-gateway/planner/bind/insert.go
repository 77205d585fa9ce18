package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// InsertSource binds the query of an INSERT ... SELECT. Columns that its ON DUPLICATE KEY UPDATE names, and that the query's FROM clause
// has, stand in the output behind the query's own columns, in the order of source. Only a plain or DISTINCT SELECT
// has them: a row of a group or of a set operation has no row of a table to take them from.
func InsertSource(ctx *Context, stmt *ast.InsertStmt) (_ *Bound, source []logical.Field, err error) {
	rows, err := settle(ctx, stmt.Select, func(b *builder) (*Bound, error) {
		b.sharing, b.named = true, namedColumns(stmt.OnDuplicate)
		r, err := b.query(stmt.Select, nil, nil)
		if err != nil {
			return nil, err
		}
		source = b.source
		return b.bound(r), nil
	})
	return rows, source, err
}

// sourceColumns are the columns of FROM that the statement around the outermost query names.
func (q *selectBuilder) sourceColumns() ([]*scalar.Expr, error) {
	if !q.outermost || q.group != nil {
		return nil, nil
	}
	var out []*scalar.Expr
	seen := map[*name]bool{}
	for _, cn := range q.b.named {
		n, err := q.scope.find(cn, "field list")
		if err != nil {
			return nil, err
		}
		if n == nil || seen[n] {
			continue
		}
		seen[n] = true
		out = append(out, scalar.Ref(n.col))
		q.b.source = append(q.b.source, logical.Field{Name: n.label, Table: n.tableLabel, DB: n.db, Type: n.col.Type})
	}
	return out, nil
}

// namedColumns are the columns that ON DUPLICATE KEY UPDATE reads, but for those in VALUES().
func namedColumns(list []*ast.Assignment) []*ast.ColumnName {
	f := new(assignedColumns)
	for _, a := range list {
		a.Expr.Accept(f)
	}
	return f.names
}

type assignedColumns struct{ names []*ast.ColumnName }

func (f *assignedColumns) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.ValuesExpr:
		return n, true
	case *ast.ColumnNameExpr:
		f.names = append(f.names, n.Name)
	}
	return n, false
}

func (f *assignedColumns) Leave(n ast.Node) (ast.Node, bool) { return n, true }
