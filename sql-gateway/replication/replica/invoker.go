package replica

import (
	"cmp"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// accountName quotes an account. MariaDB's roles have no host.
func accountName(user, host string) string {
	if user == "" && host == "" {
		return ""
	}
	return sqlquote.Identifier(user) + "@" + sqlquote.Identifier(cmp.Or(host, "%"))
}

// withInvoker names the account invoker wherever a statement refers to the user who has run it: in the definer of a view or stored
// program, and in account statements. Otherwise that would be the channel's own session. ok is false if invoker is needed
// and empty.
func withInvoker(text string, mode mysql.SQLMode, invoker string) (_ string, ok bool) {
	parts := syntax.Parts(text, mode)
	if scopeOf(parts, "any").kind == serverScope {
		return replaceCurrentUser(text, parts, invoker)
	}
	w := newWords(parts, "")
	verb := w.Next()
	w.Skip("or|replace|algorithm|=|undefined|merge|temptable")
	switch {
	case verb != "create" && verb != "alter":
	case w.Is("definer"):
		const longest = 5 // DEFINER = CURRENT_USER ( )
		return replaceCurrentUser(text, w.Rest()[:min(len(w.Rest()), longest)], invoker)
	case w.Is("event"), verb == "create" && w.Is("sql|view|trigger|procedure|function"): // ALTER VIEW keeps the definer
		if invoker == "" {
			return text, verb == "create" // sources add the definer to CREATE, unless they run without accounts
		}
		return text[:w.Peek(0).From] + "DEFINER=" + invoker + " " + text[w.Peek(0).From:], true
	}
	return text, true
}

// replaceCurrentUser replaces CURRENT_USER and CURRENT_ROLE among the tokens parts of text.
func replaceCurrentUser(text string, parts syntax.Tokens, invoker string) (_ string, ok bool) {
	for i, p := range slices.Backward(parts) {
		call := parts.Match(i+1, "( )")
		if p.Word != "current_user" && p.Word != "current_role" && (p.Word != "user" || !call) {
			continue
		}
		if invoker == "" {
			return text, false
		}
		end := p.To()
		if call {
			end = parts[i+2].To()
		}
		text = text[:p.From] + invoker + text[end:]
	}
	return text, true
}
