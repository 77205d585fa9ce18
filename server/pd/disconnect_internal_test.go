package pd

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/cluster"
)

// A store whose heartbeat stream has ended accepts no new leaders or replicas until its next store heartbeat. The end of a stream
// has no effect if the store has already opened a newer one.
func TestDisconnectedStoreAcceptsNothing(t *testing.T) {
	k := &known{
		now: time.Now, stores: map[uint64]*cluster.Store{1: {}}, regions: cluster.NewRegions(), loads: cluster.NewLoads(),
		cluster: &metapb.Cluster{},
	}
	k.stores[1].Meta = &metapb.Store{Id: 1}
	core := &Core{known: k, storeRegistry: storeRegistry{k}}
	s := newLeaderTerm(core, nil)
	older, newer := &heartbeatStream{}, &heartbeatStream{}
	s.registerStream(1, older)
	s.registerStream(1, newer)
	s.unregisterStream(1, older)
	require.True(t, k.stores[1].Accepts())
	s.unregisterStream(1, newer)
	require.False(t, k.stores[1].Accepts())
	_, err := core.StoreHeartbeat(&pdpb.StoreStats{StoreId: 1})
	require.NoError(t, err)
	require.True(t, k.stores[1].Accepts())
}
