package session_test

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// failingStores is a dialer whose stores fail during an exchange. The test sets the faults while requests run, so the fields are
// atomic.
type failingStores struct {
	kvclient.Dialer
	sends     atomic.Bool  // fail the response to RunSender
	taskBytes atomic.Int64 // fail a task once bytes exceeds this limit
	bytes     atomic.Int64 // result bytes of all tasks so far
	broken    atomic.Int64

	ignoresKeys atomic.Bool // senders return no keys, as in the first version
}

func (d *failingStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return failingStore{st.(distsql.Store), d}, nil
}

type failingStore struct {
	distsql.Store
	d *failingStores
}

func (s failingStore) RunSender(
	ctx context.Context, req *coprocessor.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	if s.d.ignoresKeys.Load() {
		plan, older := new(tipb.DAGRequest), *req
		err := plan.Unmarshal(req.Data)
		if err == nil && plan.IntermediateOutputChannels != nil {
			s.d.broken.Add(1)
			plan.IntermediateOutputChannels = nil
			older.Data, err = plan.Marshal()
		}
		if req = &older; err != nil {
			return nil, err
		}
	}
	resp, err := s.Store.RunSender(ctx, req, broadcasts, sink)
	if err == nil && s.d.sends.Load() {
		s.d.broken.Add(1)
		return nil, errLostMessage
	}
	return resp, err
}

func (s failingStore) RunStageTask(
	ctx context.Context, req *coprocessor.Request, broadcasts []*executor.Broadcast,
	ready func(int64, int), complete <-chan int, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	return s.Store.RunStageTask(ctx, req, broadcasts, ready, complete, func(b executor.Batch) error {
		if s.d.bytes.Add(column.Size(b)) > s.d.taskBytes.Load() {
			s.d.broken.Add(1)
			return errLostMessage
		}
		return sink(b)
	})
}

// If stores keep failing during an exchange, the gateway falls back to joining the tables itself, also after most of the result has
// arrived. It never returns too few or too many rows. The same holds for stores that lack a feature.
func TestStoreDiesDuringExchange(t *testing.T) {
	parallel(t)
	stores := &failingStores{Dialer: flushesOf(t).Dialer}
	stores.taskBytes.Store(math.MaxInt64)
	client := kvclient.New(placementOf(t), stores, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	gateway := startGateway(t, cfg)

	db := open(t, "")
	mustExec(t, db, "create table l (id int primary key, v mediumtext)")
	mustExec(t, db, "create table r (id int primary key, x int)")
	mustExec(t, db,
		"insert into r with recursive s(i) as (select 1 union all select i + 1 from s where i < 200) select i, i % 7 from s")
	mustExec(t, db, "insert into l select id, repeat('x', 65000) from r")
	mustExec(t, db, "split table l between (0) and (200) regions 3")
	conn := connect(t, gateway)
	conn.exec(t, "use db_teststorediesduringexchange")
	conn.exec(t, "set tidb_enforce_mpp = on")

	const (
		sum  = "select count(*) + sum(r.x) + sum(length(l.v)) from l join r on l.id = r.id"
		rows = "select l.v, r.x from l join r on l.id = r.id"
	)
	want := conn.ask(t, sum)
	// until repeats a query until the fault triggers. On a busy machine the gateway may not use an exchange at first.
	until := func(broken func() bool) {
		t.Helper()
		require.Eventually(t, func() bool {
			stores.bytes.Store(0)
			return broken() && stores.broken.Swap(0) > 0
		}, 2*time.Minute, time.Millisecond)
	}
	same := func() bool {
		require.Equal(t, want, conn.ask(t, sum))
		return true
	}
	stores.sends.Store(true)
	until(same)
	stores.sends.Store(false)
	stores.taskBytes.Store(0)
	until(same)

	stores.taskBytes.Store(math.MaxInt64)
	mustExec(t, db, "analyze table l, r")
	conn.exec(t, "set scree_disabled_optimizations = 'size_thresholds,index_join,broadcast_join,eager_aggregation'")
	const staged = "select sum(c) from (select count(*) c from l join r on l.id = r.id where r.x = 3 group by l.id % 4) g"
	for _, fault := range []*atomic.Bool{&stores.sends, &stores.ignoresKeys} {
		fault.Store(true)
		until(func() bool {
			require.EqualValues(t, 29, conn.ask(t, staged))
			return true
		})
		fault.Store(false)
	}
	conn.exec(t, "set scree_disabled_optimizations = ''")

	stores.taskBytes.Store(11 << 20) // the result has 12 MiB
	until(func() bool {
		got, err := countRows(conn, rows)
		require.NoError(t, err)
		require.Equal(t, 200, got)
		return true
	})
}

// countRows counts the rows of a query up to the end of the result or the first error.
func countRows(conn *client, query string) (n int, err error) {
	result, err := conn.QueryContext(context.Background(), query)
	if err != nil {
		return 0, err
	}
	for result.Next() {
		n++
	}
	return n, errors.Join(result.Err(), result.Close())
}
