package shell

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/reeflective/readline"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// keywords returns the set of SQL keywords, in upper case.
var keywords = sync.OnceValue(func() map[string]bool {
	out := make(map[string]bool, len(parser.Keywords))
	for _, k := range parser.Keywords {
		out[k.Word] = true
	}
	return out
})

// candidate is a name or keyword that can complete the word at the cursor.
type candidate struct{ text, kind string }

// completions returns the completions for the text before the cursor.
func (s *shell) completions(text string) readline.Completions {
	word, found, err := s.candidates(text)
	if err != nil {
		return readline.CompleteMessage("%s", visible(err.Error()))
	}
	// The editor replaces everything after the last space, which may be more than one word.
	start := text[strings.LastIndexAny(text, " \t\n")+1:]
	start = start[:max(len(start)-len(word), 0)]
	out := make([]readline.Completion, 0, len(found))
	for _, c := range found {
		if visible(c.text) == c.text { // the editor would print control characters as they are
			out = append(out, readline.Completion{Value: start + c.text, Display: c.text, Description: visible(c.kind)})
		}
	}
	return readline.CompleteRaw(out).NoSort()
}

// candidates returns the last word of text and the candidates that start with it and are valid at that position.
func (s *shell) candidates(text string) (word string, out []candidate, err error) {
	parts := syntax.Parts(text, s.mode)
	if n := len(parts); n > 0 && parts[n-1].To() == len(text) && (parts[n-1].Kind == syntax.Word || parts[n-1].Kind == syntax.Name) {
		word, parts = parts[n-1].Text, parts[:n-1]
	}
	if len(parts) > 0 && parts[len(parts)-1].Form == syntax.Open {
		return word, nil, nil // inside a string literal
	}
	ctx, cancel := context.WithTimeout(context.Background(), namesTimeout)
	defer cancel()
	all, err := s.names.candidatesAfter(ctx, s, parts)
	for _, c := range all {
		if len(c.text) >= len(word) && strings.EqualFold(c.text[:len(word)], word) {
			out = append(out, candidate{word + c.text[len(word):], c.kind})
		}
	}
	return word, out, err
}

// namesTimeout bounds how long completion waits for the gateway.
const namesTimeout = 2 * time.Second

// nameCache caches database, table and column names for completion. It loads them over a separate connection, because a query in
// the session would clear the session's warnings.
type nameCache struct {
	databases []string
	tables    map[string][]table // by database
}

type table struct {
	name    string
	columns []string
}

// invalidate empties the cache, for example after a statement that may have changed the schema.
func (n *nameCache) invalidate() { *n = nameCache{} }

// candidatesAfter returns the candidates that can follow the given parts of a statement.
func (n *nameCache) candidatesAfter(ctx context.Context, s *shell, parts syntax.Tokens) ([]candidate, error) {
	if k := len(parts); k > 1 && parts[k-1].Word == "." {
		qualifier, _ := parts[k-2].Identifier()
		return n.qualifiedNames(ctx, s, qualifier, parts)
	}
	switch expectedName(parts) {
	case databaseName:
		return n.databaseNames(ctx, s)
	case tableName:
		out, err := n.tableNames(ctx, s, s.database)
		if err != nil {
			return nil, err
		}
		databases, err := n.databaseNames(ctx, s)
		return append(out, databases...), err
	}
	out, err := n.columnNames(ctx, s, parts, "")
	words := make([]candidate, 0, len(parser.Keywords))
	for _, k := range parser.Keywords {
		words = append(words, candidate{text: k.Word})
	}
	if len(parts) == 0 {
		for _, c := range commands {
			words = append(words, candidate{c.name, "command"})
		}
	}
	slices.SortFunc(words, func(a, b candidate) int { return strings.Compare(strings.ToUpper(a.text), strings.ToUpper(b.text)) })
	return append(out, words...), err
}

type nameKind int

const (
	anyName nameKind = iota
	databaseName
	tableName
)

// expectedName infers from the last keyword which kind of name follows.
func expectedName(parts syntax.Tokens) nameKind {
	for i := len(parts) - 1; i >= 0; i-- {
		switch parts[i].Word {
		case "use", "database", "schema":
			return databaseName
		case "from", "join", "into", "update", "table", "tables", "desc", "describe", "truncate", "references":
			if i < len(parts)-1 && parts[len(parts)-1].Word != "," {
				return anyName // after the table name
			}
			return tableName
		case "select", "where", "set", "on", "by", "having", "values", "(", "using":
			return anyName
		}
	}
	return anyName
}

