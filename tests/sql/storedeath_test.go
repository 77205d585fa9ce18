package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// death says where calls to the stores break.
type death struct {
	call    string // Query, RunSender or RunStageTask
	batches int    // that arrive before the call breaks; with fewer, but some, its response is lost
	always  bool   // otherwise only the first call for each region, or the first task, breaks

	seen     sync.Map
	struck   atomic.Int64
	repeated atomic.Int64 // tasks that began after a call broke, and have completed
}

// dyingStores is a dialer whose stores break calls as the current death says.
type dyingStores struct {
	kvclient.Dialer
	death atomic.Pointer[death]
}

func (d *dyingStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return dyingStore{st.(distsql.Store), d}, nil
}

type dyingStore struct {
	distsql.Store
	d *dyingStores
}

var errStoreDied = errors.New("the store has died")

type batchSink = func(executor.Batch) error

// run makes a call, and breaks it if its turn has come.
func (s dyingStore) run(
	name string, req *coprocessor.Request, sink batchSink, call func(batchSink) (*coprocessor.Response, error),
) (*coprocessor.Response, error) {
	d := s.d.death.Load()
	if d == nil || d.call != name {
		return call(sink)
	}
	batches, region := 0, req.Context.GetRegionId()
	if name != "Query" {
		region = 0
	}
	strikes := func() bool {
		if _, seen := d.seen.LoadOrStore(fmt.Sprint(req.StartTs, region), true); seen && !d.always {
			return false
		}
		d.struck.Add(1)
		return true
	}
	resp, err := call(func(b executor.Batch) error {
		if batches == d.batches && strikes() {
			return errStoreDied
		}
		batches++
		return sink(b)
	})
	if err == nil && resp.RegionError == nil && (batches > 0 || name == "RunSender") && strikes() {
		return nil, errStoreDied
	}
	return resp, err
}

func (s dyingStore) Query(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	return s.run("Query", req, sink, func(sink batchSink) (*coprocessor.Response, error) {
		return s.Store.Query(ctx, req, given, sink)
	})
}

func (s dyingStore) RunSender(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	return s.run("RunSender", req, sink, func(sink batchSink) (*coprocessor.Response, error) {
		return s.Store.RunSender(ctx, req, given, sink)
	})
}

func (s dyingStore) RunStageTask(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast,
	ready func(int64, int), complete <-chan int, sink batchSink,
) (*coprocessor.Response, error) {
	d := s.d.death.Load()
	repeats := d != nil && d.struck.Load() > 0
	resp, err := s.run("RunStageTask", req, sink, func(sink batchSink) (*coprocessor.Response, error) {
		return s.Store.RunStageTask(ctx, req, given, ready, complete, sink)
	})
	if repeats && err == nil {
		d.repeated.Add(1)
	}
	return resp, err
}

// Calls to the stores break after their first batch, or instead of their response. Each kind of plan still returns every row and
// every warning once. An exchange is repeated in the stores, and runs in the gateway if they keep dying.
func TestQueriesSurviveStoreDeath(t *testing.T) {
	parallelSlow(t)
	c := newExchangeTables(t, testcluster.Options{})
	stores := new(dyingStores)
	conn, err := c.RemoteThrough(func(d kvclient.Dialer) kvclient.Dialer { stores.Dialer = d; return stores }).Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	const (
		smallBatches = ", scree_disabled_optimizations = 'size_thresholds,batch_coalescing,index_join'"
		never        = 1 << 30
	)
	check := func(set, query string, d *death) {
		t.Helper()
		run := func() []string {
			got := answers(t, conn, set+smallBatches, []string{query, "SELECT @@warning_count"})
			return append(slices.Sorted(slices.Values(got[0])), got[1]...)
		}
		stores.death.Store(nil)
		want := run()
		stores.death.Store(d)
		require.Equal(t, want, run(), "%s breaks after %d batches: %s", d.call, d.batches, query)
		require.Positive(t, d.struck.Load(), "no %s broke: %s", d.call, query)
	}
	for _, query := range []string{
		"SELECT id, s FROM r WHERE i > 0",
		"SELECT u, COUNT(*), SUM(i), SUM(1 / (u - u)) FROM r GROUP BY u",
		"SELECT id FROM r ORDER BY d, id LIMIT 40",
		"SELECT l.id, few.n FROM l STRAIGHT_JOIN few ON l.u BETWEEN few.n AND few.n + 9",
	} {
		for _, batches := range []int{1, never} {
			check(atGateway, query, &death{call: "Query", batches: batches})
		}
	}
	// The rows of a group with a warning, of a join, of windows with ties, and of a merge. Warnings stem from scans and from tasks.
	exchanges := []string{
		"SELECT u, COUNT(*), 1 / SUM(u - u) FROM r WHERE id > 9 OR 1 / (id - id) IS NULL GROUP BY u",
		"SELECT l.id, r.s FROM l JOIN r ON l.id = r.id",
		"SELECT u, ROW_NUMBER() OVER (PARTITION BY u ORDER BY i) FROM r",
		"SELECT id FROM r ORDER BY s, id",
	}
	awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=ROW "+exchanges[0], `stores:\{`)
	for _, query := range exchanges {
		for _, d := range []*death{
			{call: "RunStageTask", batches: 1}, {call: "RunSender", batches: never}, {call: "RunStageTask", batches: never, always: true},
		} {
			check(exchanged, query, d)
			require.True(t, d.always || d.repeated.Load() > 0, "the stores did not repeat %s", query)
		}
	}
}
