package schema

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Quoting is how SHOW CREATE writes names.
type Quoting struct {
	// Double is set by ANSI_QUOTES. IfNeeded is set if sql_quote_show_create is off.
	Double, IfNeeded bool
}

// Apply rewrites the names in backquotes of a statement that is written in mode: the first n, or all if n is negative. As in MySQL,
// the expressions of a table keep theirs.
func (q Quoting) Apply(text string, mode mysql.SQLMode, n int) string {
	if q == (Quoting{}) {
		return text
	}
	parts := syntax.Parts(text, mode)
	isTable := parts.Match(1, "table") || parts.Match(1, "temporary table")
	var b strings.Builder
	end := 0
	for i := 0; i < len(parts) && n != 0; i++ {
		t := parts[i].Token
		if t.Kind == syntax.Variable { // the host of an account
			t = syntax.Token{Text: t.Text[1:], From: t.From + 1, Kind: syntax.Name}
		}
		switch {
		case isTable && t.Is("(") && parts[i].Depth > 0 && parts.Match(i-1, "as|check|default|("):
			i = max(i, parts.ClosingParen(i))
		case t.Kind == syntax.Name && strings.HasPrefix(t.Text, "`"):
			name, _ := t.Identifier()
			b.WriteString(text[end:t.From] + q.name(name))
			end, n = t.To(), n-1
		}
	}
	return b.String() + text[end:]
}

func (q Quoting) name(name string) string {
	_, isKeyword := reservedWords()[strings.ToUpper(name)]
	if t := syntax.Parts(name, 0); q.IfNeeded && !isKeyword && quoteIfNeeded(name) == name && t[0].Kind == syntax.Word &&
		name[0] != '_' && name[0] != '$' { // these could be introducers, or quotes
		return name
	}
	if q.Double {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return sqlquote.Identifier(name)
}
