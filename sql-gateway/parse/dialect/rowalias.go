package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// RowAlias is the alias in INSERT ... VALUES (...) AS name (columns), by which ON DUPLICATE KEY UPDATE refers to the new row. It is
// the second table of the statement.
type RowAlias struct {
	tableNode
	Name    ast.CIStr
	Columns []ast.CIStr
}

// Accept implements ast.Node.
func (n *RowAlias) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// Restore implements ast.Node.
func (*RowAlias) Restore(*format.RestoreCtx) error { return errNotPrintable }

// RowAliasOf returns the row alias of an INSERT, or nil.
func RowAliasOf(stmt *ast.InsertStmt) *RowAlias {
	alias, _ := stmt.Table.TableRefs.Right.(*RowAlias)
	return alias
}

// rowAlias removes a row alias from the text. A fixup adds its node.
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
		astutil.Each(stmt, func(insert *ast.InsertStmt) {
			insert.Table.TableRefs.Right = &RowAlias{Name: ast.NewCIStr(name), Columns: columns}
		})
		return stmt
	})
}
