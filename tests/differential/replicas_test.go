package differential

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/boundary"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// workload generates the statements of a history. Events concern its first table, which has an integer column id.
type workload interface {
	Tables() []sqlgen.Table
	Statement() sqlgen.Statement
	Changes() []string
}

// Queries are compared between the events in the life of a columnar replica: merges, splits, restarts, garbage collection,
// ingestions, and the locks of other transactions. Each start of the store draws other sizes for its blocks and caches.
func TestReplicaHistories(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 4))
		list := []struct {
			name string
			workload
			events, queries int // queries follow each event
		}{
			{"generated", boundary.New(seed<<16|1<<15, *tableRows), len(events), 2},
			{"ledger", ledger(r), 2, 1}, {"documents", documents(r), 2, 1}, {"vectors", vectors(r), 3, 5},
		}
		for i, w := range list {
			t.Run(w.name, func(t *testing.T) {
				h := newHistory(t, w.workload, rand.New(rand.NewPCG(seed, uint64(5+i))))
				h.queriesPerEvent = w.queries
				h.run(t, h.random.Perm(len(events))[:scaled(w.events)])
			})
		}
	})
}

// history is a cluster of one store that goes through events. The store's maintenance of replicas has a clock that the history
// advances, and runs only when requests or the history wake it.
type history struct {
	fixture
	workload
	table   string
	dir     string
	cluster *testcluster.Cluster
	skew    atomic.Int64  // of the store's clock
	wake    chan struct{} // maintenance receives from it while it has nothing to do
	// afterStop, if set, changes the files of the stopped store.
	afterStop       func() error
	queriesPerEvent int
}

func newHistory(t *testing.T, w workload, random *rand.Rand) *history {
	if *screeDSN != "" {
		t.Skip("it controls the maintenance of a cluster of its own")
	}
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), workers))
	t.Cleanup(func() { optimization.Vary(optimization.Variation{}) })
	return &history{fixture: fixture{random: random}, workload: w, dir: t.TempDir(), table: w.Tables()[0].Name}
}

// run lets the events with the given numbers happen, with a restart in their middle.
func (h *history) run(t *testing.T, order []int) {
	half := (len(order) + 1) / 2
	var fromColumns uint64
	for i, part := range [][]int{order[:half], order[half:]} {
		ok := t.Run(fmt.Sprint("start=", i), func(t *testing.T) {
			h.start(t, h.drawSizes(i == 0))
			if i == 0 {
				h.create(t)
			}
			h.use(t)
			h.queries(t)
			for _, n := range part {
				t.Log("event:", events[n].name)
				h.change(t)
				events[n].happen(h, t)
				h.queries(t)
			}
			if fromColumns += h.cluster.Columns().RowsFromColumns; i == 0 {
				h.prepareRestart(t)
			}
		})
		if !ok {
			return
		}
		if h.afterStop != nil {
			require.NoError(t, h.afterStop())
			h.afterStop = nil
		}
	}
	require.NotZero(t, fromColumns, "no query has read a replica")
}

// prepareRestart leaves changes that the next start has to catch up with, perhaps without the records of the deletes. The files
// of the segments may be those of a crash, or damaged.
func (h *history) prepareRestart(t *testing.T) {
	h.scan(t)
	h.maintain(t)
	if h.random.IntN(2) == 0 {
		h.change(t)
	}
	// So few deletes cause no merge.
	h.exec(t, fmt.Sprintf("DELETE FROM %s WHERE id > %d ORDER BY id LIMIT 2", h.table, h.random.IntN(len(h.Tables()[0].Rows)/2)))
	if h.random.IntN(6) > 0 {
		h.collectGarbage(t)
	}
	list := filepath.Join(h.segmentDir(), segmentList)
	saved, err := os.ReadFile(list)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	require.NoError(t, err)
	switch files := h.segmentFiles(t); h.random.IntN(6) {
	case 0, 1:
		h.afterStop = func() error { return os.WriteFile(list, saved, 0o600) }
	case 2:
		h.afterStop = func() error {
			return os.WriteFile(oneOf(h.random, append(files, list)...), saved[:len(saved)/2], 0o600)
		}
	}
}

const segmentList = "segments.col"

func (h *history) segmentDir() string { return filepath.Join(h.dir, "store-1", "columns") }

func (h *history) segmentFiles(t *testing.T) []string {
	files, err := filepath.Glob(filepath.Join(h.segmentDir(), "*.col"))
	require.NoError(t, err)
	return slices.DeleteFunc(files, func(name string) bool { return filepath.Base(name) == segmentList })
}

