package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// rowAlias removes the row alias from INSERT ... VALUES (...) AS name (columns). ON DUPLICATE KEY UPDATE uses that alias to refer
// to the new row. A fixup stores it as the alias of the target table, which otherwise has none.
func (r *rewriter) rowAlias(i int) {
	first := 0
	if w := r.at(0); w == "explain" || w == "describe" || w == "desc" {
		first = 1
	}
	if r.at(first) != "insert" || r.tokens[i].Depth > 0 || !r.followsRows(i) {
		return
	}
	name, ok := r.identifier(i + 1)
	if !ok {
		return
	}
	end := i + 2
	var columns []ast.CIStr
	if r.at(end) == "(" {
		for end++; ; end += 2 {
			column, ok := r.identifier(end)
			if !ok {
				return
			}
			columns = append(columns, ast.NewCIStr(column))
			if r.at(end+1) != "," {
				break
			}
		}
		if end += 2; r.at(end-1) != ")" {
			return
		}
	}
	if next := r.at(end); r.kind(end) != syntax.End && next != ";" && next != "on" {
		return
	}
	r.replace(r.tokens[i].From, r.tokens[end-1].To(), "")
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

// followsRows reports whether token i follows the VALUES or SET clause of an INSERT, with no SELECT or ON before it.
func (r *rewriter) followsRows(i int) bool {
	rows := false
	for _, t := range r.tokens[:i] {
		if t.Depth > 0 {
			continue
		}
		switch t.Word {
		case "values", "value", "set":
			rows = true
		case "select", "on":
			return false
		}
	}
	return rows
}
