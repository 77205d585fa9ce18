package txn

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// interruptedKey prewrites a key that has no lock with storage.Uninterrupted, and reports whether that is refused.
func (w waitTest) interruptedKey(txn uint64, key string) bool {
	return w.refusesKey(txn, key, storage.Uninterrupted)
}

func (w waitTest) refusesKey(txn uint64, key string, flags kvrpcpb.PrewriteRequest_PessimisticAction) bool {
	resp, err := w.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), StartVersion: txn, ForUpdateTs: txn, PrimaryLock: []byte(key), LockTtl: 3000,
		Mutations:          []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte(key), Value: []byte("v")}},
		PessimisticActions: []kvrpcpb.PrewriteRequest_PessimisticAction{flags},
	})
	require.NoError(w, err)
	return w.interrupted(resp.Errors)
}

// interruptedRange is interruptedKey for the check of a shared range.
func (w waitTest) interruptedRange(txn uint64, start, end string) bool {
	return w.refusesRange(txn, start, end, false)
}

func (w waitTest) refusesRange(txn uint64, start, end string, lapsed bool) bool {
	ranges := []storage.ReadRange{{Start: []byte(start), End: []byte(end), Mode: storage.RangeShared, TS: txn}}
	req := &kvrpcpb.PessimisticLockRequest{
		Context: storagetest.Context(), StartVersion: txn, WaitTimeout: -1,
		Mutations: storage.RangeMutations(storage.OpCheckRanges, ranges),
	}
	storage.SetUninterruptedCheck(req, true)
	storage.SetLapsedCheck(req, lapsed)
	resp, err := w.m.PessimisticLock(context.Background(), req)
	require.NoError(w, err)
	return w.interrupted(resp.Errors)
}

func (w waitTest) interrupted(errs []*kvrpcpb.KeyError) bool {
	for _, e := range errs {
		require.Contains(w, e.Abort, storage.LockInterrupted)
	}
	return len(errs) > 0
}

func TestUninterrupted(t *testing.T) {
	second := func(n int64) uint64 { return tso.Compose(1000*n, 0) }
	s, w := newLedStore(t)
	w = s.elect(w, second(100), 10*time.Second)
	ancient, old, young := second(80), second(95), second(101)

	require.Nil(t, w.onRange(storage.OpLockRanges, ancient, -1, storage.RangeIntent, "h", "i"))
	require.False(t, w.interruptedKey(ancient, "h"), "it holds the intent")
	require.True(t, w.interruptedKey(ancient, "a"), "an unknown leader may have granted a search")
	require.True(t, w.interruptedRange(ancient, "a", "b"))

	require.Nil(t, w.checkRange(young, "b", "e"))
	require.False(t, w.interruptedKey(old, "a"))
	require.True(t, w.interruptedKey(old, "b"))
	require.False(t, w.interruptedKey(young+1, "b"), "it has lost nothing")
	require.False(t, w.interruptedRange(old, "c", "e"), "both are shared")

	require.Nil(t, w.checkRange(old, "m", "n"))
	require.False(t, w.interruptedKey(old, "m"), "the search is its own")

	_, err := w.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), StartVersion: young + 2, PrimaryLock: []byte("p"), TryOnePc: true,
		Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Lock, Key: []byte("p")}},
	})
	require.NoError(t, err)
	require.Nil(t, w.checkRange(old+1, "o", "q"))
	require.True(t, w.interruptedRange(old, "o", "q"), "a row was locked, although it has not changed")

	require.Nil(t, w.onRange(storage.OpLockRanges, second(200), -1, storage.RangeIntent, "x", "y"))
	s.split("z") // without a handover
	w.m.Succeed(storage.Succession{Region: s.region, Term: s.term, Unbroken: time.Hour})
	require.True(t, w.interruptedKey(second(200), "w"))
	require.False(t, w.interruptedKey(second(201), "w"))
}

func TestNewRegionContinuesHistory(t *testing.T) {
	s, w := newLedStore(t)
	w = s.elect(w, tso.Compose(100, 0), 10*time.Millisecond)
	old := tso.Compose(95, 0)
	require.Nil(t, w.checkRange(old+1, "p", "q"))
	s.handOver(w)
	_, right := s.halve(w, "m", firstTerm)
	w.m.conc.SetSynced(childID, firstTerm, tso.Compose(101, 0))
	require.True(t, right.interruptedKey(old, "p"))
	require.False(t, right.interruptedKey(old, "x"))
}

