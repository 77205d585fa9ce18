package process

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

var (
	overloadCases = flag.String("overloads", "many connections/memory", "regexp for the load/limit cases of TestOverload")
	overloadTime  = flag.Duration("overload-time", 3*time.Second, "how long TestOverload runs each number of clients")
)

// overloadLoad is a kind of client. Each run has a new table t, whose column v always adds up to 0.
type overloadLoad struct {
	name string
	// saturating clients keep two cores busy. Clients give up a transaction after timeout, unless that is 0.
	saturating, clients int
	timeout             time.Duration
	rows                int
	// transaction returns the statements of a client's next transaction.
	transaction func(client int) []string
}

var overloadLoads = []overloadLoad{
	{"short transactions", 60, 600, 0, 6000, transfer},
	{"many connections", 60, 3000, 0, 6000, transfer},
	{"impatient clients", 60, 1500, time.Second, 6000, transfer},
	{"hot ranges", 6, 60, 0, 1000, updateRange},
	{"impatient writers", 6, 60, time.Second, 1000, updateRange},
	{"large inserts", 10, 100, 0, 1, func(int) []string {
		row := ", (NULL, 0, 0, '" + strings.Repeat("Ελλάδα 東京 ", 10) + "')"
		return []string{"INSERT INTO t VALUES" + strings.Repeat(row, 1<<20/len(row))[1:]}
	}},
	{"analytical queries", 12, 120, 0, 40000, func(int) []string {
		return []string{fmt.Sprintf("SELECT MAX(n) FROM (SELECT COUNT(*) n FROM t GROUP BY CONCAT(note, id + %d)) g", rand.IntN(1000))}
	}},
}

func transfer(client int) []string {
	return []string{
		"BEGIN", fmt.Sprint("UPDATE t SET v = v - 1 WHERE id = ", 2*client+1), fmt.Sprint("SELECT SUM(v) FROM t WHERE k = ", client),
		fmt.Sprint("UPDATE t SET v = v + 1 WHERE id = ", 2*client+2), "COMMIT",
	}
}

func updateRange(int) []string {
	return []string{fmt.Sprintf("UPDATE t SET v = v + IF(id %% 2, 1, -1) WHERE id BETWEEN %d AND %[1]d + 199", 1+2*rand.IntN(300))}
}

// overloadLimit is a resource that all nodes lack.
type overloadLimit struct {
	name        string
	memoryMiB   int64
	addsLatency bool
	impose      func(c *faultyNodes, node int) (lift func())
}

var overloadLimits = []overloadLimit{
	{"CPU quota", 1024, true, func(c *faultyNodes, node int) func() {
		return c.alternate(c.pausing(node), 70*time.Millisecond, 30*time.Millisecond)
	}},
	{"memory", 512, false, func(*faultyNodes, int) func() { return func() {} }},
	{"slow disk", 1024, true, func(c *faultyNodes, node int) func() {
		return c.alternate(c.freezing(node), 40*time.Millisecond, 5*time.Millisecond)
	}},
}

// TestOverload gives three nodes at least ten times the clients that saturate them, while they lack a resource. No
// statement may fail unless its client gives up, no gateway may lose its lease, and the history must be valid.
//
// It prints the table of overload.md, and asserts no times. `make overloads` runs all cases.
func TestOverload(t *testing.T) {
	parallel(t, heavy, 30)
	if !inOwnNetwork(t, "overloads", "overload-time") {
		return
	}
	selected := regexp.MustCompile(*overloadCases)
	table := []string{"| load | limit | clients | peak rate | share of it | recovery, s | memory | new leaders |"}
	for _, limit := range overloadLimits {
		loads := slices.DeleteFunc(slices.Clone(overloadLoads), func(l overloadLoad) bool {
			return !selected.MatchString(l.name + "/" + limit.name)
		})
		if len(loads) == 0 {
			continue
		}
		t.Run(limit.name, func(t *testing.T) {
			c := startFaultyNodes(t, limit.name == "slow disk", "--config",
				tempFile(t, "scree.toml", fmt.Sprintf(`memory-limit = "%dMiB"`, limit.memoryMiB)))
			c.gatherLeaders()
			// Every new leader then stands for a lost one.
			_, stderr, code := scree(t, "ctl", "scheduler", "pause", "balance-hot-region-scheduler", "--pd", c.addr(2379, 0))
			require.Zero(t, code, stderr)
			for _, load := range loads {
				row := append([]string{load.name, limit.name}, runOverload(c, load, limit)...)
				table = append(table, "| "+strings.Join(row, " | ")+" |")
				t.Log(table[len(table)-1])
			}
		})
	}
	require.Greater(t, len(table), 1, "no case has run to its end")
	t.Log("\n" + strings.Join(table, "\n"))
}

