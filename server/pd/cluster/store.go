package cluster

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// Store is the last reported state of a store.
type Store struct {
	Meta          *metapb.Store
	Stats         *pdpb.StoreStats // nil before the first heartbeat
	LastHeartbeat time.Time
	// Heard indicates that the store has registered or sent a heartbeat since this placement driver started.
	Heard bool
	// Expected indicates a store that is known only from the regions of other stores. It has no address.
	Expected bool

	Slow    bool     // see Report
	Damaged []uint64 // peers whose files are damaged
}

const (
	// A store becomes slow when its slow score reaches slowStoreScore, and recovers when the score falls to recoveredScore.
	slowStoreScore = 80
	recoveredScore = 1
)

// Report returns a copy of the store, updated with a heartbeat.
func (s Store) Report(now time.Time, stats *pdpb.StoreStats, regions *Regions) *Store {
	s.LastHeartbeat, s.Heard, s.Stats = now, true, stats
	s.Slow = stats.SlowScore >= slowStoreScore || s.Slow && stats.SlowScore > recoveredScore
	s.Damaged = nil
	for _, id := range stats.DamagedRegionsId {
		r := regions.Get(id)
		if r == nil {
			continue
		}
		if p := r.PeerOn(stats.StoreId); p != nil {
			s.Damaged = append(s.Damaged, p.Id)
		}
	}
	return &s
}

// Disconnect returns a copy of the store for when its region heartbeat stream has ended, because it is stopping, dead or
// unreachable. It counts as stopping until its next store heartbeat. This prevents leader transfers to a dead store, which block
// writes for an election timeout.
func (s Store) Disconnect() *Store {
	var stats pdpb.StoreStats
	if s.Stats != nil {
		stats = *s.Stats
	}
	stats.IsStopping = true
	s.Stats = &stats
	return &s
}

// Serving reports whether the store is in state Up, that is, not being removed.
func (s *Store) Serving() bool { return s.Meta.State == metapb.StoreState_Up }

// Available reports whether the store can receive more leaders and replicas, even if it is slow.
func (s *Store) Available() bool { return !s.Stats.GetIsBusy() && !s.Stats.GetIsStopping() }

// Accepts reports whether the store should receive more leaders and replicas. A slow store is only the last resort of a repair or a
// removal, which would otherwise never end on overloaded machines, where all stores are slow.
func (s *Store) Accepts() bool { return !s.Slow && s.Available() }

// Describe returns the store's metadata, including the time of its last heartbeat.
func (s *Store) Describe() *metapb.Store {
	m := *s.Meta
	m.LastHeartbeat = s.LastHeartbeat.UnixNano()
	return &m
}

// DisconnectAfter is the time without a heartbeat after which a store receives no new replicas or leaders.
const DisconnectAfter = 20 * time.Second

// View is the state of a cluster at one moment. Its users must not modify it.
type View struct {
	Now     time.Time
	Stores  map[uint64]*Store
	Regions *Regions
	// MaxStoreDownTime is the time without a heartbeat after which a store's replicas are replaced.
	MaxStoreDownTime time.Duration
	// LocationLabels lists the topology labels across which replicas are spread, from the widest failure domain to the narrowest.
	LocationLabels []string
	Places         Places
	// Loads holds the hot regions. It is nil if loads are unknown.
	Loads *Loads
	// Affinities holds the regions that one node uses. It may be nil. Unlike the rest, a scheduler may drop an entry.
	Affinities *Affinities
}

// DownTooLong reports whether the store has sent no heartbeat for longer than MaxStoreDownTime.
func (v *View) DownTooLong(s *Store) bool { return v.Now.Sub(s.LastHeartbeat) > v.MaxStoreDownTime }

// Reports reports whether the store has sent a heartbeat recently.
func (v *View) Reports(s *Store) bool {
	return v.Now.Sub(s.LastHeartbeat) <= DisconnectAfter && !v.DownTooLong(s)
}

// Connected reports whether the store is in state Up and has sent a heartbeat recently.
func (v *View) Connected(s *Store) bool { return s.Serving() && v.Reports(s) }

// IsLost reports whether a replica must be replaced: its store is unknown, being removed or removed, or the store or the replica
// has been down for longer than MaxStoreDownTime.
func (v *View) IsLost(r *Region, p *metapb.Peer) bool {
	s := v.Stores[p.StoreId]
	if s == nil || !s.Serving() || v.DownTooLong(s) {
		return true
	}
	return r.DownFor(p) > v.MaxStoreDownTime
}

// AnyLost reports whether a replica of the region is lost.
func (v *View) AnyLost(r *Region) bool {
	return slices.ContainsFunc(r.Meta.Peers, func(p *metapb.Peer) bool { return v.IsLost(r, p) })
}

// IsDamaged reports whether a replica's files are damaged.
func (v *View) IsDamaged(p *metapb.Peer) bool {
	s := v.Stores[p.StoreId]
	return s != nil && slices.Contains(s.Damaged, p.Id)
}

// IsUpToDate reports whether a replica is a voter that is neither pending nor down, on a store with a recent heartbeat. The store
// may be in the process of removal.
func (v *View) IsUpToDate(r *Region, p *metapb.Peer) bool {
	s := v.Stores[p.StoreId]
	return p.Role == metapb.PeerRole_Voter && !r.IsPending(p.Id) && s != nil && v.Reports(s) && r.DownFor(p) == 0
}

// MayLead reports whether a replica is eligible to become the leader. Its store may be slow.
func (v *View) MayLead(r *Region, p *metapb.Peer) bool {
	s := v.Stores[p.StoreId]
	return v.IsUpToDate(r, p) && s.Serving() && s.Available() && !v.IsDamaged(p)
}
