package process

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/leaks"
)

// optimizationUse matches the metrics of the optimizations that save round trips.
var optimizationUse = regexp.MustCompile(
	`(?m)^scree_(?:local_reads_total\{result="served"|txn_optimizations_total\{type=".*")\} .*$`)

// TestRoundTrips runs statements that depend on each other at alternating nodes. Each sees the one before, although the nodes read
// their own replicas and start transactions with old timestamps. The switches turn all of that off.
func TestRoundTrips(t *testing.T) {
	parallel(t, light, 15)
	c := newNodeCluster(t)
	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, ",")}
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	level := leaks.Measure(t, launched(nodes...)...)
	r := alternation{t: t}
	for _, n := range nodes {
		db := n.open(t)
		db.SetMaxOpenConns(1)
		r.sessions = append(r.sessions, db)
	}
	mustExec(t, r.sessions[0], "CREATE TABLE t (id INT PRIMARY KEY, v INT CHECK (v >= 0), KEY (v))", "INSERT INTO t VALUES (0, 0)",
		"SPLIT TABLE t BY (0)") // the rows and the index are in two regions
	for _, m := range ctl(t, nodes[0], "members") { // the node with the timestamps gets all regions
		for i := range nodes {
			if m["address"] == c.addr(2379, i) && m["leads"] != true {
				ctl(t, nodes[0], "evict-leaders", storeAt(t, nodes[0], c.port(20160, i)))
			}
		}
	}
	r.large()
	for deadline := time.Now().Add(patience); r.id < 6 || slices.Contains(c.optimizationUses(), 0); r.round() {
		require.True(t, time.Now().Before(deadline), "some optimization is never used: %v", c.optimizationUses())
	}
	for _, db := range r.sessions {
		mustExec(t, db, "SET scree_disabled_optimizations = 'piggybacked_timestamps,local_reads,follower_acknowledgement,"+
			"multi_region_commit,one_phase_validation,write_prepared'")
	}
	before := c.optimizationUses()
	for range nodes {
		r.round()
	}
	r.large()
	require.Equal(t, before[1:], c.optimizationUses()[1:]) // background jobs may read locally
	for _, db := range r.sessions {
		require.NoError(t, db.Close())
	}
	level.Check(t, launched(nodes...)...)
}

// optimizationUses returns the counters of optimizationUse, summed over the nodes.
func (c *nodeCluster) optimizationUses() []float64 {
	sums := make([]float64, 8)
	for node := range 3 {
		resp, err := http.Get("http://" + c.addr(10080, node) + "/metrics")
		require.NoError(c.t, err)
		text, err := io.ReadAll(resp.Body)
		require.NoError(c.t, errors.Join(err, resp.Body.Close()))
		for i, line := range optimizationUse.FindAllString(string(text), -1) {
			n, err := strconv.ParseFloat(strings.Fields(line)[1], 64)
			require.NoError(c.t, err)
			sums[i] += n
		}
	}
	return sums
}

// alternation passes one row after another between the sessions of two nodes.
type alternation struct {
	t        *testing.T
	sessions []*sql.DB
	id       int
}

func (r *alternation) round() {
	r.id++
	t, a, b := r.t, r.sessions[r.id%3], r.sessions[(r.id+1)%3]
	// after runs a statement at a, once b has a timestamp from before it.
	after := func(statement string) {
		mustExec(t, b, "UPDATE t SET v = v + 1 WHERE id = 0")
		r.change(a, statement)
	}
	after("INSERT INTO t VALUES (?, 0)")
	_, err := b.Exec("INSERT INTO t VALUES (?, 0)", r.id)
	require.ErrorContains(t, err, "1062")
	after("DELETE FROM t WHERE id = ?")
	r.change(b, "INSERT INTO t VALUES (?, 0)")

	// With the outdated row, these would fail, match nothing, and lose an update. The first conflict suspends speculation.
	updates := []string{"v = v - 1 WHERE", "v = 0 WHERE v = 1 AND", "v = 1 - v WHERE"}
	for i := range updates {
		after("UPDATE t SET v = 1 WHERE id = ?")
		r.change(b, "UPDATE t SET "+updates[(i+r.id)%3]+" id = ?")
		r.expect(a, 0)
	}

	mustExec(t, b, "BEGIN", "SELECT v FROM t WHERE id = 0 FOR SHARE")
	r.change(b, "UPDATE t SET v = 4 WHERE id = ?")
	mustExec(t, b, "COMMIT")
	r.expect(a, 4)

	after("UPDATE t SET v = 5 WHERE id = ?")
	mustExec(t, b, "BEGIN", "UPDATE t SET v = v + 1 WHERE id = 0", "SET @began = @@tidb_current_ts")
	r.expect(b, 5)
	r.change(a, "UPDATE t SET v = 7 WHERE id = ?")
	r.expect(b, 5)
	r.change(b, "UPDATE t SET v = v + 1 WHERE id = ?")
	mustExec(t, b, "COMMIT")
	r.expect(a, 8)
	mustExec(t, b, "SET tidb_snapshot = @began")
	r.expect(b, 5)
	mustExec(t, b, "SET tidb_snapshot = ''")
}

// large changes too many rows for one phase. A snapshot from within that transaction does not see them, also after its commit.
func (r *alternation) large() {
	const rows = 2500
	t, a, b := r.t, r.sessions[0], r.sessions[1]
	sum := func() (n int) {
		require.NoError(t, b.QueryRow("SELECT COALESCE(SUM(LENGTH(v)), 0) FROM large").Scan(&n))
		return n
	}
	mustExec(t, a, "DROP TABLE IF EXISTS large", "CREATE TABLE large (id INT PRIMARY KEY, v TEXT)", "SPLIT TABLE large BY (10)")
	mustExec(t, a, "BEGIN",
		fmt.Sprintf("INSERT INTO large SELECT n, REPEAT('x', 500) FROM JSON_TABLE('[%s0]', '$[*]' COLUMNS (n FOR ORDINALITY)) j",
			strings.Repeat("0,", rows-1)))
	mustExec(t, b, "BEGIN")
	require.Zero(t, sum())
	mustExec(t, a, "COMMIT", "UPDATE large SET v = CONCAT(v, 'y')")
	require.Zero(t, sum())
	mustExec(t, b, "COMMIT")
	require.Equal(t, rows*501, sum())
}

func (r *alternation) change(db *sql.DB, statement string) {
	res, err := db.Exec(statement, r.id)
	require.NoError(r.t, err, statement)
	n, err := res.RowsAffected()
	require.NoError(r.t, err)
	require.EqualValues(r.t, 1, n, statement)
}

// expect reads the row by its key and by the index.
func (r *alternation) expect(db *sql.DB, want int) {
	var v, indexed int
	const query = "SELECT v, (SELECT COUNT(*) FROM t FORCE INDEX (v) WHERE v = ? AND id + 0 = ?) FROM t WHERE id = ?"
	require.NoError(r.t, db.QueryRow(query, want, r.id, r.id).Scan(&v, &indexed))
	require.Equal(r.t, []int{want, 1}, []int{v, indexed})
}
