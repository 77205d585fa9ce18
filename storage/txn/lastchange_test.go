package txn

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
)

// steppedSnapshot counts the forward steps of its iterators.
type steppedSnapshot struct {
	storage.Snapshot
	steps *int
}

type steppedIterator struct {
	storage.Iterator
	steps *int
}

func (s steppedSnapshot) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	it, err := s.Snapshot.NewIterator(o)
	return steppedIterator{it, s.steps}, err
}

func (i steppedIterator) Next() bool {
	*i.steps++
	return i.Iterator.Next()
}

// readEachWay returns the value of a key by a point read, both scans and a command's reader, and the steps of all of them.
func readEachWay(t *testing.T, store storage.Store, key []byte, ts uint64) (values []string, steps int) {
	t.Helper()
	plain, err := store.Snapshot(t.Context(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
	require.NoError(t, err)
	snap := steppedSnapshot{plain, &steps}
	value, _, err := mvcc.Get(snap, key, mvcc.ReadOptions{TS: ts})
	require.NoError(t, err)
	values = append(values, string(value))
	for _, desc := range []bool{false, true} {
		s, err := mvcc.NewScanner(snap, nil, nil, mvcc.ReadOptions{TS: ts, Desc: desc})
		require.NoError(t, err)
		_, value, _, err := s.Next()
		values = append(values, string(value))
		require.NoError(t, errors.Join(err, s.Close()))
	}
	r := mvcc.NewReader(snap)
	v, _, err := r.NewestData(mvcc.EncodeKey(key), ts)
	values = append(values, string(v.ShortValue))
	require.NoError(t, errors.Join(err, r.Close(), snap.Close()))
	return values, steps
}

// A read does not walk over the records of transactions that have locked a row without changing it, whether the row exists or not.
func TestLockRecordsAreSkipped(t *testing.T) {
	store, m := newManager(t)
	key, ts := []byte("k"), uint64(0)
	commit := func(op kvrpcpb.Op, value string, onePC bool) {
		ts += 10
		resp, err := m.Prewrite(t.Context(), &kvrpcpb.PrewriteRequest{
			Context: storagetest.Context(), StartVersion: ts, PrimaryLock: key, LockTtl: 3000, TryOnePc: onePC,
			Mutations: []*kvrpcpb.Mutation{{Op: op, Key: key, Value: []byte(value)}},
		})
		require.NoError(t, err)
		require.Empty(t, resp.Errors)
		if !onePC {
			done, err := m.Commit(t.Context(), &kvrpcpb.CommitRequest{
				Context: storagetest.Context(), StartVersion: ts, CommitVersion: ts + 1, Keys: [][]byte{key},
			})
			require.NoError(t, err)
			require.Nil(t, done.Error)
		}
	}
	states := map[uint64]string{}
	for _, value := range []string{"", "first", "second"} {
		if value != "" {
			commit(kvrpcpb.Op_Put, value, true)
		}
		for n := range 100 {
			commit(kvrpcpb.Op_Lock, "", n < 50)
			states[ts+5] = value
		}
	}
	for at, value := range states {
		values, steps := readEachWay(t, store, key, at)
		require.Equal(t, []string{value, value, value, value}, values, "at %d", at)
		require.Less(t, steps, 50, "at %d", at)
	}
}

// A lock record that is written while the last change is still in flight does not point past that change.
func TestLockRecordAfterEarlyGrant(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		first := w.commit(10, 0, "v")
		lockTS, done := w.granted(), make(chan error, 1)
		go func() {
			_, err := w.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
				Context: storagetest.Context(), StartVersion: 20, ForUpdateTs: max(20, lockTS), PrimaryLock: []byte("a"), TryOnePc: true,
				Mutations:              []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Lock, Key: []byte("a")}},
				ForUpdateTsConstraints: []*kvrpcpb.PrewriteRequest_ForUpdateTSConstraint{{ExpectedForUpdateTs: lockTS}},
				PessimisticActions:     []kvrpcpb.PrewriteRequest_PessimisticAction{kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK},
			})
			done <- err
		}()
		synctest.Wait()
		w.outcomes <- nil
		<-first
		w.outcomes <- nil
		require.NoError(w, <-done)
		snap, err := w.m.store.Snapshot(context.Background(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
		require.NoError(w, err)
		r := mvcc.NewReader(snap)
		changeTS, versions, err := r.LastChange(mvcc.EncodeKey([]byte("a")), mvcc.TSMax)
		require.NoError(w, errors.Join(err, r.Close(), snap.Close()))
		require.Equal(w, []uint64{lockTS, 2}, []uint64{changeTS, versions})
	})
}
