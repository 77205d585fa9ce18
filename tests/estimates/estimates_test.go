// Package estimates tests the planner's cardinality estimates and plan choices against actual execution. After ANALYZE, no estimate
// may be far from the actual row count, and no chosen plan may do much more work than one forced by hints.
package estimates

import (
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

const (
	maxQError    = 10 // maximum q-error: the factor between estimated and actual rows
	maxWorkRatio = 2  // maximum ratio of the chosen plan's work to that of the best plan
)

// schema has TPC-C-like orders, sales and events. Sales are correlated and skewed: a city determines its country, few products make
// most of the sales, and IDs grow with time. Events are indexed by a virtual column and an expression.
var schema = []string{
	`CREATE TABLE orders (w INT, d INT, id INT, customer INT, carrier INT, PRIMARY KEY (w, d, id), KEY (w, d, customer, id))`,
	`CREATE TABLE order_line (w INT, d INT, o INT, number INT, item INT, amount DECIMAL(6,2), PRIMARY KEY (w, d, o, number))`,
	`CREATE TABLE stock (w INT, item INT, quantity INT, PRIMARY KEY (w, item))`,
	`CREATE TABLE sale (id INT PRIMARY KEY, product INT, country INT, city INT, day DATE, state VARCHAR(10), note VARCHAR(60),
		KEY (product), KEY (country, city), KEY (day), KEY (state))`,
	`CREATE TABLE event (id INT PRIMARY KEY, kind VARCHAR(10), doc JSON, shop INT AS (doc->'$.shop'), KEY (shop),
		KEY ((LOWER(kind))))`,
}

const (
	districts = 10
	orders    = 200 // per district
	items     = 5000
	sales     = 20_000
	events    = 10_000
)

func load(t *testing.T, db *sql.DB) {
	run(t, db, schema...)
	random := rand.New(rand.NewPCG(1, 1))
	var order, line, stock, sale []string
	for d := 1; d <= districts; d++ {
		for o := 1; o <= orders; o++ {
			order = append(order, fmt.Sprintf("(1,%d,%d,%d,%d)", d, o, random.IntN(100), random.IntN(10)))
			for n := 1; n <= 10; n++ {
				line = append(line, fmt.Sprintf("(1,%d,%d,%d,%d,%d.5)", d, o, n, random.IntN(items), random.IntN(1000)))
			}
		}
	}
	for i := range items {
		stock = append(stock, fmt.Sprintf("(1,%d,%d)", i, 10+random.IntN(91)))
	}
	states := []string{"paid", "paid", "paid", "paid", "paid", "sent", "sent", "open"}
	for i := range sales {
		city, product := random.IntN(200), int(math.Pow(1000, random.Float64()))
		state := states[random.IntN(len(states))]
		if i%5000 == 0 {
			state = "failed"
		}
		sale = append(sale, fmt.Sprintf("(%d,%d,%d,%d,%s,'%s','note %c %d')",
			i, product, city/10, city, date(i/50), state, 'a'+rune(random.IntN(26)), random.IntN(1000)))
	}
	var event []string
	kinds := []string{"View", "View", "View", "VIEW", "Buy"}
	for i := range events {
		shop, kind := random.IntN(4), kinds[random.IntN(len(kinds))]
		if i%500 == 0 { // frequent enough to occur in the sample of generated columns
			shop, kind = 77, "Return"
		}
		event = append(event, fmt.Sprintf(`(%d,'%s','{"shop":%d}')`, i, kind, shop))
	}
	fill(t, db, map[string][]string{"orders": order, "order_line": line, "stock": stock, "sale": sale,
		"event (id, kind, doc)": event})
}

// epoch is the first day of the generated rows. Dates are inserted as literals, which is much faster than date arithmetic in SQL.
var epoch = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// date returns the SQL literal of the date that is the given number of days after epoch.
func date(days int) string { return epoch.AddDate(0, 0, days).Format("'2006-01-02'") }

func TestMain(m *testing.M) {
	debug.SetGCPercent(300) // the heap is small, so the default would collect very often
	m.Run()
}

// fill inserts rows into each table and analyzes it.
func fill(t *testing.T, db *sql.DB, tables map[string][]string) {
	t.Helper()
	for table, rows := range tables {
		for chunk := range slices.Chunk(rows, 2000) {
			run(t, db, "INSERT INTO "+table+" VALUES "+strings.Join(chunk, ","))
		}
		name, _, _ := strings.Cut(table, " ")
		run(t, db, "ANALYZE TABLE "+name)
	}
}

var run = sqltest.Exec

// queries are run as written, and with /*ix*/ replaced by each of the alternatives.
var queries = []struct {
	text         string
	alternatives []string
}{
	{"SELECT COUNT(*) FROM order_line WHERE w = 1 AND d = 5 AND o >= 180 AND o < 200", nil},
	{"SELECT COUNT(DISTINCT s.item) FROM order_line l JOIN stock s ON s.item = l.item AND s.w = l.w " +
		"WHERE l.w = 1 AND l.d = 5 AND l.o >= 180 AND l.o < 200 AND s.quantity < 20", nil},
	{"SELECT * FROM orders /*ix*/ WHERE w = 1 AND d = 3 AND customer = 17", []string{"USE INDEX ()"}},
	{"SELECT * FROM orders WHERE w = 1 AND d = 3 AND id = 17", nil},
	{"SELECT * FROM stock WHERE (w, item) IN ((1, 5), (1, 7), (1, 9))", nil},
	{"SELECT * FROM orders WHERE (w, d, id) IN ((1, 1, 10), (1, 2, 20), (1, 3, 30))", nil},
	{"SELECT * FROM sale /*ix*/ WHERE product = 1", []string{"USE INDEX ()", "FORCE INDEX (product)"}},
	{"SELECT * FROM sale /*ix*/ WHERE product = 900", []string{"USE INDEX ()", "FORCE INDEX (product)"}},
	{"SELECT * FROM sale /*ix*/ WHERE country = 3 AND city = 33", []string{"USE INDEX ()", "FORCE INDEX (country)"}},
	{"SELECT * FROM sale /*ix*/ WHERE country = 3 AND city = 33 AND state = 'paid'",
		[]string{"USE INDEX ()", "FORCE INDEX (country)", "FORCE INDEX (state)"}},
	{"SELECT * FROM sale /*ix*/ WHERE state = 'failed'", []string{"USE INDEX ()", "FORCE INDEX (state)"}},
	{"SELECT * FROM sale /*ix*/ WHERE state = 'paid'", []string{"USE INDEX ()", "FORCE INDEX (state)"}},
	{"SELECT * FROM sale /*ix*/ WHERE state <> 'paid' AND day BETWEEN '2024-03-01' AND '2024-03-04'",
		[]string{"USE INDEX ()", "FORCE INDEX (day)", "FORCE INDEX (state)"}},
	{"SELECT * FROM sale /*ix*/ WHERE day >= '2024-03-01'", []string{"USE INDEX ()", "FORCE INDEX (day)"}},
	{"SELECT * FROM sale WHERE note LIKE 'note k%'", nil},
	{"SELECT * FROM sale WHERE note LIKE '%7'", nil},
	{"SELECT * FROM sale WHERE YEAR(day) = 2025", nil},
	{"SELECT * FROM event /*ix*/ WHERE shop = 2", []string{"USE INDEX ()", "FORCE INDEX (shop)"}},
	{"SELECT * FROM event /*ix*/ WHERE shop = 77", []string{"USE INDEX ()", "FORCE INDEX (shop)"}},
	{"SELECT * FROM event /*ix*/ WHERE LOWER(kind) = 'view'", []string{"USE INDEX ()"}},
	{"SELECT * FROM event /*ix*/ WHERE LOWER(kind) = 'return'", []string{"USE INDEX ()"}},
	{"SELECT state, COUNT(*) FROM sale GROUP BY state", nil},
	{"SELECT YEAR(day), country, COUNT(*) FROM sale GROUP BY YEAR(day), country", nil},
	{"SELECT COUNT(*) FROM sale a JOIN sale b ON a.city = b.city WHERE a.id < 100", nil},
	{"SELECT * FROM orders WHERE NOT EXISTS (SELECT * FROM sale WHERE sale.product = orders.customer) AND w = 1", nil},
}

func TestEstimates(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	load(t, db)
	for _, q := range queries {
		t.Run(q.text, func(t *testing.T) {
			plan := explain(t, db, q.text)
			for _, n := range plan {
				require.LessOrEqual(t, n.qError(), float64(maxQError), "%s\n%s", n.id, text(plan))
			}
			var alternatives []string
			for _, ix := range q.alternatives {
				alternatives = append(alternatives, strings.Replace(q.text, "/*ix*/", ix, 1))
			}
			compare(t, db, plan, scanned, alternatives)
		})
	}
}

// TestGrownTable checks estimates for keys that were inserted after ANALYZE.
func TestGrownTable(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{}).DB
	run(t, db, "CREATE TABLE customer (d INT, id INT, last VARCHAR(20), PRIMARY KEY (d, id), KEY last (d, last))")
	insert := func(d int) {
		rows := make([]string, 2000)
		for i := range rows {
			rows[i] = fmt.Sprintf("(%d,%d,'name %d')", d, i, i%500)
		}
		run(t, db, "INSERT INTO customer VALUES "+strings.Join(rows, ","))
	}
	for d := range 6 {
		insert(d)
	}
	run(t, db, "ANALYZE TABLE customer")
	insert(6)
	for _, query := range []string{"SELECT * FROM customer WHERE d = 6", "SELECT * FROM customer WHERE d = 6 AND last = 'name 7'"} {
		for _, n := range explain(t, db, query) {
			require.LessOrEqual(t, n.qError(), float64(maxQError), "%s of %s", n.id, query)
		}
	}
}

