package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// rowAlias removes the row alias from INSERT ... VALUES (...) AS name (columns). ON DUPLICATE KEY UPDATE uses that alias to refer
// to the new row. A fixup stores it as the alias of the target table, which otherwise has none.
func (r *rewriter) rowAlias(i int) {
	if !r.Match(0, "insert") && !r.Match(0, "explain|describe|desc insert") || r.Tokens[i].Depth > 0 {
		return
	}
	name, ok := r.At(i + 1).Identifier()
	columns, end := r.nameList(i + 2)
	if !ok || !r.Match(end, "on|;|$") || r.PreviousOf(i, "values|value|set") < 0 || r.PreviousOf(i, "select|on") >= 0 {
		return
	}
	r.set(i, end, "")
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		insert, _ := stmt.(*ast.InsertStmt)
		if explain, ok := stmt.(*ast.ExplainStmt); ok {
			insert, _ = explain.Stmt.(*ast.InsertStmt)
		}
		if insert != nil && insert.Table != nil && insert.Table.TableRefs != nil {
			if table, ok := insert.Table.TableRefs.Left.(*ast.TableSource); ok {
				table.AsName, table.ColumnNames = ast.NewCIStr(name), columns
			}
		}
		return stmt
	})
}
