//go:build !race

package allocations

import (
	"fmt"
	"strings"
)

// The tables and statements are those of sysbench and of go-tpc. Each transaction takes its number, from which it derives its keys.

const (
	tableRows = 1000 // of sbtest, item and stock
	rangeRows = 100
	orderSize = 10 // the mean of TPC-C
)

func repeat(text string, n int) string { return strings.TrimSuffix(strings.Repeat(text+",", n), ",") }

// numbers is a query of the numbers n from 1 to tableRows.
var numbers = fmt.Sprintf("WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < %d)", tableRows)

// districtColumns is a list of the ten columns s_dist_NN, each followed by suffix.
func districtColumns(suffix string) string {
	var list []string
	for i := 1; i <= 10; i++ {
		list = append(list, fmt.Sprintf("s_dist_%02d%s", i, suffix))
	}
	return strings.Join(list, ", ")
}

func address(table string) string {
	const columns = "@_street_1 VARCHAR(20), @_street_2 VARCHAR(20), @_city VARCHAR(20), @_state CHAR(2), @_zip CHAR(9)"
	return strings.ReplaceAll(columns, "@", table)
}

var setup = []string{
	`CREATE TABLE sbtest (id INT NOT NULL AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL DEFAULT 0, c CHAR(120) NOT NULL DEFAULT '',
		pad CHAR(60) NOT NULL DEFAULT '', KEY (k))`,
	"INSERT INTO sbtest " + numbers + " SELECT n, n * 7 % 1000, LEFT(SHA2(n, 512), 119), LEFT(SHA2(n, 256), 59) FROM r",

	"CREATE TABLE warehouse (w_id INT PRIMARY KEY, w_name VARCHAR(10), " + address("w") + `, w_tax DECIMAL(4, 4),
		w_ytd DECIMAL(12, 2))`,
	"CREATE TABLE district (d_id INT, d_w_id INT, d_name VARCHAR(10), " + address("d") + `, d_tax DECIMAL(4, 4),
		d_ytd DECIMAL(12, 2), d_next_o_id INT, PRIMARY KEY (d_w_id, d_id))`,
	"CREATE TABLE customer (c_id INT, c_d_id INT, c_w_id INT, c_first VARCHAR(16), c_middle CHAR(2), c_last VARCHAR(16), " +
		address("c") + `,
		c_phone CHAR(16), c_since DATETIME, c_credit CHAR(2), c_credit_lim DECIMAL(12, 2), c_discount DECIMAL(4, 4),
		c_balance DECIMAL(12, 2), c_ytd_payment DECIMAL(12, 2), c_payment_cnt INT, c_delivery_cnt INT, c_data VARCHAR(500),
		PRIMARY KEY (c_w_id, c_d_id, c_id), KEY (c_w_id, c_d_id, c_last, c_first))`,
	"CREATE TABLE new_order (no_o_id INT, no_d_id INT, no_w_id INT, PRIMARY KEY (no_w_id, no_d_id, no_o_id))",
	`CREATE TABLE orders (o_id INT, o_d_id INT, o_w_id INT, o_c_id INT, o_entry_d DATETIME, o_carrier_id INT, o_ol_cnt INT,
		o_all_local INT, PRIMARY KEY (o_w_id, o_d_id, o_id), KEY (o_w_id, o_d_id, o_c_id, o_id))`,
	`CREATE TABLE order_line (ol_o_id INT, ol_d_id INT, ol_w_id INT, ol_number INT, ol_i_id INT NOT NULL, ol_supply_w_id INT,
		ol_delivery_d DATETIME, ol_quantity INT, ol_amount DECIMAL(6, 2), ol_dist_info CHAR(24),
		PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number))`,
	"CREATE TABLE stock (s_i_id INT, s_w_id INT, s_quantity INT, " + districtColumns(" CHAR(24)") + `, s_ytd INT, s_order_cnt INT,
		s_remote_cnt INT, s_data VARCHAR(50), PRIMARY KEY (s_w_id, s_i_id))`,
	"CREATE TABLE item (i_id INT PRIMARY KEY, i_im_id INT, i_name VARCHAR(24), i_price DECIMAL(5, 2), i_data VARCHAR(50))",
	"INSERT INTO warehouse VALUES (1, 'name', 'street', 'street', 'city', 'st', 'zip', 0.1, 300000)",
	"INSERT INTO district " + numbers + ` SELECT n, 1, 'name', 'street', 'street', 'city', 'st', 'zip', 0.1, 30000, 1
		FROM r WHERE n <= 10`,
	"INSERT INTO customer " + numbers + ` SELECT n, 1 + n % 10, 1, 'first', 'OE', 'last', 'street', 'street', 'city',
		'st', 'zip', 'phone', NOW(), 'GC', 50000, 0.2, -10, 10, 1, 0, REPEAT('d', 400) FROM r`,
	"INSERT INTO stock " + numbers + " SELECT n, 1, 50, " + repeat("LEFT(MD5(n), 24)", 10) + ", 0, 0, 0, MD5(n) FROM r",
	"INSERT INTO item " + numbers + " SELECT n, n, LEFT(MD5(n), 20), 9.99, MD5(n) FROM r",

	"CREATE TABLE parent (id INT PRIMARY KEY, children INT NOT NULL)",
	"CREATE TABLE child (id INT PRIMARY KEY, parent INT NOT NULL)",
	"CREATE TRIGGER counted AFTER INSERT ON child FOR EACH ROW UPDATE parent SET children = children + 1 WHERE id = NEW.parent",
	"INSERT INTO parent " + numbers + " SELECT n, 0 FROM r",
}

