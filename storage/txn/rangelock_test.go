package txn

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

const testRangeTTL = 20 * time.Second

// onRange sends an operation on the range [start, end), which the transaction has read at its start timestamp.
func (w waitTest) onRange(op kvrpcpb.Op, txn uint64, wait int64, mode storage.RangeMode, start, end string) *kvrpcpb.KeyError {
	resp, err := w.m.PessimisticLock(context.Background(), &kvrpcpb.PessimisticLockRequest{
		Context: storagetest.Context(), StartVersion: txn, LockTtl: uint64(testRangeTTL.Milliseconds()), WaitTimeout: wait,
		Mutations: storage.RangeMutations(op, []storage.ReadRange{{Start: []byte(start), End: []byte(end), Mode: mode, TS: txn}}),
	})
	require.NoError(w, err)
	if len(resp.Errors) > 0 {
		return resp.Errors[0]
	}
	return nil
}

func (w waitTest) shareRange(txn uint64, start, end string) *kvrpcpb.KeyError {
	return w.onRange(storage.OpLockRanges, txn, -1, storage.RangeShared, start, end)
}

func (w waitTest) checkRange(txn uint64, start, end string) *kvrpcpb.KeyError {
	return w.onRange(storage.OpCheckRanges, txn, -1, storage.RangeShared, start, end)
}

func (w waitTest) tellRanges(op kvrpcpb.Op, txn uint64) {
	require.Nil(w, w.onRange(op, txn, -1, storage.RangeIntent, "a", "b"))
}

func (w waitTest) write(start, commit uint64, key string) {
	w.prewrite(start, key)
	w.commit(start, commit, key)
}

// TestRangeLocksEndWithLeadership checks that the holder of a lost lock learns of a later change in its range, and only of that.
func TestRangeLocksEndWithLeadership(t *testing.T) {
	s, w := newLedStore(t)
	require.Nil(t, w.shareRange(10, "a", "d"))
	require.NotNil(t, w.lock(20, -1, "b").GetLocked())
	s.term++
	w.write(20, 25, "d")
	require.Nil(t, w.checkRange(10, "a", "d"))
	w.prewrite(30, "b")
	require.NotNil(t, w.checkRange(10, "a", "d").GetLocked())
	w.commit(30, 35, "b")
	require.NotNil(t, w.checkRange(10, "a", "d").GetConflict())
	require.NotNil(t, w.shareRange(10, "a", "d").GetConflict())
	require.NotNil(t, w.checkRange(10, "a", "d").GetConflict(), "locking the range again must not hide the change")
}

func TestRangeLocksExpireUnlessRenewed(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.shareRange(10, "a", "c"))
		require.Nil(w, w.shareRange(20, "x", "z"))
		time.Sleep(testRangeTTL)
		w.tellRanges(storage.OpRenewRanges, 20)
		time.Sleep(time.Second)
		require.Nil(w, w.lock(30, -1, "b"))
		require.NotNil(w, w.lock(30, -1, "y").GetLocked())
	})
}

func TestLateRangeRequestGetsNoLock(t *testing.T) {
	_, w := newLedStore(t)
	w.tellRanges(storage.OpReleaseRanges, 10)
	require.Nil(t, w.shareRange(10, "a", "c"))
	require.Nil(t, w.lock(20, -1, "b"))
}

// TestFullRangeTable checks that a range beyond the memory limit is granted without a lock, and validated instead.
func TestFullRangeTable(t *testing.T) {
	_, w := newLedStore(t)
	w.m.rangeLocks.bytesMax = 1
	require.Nil(t, w.shareRange(10, "a", "c"))
	size := w.m.rangeLocks.bytes
	require.Nil(t, w.shareRange(20, "x", "z"))
	require.Equal(t, size, w.m.rangeLocks.bytes)
	require.NotNil(t, w.lock(30, -1, "b").GetLocked())
	w.write(30, 35, "y")
	require.NotNil(t, w.checkRange(20, "x", "z").GetConflict())
	w.tellRanges(storage.OpReleaseRanges, 10)
	require.Zero(t, w.m.rangeLocks.bytes)
}

// TestRangeRequestDoesNotStarve has writers whose locks overlap in time, so that the range is never free by itself.
func TestRangeRequestDoesNotStarve(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lock(10, -1, "b"))
		search := w.background(func() *kvrpcpb.KeyError {
			return w.onRange(storage.OpLockRanges, 20, 60_000, storage.RangeExclusive, "a", "z")
		})
		require.Equal(w, uint64(20), w.lock(30, 60_000, "c").GetLocked().GetLockVersion(), "a later writer yields")
		require.Nil(w, w.lock(10, 60_000, "d"), "the transaction that the search waits for does not")
		w.unlock(10, "b", "d")
		require.Nil(w, <-search)
	})
}