// drawSizes returns options under which a table of a few hundred rows has many segments, or does not fit. The first start has room
// for the replica, although not always in its cache.
func (h *history) drawSizes(first bool) columnar.Options {
	o := columnar.Options{BlockRows: oneOf(h.random, 0, 0, 0, 512, 64), SegmentBlocks: oneOf(h.random, 0, 4, 16)}
	if len(h.Tables()[0].Rows) < 1000 {
		o.BlockRows /= 8
	}
	if o.CacheMax, o.DeltaMax = oneOf[int64](h.random, 0, 300<<10, 300<<10), 8<<20; !first {
		o.CacheMax = oneOf[int64](h.random, 0, 24<<10, 24<<10, 300<<10)
		o.DeltaMax = oneOf[int64](h.random, 0, 32<<10, 8<<20)
		o.DiskMax = oneOf[int64](h.random, 0, 0, 24<<10, 400<<10)
	}
	return o
}

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// start starts the cluster, which stops at the end of the test.
func (h *history) start(t *testing.T, sizes columnar.Options) {
	const idle = 24 * time.Hour           // identifies the sleep of maintenance
	const report = 300 * time.Millisecond // regions are merged only after their sizes were reported
	t.Logf("blocks of %d rows, segments of %d blocks, %d bytes of cache, %d of deltas, %d of disk (0: the default)",
		sizes.BlockRows, sizes.SegmentBlocks, sizes.CacheMax, sizes.DeltaMax, sizes.DiskMax)
	h.wake = make(chan struct{})
	sleep := func(ctx context.Context, d time.Duration) error {
		if d != idle {
			return clock.Sleep(ctx, d)
		}
		select {
		case <-h.wake:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	h.cluster = testcluster.Start(t, testcluster.Options{
		Dir: h.dir, Memory: executor.NewMemory(0), ColumnsRowsMin: 16,
		GC:   garbage.Options{Poll: poll, Share: 1},
		Raft: raftstore.Config{HousekeepInterval: report, PlacementInterval: report, TableBytesMin: oneOf(h.random, 0, 4<<10)},
		Adjust: func(o *node.ClusterOptions) {
			o.Columns, o.NoFollowerColumns, o.Coprocessor.Columnar.Idle, o.Coprocessor.Sleep = sizes, true, idle, sleep
			o.PD.SplitMergeInterval = time.Millisecond
			o.Coprocessor.Now = func() time.Time { return time.Now().Add(time.Duration(h.skew.Load())) }
		},
	})
	h.pauseMerges(t)
	h.stores, h.optimizations, h.fastPaths = []*node.Cluster{h.cluster.Nodes}, optimization.All(), engine.AllFastPaths
	h.local, h.remote = newSession(t, h.cluster.DB), newSession(t, h.cluster.Remote())
}

// create loads the tables, and gives the first a replica.
func (h *history) create(t *testing.T) {
	h.local.mustExec(t, "CREATE DATABASE differential COLLATE utf8mb4_bin")
	h.use(t)
	h.exec(t, sqlgen.Load(h.Tables())...)
	h.announce(t)
	h.maintain(t)
}

func (h *history) use(t *testing.T) {
	h.local.mustExec(t, "USE differential")
	h.remote.mustExec(t, "USE differential")
}

// exec runs statements with the default settings.
func (h *history) exec(t *testing.T, list ...string) {
	if *verbose {
		t.Log(list)
	}
	h.apply(t, settings{on: h.local})
	h.local.mustExec(t, list...)
}

func (h *history) change(t *testing.T) { h.exec(t, h.Changes()...) }

// deleteEvery deletes one in n rows.
func (h *history) deleteEvery(t *testing.T, n int) {
	h.exec(t, fmt.Sprintf("DELETE FROM %s WHERE id %% %d = %d", h.table, n, h.random.IntN(n)))
}

func (h *history) queries(t *testing.T) {
	h.scan(t)
	for range h.queriesPerEvent {
		h.check(t, h.Statement())
	}
}

// scan compares all columns of the table's rows, or of some rows in each block of a large one.
func (h *history) scan(t *testing.T) {
	const rowsMax = 600
	where := oneOf(h.random, "TRUE", "TRUE", "TRUE", "id BETWEEN -1000000 AND 1000000")
	s := sqlgen.Statement{Shape: "scan", Query: "SELECT * FROM " + h.table + " USE INDEX () WHERE " + where}
	if step := len(h.Tables()[0].Rows)/rowsMax + 1; step > 1 {
		s.Query += fmt.Sprintf(" AND id %% %d = %d", step, h.random.IntN(step))
	}
	if s.Ordered = h.random.IntN(3) == 0; s.Ordered {
		s.Query += " ORDER BY id DESC"
	}
	h.check(t, s)
}

// maintain lets the store be idle for some seconds, and waits until it has built and merged what is due.
func (h *history) maintain(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	// One round notes the deltas, and a later one finds them unchanged. Each send waits for the end of the previous rounds.
	for range 4 {
		h.skew.Add(int64(5 * time.Second))
		select {
		case h.wake <- struct{}{}:
		case <-ctx.Done():
			require.FailNow(t, "the maintenance of replicas does not come to an end")
		}
	}
}

// patience bounds every wait, and poll is the interval at which it checks its condition.
const patience, poll = time.Minute, 20 * time.Millisecond

// plain returns the settings without any optimization.
func (h *history) plain() settings {
	return settings{on: h.local, session: optimization.Set{}.With(h.optimizations...), stores: h.fastPaths}
}
