package raftstore

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/raft/v3/tracker"
)

// heartbeatState records what a leader has last reported to the placement driver. The write loop owns it.
type heartbeatState struct {
	pendingPeers int
	traffic      uint64
	ticksLeft    int // until the pending peers are counted again
}

// tick returns true once in a period.
func (h *heartbeatState) tick(period int) bool {
	if h.ticksLeft--; h.ticksLeft > 0 {
		return false
	}
	h.ticksLeft = period
	return true
}

// onReport returns the traffic since the last report.
func (h *heartbeatState) onReport(pendingPeers int, traffic uint64) (written uint64) {
	written, h.pendingPeers, h.traffic = traffic-h.traffic, pendingPeers, traffic
	return written
}

// heartbeat reports the region to the placement driver.
func (p *peer) heartbeat() {
	region := p.region.Load()
	if !p.isLeader || region == nil {
		return
	}
	pending := p.pendingPeers()
	p.store.placement.RegionHeartbeat(&pdpb.RegionHeartbeatRequest{
		Region:          region,
		Leader:          p.self(),
		Term:            p.term,
		PendingPeers:    pending,
		DownPeers:       p.downPeers(region),
		BytesWritten:    p.beats.onReport(len(pending), p.traffic.Load()),
		ApproximateSize: p.size.bytes.Load(),
		ApproximateKeys: p.size.keys.Load(),
	})
}

// pendingPeers are those that lack what the log no longer has.
func (p *peer) pendingPeers() []*metapb.Peer {
	if p.sole {
		return nil
	}
	region, truncated := p.region.Load(), p.log.Truncated()
	var pending []*metapb.Peer
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		if m := peerByID(region, id); m != nil && id != p.id && (pr.State == tracker.StateSnapshot || pr.Match < truncated) {
			pending = append(pending, m)
		}
	})
	slices.SortFunc(pending, func(a, b *metapb.Peer) int { return int(int64(a.Id) - int64(b.Id)) })
	return pending
}

// downElections is after how many elections' time of silence a peer is reported down.
const downElections = 10

func (p *peer) downPeers(region *metapb.Region) []*pdpb.PeerStats {
	if p.hibernation.asleep.Load() { // which it would not, had a store fallen silent
		return nil
	}
	limit := p.store.cfg.TickInterval * time.Duration(downElections*p.store.cfg.ElectionTicks)
	var down []*pdpb.PeerStats
	for _, m := range region.Peers {
		heard, ok := p.members.lastHeard[m.Id]
		if m.Id == p.id || !ok {
			continue
		}
		if silent := p.loop.now.Sub(heard); silent > limit {
			down = append(down, &pdpb.PeerStats{Peer: m, DownSeconds: uint64(silent.Seconds())})
		}
	}
	return down
}
