package differential

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// templates is a workload on one table with sizes or types that generated schemas lack. In its statements, $id is the ID of an
// initial row, $n a number below 10, $new an unused ID, and other variables are the literals of values.
type templates struct {
	r                *rand.Rand
	table            sqlgen.Table
	values           map[string]func() string
	queries, changes []string
	// uncommitted, if set, precedes some queries in their transaction.
	uncommitted string
	added       int
}

// fill draws the rows of the table from a template for each column after id.
func (w *templates) fill(rows int, columns ...string) *templates {
	w.table.Rows = make([][]string, rows)
	for id := range rows {
		w.table.Rows[id] = []string{strconv.Itoa(id)}
		for _, c := range columns {
			w.table.Rows[id] = append(w.table.Rows[id], w.expand(c))
		}
	}
	return w
}

func (w *templates) expand(template string) string {
	return os.Expand(template, func(name string) string {
		switch name {
		case "id":
			return strconv.Itoa(w.r.IntN(len(w.table.Rows)))
		case "n":
			return strconv.Itoa(w.r.IntN(10))
		case "new":
			w.added++
			return strconv.Itoa(oneOf(w.r, -w.added, len(w.table.Rows)+w.added))
		}
		return w.values[name]()
	})
}

func (w *templates) Tables() []sqlgen.Table { return []sqlgen.Table{w.table} }

func (w *templates) Statement() sqlgen.Statement {
	s := sqlgen.Statement{Shape: w.table.Name, Query: w.expand(oneOf(w.r, w.queries...))}
	if w.r.IntN(5) == 0 {
		s.Change = w.expand(w.uncommitted)
	}
	return s
}

func (w *templates) Changes() (list []string) {
	for range 3 {
		list = append(list, w.expand(oneOf(w.r, w.changes...)))
	}
	return list
}

func newTable(name string, definitions ...string) sqlgen.Table {
	t := sqlgen.Table{Name: name, PrimaryKey: "id", Columns: []sqlgen.Column{{Name: "id", Type: "INT NOT NULL"}}}
	for _, d := range definitions {
		name, rest, _ := strings.Cut(d, " ")
		t.Columns = append(t.Columns, sqlgen.Column{Name: name, Type: rest})
	}
	return t
}

