package raftstore

import (
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A peer acknowledges a snapshot before it has installed it, and cannot lead until then. Its leader goes on writing.
func TestTransferDuringSnapshotIsRefused(t *testing.T) {
	g := newSteppedGroup(t)
	transfer := func() {
		to := &metapb.Peer{Id: 12, StoreId: 2}
		g.steppers[0].s.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: to}})
		g.run()
		g.endDelay()
	}
	g.peer(2).replacing.Store(true)
	transfer()
	require.True(t, g.write())
	g.peer(2).replacing.Store(false)
	g.tick()
	transfer()
	require.True(t, g.peer(2).role.Load().isLeader)
}

// Each case takes a transfer that was requested in term 5 through transitions, and names the result of the last one.
func TestLeaderTransferPhases(t *testing.T) {
	var lt leaderTransfer
	steps := map[string]func() bool{
		"request":  func() bool { return lt.request(3, 5) },
		"wait":     func() bool { return lt.tickWaiting(5, 2) },
		"wait@6":   func() bool { return lt.tickWaiting(6, 2) },
		"prepare":  func() bool { return lt.prepare() > 0 },
		"hurry":    lt.tickPreparing,
		"handover": func() bool { return lt.onHandedOver(1, func() {}) },
		"start":    func() bool { return lt.start(true, 5) },
		"start@6":  func() bool { return lt.start(true, 6) },
		"end":      func() bool { lt.end(); return lt.idle() },
		"resume":   func() bool { return len(lt.takeResumes()) > 0 },
	}
	for script, want := range map[string]bool{
		"request": true, "prepare request": false, "prepare start request": false, "prepare start end request": true,
		"wait wait": true, "wait wait wait": false, "wait@6": false,
		"wait prepare hurry hurry": false, "prepare hurry hurry hurry": true, "prepare start@6": false, "prepare end": false,
		"prepare handover": true, "prepare start handover": false, "prepare start end request prepare handover": false,
		"prepare handover start resume": false, "prepare handover start end resume": true, "prepare handover resume resume": false,
	} {
		lt = leaderTransfer{}
		got := lt.request(2, 5)
		for step := range strings.FieldsSeq(script) {
			got = steps[step]()
		}
		require.Equal(t, want, got, script)
	}
}

// A write during a leader transfer gets an error that clients retry.
func TestWriteDuringTransferIsBusy(t *testing.T) {
	g := newSteppedGroup(t)
	g.stalled = 2
	s := g.steppers[0].s
	s.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: g.peer(2).self()}})
	g.run()
	outcome, err := s.Submit(storage.Region{ID: 1}, nil, storage.WriteOptions{})
	require.NoError(t, err)
	g.run()
	require.Len(t, outcome, 1)
	require.Equal(t, errServerIsBusy("leadership is being transferred"), <-outcome)
}
