package process

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/leaks"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// faultCluster is a placement driver, three stores and a gateway, each a process of its own, behind relays.
type faultCluster struct {
	pd       *process
	stores   []*process
	gateway  *process
	pdRelay  *relay
	relays   []*relay // of the stores
	restarts []func() *process

	restartPD func() *process
	disk      *disk // of the third store; nil: it cannot be given faults
}

func startFaultCluster(t *testing.T) *faultCluster {
	t.Helper()
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	c := &faultCluster{pdRelay: relayPort(t, strconv.Itoa(2379+port))}
	c.restartPD = func() *process {
		return startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset, "--advertise-host", advertised)
	}
	c.pd = c.restartPD()
	c.disk = mountDisk(t, filepath.Join(dir, "store2"))
	for i := range 3 {
		c.relays = append(c.relays, relayPort(t, strconv.Itoa(20160+port+i)))
		c.restarts = append(c.restarts, func() *process {
			return startRole(t, "store", filepath.Join(dir, "store"+strconv.Itoa(i)),
				"--pd", c.pd.pd, "--port-offset", strconv.Itoa(port+i), "--advertise-host", advertised)
		})
		c.stores = append(c.stores, c.restarts[i]())
	}
	c.gateway = startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", c.pd.pd, "--port-offset", offset)
	awaitReplicas(t, c.pd)
	return c
}

func (c *faultCluster) processes() []*launch.Process {
	return append(launched(c.pd, c.gateway), launched(c.stores...)...)
}

// A fault holds for as long as it takes every writer to get a write through, and is then mended. Without mend it was left out.
var faults = []struct {
	name   string
	inject func(t *testing.T, c *faultCluster) (mend func())
}{
	{"a store's disk hangs", func(t *testing.T, c *faultCluster) func() { return c.disk.freeze(t) }},
	{"a store's disk is full", func(t *testing.T, c *faultCluster) func() { return c.disk.fill(t) }},
	{"a store is killed", func(t *testing.T, c *faultCluster) func() {
		c.stores[0].kill(t)
		return func() { c.stores[0] = c.restarts[0]() }
	}},
	{"a store is stopped", func(t *testing.T, c *faultCluster) func() {
		require.Equal(t, 0, c.stores[1].stop(t))
		return func() { c.stores[1] = c.restarts[1]() }
	}},
	{"a store hangs", func(t *testing.T, c *faultCluster) func() {
		require.NoError(t, c.stores[2].Signal(syscall.SIGSTOP))
		return func() { require.NoError(t, c.stores[2].Signal(syscall.SIGCONT)) }
	}},
	{"a store's host vanishes", func(_ *testing.T, c *faultCluster) func() { return c.relays[0].vanish() }},
	{"a firewall forgets connections to a store", func(_ *testing.T, c *faultCluster) func() { return c.relays[1].forget() }},
	{"the placement driver restarts", func(t *testing.T, c *faultCluster) func() {
		require.Equal(t, 0, c.pd.stop(t))
		c.pd = c.restartPD()
		return func() {}
	}},
	{"a firewall forgets connections to the placement driver", func(_ *testing.T, c *faultCluster) func() { return c.pdRelay.forget() }},
	// The last one: regions have two replicas while the third is made anew.
	{"a store's files are damaged", func(t *testing.T, c *faultCluster) func() {
		if c.disk == nil {
			return nil
		}
		require.Equal(t, 0, c.stores[2].stop(t))
		c.disk.damage(t, "store-1/data/*.sst")
		c.stores[2] = c.restarts[2]()
		return func() {}
	}},
}

// TestFaults injects one fault after the other while clients write into regions that all stores lead, and prints for how long
// a client got nothing through. Writes go on while the fault holds; afterwards every acknowledged row is there, and none
// whose statement was answered with an error.
func TestFaults(t *testing.T) {
	parallel(t, heavy, 30)
	c := startFaultCluster(t)
	level := leaks.Measure(t, c.processes()...)
	db := c.gateway.open(t)
	load := startWriters(t, c, db)
	for _, f := range faults {
		load.awaitAll(t) // all is well again
		load.worstPause()
		mend := f.inject(t, c)
		if mend == nil {
			t.Logf("%-55s left out: it takes root and loop devices", f.name)
			continue
		}
		load.awaitAll(t)
		pause := load.worstPause()
		failed := load.takeFailures()
		mend()
		t.Logf("%-55s no writes for %-7v failed statements: %d %v", f.name, pause.Round(10*time.Millisecond), len(failed), first(failed))
	}
	load.stop()
	load.check(t, db)
	require.NoError(t, db.Close())
	level.Check(t, c.processes()...)
}

// TestRollingRestart stops and starts one store after the other while clients write and read. No statement fails.
func TestRollingRestart(t *testing.T) {
	parallel(t, heavy, 15)
	c := startFaultCluster(t)
	level := leaks.Measure(t, c.processes()...)
	db := c.gateway.open(t)
	load := startWriters(t, c, db)
	reading, stopReading := context.WithCancel(t.Context())
	defer stopReading()
	queries := []string{"SELECT COUNT(*), SUM(v) FROM w", "SELECT id, v FROM w ORDER BY id DESC", "SELECT a.id, b.v FROM w a JOIN w b ON a.id = b.id"}
	read := make(chan error, len(queries))
	for _, q := range queries {
		go func() { read <- readAgain(reading, db, q) }()
	}
	for i := range c.stores {
		load.awaitAll(t)
		load.worstPause()
		begin := time.Now()
		require.Equal(t, 0, c.stores[i].stop(t))
		load.awaitAll(t)
		t.Logf("store %d: stopped in %v, no writes for %v", i, time.Since(begin).Round(time.Millisecond), load.worstPause().Round(time.Millisecond))
		c.stores[i] = c.restarts[i]()
		load.awaitAll(t)
		t.Logf("store %d: started again, no writes for %v", i, load.worstPause().Round(time.Millisecond))
	}
	load.stop()
	require.Empty(t, load.takeFailures())
	stopReading()
	for range queries {
		require.NoError(t, <-read)
	}
	load.check(t, db)
	require.NoError(t, db.Close())
	level.Check(t, c.processes()...)
}

