package copies

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// contents maps the names of a database's tables to their contents.
type contents map[string]tableContents

type tableContents struct {
	definition []string   // columns and index parts
	rows       [][]string // sorted; each value is "column=value"
}

// reader reads a database through the binary protocol, which has floating-point numbers without rounding.
type reader struct {
	t        *testing.T
	conn     *sql.Conn
	database string
	// textJSON is set if MariaDB is one of the two sides. Its JSON is LONGTEXT, which has no types and keeps the original spelling.
	textJSON bool
}

func read(t *testing.T, s *server, database string, textJSON bool) contents {
	conn, err := s.db.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	sqltest.Exec(t, conn, "SET time_zone = '+00:00', sql_mode = ''")
	r, all := reader{t, conn, database, textJSON}, contents{}
	for _, row := range r.query("SELECT table_name FROM information_schema.tables WHERE table_schema = ?", database) {
		all[row[0]] = r.table(row[0])
	}
	return all
}

func (r reader) table(name string) (c tableContents) {
	const where = " WHERE table_schema = ? AND table_name = ? ORDER BY "
	var selected []string
	documents := map[int]bool{}
	for _, row := range r.query("SELECT column_name, data_type, collation_name, is_nullable, column_type LIKE '%unsigned%', "+
		"numeric_scale FROM information_schema.columns"+where+"ordinal_position", r.database, name) {
		column, scale := "`"+row[0]+"`", row[5]
		row = row[:5]
		row[2] = strings.Replace(row[2], "utf8mb3_", "utf8_", 1)
		row[1] = strings.Replace(row[1], "geometrycollection", "geomcollection", 1)
		if row[1] == "json" && r.textJSON {
			row[1], row[2] = "longtext", "utf8mb4_bin"
		}
		c.definition = append(c.definition, strings.Join(row, " "))
		documents[len(selected)] = row[1] == "json" || row[1] == "longtext" && r.textJSON
		switch selected = append(selected, column); row[1] {
		case "enum", "set":
			selected = append(selected, "CAST("+column+" AS UNSIGNED)")
		case "json":
			// These types print like strings, and a decimal like another number.
			selected = append(selected, "FIELD(JSON_TYPE("+column+"->'$.t'), 'STRING', 'DATE', 'TIME', 'DATETIME', 'BLOB', 'DECIMAL')")
		case "double":
			if scale != null { // the bits beyond the scale of DOUBLE(M,D) depend on how a server rounds
				selected[len(selected)-1] = "CAST(" + column + " AS DECIMAL(65, " + scale + "))"
			}
		case "tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "year":
			selected[len(selected)-1] += " + 0" // without ZEROFILL
		}
	}
	var parts []string
	for _, row := range r.query("SELECT index_name, seq_in_index, column_name, non_unique FROM information_schema.statistics"+
		where+"1", r.database, name) {
		parts = append(parts, "index "+strings.Join(row, " "))
	}
	c.definition = append(c.definition, slices.Sorted(slices.Values(parts))...)
	c.rows = r.query("SELECT " + strings.Join(selected, ", ") + " FROM " + r.database + ".`" + name + "`")
	for _, row := range c.rows {
		for i, v := range row {
			if documents[i] {
				v = canonicalJSON(v)
			}
			row[i] = fmt.Sprintf("%s=%q", selected[i], v)
		}
	}
	slices.SortFunc(c.rows, slices.Compare)
	return c
}

// null stands for NULL. The workload generates no such string.
const null = "<NULL>"

func (r reader) query(text string, args ...any) [][]string {
	statement, err := r.conn.PrepareContext(r.t.Context(), text)
	require.NoError(r.t, err, text)
	defer statement.Close()
	result, err := sqltest.Read(statement.QueryContext(r.t.Context(), args...))
	require.NoError(r.t, err, text)
	return result.Texts(null)
}

