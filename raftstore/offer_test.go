package raftstore

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
)

// A peer acknowledges a snapshot before it has installed it, and cannot lead until then. Its leader goes on writing.
func TestOfferDuringSnapshotIsRefused(t *testing.T) {
	g := newSteppedGroup(t)
	offer := func() {
		to := &metapb.Peer{Id: 12, StoreId: 2}
		g.steppers[0].s.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: to}})
		g.run()
		g.endDelay()
	}
	g.peer(2).replacing.Store(true)
	offer()
	require.True(t, g.write())
	g.peer(2).replacing.Store(false)
	g.tick()
	offer()
	require.True(t, g.peer(2).role.Load().isLeader)
}