// key returns the i-th key of transaction n. The keys of a transaction differ.
func key(n, i int) int { return 1 + (n*131+i*37)%tableRows }

var digits = strings.Repeat("0123456789-", 20)

func pointSelect(c *client, n int) {
	c.statement("SELECT c FROM sbtest WHERE id=?").ints(key(n, 0)).run(1)
}

func readOnly(c *client, n int) {
	c.statement("BEGIN").run(0)
	for i := range 10 {
		pointSelect(c, n*10+i)
	}
	from := 1 + n*131%(tableRows-rangeRows)
	to := from + rangeRows - 1
	c.statement("SELECT c FROM sbtest WHERE id BETWEEN ? AND ?").ints(from, to).run(rangeRows)
	c.statement("SELECT SUM(k) FROM sbtest WHERE id BETWEEN ? AND ?").ints(from, to).run(1)
	c.statement("SELECT c FROM sbtest WHERE id BETWEEN ? AND ? ORDER BY c").ints(from, to).run(rangeRows)
	c.statement("SELECT DISTINCT c FROM sbtest WHERE id BETWEEN ? AND ? ORDER BY c").ints(from, to).run(rangeRows)
	c.statement("COMMIT").run(0)
}

// longText returns a value of sbtest.c that no other call with another n returns. It does not allocate.
var longText = func() func(n int) string {
	var b strings.Builder
	for i := range 2 * transactionsMax {
		fmt.Fprintf(&b, "%08d", i)
	}
	b.WriteString(digits)
	return func(n int) string { return b.String()[8*n:][:119] }
}()

func writeOnly(c *client, n int) {
	c.statement("BEGIN").run(0)
	c.statement("UPDATE sbtest SET k=k+1 WHERE id=?").ints(key(n, 0)).run(1)
	c.statement("UPDATE sbtest SET c=? WHERE id=?").text(longText(2 * n)).ints(key(n, 1)).run(1)
	c.statement("DELETE FROM sbtest WHERE id=?").ints(key(n, 2)).run(1)
	c.statement("INSERT INTO sbtest (id, k, c, pad) VALUES (?, ?, ?, ?)").
		ints(key(n, 2), key(n, 3)).text(longText(2*n + 1)).text(digits[:59]).run(1)
	c.statement("COMMIT").run(0)
}

var (
	selectItems = "SELECT i_price, i_name, i_data, i_id FROM item WHERE i_id IN (" + repeat("?", orderSize) + ")"
	selectStock = "SELECT s_i_id, s_quantity, s_data, " + districtColumns("") + " FROM stock WHERE (s_w_id, s_i_id) IN (" +
		repeat("(?,?)", orderSize) + ") FOR UPDATE"
	insertLines = `INSERT INTO order_line (ol_o_id, ol_d_id, ol_w_id, ol_number, ol_i_id, ol_supply_w_id, ol_quantity, ol_amount,
		ol_dist_info) VALUES ` + repeat("(?,?,?,?,?,?,?,?,?)", orderSize)
)

func newOrder(c *client, n int) {
	const warehouse = 1
	customer, order := key(n, 0), n+1
	district := 1 + customer%10
	c.statement("START TRANSACTION").run(0)
	c.statement(`SELECT c_discount, c_last, c_credit, w_tax FROM customer, warehouse
		WHERE w_id = ? AND c_w_id = w_id AND c_d_id = ? AND c_id = ?`).ints(warehouse, district, customer).run(1)
	c.statement("SELECT d_next_o_id, d_tax FROM district WHERE d_id = ? AND d_w_id = ? FOR UPDATE").ints(district, warehouse).run(1)
	c.statement("UPDATE district SET d_next_o_id = ? + 1 WHERE d_id = ? AND d_w_id = ?").ints(order, district, warehouse).run(1)
	c.statement("INSERT INTO orders (o_id, o_d_id, o_w_id, o_c_id, o_entry_d, o_ol_cnt, o_all_local) VALUES (?, ?, ?, ?, ?, ?, ?)").
		ints(order, district, warehouse, customer).text("2026-01-02 03:04:05").ints(orderSize, 1).run(1)
	c.statement("INSERT INTO new_order (no_o_id, no_d_id, no_w_id) VALUES (?, ?, ?)").ints(order, district, warehouse).run(1)
	c.statement(selectItems)
	for i := range orderSize {
		c.ints(key(n, i))
	}
	c.run(orderSize)
	c.statement(selectStock)
	for i := range orderSize {
		c.ints(warehouse, key(n, i))
	}
	c.run(orderSize)
	for i := range orderSize {
		c.statement(`UPDATE stock SET s_quantity = ?, s_ytd = s_ytd + ?, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + ?
			WHERE s_i_id = ? AND s_w_id = ?`).ints(10+n%90, 5, 0, key(n, i), warehouse).run(1)
	}
	c.statement(insertLines)
	for i := range orderSize {
		c.ints(order, district, warehouse, i+1, key(n, i), warehouse, 5).float(47.952).text(digits[:24])
	}
	c.run(orderSize)
	c.statement("COMMIT").run(0)
}

var insertChildren = "INSERT INTO child VALUES " + repeat("(?,?)", 10)

// triggeredRows inserts ten rows, each of which updates its parent through a trigger.
func triggeredRows(c *client, n int) {
	c.statement(insertChildren)
	for i := range 10 {
		c.ints(n*10+i, key(n, i))
	}
	c.run(10)
}
