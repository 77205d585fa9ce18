package raftstore

import (
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/raftstore/slowstore"
)

// This file connects a store to its slowstore.Detector. The detector's packets are the context of raft messages with region ID 0,
// whose type selects the transport's connection.

// prober is the state of the detector's rounds. The caller of Store.tick owns it.
type prober struct {
	elapsed  time.Duration // in ticks, since the last round
	cpuDelay func() time.Duration
	evicts   func() bool
}

// tickProbes runs a round of the detector if one is due, and publishes its verdicts.
func (s *Store) tickProbes() {
	if s.prober.elapsed += s.cfg.TickInterval; s.prober.elapsed < slowstore.Interval {
		return
	}
	s.prober.elapsed %= slowstore.Interval
	now := s.clock.Now()
	load := slowstore.Load{CPU: s.prober.cpuDelay(), Slowdown: s.slowdown()}
	for _, l := range s.writeLoops {
		load.Sync = max(load.Sync, l.syncTimes.sample(now))
	}
	packets, slow := s.detector.Round(now, load)
	s.sendPackets(packets)
	s.setSlowStores(slow, s.prober.evicts())
	if s.health.slow.Load().has(s.cfg.StoreID) {
		s.writeLoops[0].post((*writeLoop).probeDisk)
	}
}

// probeDisk syncs the log unless a sync is in progress. Without writes, a slow disk would otherwise seem to have recovered.
func (l *writeLoop) probeDisk() {
	if len(l.inFlight) == 0 {
		l.batch.ForceSync()
	}
}

// updateProbedStores passes the stores that share regions with this one to the detector.
func (rt *router) updateProbedStores() {
	stores := map[uint64]bool{}
	for _, p := range rt.regions.all() {
		for _, m := range p.region.Load().GetPeers() {
			stores[m.StoreId] = true
		}
	}
	delete(stores, rt.cfg.StoreID)
	rt.detector.SetPeers(slices.Collect(maps.Keys(stores)))
}

func (rt *router) sendPackets(packets []slowstore.Packet) {
	for _, p := range packets {
		m := &eraftpb.Message{MsgType: eraftpb.MessageType_MsgAppend, Context: p.Data}
		if p.Urgent {
			m.MsgType = eraftpb.MessageType_MsgHeartbeat
		}
		rt.sender.Send(&raft_serverpb.RaftMessage{
			FromPeer: &metapb.Peer{StoreId: rt.cfg.StoreID}, ToPeer: &metapb.Peer{StoreId: p.To}, Message: m,
		})
	}
}

// informDetector passes a packet to the detector, or records another message there.
func (rt *router) informDetector(msg *raft_serverpb.RaftMessage) {
	switch from, m := msg.FromPeer.StoreId, msg.Message; {
	case m == nil:
	case msg.RegionId == 0:
		rt.sendPackets(rt.detector.Receive(rt.now(), from, m.Context))
	case m.MsgType == eraftpb.MessageType_MsgHeartbeat || m.MsgType == eraftpb.MessageType_MsgHeartbeatResponse:
		rt.detector.RecordHeartbeat(from)
	case len(m.Entries) > 0:
		bytes := 0
		for _, e := range m.Entries {
			bytes += len(e.GetData())
		}
		rt.detector.RecordData(from, bytes)
	}
}
