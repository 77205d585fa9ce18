package changes_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// commitGate keeps the secondary locks of transactions that begin after since, until open is called.
type commitGate struct {
	kvclient.Dialer
	since   atomic.Uint64
	opened  chan struct{}
	open    func()
	primary sync.Map // the start timestamps of the transactions whose primary key has been committed
	// oldStores makes stores ignore committed locks in requests for changes, as 0.4.0 does. The gate opens at the first of these.
	oldStores bool
}

func (g *commitGate) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := g.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return gatedStore{st.(streamingStore), g}, nil
}

type streamingStore interface {
	kvclient.Store
	distsql.Store
}

type gatedStore struct {
	streamingStore
	g *commitGate
}

func (s gatedStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	if _, secondary := s.g.primary.Load(req.StartVersion); secondary && req.StartVersion > s.g.since.Load() && len(req.Keys) > 16 {
		<-s.g.opened
	}
	resp, err := s.streamingStore.KvCommit(ctx, req)
	if err == nil && resp.RegionError == nil && resp.Error == nil {
		s.g.primary.Store(req.StartVersion, true)
	}
	return resp, err
}

func (s gatedStore) KvResolveLock(ctx context.Context, req *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	if req.StartVersion > s.g.since.Load() && len(req.Keys) == 0 {
		<-s.g.opened
	}
	return s.streamingStore.KvResolveLock(ctx, req)
}

func (s gatedStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	if !s.g.oldStores || req.Tp != dag.RequestChanges || len(req.Context.CommittedLocks) == 0 {
		return s.streamingStore.Coprocessor(ctx, req)
	}
	defer s.g.open()
	req.Context.CommittedLocks = nil
	return s.streamingStore.Coprocessor(ctx, req)
}

// A large transaction and later ones are logged once, with their old values, while its secondary keys are still locked.
func TestLargeTransactionIsLoggedFromLocks(t *testing.T) {
	for _, name := range []string{"own gateway", "other gateway", "old stores"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := &commitGate{opened: make(chan struct{}), oldStores: name == "old stores"}
			g.open = sync.OnceFunc(func() { close(g.opened) })
			g.since.Store(math.MaxUint64)
			r := newFixtureVia(t, 2, func(d kvclient.Dialer) kvclient.Dialer { g.Dialer = d; return g })
			if name == "other gateway" {
				r.log.Client = kvclient.New(r.cluster.Placement(), g, kvclient.Options{})
				defer func() { require.NoError(t, r.log.Client.Close()) }()
			}
			defer g.open()
			defer r.startWriter(r.log)()
			checkLargeTransaction(r, g)
		})
	}
}

func (r *fixture) now() uint64 {
	ts, err := r.client.TS(r.Context())
	require.NoError(r, err)
	return ts
}

func checkLargeTransaction(r *fixture, g *commitGate) {
	const rows = 5000
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, v INT, s TEXT, KEY (v))", "CREATE TABLE later (id INT PRIMARY KEY)",
		"SPLIT TABLE t BY (2000)",
		fmt.Sprintf("INSERT INTO t SELECT i, i, REPEAT('x', IF(i %% 9, 1, 3000)) FROM generate_series(1, %d) s (i)", rows))
	for logged := ""; !strings.HasPrefix(logged, "t ->1,1,x;"); {
		logged = r.next()
	}
	tables, err := catalog.ReadAt(r.Context(), catalog.FromClient(r.client), r.now())
	require.NoError(r, err)
	t, err := tables.Table("test", "t")
	require.NoError(r, err)
	require.NoError(r, r.client.Split(r.Context(), [][]byte{tablekey.IndexPrefix(t.ID, 99)})) // a region with only index entries
	locks := func() int {
		list, err := r.client.Locks(r.Context(), kvclient.KeyRange{Start: []byte("t"), End: []byte("u")}, math.MaxUint64, rows)
		require.NoError(r, err)
		return len(list)
	}
	g.since.Store(r.now())
	r.exec("BEGIN; UPDATE t SET v = v + 1; DELETE FROM t WHERE id % 100 = 0; INSERT INTO t VALUES (9000, 0, ''); COMMIT")
	var deletes, updates []string
	for id := 1; id <= rows; id++ {
		s := "x"
		if id%9 == 0 {
			s = strings.Repeat("x", 3000)
		}
		if id%100 == 0 {
			deletes = append(deletes, fmt.Sprintf("t %d,%[1]d,%s>-", id, s))
		} else {
			updates = append(updates, fmt.Sprintf("t %d,%[1]d,%s>%[1]d,%[3]d,%[2]s", id, s, id+1))
		}
	}
	want, got := append(append(deletes, updates...), "t ->9000,0,"), strings.Split(r.next(), "; ")
	for i := range min(len(want), len(got)) {
		require.Equal(r, want[i], got[i])
	}
	require.Equal(r, len(want), len(got))
	r.exec("INSERT INTO later VALUES (1)")
	require.Equal(r, "later ->1", r.next())
	if !g.oldStores {
		require.Greater(r, locks(), rows/2)
	}
	g.open()
	r.exec("UPDATE t SET v = 0 WHERE id = 4999")
	require.Equal(r, "t 4999,5000,x>4999,0,x", r.next())
}

// State waits for a log that is behind, until its context is cancelled.
func TestStateWaitsUntilCancelled(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	killed := errors.New("killed")
	ctx, cancel := context.WithCancelCause(t.Context())
	results := make(chan error)
	for _, ctx := range []context.Context{ctx, t.Context()} {
		go func() {
			_, err := r.log.State(ctx)
			results <- err
		}()
	}
	cancel(killed)
	require.Error(t, <-results)
	defer r.startWriter(r.log)()
	require.NoError(t, <-results)
}
