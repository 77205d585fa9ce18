package txn

import (
	"errors"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// isStale reports whether an operation on a shared range, with storage.SetLeaderCheck, is to be sent again.
func (w waitTest) isStale(op kvrpcpb.Op, txn uint64, start, end string) bool {
	req := &kvrpcpb.PessimisticLockRequest{
		Context: storagetest.Context(), StartVersion: txn, LockTtl: 60_000, WaitTimeout: -1,
		Mutations: storage.RangeMutations(op, []storage.ReadRange{{Start: []byte(start), End: []byte(end), Mode: storage.RangeShared}}),
	}
	storage.SetLeaderCheck(req)
	_, err := w.m.PessimisticLock(w.Context(), req)
	return w.stale(err)
}

func (w waitTest) stale(err error) bool {
	if refusal, ok := errors.AsType[*storage.RegionError](err); ok && refusal.Pb.StaleCommand != nil {
		return true
	}
	require.NoError(w, err)
	return false
}

func (w waitTest) tryPrewrite(txn uint64, key string, onePC bool) error {
	resp, err := w.m.Prewrite(w.Context(), &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), StartVersion: txn, PrimaryLock: []byte(key), LockTtl: 3000, TryOnePc: onePC,
		Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte(key), Value: []byte("v")}},
	})
	require.Empty(w, resp.GetErrors())
	return err
}

func TestRangeLocksFollowTransfers(t *testing.T) {
	s, w := newLedStore(t)
	require.Nil(t, w.shareRange(10, "a", "d"))
	require.Nil(t, w.onRange(storage.OpLockRanges, 11, -1, storage.RangeIntent, "k", "l"))
	for i := range int64(3) {
		s.handOver(w)
		w = s.elect(w, tso.Compose(100+i, 0), 0)
		require.EqualValues(t, 10, w.lock(20, -1, "b").GetLocked().GetLockVersion())
		require.EqualValues(t, 11, w.shareRange(20, "j", "m").GetLocked().GetLockVersion())
		require.Nil(t, w.checkRange(20, "a", "j"))
	}
	require.False(t, w.interruptedRange(10, "a", "d"))
	require.False(t, w.interruptedKey(12, "x"), "no lock has been lost")
	require.False(t, w.isStale(storage.OpReleaseRanges, 10, "a", "d"))
	require.Nil(t, w.lock(20, -1, "b"))
}

func TestRangeLocksFollowSplitAndMerge(t *testing.T) {
	s, w := newLedStore(t)
	require.Nil(t, w.shareRange(10, "a", "y"))
	resume := s.handOver(w)
	child, right := s.halve(w, "m", firstTerm+1)
	resume(t.Context())
	require.NotNil(t, w.lock(20, -1, "b").GetLocked())
	require.NotNil(t, right.lock(20, -1, "x").GetLocked())
	require.Nil(t, right.lock(20, -1, "y"))
	require.Nil(t, w.shareRange(30, "0", "1"))

	s.handOver(w)
	right.m.handovers = child
	child.handOver(right)
	s.region = &metapb.Region{Id: s.region.Id, Peers: s.region.Peers, RegionEpoch: &metapb.RegionEpoch{Version: 9}}
	w.m.Succeed(storage.Succession{Region: s.region, Term: s.term, States: append(s.takeHanded(), child.takeHanded()...)})
	w.m.Lose(childID, nil)
	for _, key := range []string{"0", "b", "x", "y"} {
		require.NotNil(t, w.lock(40, -1, key).GetLocked(), key)
	}
	require.False(t, w.interruptedRange(10, "a", "y"))
}

// Nothing changes the range locks of a sealed region, so that its successor gets them as they are.
func TestSealedRegionRefusesChanges(t *testing.T) {
	s, w := newLedStore(t)
	require.Nil(t, w.shareRange(10, "a", "d"))
	require.Nil(t, w.onRange(storage.OpLockRanges, 11, -1, storage.RangeIntent, "k", "k\x00"))
	w.m.rangeLocks.tenures[s.region.Id].history.discard() // or it would refuse new grants itself
	resume := s.handOver(w)
	attempts := func() []bool {
		return []bool{
			w.isStale(storage.OpLockRanges, 20, "x", "z"), w.isStale(storage.OpRenewRanges, 10, "a", "d"),
			w.isStale(storage.OpUnlockRanges, 10, "a", "b"), w.isStale(storage.OpReleaseRanges, 30, "a", "d"),
			w.stale(w.tryPrewrite(10, "p", true)), w.stale(w.tryPrewrite(11, "k", false)),
		}
	}
	require.NotContains(t, attempts(), false)
	require.NotNil(t, w.lock(40, -1, "a").GetLocked())
	require.NoError(t, w.tryPrewrite(50, "q", true), "a transaction without range locks")

	s.withdrawals = []error{storage.ErrUndetermined, nil}
	resume(t.Context())
	require.Nil(t, s.handed)
	require.NotContains(t, attempts(), true)
}