func TestExpiredLockIsInterrupted(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.shareRange(10, "a", "c"))
		require.False(w, w.interruptedRange(10, "a", "c"))
		time.Sleep(testRangeTTL + time.Second)
		require.True(w, w.interruptedRange(10, "a", "c"))
	})
}

// TestLapsedLockIsInterrupted checks that an empty history proves nothing for a lock that the previous leader may have dropped.
func TestLapsedLockIsInterrupted(t *testing.T) {
	s, w := newLedStore(t)
	w = s.elect(w, tso.Compose(100, 0), 10*time.Millisecond)
	old, young := tso.Compose(95, 0), tso.Compose(105, 0)
	require.False(t, w.refusesRange(old, "a", "c", false))
	require.True(t, w.refusesRange(old, "a", "c", true))
	require.True(t, w.refusesKey(old, "k", storage.Uninterrupted|storage.Lapsed))
	require.False(t, w.refusesKey(old, "n", storage.Uninterrupted|storage.Lapsed|storage.NeverLocked))
	require.False(t, w.refusesKey(young, "k", storage.Uninterrupted|storage.Lapsed), "this leader knows what it has dropped")
}

func TestFullTableReportsUnkeptLocks(t *testing.T) {
	_, w := newLedStore(t)
	w.m.rangeLocks.bytesMax = 1
	for i, want := range []bool{false, true} {
		resp, err := w.m.PessimisticLock(t.Context(), &kvrpcpb.PessimisticLockRequest{
			Context: storagetest.Context(), StartVersion: uint64(10 + i), LockTtl: 60_000, WaitTimeout: -1,
			Mutations: storage.RangeMutations(storage.OpLockRanges, intentsOn([][]byte{[]byte("k")})),
		})
		require.NoError(t, err)
		require.Equal(t, want, storage.IsNotKept(resp))
	}
}

// TestGrantHistoryIsAnUpperBound checks that a history is exact within its memory. Beyond that it forgets no grant, and keeps the
// indexes of a few tables apart.
func TestGrantHistoryIsAnUpperBound(t *testing.T) {
	for _, c := range []struct {
		tables, memory int64
		exact, apart   bool
	}{{1, 1 << 20, true, true}, {1, 1 << 16, false, true}, {40, 1 << 16, false, true}, {900, 1 << 16, false, false}} {
		random, table := rand.New(rand.NewPCG(1, 2)), newRangeTable(c.memory, time.Now)
		at := leadership{region: 1, term: 1, version: 1}
		interrupted := func(txn uint64, r storage.ReadRange) bool {
			return table.checkLost(at, synced{began: tso.Compose(9, 0)}, txn, false, r) != nil
		}
		table.succeed(at, nil, time.Hour, 0)
		var all []storage.ReadRange
		point := func(table int64) storage.ReadRange {
			return keyLock(fmt.Append(tablekey.RecordPrefix(table), random.Int()), false)[0]
		}
		for i := range uint64(500) {
			all = append(all, point(1+random.Int64N(c.tables)))
			require.NoError(t, table.noteGranted(at, 1+i%3, all[i:]))
			require.LessOrEqual(t, table.historyBytes, c.memory/2+widenedBytesMax)
			for j, granted := range all {
				require.True(t, interrupted(1+uint64(j+1)%3, granted))
			}
		}
		require.Equal(t, c.exact, !interrupted(9, point(1)), c)
		require.Equal(t, c.apart, !interrupted(9, point(1000)), c)
		table.lose(at.region)
		require.Zero(t, table.historyBytes)
	}
}

