package estimates

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// tpccSchema has the TPC-C tables with the indexes that its statements need.
var tpccSchema = []string{
	`CREATE TABLE warehouse (w_id INT PRIMARY KEY, w_name VARCHAR(10), w_tax DECIMAL(4,4), w_ytd DECIMAL(12,2))`,
	`CREATE TABLE district (d_id INT, d_w_id INT, d_name VARCHAR(10), d_tax DECIMAL(4,4), d_ytd DECIMAL(12,2),
		d_next_o_id INT, PRIMARY KEY (d_w_id, d_id))`,
	`CREATE TABLE customer (c_id INT, c_d_id INT, c_w_id INT, c_first VARCHAR(16), c_last VARCHAR(16), c_credit CHAR(2),
		c_discount DECIMAL(4,4),
		c_balance DECIMAL(12,2), PRIMARY KEY (c_w_id, c_d_id, c_id), KEY idx_customer (c_w_id, c_d_id, c_last, c_first))`,
	`CREATE TABLE new_order (no_o_id INT, no_d_id INT, no_w_id INT, PRIMARY KEY (no_w_id, no_d_id, no_o_id))`,
	`CREATE TABLE orders (o_id INT, o_d_id INT, o_w_id INT, o_c_id INT, o_entry_d DATETIME, o_carrier_id INT, o_ol_cnt INT,
		PRIMARY KEY (o_w_id, o_d_id, o_id), KEY idx_order (o_w_id, o_d_id, o_c_id, o_id))`,
	`CREATE TABLE order_line (ol_o_id INT, ol_d_id INT, ol_w_id INT, ol_number INT, ol_i_id INT, ol_delivery_d DATETIME,
		ol_quantity INT,
		ol_amount DECIMAL(6,2), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number))`,
	`CREATE TABLE item (i_id INT PRIMARY KEY, i_name VARCHAR(24), i_price DECIMAL(5,2), i_data VARCHAR(50))`,
	`CREATE TABLE stock (s_i_id INT, s_w_id INT, s_quantity INT, s_data VARCHAR(50), PRIMARY KEY (s_w_id, s_i_id))`,
}

const (
	tpccWarehouses = 2
	tpccCustomers  = 300 // per district; each has one order
	tpccItems      = 2000
)

// lastName builds a customer's last name from the syllables of the TPC-C specification.
func lastName(n int) string {
	syllables := []string{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}
	return syllables[n/100] + syllables[n/10%10] + syllables[n%10]
}

func tpccRows() map[string][]string {
	random := rand.New(rand.NewPCG(3, 3))
	rows := map[string][]string{}
	add := func(table, format string, args ...any) {
		rows[table] = append(rows[table], fmt.Sprintf(format, args...))
	}
	for i := 1; i <= tpccItems; i++ {
		add("item", "(%d,'item %d',%d.5,'data')", i, i, 1+random.IntN(99))
	}
	for w := 1; w <= tpccWarehouses; w++ {
		add("warehouse", "(%d,'w%d',0.1,300000)", w, w)
		for i := 1; i <= tpccItems; i++ {
			add("stock", "(%d,%d,%d,'data')", i, w, 10+random.IntN(91))
		}
		for d := 1; d <= 10; d++ {
			add("district", "(%d,%d,'d%d',0.1,30000,%d)", d, w, d, tpccCustomers+1)
			for i, customer := range random.Perm(tpccCustomers) {
				c, o := i+1, i+1
				add("customer", "(%d,%d,%d,'first %d','%s','GC',0.1,-10)", c, d, w, random.IntN(1000), lastName(c%100))
				lines, carrier := 5+random.IntN(11), fmt.Sprint(1+random.IntN(10))
				if o > tpccCustomers*7/10 {
					add("new_order", "(%d,%d,%d)", o, d, w)
					carrier = "NULL"
				}
				add("orders", "(%d,%d,%d,%d,'2024-01-01',%s,%d)", o, d, w, customer+1, carrier, lines)
				for n := 1; n <= lines; n++ {
					add("order_line", "(%d,%d,%d,%d,%d,'2024-01-01',5,%d.5)", o, d, w, n, 1+random.IntN(tpccItems),
						random.IntN(1000))
				}
			}
		}
	}
	return rows
}