// qualifiedNames returns the names that can follow "qualifier.": the tables of a database, or the columns of a table or alias.
func (n *nameCache) qualifiedNames(ctx context.Context, s *shell, qualifier string, parts syntax.Tokens) ([]candidate, error) {
	databases, err := n.databaseNames(ctx, s)
	if err != nil {
		return nil, err
	}
	for _, d := range databases {
		if strings.EqualFold(d.text, qualifier) {
			return n.tableNames(ctx, s, d.text)
		}
	}
	return n.columnNames(ctx, s, parts, qualifier)
}

func (n *nameCache) databaseNames(ctx context.Context, s *shell) ([]candidate, error) {
	if n.databases == nil {
		err := s.queryNames(ctx, "SHOW DATABASES", nil, func(row []sql.RawBytes) error {
			n.databases = append(n.databases, string(row[0]))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	out := make([]candidate, len(n.databases))
	for i, name := range n.databases {
		out[i] = candidate{quoteIfNeeded(name), "database"}
	}
	return out, nil
}

func (n *nameCache) tableNames(ctx context.Context, s *shell, database string) ([]candidate, error) {
	tables, err := n.tablesOf(ctx, s, database)
	out := make([]candidate, len(tables))
	for i, t := range tables {
		out[i] = candidate{quoteIfNeeded(t.name), "table"}
	}
	return out, err
}

// tablesOf returns the tables of a database with their columns, and loads them on first use.
func (n *nameCache) tablesOf(ctx context.Context, s *shell, database string) ([]table, error) {
	if tables, ok := n.tables[database]; ok || database == "" {
		return tables, nil
	}
	var tables []table
	const query = "SELECT TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? " +
		"ORDER BY TABLE_NAME, ORDINAL_POSITION"
	err := s.queryNames(ctx, query, []any{database}, func(row []sql.RawBytes) error {
		name, column := string(row[0]), string(row[1])
		if k := len(tables); k == 0 || tables[k-1].name != name {
			tables = append(tables, table{name: name})
		}
		t := &tables[len(tables)-1]
		t.columns = append(t.columns, column)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if n.tables == nil {
		n.tables = make(map[string][]table)
	}
	n.tables[database] = tables
	return tables, nil
}

// columnNames returns the columns of the table or alias that qualifier names. Without a qualifier, it returns the columns of the
// tables that the statement mentions, or of all tables if it mentions none yet.
func (n *nameCache) columnNames(ctx context.Context, s *shell, parts syntax.Tokens, qualifier string) (out []candidate, err error) {
	tables, err := n.tablesOf(ctx, s, s.database)
	if err != nil {
		return nil, err
	}
	named := slices.ContainsFunc(tables, func(t table) bool { _, ok := aliasOf(parts, t.name); return ok })
	for _, t := range tables {
		alias, used := aliasOf(parts, t.name)
		switch {
		case qualifier != "" && !strings.EqualFold(qualifier, t.name) && !strings.EqualFold(qualifier, alias):
		case qualifier == "" && named && !used:
		default:
			for _, c := range t.columns {
				out = append(out, candidate{quoteIfNeeded(c), "column of " + t.name})
			}
		}
	}
	return out, nil
}

// aliasOf reports whether a statement mentions table, and returns its alias.
func aliasOf(parts syntax.Tokens, table string) (alias string, used bool) {
	for i, p := range parts {
		if name, ok := p.Identifier(); !ok || !strings.EqualFold(name, table) {
			continue
		}
		if parts.Word(i+1) == "as" {
			i++
		}
		alias, _ = parts.At(i + 1).Identifier()
		return alias, true
	}
	return "", false
}

// quoteIfNeeded quotes name if it is a keyword or not a plain identifier.
func quoteIfNeeded(name string) string {
	plain := name != "" && !keywords()[strings.ToUpper(name)]
	for i := range len(name) {
		c := name[i]
		plain = plain && (c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || i > 0 && c >= '0' && c <= '9')
	}
	if plain {
		return name
	}
	return sqlquote.Identifier(name)
}

// queryNames runs a query on a connection other than the session's.
func (s *shell) queryNames(ctx context.Context, query string, arguments []any, each func([]sql.RawBytes) error) error {
	rows, err := s.db.QueryContext(ctx, query, arguments...)
	if err != nil {
		return fmt.Errorf("load names for completion: %w", pretty(err))
	}
	return sqlclient.ScanRows(rows, each)
}
