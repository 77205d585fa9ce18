package console

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// sessionPast sums up the earlier statements of a script, for running a later one again in a new session.
type sessionPast struct {
	settings []string // USE and SET statements, which are repeated first
	lost     bool     // they left state that cannot be restored without repeating their effects
}

// Kinds of statements by their first words.
var (
	reading = []string{"select", "with", "table", "values", "show", "(", "explain", "describe", "desc"}
	// durable statements leave their effect in the cluster and not in the session.
	durable = []string{
		"insert", "replace", "update", "delete", "load", "import", "create", "alter", "drop", "rename", "truncate", "analyze",
		"grant", "revoke",
	}
	// sessionFunctions depend on earlier statements of the session.
	sessionFunctions = []string{"last_insert_id(", "row_count(", "found_rows("}
	// locking are the clauses and calls that take locks, which a read-only session does not refuse.
	locking = []string{"for update", "for share", "lock in share mode", "get_lock ("}
	// unsafeSettings mark a SET that reaches beyond the session, or controls transactions.
	unsafeSettings = []string{
		"global", "persist", "persist_only", "config", "password", "role", "transaction", "autocommit", "transaction_read_only",
		"tx_read_only",
	}
)

// wordsOf returns the words and operators of a statement in lower case, and the parts of the names of system variables. The
// name of a function ends with its parenthesis.
func wordsOf(text string) (words []string) {
	parts := syntax.Parts(text, 0)
	for i, p := range parts {
		name, quoted := p.Identifier()
		switch {
		case i+1 < len(parts) && parts[i+1].Word == "(" && slices.Contains(sessionFunctions, p.Word+"("):
			words = append(words, p.Word+"(")
		case p.Word != "":
			words = append(words, p.Word)
		case strings.HasPrefix(p.Text, "@@"):
			words = append(words, strings.Split(strings.ToLower(strings.ReplaceAll(p.Text[2:], "`", "")), ".")...)
		case quoted:
			words = append(words, strings.ToLower(name))
		}
	}
	return words
}

func containsAny(words, wanted []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, w) })
}

// pastOf sums up the statements that a session has run.
func pastOf(statements []string) (p sessionPast) {
	for _, text := range statements {
		p.add(text)
	}
	return p
}

// add notes a statement that has run.
func (p *sessionPast) add(text string) {
	switch words := wordsOf(text); {
	case len(words) == 0:
	case words[0] == "set" && !containsAny(words, unsafeSettings) && !containsAny(words, sessionFunctions), words[0] == "use":
		p.settings = append(p.settings, text)
	case slices.Contains(words, ":=") || words[0] == "create" && slices.Contains(words, "temporary"):
		p.lost = true
	case slices.Contains(reading, words[0]):
		p.lost = p.lost || slices.Contains(words, "into")
	default:
		p.lost = p.lost || !slices.Contains(durable, words[0])
	}
}

// whyNotRepeatable returns why a statement must not run again after this past, or "" if it may.
func (p *sessionPast) whyNotRepeatable(text string) string {
	switch words := wordsOf(text); {
	case len(words) == 0 || !slices.Contains(reading, words[0]) || slices.Contains(words, "into"):
		return "it may write"
	case p.lost || containsAny(words, sessionFunctions) || words[0] == "show" && containsAny(words, []string{"warnings", "errors"}):
		return "its result may depend on a session that has ended"
	}
	return ""
}

// whyNotSubquery is whyNotRepeatable for a statement that is to become a subquery, which the gateway may evaluate several times.
func (p *sessionPast) whyNotSubquery(text string) string {
	if reason := p.whyNotRepeatable(text); reason != "" {
		return reason
	}
	parts := syntax.Parts(text, 0)
	for i := range parts {
		if slices.ContainsFunc(locking, func(words string) bool { return parts.Match(i, words) }) {
			return "it takes locks"
		}
	}
	switch words := wordsOf(text); {
	case slices.Contains([]string{"show", "explain", "describe", "desc"}, words[0]):
		return "it is not a query"
	case slices.Contains(words, ":="):
		return "it assigns a variable"
	}
	return ""
}

// repeat runs a query after the settings of past. The session is read-only, so that the gateway refuses the writes that the text
// does not show, such as those of stored functions.
func (s *session) repeat(ctx context.Context, past sessionPast, text string) (*sql.Rows, error) {
	const readOnly = "SET SESSION TRANSACTION READ ONLY"
	for _, setting := range slices.Concat([]string{readOnly}, past.settings, []string{readOnly}) {
		if _, err := s.conn.ExecContext(ctx, setting); err != nil {
			return nil, err
		}
	}
	return s.conn.QueryContext(ctx, text)
}
