package txn

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// hugeKeys is the size from which a transaction's locks are resolved at low priority.
const hugeKeys = 4096

var hugeRange = kvclient.KeyRange{Start: []byte("huge/"), End: []byte("huge0")}

// gatedClient is a client whose commits and resolutions of low priority wait until it is opened.
type gatedClient struct {
	*kvclient.Client
	dialer   kvclient.Dialer
	gate     chan struct{}
	open     func()
	dead     atomic.Bool  // the requests at the gate are lost
	resolves atomic.Int64 // requests of any priority
}

func newGatedClient(t *testing.T, c cluster) *gatedClient {
	g := &gatedClient{dialer: c.Dialer(), gate: make(chan struct{})}
	g.open = sync.OnceFunc(func() { close(g.gate) })
	g.Client = kvclient.New(c.Placement(), g, kvclient.Options{Sleep: g.sleep, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() {
		g.open()
		require.NoError(t, g.Close())
	})
	return g
}

func (g *gatedClient) sleep(ctx context.Context, d time.Duration) error {
	if g.dead.Load() {
		return errDead
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (g *gatedClient) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	s, err := g.dialer.Dial(ctx, addr)
	return gatedStore{s, g}, err
}

func (g *gatedClient) admit(pb *kvrpcpb.Context) error {
	if pb.Priority == kvrpcpb.CommandPri_Low {
		<-g.gate
	}
	if g.dead.Load() {
		return errDead
	}
	return nil
}

type gatedStore struct {
	kvclient.Store
	g *gatedClient
}

func (s gatedStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	if err := s.g.admit(req.Context); err != nil {
		return nil, err
	}
	return s.Store.KvCommit(ctx, req)
}

func (s gatedStore) KvResolveLock(ctx context.Context, req *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	s.g.resolves.Add(1)
	if err := s.g.admit(req.Context); err != nil {
		return nil, err
	}
	return s.Store.KvResolveLock(ctx, req)
}

// padded makes a transaction too large for a commit in one phase across regions, and its values too long for its locks.
func padded(value string) string { return value + strings.Repeat(".", 300) }

// commitHuge commits the primary key of a huge transaction. The other keys wait at the gate.
func (g *gatedClient) commitHuge(t *testing.T, value string) {
	require.NoError(t, g.Split(t.Context(), [][]byte{[]byte("huge/0001")}))
	txn := begin(t, g.Client)
	for i := range hugeKeys {
		require.NoError(t, txn.Set(fmt.Appendf(nil, "huge/%04d", i), []byte(padded(value))))
	}
	require.NoError(t, txn.Commit(t.Context()))
}

// requireReadThroughLocks checks that a scan and a point read see the transaction, and that its locks are still there afterwards.
func (g *gatedClient) requireReadThroughLocks(t *testing.T, value string) {
	txn := begin(t, g.Client)
	defer txn.Rollback()
	rows := scan(t, txn, string(hugeRange.Start), string(hugeRange.End), false)
	require.Len(t, rows, hugeKeys)
	require.Contains(t, rows[hugeKeys-1], padded(value))
	require.Equal(t, padded(value), get(t, g.Client, "huge/2000"))
	ts, err := g.TS(t.Context())
	require.NoError(t, err)
	locks, err := g.Locks(t.Context(), hugeRange, ts, hugeKeys)
	require.NoError(t, err)
	left := len(locks)
	require.Equal(t, hugeKeys-1, left)
}

func TestLocksOfHugeTransactions(t *testing.T) {
	c := startCluster(t, 1)

	t.Run("the committer's readers leave the locks to it", func(t *testing.T) {
		committer := newGatedClient(t, c)
		committer.commitHuge(t, "first")
		committer.requireReadThroughLocks(t, "first")
		committer.open()
		unlocked(t, committer.Client)
		require.Zero(t, committer.resolves.Load())
	})

	t.Run("a reader resolves them in the background if the committer has died", func(t *testing.T) {
		committer, reader := newGatedClient(t, c), newGatedClient(t, c)
		committer.commitHuge(t, "second")
		committer.dead.Store(true)
		committer.open()
		reader.requireReadThroughLocks(t, "second")
		reader.open()
		unlocked(t, reader.Client)
		require.EqualValues(t, 1, reader.resolves.Load())
		require.Equal(t, padded("second"), get(t, reader.Client, "huge/2000"))
	})

	t.Run("a writer resolves its own key at once", func(t *testing.T) {
		committer := newGatedClient(t, c)
		committer.commitHuge(t, "third")
		put(t, committer.Client, "huge/2000", "overwritten")
		ts, err := committer.TS(t.Context())
		require.NoError(t, err)
		locks, err := committer.Locks(t.Context(), hugeRange, ts, hugeKeys)
		require.NoError(t, err)
		require.Len(t, locks, hugeKeys-2)
		committer.open()
		unlocked(t, committer.Client)
		require.Equal(t, "overwritten", get(t, committer.Client, "huge/2000"))
		require.Equal(t, padded("third"), get(t, committer.Client, "huge/2001"))
	})

	t.Run("the reader of changes reads through them", func(t *testing.T) {
		committer, reader := newGatedClient(t, c), newGatedClient(t, c)
		from, err := reader.TS(t.Context())
		require.NoError(t, err)
		committer.commitHuge(t, "fourth")
		to, err := reader.TS(t.Context())
		require.NoError(t, err)
		changes := 0
		require.NoError(t, reader.Changes(t.Context(), []kvclient.KeyRange{hugeRange}, from, to, func(rows []*cdcpb.Event_Row) error {
			for _, row := range rows {
				assert.Equal(t, padded("fourth"), string(row.Value))
				assert.NotEmpty(t, row.OldValue)
				assert.True(t, from < row.CommitTs && row.CommitTs <= to)
			}
			changes += len(rows)
			return nil
		}))
		require.Equal(t, hugeKeys, changes)
		reader.requireReadThroughLocks(t, "fourth")
	})
}
