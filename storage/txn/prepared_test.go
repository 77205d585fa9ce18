package txn

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
)

// mappedStore is a store whose snapshots apply the commit map, as those of raftstore do.
type mappedStore struct{ storage.Store }

func (s mappedStore) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	snap, err := s.Store.Snapshot(ctx, at, o)
	if err != nil {
		return nil, err
	}
	spans, err := mvcc.LoadCommitMap(snap, nil, nil)
	if err != nil {
		return nil, errors.Join(err, snap.Close())
	}
	return mvcc.WithCommitMap(snap, spans), nil
}

func newPreparingManager(store storage.Store) *Manager {
	return newManagerOn(mappedStore{store})
}

// clearStore removes all transactional data.
func clearStore(t require.TestingT, store *storagetest.Store) {
	var mods []storage.Modify
	for _, cf := range []storage.CF{storage.CFLock, storage.CFWrite, storage.CFDefault, storage.CFCommitMap} {
		mods = append(mods, storage.Modify{Op: storage.OpDeleteRange, CF: cf})
	}
	require.NoError(t, store.Write(context.Background(), RegionOf(storagetest.Context()), mods, storage.WriteOptions{}))
}

func preparedContext() *kvrpcpb.Context {
	pb := storagetest.Context()
	pb.RequestSource = storage.WritePreparedSource
	return pb
}

// preparedTest runs transactions on the keys preparedKey(0) to preparedKey(preparedKeys-1). The first one is the primary.
type preparedTest struct {
	*testing.T
	store *storagetest.Store
	m     *Manager
	// changes counts those that the store has been asked for.
	changes map[storage.CF]int
	// forUpdateTS, if not 0, makes prewrites pessimistic.
	forUpdateTS uint64
}

const preparedKeys = 200

func preparedKey(n int) []byte { return fmt.Appendf(nil, "key %03d", n) }

func newPreparedTest(t *testing.T) *preparedTest {
	p := &preparedTest{T: t, store: storagetest.New(t), changes: map[storage.CF]int{}}
	p.m = newPreparingManager(p.store)
	p.store.BeforeWrite = func(mods []storage.Modify) error {
		for _, m := range mods {
			p.changes[m.CF]++
		}
		return nil
	}
	return p
}

// prewrite sets all keys to their start timestamp.
func (p *preparedTest) prewrite(startTS uint64) []*kvrpcpb.KeyError {
	req := &kvrpcpb.PrewriteRequest{Context: preparedContext(), PrimaryLock: preparedKey(0), StartVersion: startTS, LockTtl: 3000}
	req.ForUpdateTs = p.forUpdateTS
	for n := range preparedKeys {
		req.Mutations = append(req.Mutations, &kvrpcpb.Mutation{Key: preparedKey(n), Value: fmt.Append(nil, startTS)})
	}
	resp, err := p.m.Prewrite(context.Background(), req)
	require.NoError(p, err)
	return resp.Errors
}

func (p *preparedTest) resolve(startTS, commitTS uint64) {
	resp, err := p.m.ResolveLock(context.Background(), &kvrpcpb.ResolveLockRequest{
		Context: storagetest.Context(), StartVersion: startTS, CommitVersion: commitTS,
	})
	require.NoError(p, err)
	require.Nil(p, resp.Error)
}

func (p *preparedTest) commit(startTS, commitTS uint64) {
	require.Empty(p, p.prewrite(startTS))
	p.resolve(startTS, commitTS)
}

// read returns the value of the last key.
func (p *preparedTest) read(ts uint64) string {
	resp, err := p.m.Get(context.Background(), &kvrpcpb.GetRequest{
		Context: storagetest.Context(), Key: preparedKey(preparedKeys - 1), Version: ts,
	})
	require.NoError(p, err)
	if resp.Error.GetLocked() != nil {
		return "locked"
	}
	require.Nil(p, resp.Error)
	return string(resp.Value)
}

func (p *preparedTest) spans() storage.CommitMap {
	spans, err := mvcc.LoadCommitMap(p.store.Engine, nil, nil)
	require.NoError(p, err)
	return spans
}

func (p *preparedTest) collect(safePoint uint64) GCStats {
	p.m.conc.RaiseSafePoint(safePoint)
	stats, err := p.m.GC(context.Background(), storagetest.Context(), GCOptions{SafePoint: safePoint})
	require.NoError(p, err)
	return stats
}

// Only the primary key has a lock, and readers still see the transaction from its commit timestamp on.
func TestPreparedTransactionWritesEachKeyOnce(t *testing.T) {
	p := newPreparedTest(t)
	require.Empty(t, p.prewrite(10))
	require.Equal(t, "locked", p.read(15))
	p.resolve(10, 20)
	require.Equal(t, map[storage.CF]int{storage.CFWrite: preparedKeys, storage.CFLock: 2, storage.CFCommitMap: 2}, p.changes)
	require.Equal(t, []string{"", "10"}, []string{p.read(19), p.read(20)})
}

