package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func init() { extend(statement("alter view|algorithm|definer|sql", parseAlterView)) }

// CreateViewStmt is CREATE [MATERIALIZED] VIEW or ALTER VIEW.
type CreateViewStmt struct {
	*ast.CreateViewStmt
	// Alters is set for ALTER VIEW, which is CREATE OR REPLACE VIEW for a view that must exist.
	Alters, Materialized, IfNotExists bool
	// KeepsDefiner and KeepsSecurity are set for an ALTER VIEW without that clause, for which the parser reports a default.
	KeepsDefiner, KeepsSecurity bool
	// Settings are the system variables in MATERIALIZED (name = 'value', ...) VIEW.
	Settings map[string]string
	// CheckOption is "LOCAL", "CASCADED" or "".
	CheckOption string
}

// parseAlterView parses ALTER [ALGORITHM ...] [DEFINER ...] [SQL SECURITY ...] VIEW.
func parseAlterView(s *source) ast.StmtNode {
	stmt := parseAs[*CreateViewStmt](s, "CREATE OR REPLACE "+s.Word(1))
	if stmt != nil {
		stmt.Alters, stmt.KeepsSecurity = true, !s.Has("sql security")
		stmt.KeepsDefiner = s.Word(1) != "definer" && (s.Word(1) != "algorithm" || s.Word(4) != "definer")
	}
	return stmt
}

// checkOption rewrites WITH CHECK OPTION to the equivalent WITH CASCADED CHECK OPTION.
func (r *rewriter) checkOption(i int) { r.insert(i+1, "CASCADED ") }

// checkOptionOf finds the check option in the text of CREATE VIEW, because the parser reports a missing one as CASCADED.
func checkOptionOf(text syntax.Tokens) string {
	if at := text.NextOf(0, "local|cascaded check option"); text.Match(at, "local|cascaded") {
		return strings.ToUpper(text.Word(at))
	}
	return ""
}

// conditionalView removes the condition from CREATE VIEW IF NOT EXISTS. It cannot be combined with OR REPLACE.
func (r *rewriter) conditionalView(i int) {
	if r.Word(0) == "create" && r.Word(1) != "or" {
		r.set(i+1, i+4, "")
		r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
			if view, ok := stmt.(*CreateViewStmt); ok {
				view.IfNotExists = true
			}
			return stmt
		})
	}
}
