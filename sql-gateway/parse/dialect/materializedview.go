package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

func init() {
	extend(
		statement("create materialized|or|definer|sql", parseCreateMaterializedView),
		statement("drop materialized view", parseDropMaterializedView),
		statement("refresh materialized view", parseRefreshView),
		show("create materialized view", ShowCreateMaterializedView, func(s *source, stmt *ast.ShowStmt) {
			stmt.Table = s.programName()
		}),
	)
}

// DropMaterializedViewStmt is DROP MATERIALIZED VIEW.
type DropMaterializedViewStmt struct{ *ast.DropTableStmt }

// RefreshViewStmt is REFRESH MATERIALIZED VIEW name [COMPLETE].
type RefreshViewStmt struct {
	ddlNode
	View     *ast.TableName
	Complete bool
}

// Accept implements ast.Node.
func (n *RefreshViewStmt) Accept(v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n *RefreshViewStmt) bool { return acceptChild(&n.View, v) })
}

func parseCreateMaterializedView(s *source) ast.StmtNode {
	for i := 1; i < len(s.Tokens) && s.Word(i) != "as"; i++ {
		if s.Match(i, "materialized view") {
			s.set(i, i+1, " ")
			s.Pos = 1
			if stmt := parseAs[*CreateViewStmt](s, "CREATE"); stmt != nil {
				stmt.Materialized = true
				return stmt
			}
			break
		}
	}
	return nil
}

func parseDropMaterializedView(s *source) ast.StmtNode {
	return &DropMaterializedViewStmt{parseAs[*ast.DropTableStmt](s, "DROP VIEW")}
}

func parseRefreshView(s *source) ast.StmtNode {
	name := s.programName()
	return &RefreshViewStmt{View: name, Complete: s.Accept("complete")}
}
