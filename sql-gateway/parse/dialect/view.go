package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// AlterViewStmt is ALTER VIEW: a CREATE OR REPLACE VIEW of a view that there is.
type AlterViewStmt struct{ *ast.CreateViewStmt }

// alterView reads ALTER VIEW, and ALTER with what may stand in front of VIEW.
func alterView(s *source, parse Parser) (ast.StmtNode, error) {
	if !slices.ContainsFunc(s.tokens, func(t syntax.Part) bool { return t.Word == "view" }) {
		return nil, nil
	}
	stmt, err := parse.one("CREATE OR REPLACE " + s.text[s.tokens[1].From:])
	if create, ok := stmt.(*ast.CreateViewStmt); ok && err == nil {
		return &AlterViewStmt{create}, nil
	}
	return nil, err
}

// checkOption has WITH CHECK OPTION say what it means.
func (r *rewriter) checkOption(i int) {
	if r.at(i-1) == "with" && r.at(i+1) == "option" {
		r.replace(r.tokens[i].From, r.tokens[i].From, "CASCADED ")
	}
}

// CheckOption is the CHECK OPTION that the text of a CREATE VIEW ends with: LOCAL, CASCADED, or nothing, which the parser takes for CASCADED.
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