// A history stays exact for as long as a transaction from before the crash renews its locks.
func TestGrantHistoryAges(t *testing.T) {
	now, at, old := time.Unix(0, 0), leadership{region: 1, term: 1, version: 1}, uint64(5)
	table := newRangeTable(1<<20, func() time.Time { return now })
	row := func(table int64, id string) storage.ReadRange {
		return keyLock(append(tablekey.RecordPrefix(table), id...), false)[0]
	}
	passesAfter := func(d time.Duration, r storage.ReadRange) bool {
		now = now.Add(d)
		table.retain(func(uint64) (uint64, bool) { return at.term, true })
		return table.checkLost(at, synced{began: tso.Compose(9, 0)}, old, false, r) == nil
	}
	table.succeed(at, nil, time.Hour, 0)
	require.NoError(t, table.noteGranted(at, 6, []storage.ReadRange{row(1, "a")}))
	require.True(t, passesAfter(exactLife, row(1, "b")))
	table.renew(old, time.Minute, []leadership{at})
	require.True(t, passesAfter(exactLife, row(1, "b")))
	table.renew(tso.Compose(10, 0), time.Minute, []leadership{at})
	require.False(t, passesAfter(time.Second, row(1, "b")))
	require.True(t, passesAfter(0, row(2, "b")))
	require.False(t, passesAfter(historyLife, row(2, "b")))
}

// A transaction survives the loss of a lock on a key in a crash, unless another one has changed the key or had a conflicting lock.
func TestConfirmKeysAfterCrash(t *testing.T) {
	s, w := newLedStore(t)
	old, rival := tso.Compose(95, 0), tso.Compose(105, 0)
	require.Nil(t, w.lock(old, -1, "kept", "changed", "locked", "held"))
	w = s.elect(w, tso.Compose(100, 0), time.Minute)
	w.write(rival, rival+1, "changed")
	require.Nil(t, w.lock(rival+2, -1, "locked", "held"))
	w.unlockNow(rival+2, "locked")
	require.Nil(t, w.lockShared(rival+3, -1, "shared", "was shared"))
	w.unlockNow(rival+3, "was shared")
	confirms := func(txn uint64, mode storage.RangeMode, key string) bool {
		return w.onRange(storage.OpConfirmKeys, txn, -1, mode, key, key+"\x00") == nil
	}
	upgrades := func(key string) bool {
		req := w.request(old, -1, key)
		storage.SetUninterruptedUpgrade(req.Mutations[0])
		resp, err := w.m.PessimisticLock(t.Context(), req)
		require.NoError(t, err)
		return len(resp.Errors) == 0
	}
	for _, key := range []string{"kept", "changed", "locked", "held", "shared", "was shared"} {
		require.Equal(t, key == "kept", confirms(old, storage.RangeIntent, key), key)
		require.Equal(t, key == "kept" || strings.HasSuffix(key, "shared"), confirms(old, storage.RangeShared, key), key)
		require.Equal(t, key == "kept" || key == "was shared", upgrades(key), key)
	}
	require.False(t, confirms(rival+2, storage.RangeIntent, "other"), "only a resolver removes the lock of a later transaction")
}

