package txn

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
)

// pushingStore lets a reader come before each attempt to commit a primary key. It is its own dialer, for a single store.
type pushingStore struct {
	kvclient.Store
	dialer              kvclient.Dialer
	read                func()
	ignoresPins         bool
	beforePin, afterPin func() // both may be nil
}

func (s pushingStore) Dial(ctx context.Context, addr string) (_ kvclient.Store, err error) {
	s.Store, err = s.dialer.Dial(ctx, addr)
	return s, err
}

func (s pushingStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	if req.Context.RequestSource != storage.BackgroundCommitSource {
		s.read()
	}
	return s.Store.KvCommit(ctx, req)
}

func (s pushingStore) KvCheckTxnStatus(
	ctx context.Context, req *kvrpcpb.CheckTxnStatusRequest,
) (*kvrpcpb.CheckTxnStatusResponse, error) {
	if s.ignoresPins {
		req.Context.RequestSource = ""
	}
	if req.Context.RequestSource == storage.PinCommitSource && s.afterPin != nil {
		s.beforePin()
		defer s.afterPin()
	}
	return s.Store.KvCheckTxnStatus(ctx, req)
}

// Readers that push a commit at every opportunity cannot starve it.
func TestCommitBesideReaders(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	cluster := startCluster(t, 1)
	c := connect(t, cluster)
	newClient := func(d kvclient.Dialer, o kvclient.Options) *kvclient.Client {
		client := kvclient.New(cluster.Placement(), d, o)
		t.Cleanup(func() { require.NoError(t, client.Close()) })
		return client
	}
	errWaits := errors.New("the reader waits")
	reader := newClient(cluster.Dialer(), kvclient.Options{Sleep: func(context.Context, time.Duration) error { return errWaits }})
	// remove returns a transaction that deletes a new parent and its child, and the results of the readers that it will meet.
	remove := func(t *testing.T, name string, store pushingStore, o kvclient.Options) (*kvclient.Txn, *[]error) {
		parent, child, reads := "parent/"+name, "child/"+name+"/1", new([]error)
		put(t, c, parent, "1")
		put(t, c, child, "1")
		store.dialer, store.read = cluster.Dialer(), func() {
			value, err := begin(t, reader).Get(ctx, []byte(parent))
			assert.True(t, err != nil || string(value) == "1", "a reader sees an uncommitted deletion")
			*reads = append(*reads, err)
		}
		txn := begin(t, newClient(store, o))
		require.NoError(t, errors.Join(txn.Delete([]byte(parent)), txn.Delete([]byte(child))))
		txn.Internal().KeepReference(reference(name))
		return txn, reads
	}

	t.Run("the second attempt is pinned", func(t *testing.T) {
		txn, reads := remove(t, "a", pushingStore{}, kvclient.Options{WriteBudget: time.Nanosecond})
		require.NoError(t, txn.Commit(ctx))
		require.Len(t, *reads, 2)
		require.NoError(t, (*reads)[0])
		require.ErrorIs(t, (*reads)[1], errWaits)
		require.Empty(t, scan(t, begin(t, c), "child/a/", "child/a0", false))
	})
	t.Run("without pins the attempts end", func(t *testing.T) {
		txn, _ := remove(t, "b", pushingStore{ignoresPins: true}, kvclient.Options{WriteBudget: time.Nanosecond})
		require.ErrorAs(t, txn.Commit(ctx), new(*kvclient.WriteConflictError))
		require.Len(t, scan(t, begin(t, c), "child/b/", "child/b0", false), 1)
	})
	t.Run("pinned commits that read each other's keys do not deadlock", func(t *testing.T) {
		var pushed, pinned, committed sync.WaitGroup
		barrier := func(both *sync.WaitGroup) func() {
			both.Add(1)
			return sync.OnceFunc(func() { both.Done(); both.Wait() })
		}
		var txns []*kvclient.Txn
		for _, names := range [][2]string{{"c", "d"}, {"d", "c"}} {
			txn, _ := remove(t, names[0], pushingStore{beforePin: barrier(&pushed), afterPin: barrier(&pinned)}, kvclient.Options{})
			txn.Internal().KeepReference(reference(names[1]))
			txns = append(txns, txn)
		}
		for _, txn := range txns {
			committed.Go(func() { assert.NoError(t, txn.Commit(ctx)) })
		}
		committed.Wait()
		require.Empty(t, scan(t, begin(t, c), "child/c/", "child/d0", false))
	})
}
