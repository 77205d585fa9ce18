package footprints

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// A join under a LIMIT takes few outer rows at a time. If the limit is never reached, it must not read its inner rows for each.
func TestLookupsUnderLimitAreBounded(t *testing.T) {
	const rows, passes = 4000, 14 // up to 12 outer rows are looked up alone; see access.Path.Separate
	db := deployment.Start(t, deployment.Config{}).Servers[0].DB
	s := newSite(t, db, newWorld(2, rand.New(rand.NewPCG(2, 0))), false)
	s.run(s.holder, "CREATE TABLE t (id INT PRIMARY KEY, k INT, n INT, v INT, KEY (k), KEY (n))",
		"INSERT INTO t SELECT i, i % 2, i, 0 FROM generate_series(1, 4000) AS s (i)", "ANALYZE TABLE t")
	for _, on := range []string{"b.k = a.k", "b.n > a.id"} {
		lookedUp := 0
		for _, row := range s.run(s.holder, "BEGIN", "EXPLAIN ANALYZE FORMAT = 'brief' SELECT a.id FROM t a JOIN t b ON "+on+
			" AND a.v + b.v < 0 WHERE a.id < 500 ORDER BY a.id LIMIT 1 FOR UPDATE") {
			if strings.Contains(row[0], "TableRowIDScan") {
				lookedUp += s.parseKey(row[2])[0]
			}
		}
		s.run(s.holder, "ROLLBACK")
		assert.LessOrEqual(t, lookedUp, passes*rows, on)
	}
}