// readAgain runs a query until ctx ends, which is no error, or it fails.
func readAgain(ctx context.Context, db *sql.DB, query string) error {
	for pace := time.Tick(loadInterval); ; <-pace {
		rows, err := db.QueryContext(ctx, query)
		if err == nil {
			for rows.Next() {
			}
			err = errors.Join(rows.Err(), rows.Close())
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", query, err)
		}
	}
}

func first(errs []error) any {
	if len(errs) == 0 {
		return ""
	}
	return errs[0]
}

const (
	writers    = 9
	writerSpan = 1 << 30 // keys of one writer, which have a region of their own
)

// writeLoad is a client for each region, which inserts one row after the other.
type writeLoad struct {
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu       sync.Mutex
	progress *sync.Cond
	writers  [writers]struct {
		outcomes []error // by key; nil: acknowledged
		last     time.Time
		pause    time.Duration // the longest without an acknowledgement
	}
	failures []error
}

func startWriters(t *testing.T, c *faultCluster, db *sql.DB) *writeLoad {
	t.Helper()
	mustExec(t, db, "CREATE TABLE w (id BIGINT PRIMARY KEY, v INT)",
		fmt.Sprintf("SPLIT TABLE w BETWEEN (0) AND (%d) REGIONS %d", writers*writerSpan, writers))
	awaitReplicas(t, c.pd)
	return startWriteLoad(t, func(_, id int) error { return execOnce(db, "INSERT INTO w VALUES (?, 1)", id) })
}

// startWriteLoad starts the writers of a table w.
func startWriteLoad(t *testing.T, insert func(writer, id int) error) *writeLoad {
	ctx, cancel := context.WithCancel(context.Background())
	l := &writeLoad{cancel: cancel}
	l.progress = sync.NewCond(&l.mu)
	for w := range writers {
		l.writers[w].last = time.Now()
		l.done.Go(func() {
			for n, pace := 0, time.Tick(loadInterval); ctx.Err() == nil; n++ {
				<-pace
				l.record(w, insert(w, w*writerSpan+n))
			}
		})
	}
	t.Cleanup(l.stop)
	return l
}

// execOnce writes over a connection of its own, as the pool would send the statement again if the connection breaks.
func execOnce(db *sql.DB, statement string, args ...any) error {
	conn, err := db.Conn(context.Background())
	if err != nil {
		return err
	}
	_, err = conn.ExecContext(context.Background(), statement, args...)
	return errors.Join(err, conn.Close())
}

func (l *writeLoad) record(writer int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := &l.writers[writer]
	w.outcomes = append(w.outcomes, err)
	if err != nil {
		l.failures = append(l.failures, err)
		return
	}
	now := time.Now()
	w.pause = max(w.pause, now.Sub(w.last))
	w.last = now
	l.progress.Broadcast()
}

// awaitAll waits until every writer has got a statement through that it began after the call.
func (l *writeLoad) awaitAll(t *testing.T) {
	t.Helper()
	l.await(t, func(int) bool { return true })
}

// await is awaitAll for the selected writers.
func (l *writeLoad) await(t *testing.T, selected func(writer int) bool) {
	t.Helper()
	timeout := time.AfterFunc(patience, func() { l.mu.Lock(); defer l.mu.Unlock(); l.progress.Broadcast() })
	defer timeout.Stop()
	deadline := time.Now().Add(patience)
	l.mu.Lock()
	defer l.mu.Unlock()
	for w := range l.writers {
		begun := len(l.writers[w].outcomes) + 1 // one is under way
		for selected(w) && !l.acknowledgedSince(w, begun) {
			require.True(t, time.Now().Before(deadline), "writer %d is held up: %v", w, first(l.failures))
			l.progress.Wait()
		}
	}
}

func (l *writeLoad) acknowledgedSince(writer, n int) bool {
	outcomes := l.writers[writer].outcomes
	for ; n < len(outcomes); n++ {
		if outcomes[n] == nil {
			return true
		}
	}
	return false
}

// worstPause returns for how long the writer that was held up longest got nothing through, and begins anew.
func (l *writeLoad) worstPause() (worst time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for w := range l.writers {
		worst = max(worst, l.writers[w].pause)
		l.writers[w].pause = 0
	}
	return worst
}

func (l *writeLoad) takeFailures() []error {
	l.mu.Lock()
	defer l.mu.Unlock()
	failures := l.failures
	l.failures = nil
	return failures
}

func (l *writeLoad) stop() {
	l.cancel()
	l.done.Wait()
}

// check compares the table with the outcomes: an error with a number says that nothing was written, a broken connection nothing.
func (l *writeLoad) check(t *testing.T, db *sql.DB) {
	t.Helper()
	there := map[int]bool{}
	for _, id := range sqltest.Column[int](t, db, "SELECT id FROM w") {
		there[id] = true
	}
	total := 0
	for w := range l.writers {
		for n, outcome := range l.writers[w].outcomes {
			id := w*writerSpan + n
			if _, refused := errors.AsType[*mysql.MySQLError](outcome); outcome == nil || refused {
				require.Equal(t, outcome == nil, there[id], "row %d, answered with: %v", id, outcome)
			}
			total++
		}
	}
	t.Log(total, "statements")
}
