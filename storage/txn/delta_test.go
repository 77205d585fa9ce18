package txn

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
)

// blob returns a large value that shares nothing with those of other seeds.
func blob(seed byte) string {
	b := make([]byte, defaultDeltaValueMin)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return string(b)
}

// storedValues returns the timestamps of the long values in CFDefault, and of those that write records use.
func storedValues(t require.TestingT, store storage.Store) (stored, used map[string]bool) {
	snap, err := store.Snapshot(context.Background(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
	require.NoError(t, err)
	stored, used = map[string]bool{}, map[string]bool{}
	values := walk(context.Background(), snap, storage.IterOptions{CF: storage.CFDefault}, func(key, _ []byte) (bool, error) {
		stored[string(key)] = true
		return false, nil
	})
	records := walk(context.Background(), snap, storage.IterOptions{CF: storage.CFWrite}, func(key, record []byte) (bool, error) {
		encoded, _, keyErr := mvcc.SplitVersion(key)
		w, err := mvcc.ParseWrite(record)
		if ts, ok := w.LongValueTS(); ok {
			used[string(mvcc.VersionKey(encoded, ts))] = true
		}
		return false, errors.Join(keyErr, err)
	})
	require.NoError(t, errors.Join(values, records, snap.Close()))
	return stored, used
}

// twoPhases prewrites a value, reads it through its lock, collects garbage meanwhile, and commits or rolls back.
func (h *history) twoPhases(key, val string, commit bool) {
	h.ts = max(h.ts+2, h.m.conc.SafePoint()+1)
	ctx, start := context.Background(), h.ts
	resp, err := h.m.Prewrite(ctx, &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), PrimaryLock: []byte(key), StartVersion: start, LockTtl: 3000,
		Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte(key), Value: []byte(val)}},
	})
	require.NoError(h.t, err)
	require.Empty(h.t, resp.Errors)
	h.gc(h.m.conc.SafePoint())
	through := storagetest.Context()
	through.CommittedLocks = []uint64{start}
	get, err := h.m.Get(ctx, &kvrpcpb.GetRequest{Context: through, Key: []byte(key), Version: start + 1})
	require.NoError(h.t, err)
	require.True(h.t, val == string(get.Value), "read through the lock")
	if h.ts += 2; !commit {
		h.rollback(key, start)
		return
	}
	done, err := h.m.Commit(ctx, &kvrpcpb.CommitRequest{
		Context: storagetest.Context(), StartVersion: start, CommitVersion: h.ts, Keys: [][]byte{[]byte(key)},
	})
	require.NoError(h.t, err)
	require.Nil(h.t, done.Error)
	h.vals[key] = append(h.vals[key], committed{h.ts, val})
}

// checkChanges compares the changes after a timestamp, and a backward scan, with the history.
func (h *history) checkChanges(store storage.Store, from uint64) {
	snap, err := store.Snapshot(context.Background(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
	require.NoError(h.t, err)
	changes, err := mvcc.NewChangeScanner(snap, nil, nil, from, mvcc.ReadOptions{TS: mvcc.TSMax})
	require.NoError(h.t, err)
	for c, ok, err := changes.Next(); ok || err != nil; c, ok, err = changes.Next() {
		require.NoError(h.t, err)
		require.True(h.t, h.at(string(c.Key), c.CommitTS) == string(c.Value) && h.at(string(c.Key), c.CommitTS-1) == string(c.Old))
	}
	rows, err := mvcc.NewScanner(snap, nil, nil, mvcc.ReadOptions{TS: from, Desc: true})
	require.NoError(h.t, err)
	for key, val, ok, err := rows.Next(); ok || err != nil; key, val, ok, err = rows.Next() {
		require.NoError(h.t, err)
		require.True(h.t, h.at(string(key), from) == string(val))
	}
	require.NoError(h.t, errors.Join(changes.Close(), rows.Close(), snap.Close()))
}

// Random histories of large values are collected at rising safe points. Every read finds its value, and a base is deleted exactly
// when no record uses it any more.
func TestDeltasSurviveGC(t *testing.T) {
	store, _ := newManager(t)
	blobs := []string{blob(1), blob(1), blob(1), blob(1), blob(2), ""}
	rapid.Check(t, func(rt *rapid.T) {
		h := &history{t: rt, m: newManagerOn(store), ts: 100, vals: map[string][]committed{}}
		_, err := h.m.DeleteRange(context.Background(), &kvrpcpb.DeleteRangeRequest{Context: storagetest.Context()})
		require.NoError(rt, err)
		for range rapid.IntRange(1, 4).Draw(rt, "rounds") {
			for range rapid.IntRange(1, 12).Draw(rt, "steps") {
				key := rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "key")
				val := fmt.Sprint(h.ts, rapid.SampledFrom(blobs).Draw(rt, "blob"), h.ts)
				switch what := rapid.IntRange(0, 9).Draw(rt, "what"); {
				case what < 4:
					h.commit(kvrpcpb.Op_Put, key, val)
				case what < 7:
					h.twoPhases(key, val, what != 6)
				case what == 7:
					h.commit(kvrpcpb.Op_Lock, key, "")
				case what == 8:
					h.rollback(key, h.ts) // rewrites the last commit record
				default:
					h.commit(kvrpcpb.Op_Del, key, "")
				}
			}
			safe := max(h.m.conc.SafePoint(), rapid.Uint64Range(100, h.ts+3).Draw(rt, "safe point"))
			h.gc(safe)
			h.check(safe)
			h.check(max(safe, h.ts))
			h.checkChanges(store, safe)
			stored, used := storedValues(rt, store)
			require.Equal(rt, used, stored)
		}
	})
}

// Updates beside a blob store it once.
func TestUpdatesShareTheirBlob(t *testing.T) {
	store, m := newManager(t)
	h := &history{t: t, m: m, ts: 100, vals: map[string][]committed{}}
	for i := range 10 {
		h.commit(kvrpcpb.Op_Put, "k", strings.Repeat("1", i)+blob(1))
		h.twoPhases("k", blob(1)+strings.Repeat("2", i), true)
	}
	h.check(h.ts)
	stored, _ := storedValues(t, store)
	require.Len(t, stored, 1)
}

// A transaction that was granted its lock early takes the base of the commit that is still in flight, not of the version before it.
func TestDeltaAfterEarlyGrant(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		first := w.commit(10, 0, blob(1))
		second := w.commit(20, (<-w.second).Results[0].LockedWithConflictTs, blob(1)+"more")
		w.outcomes <- nil
		<-first
		w.outcomes <- nil
		<-second
		stored, used := storedValues(w, w.m.store)
		require.Len(w, stored, 1)
		require.Equal(w, used, stored)
	})
}