// TestLongCommonPrefix checks values that differ only after the part of a key that a histogram stores.
func TestLongCommonPrefix(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{}).DB
	const prefix = "https://товары.example.com/products/item/"
	run(t, db, "CREATE TABLE pages (id INT PRIMARY KEY, url VARCHAR(90), site INT, hits INT, KEY (url), KEY (site, url)) "+
		"COLLATE utf8mb4_0900_ai_ci")
	run(t, db, "INSERT INTO pages SELECT n, CONCAT('"+prefix+"', n), n % 2, n "+
		"FROM (SELECT generate_series n FROM generate_series(1, 9000)) s")
	run(t, db, "ANALYZE TABLE pages")
	for _, where := range []string{"url = '%s1234'", "site = 0 AND url = '%s1234'", "url IN ('%s1', '%[1]s2')", "url LIKE '%s123%%'"} {
		query := "SELECT hits FROM pages WHERE " + fmt.Sprintf(where, prefix)
		for _, n := range explain(t, db, query) {
			require.NotContains(t, n.id, "TableFullScan", query)
			require.LessOrEqual(t, n.qError(), float64(maxQError), "%s of %s", n.id, query)
		}
	}
	for _, n := range explain(t, db, "SELECT hits FROM pages WHERE url LIKE '"+prefix+"8765%' ORDER BY id LIMIT 1") {
		require.NotContains(t, n.id, "TableFullScan")
	}
}

