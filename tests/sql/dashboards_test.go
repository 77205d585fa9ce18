package sql

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// These tests run typical dashboard and report queries through every execution path.

// TestAnalytics runs the queries on synthetic data with skew and NULLs. Results must be the same from rows and from columnar
// replicas, with operators in the stores and in the gateway, and with so little memory that operators spill.
func TestAnalytics(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	c := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: 1, Memory: executor.NewMemory(1 << 30)})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	exec := func(stmt string) {
		_, err := conn.ExecContext(t.Context(), stmt)
		require.NoError(t, err, stmt[:min(len(stmt), 200)])
	}
	exec("CREATE DATABASE shop DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin")
	exec("USE shop")
	for _, ddl := range analyticsStatements(t, "schema.sql") {
		exec(ddl)
	}
	rows := newShopRows()
	for _, table := range rows.order {
		for list := rows.of[table]; len(list) > 0; list = list[min(len(list), 1000):] {
			exec("INSERT INTO " + table + " VALUES " + strings.Join(list[:min(len(list), 1000)], ", "))
		}
	}
	queries := analyticsStatements(t, "queries.sql")
	ask := func(name string) [][]string {
		answers := make([][]string, len(queries))
		for i, q := range queries {
			var err error
			answers[i], err = tpch.Rows(t.Context(), conn, q)
			require.NoError(t, err, "%s:\n%s", name, q)
		}
		return answers
	}
	want := ask("rows")
	for i, answer := range want {
		require.NotEmpty(t, answer, queries[i])
	}
	same := func(name string) {
		for i, answer := range ask(name) {
			require.Equal(t, want[i], answer, "%s:\n%s", name, queries[i])
		}
	}
	c.WaitColumns()
	before := c.Columns().RowsFromColumns
	same("columns")
	require.Greater(t, c.Columns().RowsFromColumns, before)
	for _, table := range rows.order {
		exec("ANALYZE TABLE " + table)
	}
	same("plans by statistics")
	exec("SET tidb_mem_quota_query = 1000000")
	same("little memory")
	exec("SET tidb_mem_quota_query = DEFAULT")
	// Tables with uncommitted writes are processed in the gateway.
	exec("BEGIN")
	for _, table := range rows.order {
		exec("INSERT INTO " + table + " VALUES " + rows.extra[table])
		exec("DELETE FROM " + table + " WHERE " + rows.isExtra[table])
	}
	same("changed tables")
	exec("ROLLBACK")
}

// analyticsStatements returns the SQL statements of a file in testdata/analytics.
func analyticsStatements(t *testing.T, name string) (list []string) {
	text, err := os.ReadFile("../../testdata/analytics/" + name)
	require.NoError(t, err)
	for _, stmt := range strings.Split(strings.TrimSpace(string(text)), ";\n") {
		list = append(list, strings.TrimSuffix(strings.TrimSpace(stmt), ";"))
	}
	return list
}

// shopRows holds the generated rows of each table as SQL. extra has one more row per table, and isExtra the predicate that selects
// it.
type shopRows struct {
	order          []string
	of             map[string][]string
	extra, isExtra map[string]string
	*rand.Rand
}

func (r *shopRows) add(table, format string, values ...any) {
	r.of[table] = append(r.of[table], fmt.Sprintf("("+format+")", values...))
}

// orNull returns NULL with probability 1/in, and otherwise v.
func (r *shopRows) orNull(in int, v any) any {
	if r.IntN(in) == 0 {
		return "NULL"
	}
	return v
}

// skewed returns a random number below n, biased toward small values.
func (r *shopRows) skewed(n int) int { return r.IntN(1 + r.IntN(n)) }

func newShopRows() *shopRows {
	r := &shopRows{
		order: []string{"days", "items", "users", "visits", "sales", "returns"}, of: map[string][]string{},
		Rand: rand.New(rand.NewPCG(7, 7)),
		extra: map[string]string{
			"days": "(-1, NULL, 1, 1, '')", "items": "(-1, '', '', '', 1)", "users": "(-1, '', '', '', NULL, NULL)",
			"visits": "(-1, -1, NULL, 1, '', '', '', 1, NULL)", "sales": "(-1, -1, 1, 1, 1, 1)", "returns": "(-1, -1, 1)",
		},
		isExtra: map[string]string{
			"days": "id < 0", "items": "id < 0", "users": "id < 0", "visits": "shop < 0", "sales": "item < 0", "returns": "item < 0",
		},
	}
	const days, items, users, visits, tickets = 730, 200, 800, 12_000, 2500
	start := time.Date(2022, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range days {
		d := start.AddDate(0, 0, i)
		r.add("days", "%d, '%s', %d, %d, '%s'", i, d.Format(time.DateOnly), d.Year(), d.Month(), d.Weekday())
	}
	for i := range items {
		r.add("items", "%d, 'item %d', 'brand %d', %v, %d.%02d", i, i, r.skewed(20),
			r.orNull(50, fmt.Sprintf("'%s'", []string{"books", "toys", "shoes"}[r.IntN(3)])), r.IntN(90), r.IntN(100))
	}
	for i := range users {
		created := start.Add(time.Duration(r.IntN(500*86400)) * time.Second)
		r.add("users", "%d, 'u%d@example.org', '%s', '%s', '%s', %v", i, i, []string{"DE", "FR", "IN", "US"}[r.skewed(4)],
			[]string{"free", "pro"}[r.skewed(2)],
			created.Format(time.DateTime), r.orNull(2, r.IntN(i+1)))
	}
	for i := range visits {
		at := start.AddDate(1, 0, 0).Add(time.Duration(i) * 10 * time.Minute)
		phrase := ""
		if r.IntN(5) == 0 {
			phrase = fmt.Sprintf("wörter %d und mehr", r.skewed(500))
		}
		r.add("visits", "%d, %d, '%s', %v, 'https://shop%d.example/%s/%d', '%s', '%s', %v, '{\"ab\": \"%c\", "+
			"\"browser\": {\"name\": \"b%d\", \"version\": %d}}'", i, r.skewed(9),
			at.Format(time.DateTime), r.orNull(10, r.skewed(users)), r.skewed(7),
			[]string{"item", "cart", "blog"}[r.skewed(3)], r.skewed(300), phrase,
			[]string{"phone", "Phone", "tablet", "desktop"}[r.skewed(4)], r.orNull(30, r.skewed(900)), 'A'+rune(r.IntN(2)),
			r.skewed(4), 90+r.IntN(20))
	}
	for ticket := range tickets {
		day, user := r.orNull(30, r.IntN(days)), r.orNull(30, r.skewed(users))
		for item := r.IntN(30); item < items; item += 1 + r.IntN(100) {
			r.add("sales", "%d, %d, %v, %v, %v, %d.%02d", item, ticket, day, user, r.orNull(30, 1+r.skewed(9)), r.IntN(90),
				r.IntN(100))
			if r.IntN(10) == 0 {
				r.add("returns", "%d, %d, %d", item, ticket, 1)
			}
		}
	}
	return r
}
