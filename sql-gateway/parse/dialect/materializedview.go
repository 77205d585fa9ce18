package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

func init() {
	extend(
		statement("create materialized|or|algorithm|definer|sql", parseCreateMaterializedView),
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
		if s.Match(i, "materialized view|(") && s.Word(i-1) != "view" {
			s.Pos = i + 1
			settings := s.viewSettings()
			if !s.Is("view") {
				break
			}
			s.set(i, s.Pos, " ")
			s.Pos = 1
			if stmt := parseAs[*CreateViewStmt](s, "CREATE"); stmt != nil {
				stmt.Materialized, stmt.Settings = true, settings
				return stmt
			}
			break
		}
	}
	return nil
}

// viewSettings parses an optional list (name = 'value', ...).
func (s *source) viewSettings() map[string]string {
	if !s.Accept("(") {
		return nil
	}
	settings := map[string]string{}
	for more := true; more; more = s.Accept(",") {
		name := strings.ToLower(s.Identifier())
		s.Expect("=")
		settings[name] = s.StringValue()
	}
	s.Expect(")")
	return settings
}

func parseDropMaterializedView(s *source) ast.StmtNode {
	return &DropMaterializedViewStmt{parseAs[*ast.DropTableStmt](s, "DROP VIEW")}
}

func parseRefreshView(s *source) ast.StmtNode {
	name := s.programName()
	return &RefreshViewStmt{View: name, Complete: s.Accept("complete")}
}