func TestRangeDeadlock(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.shareRange(10, "a", "c"))
		require.Nil(w, w.lock(20, -1, "y"))
		first := w.background(func() *kvrpcpb.KeyError {
			return w.onRange(storage.OpLockRanges, 10, 60_000, storage.RangeShared, "x", "z")
		})
		require.NotNil(w, w.onRange(storage.OpLockRanges, 20, 60_000, storage.RangeIntent, "b", "b\x00").GetDeadlock())
		synctest.Wait()
		require.Empty(w, first)
		w.unlock(20, "y")
		require.Nil(w, <-first)
	})
}

// FuzzParseRanges checks that a request is either refused, or is the encoding of the ranges that it yields.
func FuzzParseRanges(f *testing.F) {
	valid := storage.RangeMutations(storage.OpLockRanges, []storage.ReadRange{
		{Start: []byte("a"), End: []byte("b"), Mode: storage.RangeShared, TS: 7},
		{Start: []byte("b"), End: []byte("c"), Mode: storage.RangeIntent},
	})
	f.Add(int32(valid[1].Op), valid[0].Key, valid[0].Value, valid[1].Key, valid[1].Value)
	f.Add(int32(valid[1].Op), valid[1].Key, valid[1].Value, valid[0].Key, valid[0].Value)
	f.Add(int32(storage.OpGrantedRanges), valid[0].Key, valid[0].Value, valid[0].Key, valid[0].Value)
	f.Add(int32(0), []byte{}, []byte{}, []byte{}, []byte{})
	f.Fuzz(func(t *testing.T, op int32, key1, val1, key2, val2 []byte) {
		list := []*kvrpcpb.Mutation{{Op: storage.OpLockRanges, Key: key1, Value: val1}, {Op: kvrpcpb.Op(op), Key: key2, Value: val2}}
		ranges, granted, err := storage.ParseRangeRequest(list)
		if err != nil {
			require.ErrorIs(t, err, storage.ErrMalformedRanges)
			return
		}
		encoded := storage.RangeMutations(storage.OpLockRanges, ranges)
		require.Equal(t, list, append(encoded, storage.RangeMutations(storage.OpGrantedRanges, granted)...))
		require.Less(t, string(ranges[0].Start), string(ranges[0].End))
		if len(granted) == 0 {
			require.LessOrEqual(t, string(ranges[0].End), string(ranges[1].Start))
		}
	})
}

// TestRangeRequestAmongManyLocks covers the ordered index of a region's locks, which has to follow their changes.
func TestRangeRequestAmongManyLocks(t *testing.T) {
	_, w := newLedStore(t)
	for i := range 2 * unorderedLocksMax {
		require.Nil(t, w.lock(10, -1, fmt.Sprintf("k%03d", 2*i)))
	}
	require.Equal(t, "k010", string(w.checkRange(20, "k009", "k011").GetLocked().GetKey()))
	require.Nil(t, w.checkRange(20, "k011", "k012"))
	w.unlockNow(10, "k010")
	require.Nil(t, w.lock(30, -1, "k011"))
	require.Nil(t, w.checkRange(20, "k009", "k011"))
	require.Equal(t, "k011", string(w.checkRange(20, "k011", "k012").GetLocked().GetKey()))
}

// After many requests for a range were cancelled, a new one goes ahead of all but those that have outlasted them.
func TestRangeRetryStormServesNewestFirst(t *testing.T) {
	now := time.Unix(1, 0)
	table := newRangeTable(1<<20, func() time.Time { return now })
	ask := func(txn uint64, key string) *rangeWaiter {
		return table.enqueue(1, txn, []storage.ReadRange{{Start: []byte(key), End: []byte(key + "z"), Mode: storage.RangeExclusive}}, nil)
	}
	ask(1, "a")
	now = now.Add(time.Minute)
	var impatient []*rangeWaiter
	for i := range uint64(stormWaiters) {
		impatient = append(impatient, ask(100+i, "a"))
	}
	now = now.Add(time.Second)
	ask(2, "a")
	for _, w := range impatient {
		table.noteCancelled(w)
		table.dequeue(w, false)
	}
	ask(3, "a")
	ask(4, "other")
	now = now.Add(stormPeriod)
	ask(5, "a")
	var order []uint64
	for _, w := range table.waiters {
		order = append(order, w.txn)
	}
	require.Equal(t, []uint64{1, 3, 2, 4, 5}, order)
}