// However a rival's lock on a key ends, the owner of a lost lock on that key fails if their modes conflict.
func TestEveryEndOfKeyLockInterrupts(t *testing.T) {
	second := func(n int64) uint64 { return tso.Compose(1000*n, 0) }
	old, rival := second(95), second(101)
	prewrite := func(w waitTest, txn uint64, op kvrpcpb.Op, onePC bool, flags kvrpcpb.PrewriteRequest_PessimisticAction) bool {
		resp, err := w.m.Prewrite(context.Background(), &kvrpcpb.PrewriteRequest{
			Context: storagetest.Context(), StartVersion: txn, ForUpdateTs: txn, PrimaryLock: []byte("b"), LockTtl: 3000,
			Mutations: []*kvrpcpb.Mutation{{Op: op, Key: []byte("b")}}, TryOnePc: onePC, MinCommitTs: txn + 1,
			PessimisticActions: []kvrpcpb.PrewriteRequest_PessimisticAction{kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK | flags},
		})
		require.NoError(w, err)
		return len(resp.Errors) == 0
	}
	passes := func(w waitTest, mode storage.RangeMode) bool {
		ranges := []storage.ReadRange{{Start: []byte("b"), End: []byte("c"), Mode: mode, TS: old}}
		req := &kvrpcpb.PessimisticLockRequest{
			Context: storagetest.Context(), StartVersion: old, WaitTimeout: -1,
			Mutations: storage.RangeMutations(storage.OpCheckRanges, ranges),
		}
		storage.SetUninterruptedCheck(req, true)
		resp, err := w.m.PessimisticLock(context.Background(), req)
		require.NoError(w, err)
		return len(resp.Errors) == 0
	}
	ends := map[string]func(waitTest, kvrpcpb.Op){
		"release":   func(w waitTest, _ kvrpcpb.Op) { w.unlockNow(rival, "b") },
		"one phase": func(w waitTest, op kvrpcpb.Op) { require.True(w, prewrite(w, rival, op, true, 0)) },
		"two phases": func(w waitTest, op kvrpcpb.Op) {
			require.True(w, prewrite(w, rival, op, false, 0))
			w.commit(rival, rival+1, "b")
		},
		"rollback": func(w waitTest, op kvrpcpb.Op) {
			require.True(w, prewrite(w, rival, op, false, 0))
			_, err := w.m.BatchRollback(context.Background(), &kvrpcpb.BatchRollbackRequest{
				Context: storagetest.Context(), StartVersion: rival, Keys: [][]byte{[]byte("b")},
			})
			require.NoError(w, err)
		},
	}
	ops := []kvrpcpb.Op{kvrpcpb.Op_Put, kvrpcpb.Op_Lock, kvrpcpb.Op_SharedLock}
	for name, end := range ends {
		for _, theirs := range ops {
			for _, ours := range ops {
				s, w := newLedStore(t)
				w = s.elect(w, second(100), 10*time.Second)
				if theirs == kvrpcpb.Op_SharedLock {
					require.Nil(t, w.lockShared(rival, -1, "b"))
				} else {
					require.Nil(t, w.lock(rival, -1, "b"))
				}
				end(w, theirs)
				require.False(t, w.interruptedKey(old, "a"), "another key")
				assert.False(t, passes(w, storage.RangeExclusive), "an exclusive range after %s, %s", theirs, name)
				assert.Equal(t, theirs == kvrpcpb.Op_SharedLock, passes(w, storage.RangeShared), "shared, %s, %s", theirs, name)
				commits := prewrite(w, old, ours, false, storage.Uninterrupted)
				if theirs != kvrpcpb.Op_SharedLock || ours != theirs {
					assert.False(t, commits, "%s after %s, %s", ours, theirs, name)
				} else if name == "release" { // a later write record may fail it for another reason
					assert.True(t, commits, "both are shared")
				}
			}
		}
	}
}

// A rival has passed a lost lock on a key. No later lock of its owner hides that.
func TestLaterLocksDoNotHideLostKeyLock(t *testing.T) {
	s, w := newLedStore(t)
	w = s.elect(w, tso.Compose(100, 0), 10*time.Millisecond)
	old, rival := tso.Compose(95, 0), tso.Compose(105, 0)
	require.Nil(t, w.lock(rival, -1, "b"))
	w.unlockNow(rival, "b")
	request := func(mutations ...*kvrpcpb.Mutation) (interrupted bool) {
		resp, err := w.m.PessimisticLock(t.Context(), &kvrpcpb.PessimisticLockRequest{
			Context: storagetest.Context(), StartVersion: old, ForUpdateTs: old, PrimaryLock: []byte("c"), LockTtl: 60_000,
			WaitTimeout: -1, Mutations: mutations,
		})
		require.NoError(t, err)
		return w.interrupted(resp.Errors)
	}
	around := []storage.ReadRange{{Start: []byte("a"), End: []byte("d"), Mode: storage.RangeExclusive}}
	require.False(t, request(storage.RangeMutations(storage.OpLockRanges, around)...))
	require.Nil(t, w.lockShared(old, -1, "c"))
	for key, lost := range map[string]bool{"b": true, "c": false} {
		upgrade := &kvrpcpb.Mutation{Op: kvrpcpb.Op_PessimisticLock, Key: []byte(key)}
		storage.SetUninterruptedUpgrade(upgrade)
		require.Equal(t, lost, request(upgrade), key)
	}
	require.True(t, w.refusesKey(old, "b", storage.Uninterrupted|kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK))
}
