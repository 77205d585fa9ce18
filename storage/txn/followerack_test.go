package txn

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// syncingStore reports that a write is synced, and applies it only when its test has ended.
type syncingStore struct {
	*ledStore
	t        *testing.T
	onSubmit func()
}

func (s *syncingStore) Submit(_ storage.Region, _ []storage.Modify, o storage.WriteOptions) (<-chan error, error) {
	s.onSubmit()
	o.Synced <- []storage.LogPosition{{}}
	outcome := make(chan error, 1)
	s.t.Cleanup(func() { outcome <- nil })
	return outcome, nil
}

// No later request removes the intents of an asynchronous commit, so its early response must.
func TestEarlyResponseEndsIntents(t *testing.T) {
	for _, overtaken := range []bool{false, true} {
		led, _ := newLedStore(t)
		s := &syncingStore{ledStore: led, t: t}
		w := waitTest{t, newManagerOn(s)}
		s.onSubmit = func() {
			if overtaken {
				w.m.Lose(led.region.Id, nil)
			}
		}
		require.Nil(t, w.onRange(storage.OpLockRanges, 10, -1, storage.RangeIntent, "k", "k\x00"))
		piggyback := &storage.Piggyback{Follower: 2}
		_, err := w.m.Prewrite(storage.WithPiggyback(t.Context(), piggyback), &kvrpcpb.PrewriteRequest{
			Context: storagetest.Context(), StartVersion: 10, PrimaryLock: []byte("k"), LockTtl: 3000, UseAsyncCommit: true,
			Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte("k"), Value: []byte("v")}},
		})
		require.Equal(t, overtaken, w.stale(err), "the successor has the intents")
		require.Equal(t, overtaken, piggyback.Synced == nil)
		require.Empty(t, w.m.rangeLocks.byTxn)
	}
}
