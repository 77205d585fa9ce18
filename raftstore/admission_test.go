package raftstore

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// RefusalOf is the region error of err, nil if it has none.
func RefusalOf(err error) *errorpb.Error {
	var region *storage.RegionError
	if errors.As(err, &region) {
		return region.Pb
	}
	return nil
}

var (
	putMods    = []storage.Modify{{Op: storage.OpPut}}
	deleteMods = []storage.Modify{{Op: storage.OpPut}, {Op: storage.OpDelete}}
)

// Writes are refused while reads suffer from what was written; those that end transactions are not.
func TestOverload(t *testing.T) {
	cfg := Config{StoreID: 1}.withDefaults()
	a := &admission{cfg: &cfg, log: slog.New(slog.DiscardHandler)}
	calm := engine.Pressure{Sublevels: sublevelsMax - 1, DebtBytes: debtBytesMax - 1, MemTables: 0.5}
	a.judge(calm, calm)
	_, err := a.enter(100, putMods, kvrpcpb.CommandPri_Normal)
	require.NoError(t, err)
	for _, p := range []engine.Pressure{{Sublevels: sublevelsMax}, {DebtBytes: debtBytesMax}} {
		a.judge(p, calm)
		_, err = a.enter(100, putMods, kvrpcpb.CommandPri_Normal)
		busy := RefusalOf(err).GetServerIsBusy()
		require.NotEmpty(t, busy.GetReason())
		require.NotZero(t, busy.BackoffMs)
		_, err = a.enter(100, deleteMods, kvrpcpb.CommandPri_Normal)
		require.NoError(t, err)
		_, err = a.enter(100, putMods, kvrpcpb.CommandPri_High)
		require.NoError(t, err, "a lease")
		a.judge(calm, p)
		_, err = a.enter(100, putMods, kvrpcpb.CommandPri_Normal)
		require.Error(t, err, "the log counts too")
		a.judge(calm, calm)
		_, err = a.enter(100, putMods, kvrpcpb.CommandPri_Normal)
		require.NoError(t, err)
	}
}

// The queue of writes is bounded, and shorter while memtables are nearly full; one write may be larger than it.
func TestQueueIsBounded(t *testing.T) {
	cfg := Config{StoreID: 1, PendingBytesMax: 8 << 20}.withDefaults()
	a := &admission{cfg: &cfg, log: slog.New(slog.DiscardHandler)}
	fill := func() (entered []int64) {
		for {
			charged, err := a.enter(100<<10, putMods, kvrpcpb.CommandPri_Normal)
			if err != nil {
				require.NotNil(t, RefusalOf(err).GetServerIsBusy())
				return entered
			}
			entered = append(entered, charged)
		}
	}
	drain := func(entered []int64) {
		for _, n := range entered {
			a.pending.Add(-n)
		}
	}
	all := fill()
	require.InDelta(t, 80, len(all), 2)
	_, err := a.enter(1, deleteMods, kvrpcpb.CommandPri_Normal)
	require.NoError(t, err, "there is room for a little")
	_, err = a.enter(100<<10, deleteMods, kvrpcpb.CommandPri_Normal)
	require.Error(t, err)
	urgent, err := a.enter(100<<10, putMods, kvrpcpb.CommandPri_High)
	require.NoError(t, err)
	drain(append(all, urgent))
	a.judge(engine.Pressure{MemTables: 0.8}, engine.Pressure{})
	few := fill()
	require.InDelta(t, 10, len(few), 2)
	drain(few)
	a.pending.Store(0)
	_, err = a.enter(50<<20, putMods, kvrpcpb.CommandPri_Normal)
	require.NoError(t, err)
}
