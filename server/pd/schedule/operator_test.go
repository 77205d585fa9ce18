package schedule_test

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

// A pending leader transfer is dropped when its target store is removed.
func TestOperatorForRemovedStoreIsDropped(t *testing.T) {
	m := newModel(t, 1)
	for id := range uint64(4) {
		m.join(id+1, 100*gibibyte)
	}
	m.fill(12, func() uint64 { return 10 * mebibyte })
	newID := func() (uint64, error) { return m.id(), nil }
	for _, r := range m.actual {
		order, err := m.s.Next(m.view(), r, newID)
		require.NoError(t, err)
		to := order.GetTransferLeader().GetPeer()
		if to == nil {
			continue
		}
		m.stores[to.StoreId].dead = true
		m.stores[to.StoreId].meta.State = metapb.StoreState_Offline
		order, err = m.s.Next(m.view(), r, newID)
		require.NoError(t, err)
		require.Equal(t, eraftpb.ConfChangeType_AddLearnerNode, order.GetChangePeer().GetChangeType())
		require.EqualValues(t, 4, order.GetChangePeer().GetPeer().GetStoreId())
		return
	}
	require.Fail(t, "no leader transfer was scheduled")
}