// tpccStatements are the reads of the five TPC-C transactions. Updates and deletes are written as SELECTs.
var tpccStatements = []struct {
	text    string
	indexes string
}{
	// new order
	{"SELECT c_discount, c_last, c_credit, w_tax FROM customer /*ix*/, warehouse " +
		"WHERE w_id = 1 AND c_w_id = w_id AND c_d_id = 3 AND c_id = 77", "idx_customer"},
	{"SELECT d_next_o_id, d_tax FROM district WHERE d_id = 3 AND d_w_id = 1 FOR UPDATE", ""},
	{"SELECT i_price, i_name, i_data, i_id FROM item WHERE i_id IN (5, 77, 123, 600, 601, 888, 999, 1500)", ""},
	{"SELECT s_i_id, s_quantity, s_data FROM stock WHERE (s_w_id, s_i_id) IN ((1, 5), (1, 77), (1, 123), (2, 600), (1, 601), " +
		"(1, 888)) FOR UPDATE", ""},
	// payment
	{"SELECT c_id FROM customer /*ix*/ WHERE c_w_id = 1 AND c_d_id = 3 AND c_last = 'BAROUGHTABLE' ORDER BY c_first",
		"idx_customer"},
	{"SELECT c_first, c_last, c_credit, c_balance FROM customer /*ix*/ " +
		"WHERE c_w_id = 1 AND c_d_id = 3 AND c_id = 77 FOR UPDATE", "idx_customer"},
	// order status
	{"SELECT COUNT(c_id) FROM customer /*ix*/ WHERE c_last = 'BAROUGHTABLE' AND c_d_id = 3 AND c_w_id = 1", "idx_customer"},
	{"SELECT c_balance, c_first, c_id FROM customer /*ix*/ WHERE c_last = 'BAROUGHTABLE' AND c_d_id = 3 AND c_w_id = 1 " +
		"ORDER BY c_first", "idx_customer"},
	{"SELECT o_id, o_carrier_id, o_entry_d FROM orders /*ix*/ WHERE o_w_id = 1 AND o_d_id = 3 AND o_c_id = 77 " +
		"ORDER BY o_id DESC LIMIT 1", "idx_order"},
	{"SELECT ol_i_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line " +
		"WHERE ol_w_id = 1 AND ol_d_id = 3 AND ol_o_id = 250", ""},
	// delivery
	{"SELECT no_o_id FROM new_order WHERE no_w_id = 1 AND no_d_id = 3 ORDER BY no_o_id ASC LIMIT 1 FOR UPDATE", ""},
	{"SELECT o_d_id, o_c_id FROM orders /*ix*/ WHERE (o_w_id, o_d_id, o_id) IN ((1, 1, 211), (1, 2, 211), (1, 3, 211), " +
		"(1, 4, 211), (1, 5, 211))", "idx_order"},
	{"SELECT ol_d_id, SUM(ol_amount) FROM order_line WHERE (ol_w_id, ol_d_id, ol_o_id) IN ((1, 1, 211), (1, 2, 211), " +
		"(1, 3, 211), (1, 4, 211)) GROUP BY ol_d_id", ""},
	// stock level
	{"SELECT COUNT(DISTINCT s_i_id) FROM order_line JOIN stock ON s_i_id = ol_i_id AND s_w_id = ol_w_id " +
		"WHERE ol_w_id = 1 AND ol_d_id = 3 AND ol_o_id >= 280 AND ol_o_id < 300 AND s_quantity < 15", ""},
}

func TestTPCC(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64})
	run(t, c.DB, tpccSchema...)
	fill(t, c.DB, tpccRows())
	for _, q := range tpccStatements {
		t.Run(q.text, func(t *testing.T) {
			plan := explain(t, c.DB, q.text)
			checkEstimates(t, plan)
			alternatives := append(hinted(q.text, plan), strings.Replace(q.text, "/*ix*/", "USE INDEX ()", 1))
			for _, ix := range strings.Fields(q.indexes) {
				alternatives = append(alternatives, strings.Replace(q.text, "/*ix*/", "FORCE INDEX ("+ix+")", 1))
			}
			compare(t, c.DB, plan, scanned, alternatives)
		})
	}
}
