package sql

import (
	"database/sql"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

const (
	byCustomer   = "(SELECT customer, SUM(total) s FROM orders GROUP BY customer) t"
	fewCustomers = " ON t.customer = c.id WHERE c.phone IN ('p7', 'p77', 'p1999')"
)

// selectiveJoins need few of their tables' rows. Each returns one value.
var selectiveJoins = []string{
	"SELECT 1 FROM orders o JOIN items i ON i.order_id = o.id WHERE o.state = 'done' LIMIT 1",
	"SELECT EXISTS (SELECT 1 FROM orders o JOIN items i ON i.order_id = o.id JOIN customers c ON c.id = o.customer)",
	"SELECT COUNT(*) FROM (SELECT o.id FROM orders o LEFT JOIN items i ON i.order_id = o.id LIMIT 5, 10) x",
	"SELECT SUM(s) FROM customers c JOIN " + byCustomer + fewCustomers,
	"SELECT SUM(IFNULL(s, 1)) FROM customers c LEFT JOIN " + byCustomer + fewCustomers,
	"SELECT SUM(s) FROM customers c JOIN (SELECT customer, SUM(i.id) s FROM orders o JOIN items i ON i.order_id = o.id " +
		"GROUP BY customer, state HAVING s > 0) t" + fewCustomers,
	"SELECT SUM(t.id) FROM customers c JOIN (SELECT id, customer, ROW_NUMBER() OVER (PARTITION BY customer ORDER BY id DESC) n " +
		"FROM orders) t" + fewCustomers + " AND n = 2",
	"SELECT SUM(n) FROM (SELECT (SELECT COUNT(*) FROM items WHERE order_id = o.id) n FROM orders o ORDER BY id DESC LIMIT 5) x",
}

// wholeJoins have a derived table that the keys must not restrict, too few matches to stop early, or a key with too many rows to
// look up.
var wholeJoins = []string{
	"SELECT SUM(n) FROM customers c JOIN (SELECT customer, RANK() OVER (PARTITION BY state ORDER BY id) n FROM orders) t" +
		fewCustomers,
	"SELECT SUM(n) FROM customers c JOIN (SELECT MIN(customer) + 0 customer, COUNT(*) n FROM orders WHERE customer > 0 " +
		"GROUP BY total) t" + fewCustomers,
	"SELECT COUNT(*) FROM " + byCustomer + " LEFT JOIN customers c ON t.customer = c.id AND c.phone = 'p7'",
	"SELECT EXISTS (SELECT 1 FROM orders o JOIN items i ON i.order_id = o.id WHERE i.id + o.id > 79990)",
	"SELECT COUNT(*) FROM (SELECT 1 FROM orders o JOIN items i ON i.order_id = o.id WHERE (i.id + o.id) % 39999 = 0 LIMIT 900) x",
	"SELECT s FROM customers c JOIN " + byCustomer + " ON t.customer = c.id WHERE c.phone = 'p0'",
}

// TestJoinsReadFewRows shows that first_rows_join and join_predicate_pushdown keep results, and avoid reading whole tables.
func TestJoinsReadFewRows(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE customers (id INT PRIMARY KEY, phone VARCHAR(9), KEY (phone))",
		"CREATE TABLE orders (id INT PRIMARY KEY, customer INT, state VARCHAR(9), total INT, KEY (customer))",
		"CREATE TABLE items (id INT PRIMARY KEY, order_id INT, KEY (order_id))",
		`INSERT INTO items WITH RECURSIVE r (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r WHERE i < 199)
		SELECT a.i * 200 + b.i, b.i * 200 + a.i FROM r a, r b`,
		"INSERT INTO orders SELECT id, IF(id % 2, id DIV 2 % 1999, 0), IF(id % 7, 'done', 'new'), id % 977 FROM items",
		"INSERT INTO customers SELECT id, CONCAT('p', id) FROM items WHERE id < 2000", "ANALYZE TABLE customers, orders, items")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	for i, query := range slices.Concat(selectiveJoins, wholeJoins) {
		want, _ := valueAndWork(t, conn, query, "first_rows_join,join_predicate_pushdown")
		got, examined := valueAndWork(t, conn, query, "")
		assert.Equal(t, want, got, query)
		if i < len(selectiveJoins) {
			assert.Less(t, examined, 5000, query)
		}
	}
	c.Exec("CREATE GLOBAL BINDING USING " + selectiveJoins[0])
	var plan string
	require.NoError(t, conn.QueryRowContext(t.Context(), "EXPLAIN FORMAT=TREE "+selectiveJoins[0]).Scan(&plan))
	require.Equal(t, 1, strings.Count(plan, "IndexHashJoin"), "the binding must pin the batches, but not the fallback:\n%s", plan)
}

// valueAndWork returns the value of a query, and the number of rows that it has examined.
func valueAndWork(t *testing.T, conn *sql.Conn, query, disabled string) (value string, examined int) {
	total := func() (n int) {
		require.NoError(t, conn.QueryRowContext(t.Context(),
			"SELECT SUM(sum_rows_examined) FROM performance_schema.events_statements_summary_by_digest").Scan(&n))
		return n
	}
	_, err := conn.ExecContext(t.Context(), "SET scree_disabled_optimizations = '"+disabled+"'")
	require.NoError(t, err)
	before := total()
	require.NoError(t, conn.QueryRowContext(t.Context(), query).Scan(&value), query)
	return value, total() - before
}