// letters returns a text that does not compress well.
func letters(r *rand.Rand, n int) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/"
	text := make([]byte, n)
	for i := range text {
		text[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(text)
}

// ledger has too many rows for the small blocks of lowered thresholds, and changes most of them at once.
func ledger(r *rand.Rand) workload {
	w := &templates{r: r, table: newTable("ledger", "account INT", "amount DECIMAL(12,2)", "state VARCHAR(8)", "note VARCHAR(40)"),
		values: map[string]func() string{
			"state": func() string { return oneOf(r, "'open'", "'paid'", "'überf.'", "NULL") },
			"note":  func() string { return "'payment " + letters(r, r.IntN(3)) + " of invoice'" },
		},
		queries: []string{
			"SELECT state, COUNT(*), SUM(amount), MIN(note), MAX(account) FROM ledger GROUP BY state",
			"SELECT account % 7, COUNT(DISTINCT note), SUM(id) FROM ledger WHERE id > $id GROUP BY 1",
			"SELECT * FROM ledger WHERE account = $id OR amount = $id.$n",
			"SELECT * FROM ledger WHERE id < $id AND state = $state ORDER BY amount DESC, id LIMIT 1$n",
			"SELECT MIN(amount), MAX(amount), COUNT(*) FROM ledger",
			"SELECT id, note FROM ledger WHERE note LIKE '%t $n%' ORDER BY id DESC LIMIT 2$n",
		},
		changes: []string{
			"UPDATE ledger SET amount = amount + 1, state = $state WHERE id % 10 > 0",
			"UPDATE ledger SET note = $note WHERE account % 50 = $n",
			"UPDATE ledger SET state = $state, amount = -$id WHERE id = $id",
			"DELETE FROM ledger WHERE id >= $id ORDER BY id LIMIT ${n}0",
			"INSERT IGNORE INTO ledger SELECT id + 10000 * $n, account, amount, state, note FROM ledger ORDER BY id LIMIT ${n}00",
		},
		uncommitted: "UPDATE ledger SET amount = $id WHERE id % 100 = $n",
	}
	return w.fill(2600, "$id", "$id.$n", "$state", "$note")
}

// documents has values that are stored apart from their records, and whose updates are stored as differences.
func documents(r *rand.Rand) workload {
	w := &templates{r: r, table: newTable("documents", "version INT", "body MEDIUMTEXT", "attributes JSON"),
		values: map[string]func() string{
			"body": func() string {
				return oneOf(r, "NULL", "'"+letters(r, 300)+"'", "'"+letters(r, 17<<10)+"'", "REPEAT('größe "+letters(r, 3)+"', 1600)")
			},
		},
		queries: []string{
			"SELECT id, version, MD5(body), attributes FROM documents",
			"SELECT id, MD5(body) FROM documents WHERE version > $n AND id <> $id",
			"SELECT version, SUM(LENGTH(body)), COUNT(attributes) FROM documents WHERE body LIKE '%$n$n%' GROUP BY version",
			"SELECT id, body FROM documents ORDER BY version, id LIMIT 3",
		},
		changes: []string{
			"UPDATE documents SET body = INSERT(body, 1$id, 2, 'é$n') WHERE id % 10 = $n",
			"UPDATE documents SET version = version + 1 WHERE id % 3 = $n % 3",
			"UPDATE documents SET body = $body, attributes = JSON_ARRAY($id) WHERE id = $id",
			"REPLACE INTO documents VALUES ($id, $n, $body, NULL), ($new, $n, $body, '{}')",
		},
		uncommitted: "UPDATE documents SET body = CONCAT('$n', body) WHERE id % 10 = $n",
	}
	return w.fill(40, "$n", "$body", "JSON_OBJECT('k', $n)")
}

// vectors lie in distant clusters, and a query is in one of them. Even a search that ends early thus finds the few nearest rows.
// With a filter they may be in other clusters, so the effort of such a search covers the table.
func vectors(r *rand.Rand) workload {
	const clusters = 12
	dimensions := oneOf(r, 6, 16, 24)
	centers := make([]float64, clusters*dimensions)
	for i := range centers {
		centers[i] = 20 * r.NormFloat64()
	}
	vector := func() string {
		var elements []string
		for _, c := range centers[r.IntN(clusters)*dimensions:][:dimensions] {
			elements = append(elements, strconv.FormatFloat(c+r.NormFloat64(), 'f', 2, 32))
		}
		return "'[" + strings.Join(elements, ",") + "]'"
	}
	missing := oneOf(r, 50, 400) // one in so many vectors has no distance
	stored := func() string {
		if r.IntN(missing) == 0 {
			return oneOf(r, "NULL", "'[0"+strings.Repeat(",0", dimensions-1)+"]'")
		}
		return vector()
	}
	metrics := [][3]string{{"euclidean", "VEC_L2_DISTANCE", "9"}, {"cosine", "VEC_COSINE_DISTANCE", "0.003"},
		{"dot", "VEC_NEGATIVE_INNER_PRODUCT", "-2000"}}
	column := fmt.Sprintf("e VECTOR(%d)", dimensions)
	w := &templates{r: r, table: newTable("vectors", column, "kind INT", "score DOUBLE", "topic CHAR(2)", "body VARCHAR(400)"),
		values: map[string]func() string{
			"vector": stored,
			"topic":  func() string { return oneOf(r, "'a'", "'b'", "'cd'", "NULL") },
			"body":   func() string { return "'" + letters(r, 260+r.IntN(40)) + "'" },
		},
		changes: []string{
			"INSERT INTO vectors VALUES " + strings.Repeat(", ($new, $vector, $n, $id, $topic, $body)", 20)[2:],
			"UPDATE vectors SET kind = $n WHERE id % 10 = $n",
			"UPDATE vectors SET e = $vector WHERE id = $id",
			"INSERT IGNORE INTO vectors SELECT id + 10000 * $n, e, kind, score, topic, body FROM vectors WHERE id % 40 = $n",
			"DELETE FROM vectors WHERE id % 100 = $n",
		},
		uncommitted: "INSERT INTO vectors VALUES " + strings.Repeat(", ($new, $vector, $n, $id, $topic, $body)", 9)[2:],
	}
	const exact = "SELECT /*+ SET_VAR(scree_vector_search_effort = 10000) */ "
	for _, m := range metrics {
		w.table.Indexes = append(w.table.Indexes, "VECTOR INDEX "+m[0]+" (e) DISTANCE="+m[0])
		var query string // $first draws it, and $again repeats it
		w.values["first_"+m[0]] = func() string { query = vector(); return m[1] + "(e, " + query + ")" }
		w.values["again_"+m[0]] = func() string { return m[1] + "(e, " + query + ")" }
		first, again := "${first_"+m[0]+"}", "${again_"+m[0]+"}"
		w.queries = append(w.queries,
			"SELECT * FROM vectors WHERE e IS NOT NULL ORDER BY "+first+", id LIMIT 3",
			"SELECT id, topic, "+first+" d FROM vectors ORDER BY d, id DESC LIMIT 4",
			exact+"* FROM vectors WHERE kind = $n AND topic = 'a' ORDER BY "+first+", id LIMIT 5",
			exact+"id, score FROM vectors WHERE id > $id AND "+first+" < "+m[2]+" ORDER BY "+again+", id LIMIT 5",
			exact+"id, body FROM vectors WHERE "+m[2]+" >= "+first+" ORDER BY "+again+", id LIMIT 5")
	}
	return w.fill(1400, "$vector", "$n", "$id.5", "$topic", "$body")
}