// A region stays sealed while a successor may still get its locks.
func TestRegionStaysSealedWithoutWithdrawal(t *testing.T) {
	s, w := newLedStore(t)
	resume := s.handOver(w)
	w.m.Lose(s.region.Id, nil)
	resume(t.Context())
	require.True(t, w.isStale(storage.OpLockRanges, 20, "x", "z"), "a command with an old snapshot")
}

// A prewrite that was under way when its intents were handed over has to be repeated at the successor.
func TestPrewriteOvertakenByHandover(t *testing.T) {
	for _, transferred := range []bool{false, true} {
		s, w := newLedStore(t)
		require.Nil(t, w.onRange(storage.OpLockRanges, 10, -1, storage.RangeIntent, "k", "k\x00"))
		s.BeforeWrite = func([]storage.Modify) error {
			s.BeforeWrite = nil
			if s.handOver(w); transferred {
				w.m.Lose(s.region.Id, nil)
			}
			return nil
		}
		require.True(t, w.stale(w.tryPrewrite(10, "k", false)))
		w = s.elect(w, 11, 0)
		require.NotEmpty(t, w.m.rangeLocks.byTxn)
		require.NoError(t, w.tryPrewrite(10, "k", false))
		require.Empty(t, w.m.rangeLocks.byTxn)
	}
}

// A one-phase commit does not end a transaction whose range locks have left since their validation.
func TestCommitOvertakenByHandover(t *testing.T) {
	table, held := newRangeTable(1<<20, time.Now), []leadership{{region: 1, term: 1, version: 1}}
	require.NoError(t, table.beginCommit(10, 2, held))
	table.lose(1)
	require.Error(t, table.beginCommit(10, 2, held))
}

// A crash leaves a history, which later handovers pass on.
func TestHistoryFollowsTransfers(t *testing.T) {
	s, w := newLedStore(t)
	ancient, old := tso.Compose(80, 0), tso.Compose(95, 0)
	w = s.elect(w, tso.Compose(100, 0), 10*time.Millisecond)
	require.Nil(t, w.checkRange(tso.Compose(101, 0), "p", "q"))
	s.handOver(w)
	require.True(t, w.isStale(storage.OpCheckRanges, tso.Compose(101, 0), "x", "y"), "the successor would not learn of it")
	w = s.elect(w, tso.Compose(200, 0), 0)
	require.True(t, w.interruptedKey(old, "p"))
	require.True(t, w.interruptedKey(ancient, "w"))
	require.False(t, w.interruptedKey(old, "x"))
}

func TestHandedLocksExpire(t *testing.T) {
	now, at := time.Unix(0, 0), leadership{region: 1, term: 1, version: 1}
	table, ranges := newRangeTable(1<<20, func() time.Time { return now }), keyLock([]byte("k"), false)
	_, _, err := table.grant(at, 10, ranges, time.Minute, 7)
	require.NoError(t, err)
	now = now.Add(20 * time.Second)
	require.True(t, table.seal(at, true))
	require.False(t, table.seal(at, true), "one change at a time")
	state, err := decodeHandoverState(table.export(at, synced{}).encode(), nil, nil)
	require.NoError(t, err)
	at.term++
	table.succeed(at, []*handoverState{state}, 0, 0)
	require.EqualValues(t, 7, table.regions[1].holder(10).lease)
	now = now.Add(40 * time.Second)
	require.True(t, table.holds(at, 10, ranges[0]))
	now = now.Add(time.Second)
	require.False(t, table.holds(at, 10, ranges[0]))
}

func FuzzHandoverState(f *testing.F) {
	ranges := []handedRange{{[]byte("a"), []byte("c"), storage.RangeShared, 4}}
	history := handedHistory{3, 2, time.Second, time.Minute, ranges}
	f.Add((&handoverState{history, []handedHolder{{5, time.Second, 1, ranges}}}).encode())
	f.Fuzz(func(t *testing.T, encoded []byte) {
		state, err := decodeHandoverState(encoded, nil, nil)
		if err != nil {
			return
		}
		again, err := decodeHandoverState(state.encode(), nil, nil)
		require.NoError(t, err)
		require.Equal(t, state, again)
		newRangeTable(1<<20, time.Now).succeed(leadership{region: 1}, []*handoverState{state}, 0, 0)
	})
}
