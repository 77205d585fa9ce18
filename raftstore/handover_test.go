package raftstore_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// succession waits for the beginning of a leadership of a region that is later than term and version.
func (c *cluster) succession(region, term, version uint64, provoke func()) (found storage.Succession) {
	c.eventually("a succession", func() bool {
		c.watch.mu.Lock()
		for _, s := range c.watch.begun {
			if found.Region == nil && s.Region.Id == region && (s.Term > term || s.Region.RegionEpoch.Version > version) {
				found = s
			}
		}
		c.watch.mu.Unlock()
		if found.Region == nil {
			provoke()
		}
		return found.Region != nil
	})
	return found
}

// The next leadership gets a state unless that is withdrawn, and the one after it gets none.
func TestHandoverReachesOnlyTheSuccessor(t *testing.T) {
	c := replicated(t, raftstore.Config{ElectionTicks: 1000, EntryBytesMax: 1 << 16})
	for _, value := range []string{"1", "2"} { // see TestTransferWaitsForObserver
		c.write(1, put("before", value))
		c.peersAgree(1, "before", value)
	}
	state := bytes.Repeat([]byte("several parts "), 10_000)
	prepare := func(hands, withdraws bool) (*machine, storage.Region) {
		c.write(1, put("a", "1"))
		leader := c.leader(1)
		r, _ := leader.store.Region(1)
		at := storage.Region{ID: 1, Term: r.Term, Epoch: r.Region.RegionEpoch}
		if hands {
			require.NoError(t, leader.store.HandOver(t.Context(), at, state))
		}
		if withdraws {
			require.NoError(t, leader.store.WithdrawHandover(t.Context(), at))
		}
		return leader, at
	}
	transfer := func(hands, withdraws bool) storage.Succession {
		from, at := prepare(hands, withdraws)
		return c.succession(1, at.Term, at.Epoch.Version, func() {
			if c.leader(1) == from {
				c.offer()
			}
		})
	}
	require.Equal(t, [][]byte{state}, transfer(true, false).States)
	require.Nil(t, transfer(false, false).States)
	require.Nil(t, transfer(true, true).States)

	leader, at := prepare(true, false)
	regions, err := leader.store.SplitRegion(t.Context(), at, [][]byte{mce("0")})
	require.NoError(t, err)
	require.Equal(t, [][]byte{state}, c.succession(1, at.Term, at.Epoch.Version, func() {}).States)
	require.Equal(t, [][]byte{state}, c.succession(regions[0].Id, 0, 0, func() {}).States)
	require.Nil(t, transfer(false, false).States, "the split has used it up")
}

// Before all stores know handovers, a state stays on its store, and reaches the regions of a split there.
func TestHandoverWithoutLogEntries(t *testing.T) {
	w := newWitness()
	m := boot(t, vfs.NewMem(), raftstore.Config{StoreID: 1}, raftstore.Deps{
		Placement: &driver{nextID: 1000, regions: map[uint64]*pdpb.RegionHeartbeatRequest{}}, Observer: w,
	})
	defer m.stop()
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	get(t, m.store, 1, "a") // a snapshot waits until the leadership has begun
	parent, _ := m.store.Region(1)
	at, state := storage.Region{ID: 1, Term: parent.Term}, []byte("locks")
	require.NoError(t, m.store.HandOver(t.Context(), at, state))
	regions, err := m.store.SplitRegion(t.Context(), at, [][]byte{mce("m")})
	require.NoError(t, err)
	for _, r := range regions {
		require.Eventually(t, func() bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return slices.ContainsFunc(w.begun, func(s storage.Succession) bool {
				return s.Region.Id == r.Id && len(s.States) == 1 && bytes.Equal(s.States[0], state)
			})
		}, 20*time.Second, time.Millisecond, "region %d", r.Id)
	}
}