// canonicalJSON sorts the members of a document and writes its numbers as exact fractions. It returns other text unchanged.
func canonicalJSON(text string) string {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var doc any
	if !json.Valid([]byte(text)) || decoder.Decode(&doc) != nil {
		return text
	}
	return formatJSON(doc)
}

func formatJSON(doc any) string {
	var items []string
	switch v := doc.(type) {
	case json.Number:
		if n, ok := new(big.Rat).SetString(v.String()); ok {
			return n.RatString()
		}
	case []any:
		for _, item := range v {
			items = append(items, formatJSON(item))
		}
		return "[" + strings.Join(items, ",") + "]"
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			items = append(items, fmt.Sprintf("%q:%s", key, formatJSON(v[key])))
		}
		return "{" + strings.Join(items, ",") + "}"
	}
	return fmt.Sprintf("%#v", doc)
}

// differences describes how a copy differs from its original, with one line for each table.
func differences(original, copied contents) (found []string) {
	for name := range copied {
		if _, ok := original[name]; !ok {
			found = append(found, name+": only in the copy")
		}
	}
	for name, want := range original {
		got, ok := copied[name]
		switch {
		case !ok:
			found = append(found, name+": missing from the copy")
		case !slices.Equal(want.definition, got.definition):
			found = append(found, name+": definition: "+contrast(want.definition, got.definition))
		case !slices.EqualFunc(want.rows, got.rows, slices.Equal):
			found = append(found, fmt.Sprintf("%s: %d rows, %d in the copy: %s", name, len(want.rows), len(got.rows),
				contrast(slices.Concat(want.rows...), slices.Concat(got.rows...))))
		}
	}
	slices.Sort(found)
	return found
}

// contrast shows the first few items that each list has in excess of the other.
func contrast(want, got []string) string {
	excess := func(a, b []string) (out []string) {
		count := map[string]int{}
		for _, item := range b {
			count[item]++
		}
		for _, item := range a {
			if count[item]--; count[item] < 0 && len(out) < 3 {
				out = append(out, item)
			}
		}
		return out
	}
	if missing, extra := excess(want, got), excess(got, want); missing != nil || extra != nil {
		return fmt.Sprintf("original %.200s, copy %.200s", missing, extra)
	}
	return "the same items in another arrangement"
}

// requireCopy checks that a database of s has the original's contents, and that its indexes match its rows.
func requireCopy(t *testing.T, original contents, s *server, database string, textJSON bool) {
	t.Helper()
	require.NotEmpty(t, original)
	if found := differences(original, read(t, s, database, textJSON)); found != nil {
		t.Fatalf("the copy differs:\n%s", strings.Join(found, "\n"))
	}
	if s.kind == scree {
		for name := range original {
			for _, row := range s.records(t, "CHECK TABLE "+database+".`"+name+"`") {
				require.Equal(t, "OK", row["Msg_text"], name)
			}
		}
	}
}

func TestDifferences(t *testing.T) {
	table := func(rows ...[]string) contents { return contents{"t": {definition: []string{"a int"}, rows: rows}} }
	a, b := []string{"a=1", "b=1"}, []string{"a=2", "b=2"}
	assert.Empty(t, differences(table(a, b), table(a, b)))
	for _, other := range []contents{
		{}, table(a), table(a, a, a, b), table([]string{"a=1", "b=2"}, []string{"a=2", "b=1"}), {"t": {rows: [][]string{a, b}}},
	} {
		assert.Len(t, differences(table(a, b), other), 1)
		assert.Len(t, differences(other, table(a, b)), 1)
	}
	assert.Equal(t, canonicalJSON(`{"b": 1e2, "a": "\u00e9"}`), canonicalJSON(`{"a":"é","b":100}`))
	assert.NotEqual(t, canonicalJSON(`[0.10000000000000000001]`), canonicalJSON(`[0.1]`))
	assert.NotEqual(t, canonicalJSON(`"1"`), canonicalJSON(`1`))
}