// runOverload returns the cells of a case from "clients" on.
func runOverload(c *faultyNodes, load overloadLoad, limit overloadLimit) []string {
	t, leaders := c.t, c.leaders()
	for _, p := range c.nodes {
		require.NoError(t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", p.Pid()), []byte("5"), 0), "reset the peak memory")
	}
	peak, _ := c.measureLoad(load, limit, load.saturating)
	if limit.addsLatency { // more clients fill the pauses
		more, _ := c.measureLoad(load, limit, 3*load.saturating)
		peak = max(peak, more)
	}
	rate, recovery := c.measureLoad(load, limit, load.clients)
	var memory int64
	for i, p := range c.nodes {
		memory = max(memory, peakMemory(t, p.Pid()))
		log, err := os.ReadFile(filepath.Join(c.dirOf(i), "scree.log"))
		require.NoError(t, err)
		require.False(t, strings.Contains(string(log), "gateway lease lost"), "node %d has lost its lease", i)
	}
	moved := 0
	for name, leader := range c.leaders() {
		if before, existed := leaders[name]; existed && before != leader {
			moved++
		}
	}
	return []string{
		fmt.Sprint(load.clients), fmt.Sprintf("%.0f", peak), fmt.Sprintf("%.2f", rate/peak),
		fmt.Sprintf("%.1f", recovery.Seconds()), fmt.Sprintf("%.2f", float64(memory>>20)/float64(limit.memoryMiB)), fmt.Sprint(moved),
	}
}

// leaders returns the leaders of the regions by their IDs, and that of the placement drivers under 0.
func (c *faultyNodes) leaders() map[uint64]string {
	var members struct{ Leader struct{ Name string } }
	require.NoError(c.t, c.get(c.addr(2379, 0)+"/pd/api/v1/members", &members))
	var list struct {
		Regions []struct {
			ID     uint64
			Leader struct{ ID uint64 }
		}
	}
	require.NoError(c.t, c.get(c.addr(2379, 0)+"/pd/api/v1/regions", &list))
	leaders := map[uint64]string{0: members.Leader.Name}
	for _, r := range list.Regions {
		leaders[r.ID] = fmt.Sprint(r.Leader.ID)
	}
	return leaders
}

// measureLoad returns the transactions per second that clients complete under a limit. recovery is the time that one more takes
// once they have all left, in the middle of their transactions.
func (c *faultyNodes) measureLoad(load overloadLoad, limit overloadLimit, clients int) (rate float64, recovery time.Duration) {
	t, root := c.t, c.nodes[0].open(c.t)
	mustExec(t, root, "DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT, k INT, note TEXT, KEY (k))",
		fmt.Sprintf("INSERT /*+ SET_VAR(cte_max_recursion_depth = %d) */ INTO t WITH RECURSIVE n (i) AS "+
			"(SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %[1]d) SELECT i, 0, i %% 3000, 'Grüße' FROM n", load.rows),
		"ANALYZE TABLE t", "UPDATE lists SET list = ''")
	run := newOverloadRun(c, load, clients)
	for node := range c.nodes {
		defer limit.impose(c, node)()
	}
	// The last transactions count with their time, because one may take longer than the whole period.
	begin := time.Now()
	run.runFor(*overloadTime, false)
	rate = float64(run.commits.Load()) / time.Since(begin).Seconds()
	if clients == load.clients {
		run.runFor(*overloadTime/3, true)
		begin = time.Now()
		require.NoError(t, run.attempt(c.clients[0], func(conn *sql.Conn) error { return run.transact(t.Context(), conn, 0) }))
		recovery = time.Since(begin)
	}
	run.check()
	return rate, recovery
}

// overloadRun is the clients of a load at all nodes. At each node another one appends to lists, for the history.
type overloadRun struct {
	faultLoad
	load     overloadLoad
	nodes    []*sql.DB
	conns    []*sql.Conn // by client
	reported atomic.Bool
}

func newOverloadRun(c *faultyNodes, load overloadLoad, clients int) *overloadRun {
	r := &overloadRun{load: load, nodes: c.clients, conns: make([]*sql.Conn, clients)}
	r.t, r.ctx = c.t, c.t.Context()
	for i := range r.conns {
		var err error
		r.conns[i], err = r.nodes[i%len(r.nodes)].Conn(r.t.Context())
		require.NoError(r.t, err)
	}
	return r
}

// runFor returns when the clients have ended their last transactions, or have disconnected in the middle of them if abrupt is set.
func (r *overloadRun) runFor(period time.Duration, abrupt bool) {
	running, stop := context.WithCancel(r.ctx) // a dial can notice a deadline before the context does
	defer stop()
	defer time.AfterFunc(period, stop).Stop()
	ctx := r.ctx
	if abrupt {
		ctx = running
	}
	var clients sync.WaitGroup
	for i := range r.conns {
		clients.Go(func() {
			for running.Err() == nil {
				r.runTransaction(running, ctx, i)
			}
		})
	}
	for _, db := range r.nodes {
		r.running.Go(func() {
			for clock.Sleep(running, loadInterval) == nil {
				r.report(errors.Join(r.attempt(db, r.appendToLists), r.attempt(db, r.readLists)))
			}
		})
	}
	clients.Wait()
}

// runTransaction first connects if necessary, until connecting ends.
func (r *overloadRun) runTransaction(connecting, ctx context.Context, client int) {
	if r.conns[client] == nil {
		var err error
		r.conns[client], err = r.nodes[client%len(r.nodes)].Conn(connecting)
		if connecting.Err() != nil { // the driver may have closed even a connection that it returns
			r.disconnect(client)
			return
		}
		if r.report(err); err != nil {
			return
		}
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.load.timeout, time.Hour))
	defer cancel()
	err := r.transact(ctx, r.conns[client], client)
	if err == nil {
		r.commits.Add(1)
	} else if ctx.Err() == nil {
		r.report(err)
	}
	if err != nil || ctx.Err() != nil {
		r.disconnect(client)
	}
}

// disconnect closes a client's connection, with its transaction.
func (r *overloadRun) disconnect(client int) {
	if conn := r.conns[client]; conn != nil {
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // it returns that error
		r.conns[client] = nil
	}
}

func (r *overloadRun) transact(ctx context.Context, conn *sql.Conn, client int) error {
	return sqlclient.Exec(ctx, conn, r.load.transaction(client)...)
}

// report fails the test with the first error.
func (r *overloadRun) report(err error) {
	if err != nil && !r.reported.Swap(true) {
		assert.NoError(r.t, err, r.load.name)
	}
}

func (r *overloadRun) check() {
	r.running.Wait()
	for client := range r.conns {
		r.disconnect(client)
	}
	for _, db := range r.nodes {
		require.NoError(r.t, r.attempt(db, r.readLists))
	}
	require.NoError(r.t, listappend.Check(r.history))
	var sum int
	require.NoError(r.t, r.nodes[1].QueryRow("SELECT SUM(v) FROM t").Scan(&sum))
	require.Zero(r.t, sum, "a transaction is half applied")
}