// A writer that began before the commit conflicts with it. That also holds after a late rollback of another transaction, whose
// record lies above the place of the prepared version.
func TestPreparedCommitConflictsWithOlderWriters(t *testing.T) {
	for _, rollbackTS := range []uint64{5, 12, 20} {
		p := newPreparedTest(t)
		p.commit(10, 20)
		key := preparedKey(preparedKeys - 1)
		rolledBack, err := p.m.BatchRollback(context.Background(), &kvrpcpb.BatchRollbackRequest{
			Context: storagetest.Context(), StartVersion: rollbackTS, Keys: [][]byte{key},
		})
		require.NoError(t, err)
		require.Nil(t, rolledBack.Error)
		resp, err := p.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
			Context: storagetest.Context(), PrimaryLock: key, StartVersion: 15, Mutations: []*kvrpcpb.Mutation{{Key: key}},
		})
		require.NoError(t, err)
		require.Len(t, resp.Errors, 1)
		require.EqualValues(t, 20, resp.Errors[0].GetConflict().GetConflictCommitTs())
		require.Equal(t, []string{"", "10"}, []string{p.read(19), p.read(20)})
	}
}

// A store may choose a commit timestamp that is another transaction's start. That version has the place of a prepared one, and must
// survive a late rollback.
func TestLateRollbackKeepsVersionAtStartOfSpan(t *testing.T) {
	p := newPreparedTest(t)
	key := preparedKey(preparedKeys - 1)
	first, err := p.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), PrimaryLock: key, StartVersion: 9, TryOnePc: true,
		Mutations: []*kvrpcpb.Mutation{{Key: key, Value: []byte("9")}},
	})
	require.NoError(t, err)
	require.EqualValues(t, 10, first.OnePcCommitTs)
	p.commit(10, 20)
	rolledBack, err := p.m.BatchRollback(context.Background(), &kvrpcpb.BatchRollbackRequest{
		Context: storagetest.Context(), StartVersion: 15, Keys: [][]byte{key},
	})
	require.NoError(t, err)
	require.Nil(t, rolledBack.Error)
	require.Equal(t, []string{"9", "10"}, []string{p.read(19), p.read(20)})
}

// A pessimistic transaction may follow one that began later. Its versions must not be stored below those.
func TestKeysWithNewerVersionsGetLocks(t *testing.T) {
	p := newPreparedTest(t)
	p.commit(16, 20)
	p.forUpdateTS = 25
	p.commit(15, 30)
	require.Equal(t, []string{"", "16", "15"}, []string{p.read(19), p.read(29), p.read(30)})
}

func TestRollbackRemovesTheSpan(t *testing.T) {
	p := newPreparedTest(t)
	p.commit(10, 20)
	require.Empty(t, p.prewrite(30))
	p.resolve(30, 0)
	require.Empty(t, p.spans().Of(30))
	require.Equal(t, "10", p.read(40))
}

// A span stays until the safe point has passed its commit, and a late prewrite cannot bring it back.
func TestSpansExpireAtTheSafePoint(t *testing.T) {
	p := newPreparedTest(t)
	p.commit(10, 20)
	p.commit(30, 40)
	require.Equal(t, GCStats{Records: 2 * preparedKeys, NextTS: 40}, p.collect(35))
	require.Len(t, p.spans(), 1)
	require.Equal(t, []string{"10", "30"}, []string{p.read(39), p.read(40)})

	require.Equal(t, preparedKeys, p.collect(40).Versions)
	require.NotEmpty(t, p.prewrite(30))
	require.Empty(t, p.spans())
	require.Equal(t, "30", p.read(40))
}

// A pending span below the safe point goes only once its locks are resolved.
func TestPendingSpanOutlivesTheSafePoint(t *testing.T) {
	p := newPreparedTest(t)
	require.Empty(t, p.prewrite(10))
	p.collect(20)
	require.Equal(t, "locked", p.read(20))

	collector := NewLockCollector(p.m.conc, p.store.Engine)
	require.NoError(t, collector.Register(20))
	_, clean, err := collector.Check(20)
	require.NoError(t, err)
	require.False(t, clean, "a physical scan does not find these locks")
}

func TestFullCommitMapFallsBackToLocks(t *testing.T) {
	p := newPreparedTest(t)
	var full storage.CommitMap
	for n := range uint64(spansMax) {
		full = append(full, storage.PreparedSpan{Lower: []byte("a"), Upper: []byte("b"), StartTS: 1 + n, CommitTS: 500})
	}
	mods, err := mvcc.ReplaceCommitMap(p.store.Engine, full, nil, nil)
	require.NoError(t, err)
	require.NoError(t, p.store.Write(context.Background(), RegionOf(storagetest.Context()), mods, storage.WriteOptions{}))
	p.commit(600, 610)
	require.Len(t, p.spans(), spansMax)
	require.Equal(t, 2*preparedKeys, p.changes[storage.CFLock])
	require.Equal(t, []string{"", "600"}, []string{p.read(609), p.read(610)})
}
