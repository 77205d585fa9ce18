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

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// keywords are the words of the grammar, in upper case.
var keywords = sync.OnceValue(func() map[string]bool {
	out := make(map[string]bool, len(parser.Keywords))
	for _, k := range parser.Keywords {
		out[k.Word] = true
	}
	return out
})

// candidate is a name or word that may stand at the cursor.
type candidate struct{ text, kind string }

// completions are what may follow the text in front of the cursor.
func (s *shell) completions(text string) readline.Completions {
	word, found, err := s.candidates(text)
	if err != nil {
		return readline.CompleteMessage("%s", err.Error())
	}
	// The editor replaces what stands behind the last space, which may be more than a word.
	start := text[strings.LastIndexAny(text, " \t\n")+1:]
	start = start[:max(len(start)-len(word), 0)]
	out := make([]readline.Completion, 0, len(found))
	for _, c := range found {
		out = append(out, readline.Completion{Value: start + c.text, Display: c.text, Description: c.kind})
	}
	return readline.CompleteRaw(out).NoSort()
}

// candidates finds the word that ends the text, and all that begins with it and may stand there.
func (s *shell) candidates(text string) (word string, out []candidate, err error) {
	parts := syntax.Parts(text, s.mode)
	if n := len(parts); n > 0 && parts[n-1].To() == len(text) && (parts[n-1].Kind == syntax.Word || parts[n-1].Kind == syntax.Name) {
		word, parts = parts[n-1].Text, parts[:n-1]
	}
	if len(parts) > 0 && parts[len(parts)-1].Form == syntax.Open {
		return word, nil, nil // within a string
	}
	ctx, cancel := context.WithTimeout(context.Background(), namesWait)
	defer cancel()
	all, err := s.names.at(ctx, s, parts)
	for _, c := range all {
		if len(c.text) >= len(word) && strings.EqualFold(c.text[:len(word)], word) {
			out = append(out, candidate{word + c.text[len(word):], c.kind})
		}
	}
	return word, out, err
}

// namesWait bounds how long Tab waits for the gateway.
const namesWait = 2 * time.Second

// names caches the names of a cluster for completion. They are read over a connection of its own: the session's would forget its warnings.
type names struct {
	databases []string
	tables    map[string][]table // by database
}

type table struct {
	name    string
	columns []string
}

// forget has names read anew, as after a statement that may have changed them.
func (n *names) forget() { *n = names{} }

// at gives what may follow some parts of a statement.
func (n *names) at(ctx context.Context, s *shell, parts []syntax.Part) ([]candidate, error) {
	if k := len(parts); k > 1 && parts[k-1].Word == "." {
		qualifier, _ := parts[k-2].Identifier()
		return n.within(ctx, s, qualifier, parts)
	}
	switch place(parts) {
	case databasePlace:
		return n.databaseNames(ctx, s)
	case tablePlace:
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

type placeKind int

const (
	anyPlace placeKind = iota
	databasePlace
	tablePlace
)

// place tells from the last keyword what kind of name follows.
func place(parts []syntax.Part) placeKind {
	for i := len(parts) - 1; i >= 0; i-- {
		switch parts[i].Word {
		case "use", "database", "schema":
			return databasePlace
		case "from", "join", "into", "update", "table", "tables", "desc", "describe", "truncate", "references":
			if i < len(parts)-1 && parts[len(parts)-1].Word != "," {
				return anyPlace // behind a table's name
			}
			return tablePlace
		case "select", "where", "set", "on", "by", "having", "values", "(", "using":
			return anyPlace
		}
	}
	return anyPlace
}

// within gives the tables of a database, or the columns of a table or its alias.
func (n *names) within(ctx context.Context, s *shell, qualifier string, parts []syntax.Part) ([]candidate, error) {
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

func (n *names) databaseNames(ctx context.Context, s *shell) ([]candidate, error) {
	if n.databases == nil {
		err := s.queryNames(ctx, "SHOW DATABASES", nil, func(rows *sql.Rows) error {
			var name string
			err := rows.Scan(&name)
			n.databases = append(n.databases, name)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	out := make([]candidate, len(n.databases))
	for i, name := range n.databases {
		out[i] = candidate{written(name), "database"}
	}
	return out, nil
}

func (n *names) tableNames(ctx context.Context, s *shell, database string) ([]candidate, error) {
	tables, err := n.tablesOf(ctx, s, database)
	out := make([]candidate, len(tables))
	for i, t := range tables {
		out[i] = candidate{written(t.name), "table"}
	}
	return out, err
}

// tablesOf reads the tables of a database with their columns.
func (n *names) tablesOf(ctx context.Context, s *shell, database string) ([]table, error) {
	if tables, ok := n.tables[database]; ok || database == "" {
		return tables, nil
	}
	var tables []table
	const query = "SELECT TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? ORDER BY TABLE_NAME, ORDINAL_POSITION"
	err := s.queryNames(ctx, query, []any{database}, func(rows *sql.Rows) error {
		var name, column string
		err := rows.Scan(&name, &column)
		if k := len(tables); k == 0 || tables[k-1].name != name {
			tables = append(tables, table{name: name})
		}
		t := &tables[len(tables)-1]
		t.columns = append(t.columns, column)
		return err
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

// columnNames gives the columns of the tables that a statement names, of all if it names none yet, or of the one that is the qualifier.
func (n *names) columnNames(ctx context.Context, s *shell, parts []syntax.Part, qualifier string) (out []candidate, err error) {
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
				out = append(out, candidate{written(c), "column of " + t.name})
			}
		}
	}
	return out, nil
}

// aliasOf finds a table in a statement, and the name that it has there.
func aliasOf(parts []syntax.Part, table string) (alias string, used bool) {
	for i, p := range parts {
		if name, ok := p.Identifier(); !ok || !strings.EqualFold(name, table) {
			continue
		}
		rest := parts[i+1:]
		if len(rest) > 0 && rest[0].Word == "as" {
			rest = rest[1:]
		}
		if len(rest) > 0 {
			alias, _ = rest[0].Identifier()
		}
		return alias, true
	}
	return "", false
}

// written is a name as statements have it.
func written(name string) string {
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

// queryNames runs a query beside the session.
func (s *shell) queryNames(ctx context.Context, query string, arguments []any, each func(*sql.Rows) error) error {
	rows, err := s.db.QueryContext(ctx, query, arguments...)
	if err != nil {
		return fmt.Errorf("names for completion: %w", pretty(err))
	}
	defer rows.Close()
	for rows.Next() {
		if err := each(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}
