package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// AlterViewStmt is ALTER VIEW. It is equivalent to CREATE OR REPLACE VIEW, except that the view must exist.
type AlterViewStmt struct{ *ast.CreateViewStmt }

// parseAlterView parses ALTER [ALGORITHM ...] [DEFINER ...] [SQL SECURITY ...] VIEW.
func parseAlterView(s *source, parse Parser) (ast.StmtNode, error) {
	if !slices.ContainsFunc(s.tokens, func(t syntax.Part) bool { return t.Word == "view" }) {
		return nil, nil
	}
	stmt, err := parse.one("CREATE OR REPLACE " + s.text[s.tokens[1].From:])
	if create, ok := stmt.(*ast.CreateViewStmt); ok && err == nil {
		return &AlterViewStmt{create}, nil
	}
	return nil, err
}

// checkOption rewrites WITH CHECK OPTION to the equivalent WITH CASCADED CHECK OPTION.
func (r *rewriter) checkOption(i int) {
	if r.at(i-1) == "with" && r.at(i+1) == "option" {
		r.replace(r.tokens[i].From, r.tokens[i].From, "CASCADED ")
	}
}

// CheckOption returns the check option at the end of a CREATE VIEW text: "LOCAL", "CASCADED", or "" if there is none. The AST
// cannot be used for this, because the parser reports a missing option as CASCADED.
func CheckOption(text string, mode mysql.SQLMode) string {
	r := &rewriter{text: text, tokens: syntax.Parts(text, mode)}
	end := len(r.tokens)
	for end > 0 && r.at(end-1) == ";" {
		end--
	}
	switch {
	case r.at(end-1) != "option" || r.at(end-2) != "check":
		return ""
	case r.at(end-3) == "local":
		return "LOCAL"
	}
	return "CASCADED"
}

// conditionalView removes the condition from CREATE VIEW IF NOT EXISTS, see IfViewNotExists. It cannot be combined with OR REPLACE.
func (r *rewriter) conditionalView(i int) {
	if r.isConditionalView(i) {
		r.replace(r.tokens[i+1].From, r.tokens[i+3].To(), "")
	}
}

func (r *rewriter) isConditionalView(i int) bool {
	return r.at(0) == "create" && r.at(1) != "or" && r.at(i) == "view" &&
		r.at(i+1) == "if" && r.at(i+2) == "not" && r.at(i+3) == "exists"
}

// IfViewNotExists reports whether a CREATE VIEW text has IF NOT EXISTS, for which the AST has no field.
func IfViewNotExists(text string, mode mysql.SQLMode) bool {
	r := &rewriter{text: text, tokens: syntax.Parts(text, mode)}
	return r.isConditionalView(slices.IndexFunc(r.tokens, func(t syntax.Part) bool { return t.Word == "if" }) - 1)
}
