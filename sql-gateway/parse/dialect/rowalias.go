package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// rowAlias takes AS name (columns) from behind the rows of an INSERT, for which ON DUPLICATE KEY UPDATE reads the new row by this name. The
// statement keeps it as the alias of its table, which has none otherwise.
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
	r.meant = append(r.meant, func(stmt ast.StmtNode) ast.StmtNode {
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

// followsRows reports whether token i is behind VALUES or SET, and not in a query.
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
