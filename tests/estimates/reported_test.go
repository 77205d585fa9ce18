package estimates

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// reportedSchema reproduces plan problems that users of other databases report: an index that matches ORDER BY but finds rows late
// or is ignored, skewed values, correlated columns, NULLs in an index, and long IN lists.
var reportedSchema = []string{
	`CREATE TABLE purchase (id BIGINT PRIMARY KEY, buyer INT, status TINYINT, created DATETIME, amount INT, city INT,
		country INT, coupon VARCHAR(20),
		note VARCHAR(100), KEY buyer (buyer, status), KEY created (created), KEY status (status, created), KEY city (city),
			KEY amount (amount),
		KEY coupon (coupon))`,
	`CREATE TABLE item (id BIGINT PRIMARY KEY, purchase BIGINT, product INT, quantity INT, KEY purchase (purchase),
		KEY product (product))`,
	`CREATE TABLE buyer (id INT PRIMARY KEY, email VARCHAR(60), level INT, UNIQUE KEY email (email), KEY level (level))`,
}

const (
	purchases = 30_000
	buyers    = 4000
)

func reportedRows() map[string][]string {
	random := rand.New(rand.NewPCG(2, 2))
	rows := map[string][]string{}
	for i := range purchases {
		buyer := random.IntN(buyers)
		if i%5 == 0 {
			buyer = 1 // a test account
		}
		status := 1
		switch {
		case i%1000 == 999:
			status = 3
		case i%10 == 9:
			status = 2
		}
		coupon, city := "NULL", random.IntN(300)
		if i%50 == 0 {
			coupon = fmt.Sprintf("'c%d'", i)
		}
		created := epoch.Add(time.Duration(i) * time.Minute).Format(time.DateTime)
		rows["purchase"] = append(rows["purchase"], fmt.Sprintf("(%d,%d,%d,'%s',%d,%d,%d,%s,'%s')",
			i, buyer, status, created, random.IntN(100_000), city, city/10, coupon, strings.Repeat("x", 60)))
		product := 7 // of every second purchase
		if i%2 == 0 {
			product = random.IntN(3000)
		}
		rows["item"] = append(rows["item"], fmt.Sprintf("(%d,%d,%d,%d)", i, random.IntN(purchases), product, i%20))
	}
	for i := range buyers {
		level := i % 3
		if i < 10 {
			level = 9
		}
		rows["buyer"] = append(rows["buyer"], fmt.Sprintf("(%d,'b%d@example.org',%d)", i, i, level))
	}
	return rows
}

// reported are queries whose plans are compared with a table scan and with each of the named indexes forced.
var reported = []struct {
	text    string
	indexes string
}{
	{"SELECT * FROM purchase /*ix*/ WHERE buyer = 77 ORDER BY id LIMIT 1", "buyer"},
	{"SELECT * FROM purchase /*ix*/ WHERE buyer = 77 ORDER BY id DESC LIMIT 10", "buyer"},
	{"SELECT * FROM purchase /*ix*/ ORDER BY created DESC LIMIT 10", "created"},
	{"SELECT * FROM purchase /*ix*/ WHERE status = 1 ORDER BY created DESC LIMIT 10", "status created"},
	{"SELECT * FROM purchase /*ix*/ WHERE status = 3 ORDER BY created LIMIT 10", "status created"},
	{"SELECT * FROM purchase /*ix*/ WHERE status = 3 ORDER BY amount LIMIT 5", "status amount"},
	{"SELECT * FROM purchase /*ix*/ WHERE created > '2024-01-10' ORDER BY amount LIMIT 5", "created amount"},
	{"SELECT * FROM purchase /*ix*/ WHERE created >= '2024-01-21 16:00' ORDER BY amount LIMIT 5", "created amount"},
	{"SELECT * FROM purchase /*ix*/ WHERE city = 7 AND country = 0 AND status = 1", "city status"},
	{"SELECT * FROM purchase /*ix*/ WHERE city = 7 AND country = 0 ORDER BY created LIMIT 3", "city created"},
	{"SELECT * FROM purchase /*ix*/ WHERE coupon IS NOT NULL", "coupon"},
	{"SELECT * FROM purchase /*ix*/ WHERE coupon IS NULL", "coupon"},
	{"SELECT * FROM purchase /*ix*/ WHERE buyer IN (3,5,7,9,11,13,15,17,19,21,23,25,27,29,31,33,35,37,39,41)", "buyer"},
	{"SELECT * FROM purchase /*ix*/ WHERE buyer = 1", "buyer"},
	{"SELECT * FROM purchase /*ix*/ WHERE (buyer = 5 AND status = 1) OR (buyer = 6 AND status = 2)", "buyer status"},
	{"SELECT MIN(created), MAX(created) FROM purchase /*ix*/", "created"},
	{"SELECT MAX(amount) FROM purchase /*ix*/ WHERE status = 1", "amount status"},
	{"SELECT MIN(coupon) FROM purchase /*ix*/", "coupon"},
	{"SELECT city, country, COUNT(*) FROM purchase GROUP BY city, country", ""},
	{"SELECT buyer, COUNT(*) FROM purchase GROUP BY buyer HAVING COUNT(*) > 100", ""},
	{"SELECT buyer, SUM(amount) FROM purchase GROUP BY buyer HAVING SUM(amount) > 1000000", ""},
	{"SELECT buyer, MAX(amount) FROM purchase GROUP BY buyer HAVING MAX(amount) < 20000", ""},
	{"SELECT * FROM purchase /*ix*/ LEFT JOIN buyer ON buyer.id = purchase.buyer ORDER BY purchase.created DESC LIMIT 10",
		"created"},
	{"SELECT * FROM purchase /*ix*/ JOIN buyer ON buyer.id = purchase.buyer ORDER BY purchase.created DESC LIMIT 10", "created"},
	{"SELECT * FROM purchase /*ix*/ JOIN buyer ON buyer.id = purchase.buyer WHERE buyer.email = 'b77@example.org'", "buyer"},
	{"SELECT COUNT(note) FROM purchase /*ix*/ WHERE buyer IN (SELECT id FROM buyer WHERE level = 9)", "buyer"},
	{"SELECT * FROM purchase /*ix*/ WHERE city = 7 OR amount = 55", "city amount"},
	{"SELECT * FROM item /*ix*/ JOIN purchase ON item.purchase = purchase.id " +
		"WHERE purchase.created BETWEEN '2024-01-05' AND '2024-01-05 00:10:00'", "purchase"},
	{"SELECT * FROM item /*ix*/ JOIN purchase ON item.purchase = purchase.id WHERE item.product = 7 AND purchase.status = 3",
		"purchase product"},
	{"SELECT purchase.id, SUM(quantity) FROM purchase JOIN item /*ix*/ ON item.purchase = purchase.id " +
		"WHERE purchase.buyer = 77 GROUP BY purchase.id", "purchase"},
}

func TestReportedPlans(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64})
	run(t, c.DB, reportedSchema...)
	fill(t, c.DB, reportedRows())
	for _, q := range reported {
		t.Run(q.text, func(t *testing.T) {
			plan := explain(t, c.DB, q.text)
			checkEstimates(t, plan)
			alternatives := []string{strings.Replace(q.text, "/*ix*/", "USE INDEX ()", 1)}
			for _, ix := range strings.Fields(q.indexes) {
				alternatives = append(alternatives, strings.Replace(q.text, "/*ix*/", "FORCE INDEX ("+ix+")", 1))
			}
			compare(t, c.DB, plan, scanned, alternatives)
		})
	}
}