// TestNewestRows checks range queries for the newest values of ascending keys, which lie beyond the histogram. The planner counts
// these rows in the store, also when the bound comes from a subquery.
func TestNewestRows(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	run(t, db, "SET GLOBAL tidb_enable_auto_analyze = OFF")
	run(t, db,
		`CREATE TABLE district (d INT PRIMARY KEY, next INT)`,
		`CREATE TABLE line (d INT, o INT, number INT, item INT, PRIMARY KEY (d, o, number))`,
		`CREATE TABLE stock (item INT PRIMARY KEY, quantity INT)`,
		`CREATE TABLE visit (id INT PRIMARY KEY, day DATE, page INT, KEY (day), KEY (page))`)
	lines := func(from, to int) (rows []string) {
		for o := from; o < to; o++ {
			for d := range 10 {
				for n := range 5 {
					rows = append(rows, fmt.Sprintf("(%d,%d,%d,%d)", d, o, n, (o*31+d*7+n*997)%20_000))
				}
			}
		}
		return rows
	}
	visits := func(from, to int) (rows []string) {
		for id := from; id < to; id++ {
			rows = append(rows, fmt.Sprintf("(%d,%s,%d)", id, date(id/100), id%4))
		}
		return rows
	}
	var district, stock []string
	for d := range 10 {
		district = append(district, fmt.Sprintf("(%d,700)", d))
	}
	for i := range 20_000 {
		stock = append(stock, fmt.Sprintf("(%d,%d)", i, i%100))
	}
	fill(t, db, map[string][]string{"district": district, "line": lines(0, 400), "stock": stock, "visit": visits(0, 20_000)})
	for table, rows := range map[string][]string{"line": lines(400, 700), "visit": visits(20_000, 30_000)} {
		for chunk := range slices.Chunk(rows, 2000) {
			run(t, db, "INSERT INTO "+table+" VALUES "+strings.Join(chunk, ","))
		}
	}

	const low = "SELECT COUNT(DISTINCT stock.item) FROM line JOIN stock ON stock.item = line.item " +
		"WHERE quantity < 20 AND line.d = 3 AND line.o "
	for query, most := range map[string]float64{
		low + ">= 680":                100,
		low + "BETWEEN 680 AND 699":   100,
		low + ">= 680 AND number < 3": 100,
		low + ">= (SELECT next FROM district WHERE district.d = 3) - 20": 100,
		"SELECT * FROM visit WHERE day >= '2024-10-26' AND page = 1":     100,
		"SELECT * FROM visit WHERE id >= 29950 AND page = 1":             50,
		// selective predicates on an index
		"SELECT COUNT(*), SUM(page) FROM visit WHERE day >= (SELECT MAX(day) FROM visit)":            100,
		"SELECT * FROM visit WHERE day > (SELECT MAX(day) FROM visit) - INTERVAL 1 DAY AND page = 1": 100,
		"SELECT * FROM visit WHERE day >= (SELECT day FROM visit WHERE id = 29950) AND id > 0":       100,
		"SELECT COUNT(*) FROM visit JOIN stock ON stock.item = visit.id - 10000 " +
			"WHERE day >= (SELECT MAX(day) FROM visit) AND page = 1": 100,
	} {
		plan := explain(t, db, query)
		for _, n := range plan {
			if strings.Contains(n.id, "Scan") {
				require.LessOrEqual(t, n.found, most, "%s\n%s", query, text(plan))
			}
			if !strings.Contains(query, "(SELECT") {
				require.LessOrEqual(t, n.qError(), float64(maxQError), "%s of %s\n%s", n.id, query, text(plan))
			}
		}
	}
}

// node is a line of EXPLAIN ANALYZE.
type node struct {
	id, access, execution, info string
	expected, found             float64
	ran                         bool
}

func (n node) qError() float64 {
	expected, found := math.Max(n.expected, 1), math.Max(n.found, 1)
	return math.Max(expected/found, found/expected)
}

func explain(t *testing.T, db *sql.DB, query string) (plan []node) {
	for scan := range sqltest.Each(t, db, "EXPLAIN ANALYZE FORMAT=ROW "+query) {
		var n node
		var task, memory, disk string
		scan(&n.id, &n.expected, &n.found, &task, &n.access, &n.execution, &n.info, &memory, &disk)
		n.ran = n.execution != ""
		plan = append(plan, n)
	}
	return plan
}

func text(plan []node) string {
	var b strings.Builder
	for _, n := range plan {
		fmt.Fprintf(&b, "%-40s %10.0f %10.0f %s\n", n.id, n.expected, n.found, n.info)
	}
	return b.String()
}
