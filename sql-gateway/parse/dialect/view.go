package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func init() { extend(statement("alter view|algorithm|definer|sql", parseAlterView)) }

// AlterViewStmt is ALTER VIEW. It is equivalent to CREATE OR REPLACE VIEW, except that the view must exist.
type AlterViewStmt struct{ *ast.CreateViewStmt }

// parseAlterView parses ALTER [ALGORITHM ...] [DEFINER ...] [SQL SECURITY ...] VIEW.
func parseAlterView(s *source) ast.StmtNode {
	return &AlterViewStmt{parseAs[*ast.CreateViewStmt](s, "CREATE OR REPLACE "+s.Word(1))}
}

// checkOption rewrites WITH CHECK OPTION to the equivalent WITH CASCADED CHECK OPTION.
func (r *rewriter) checkOption(i int) { r.insert(i+1, "CASCADED ") }

// CheckOption returns the check option at the end of a CREATE VIEW text: "LOCAL", "CASCADED", or "" if there is none. The AST
// cannot be used for this, because the parser reports a missing option as CASCADED.
func CheckOption(text string, mode mysql.SQLMode) string {
	switch {
	case syntax.HasWords(text, mode, "local", "check", "option"):
		return "LOCAL"
	case syntax.HasWords(text, mode, "check", "option"):
		return "CASCADED"
	}
	return ""
}

// conditionalView removes the condition from CREATE VIEW IF NOT EXISTS, see IfViewNotExists. It cannot be combined with OR REPLACE.
func (r *rewriter) conditionalView(i int) {
	if r.Word(0) == "create" && r.Word(1) != "or" {
		r.set(i+1, i+4, "")
	}
}

// IfViewNotExists reports whether a CREATE VIEW text has IF NOT EXISTS, for which the AST has no field.
func IfViewNotExists(text string, mode mysql.SQLMode) bool {
	return syntax.HasWords(text, mode, "view", "if", "not", "exists")
}
