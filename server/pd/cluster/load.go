package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/hotspot"
)

// Busy is the load per second of a hot region, as a moving average over roughly the last half minute.
type Busy struct {
	hotspot.Load
	Region  uint64
	Store   uint64    // the leader's store, which reported the load
	Reports int       // number of consecutive reports
	At      time.Time // time of the last report
}

// Loads holds the hot regions of each store.
type Loads struct {
	byRegion map[uint64]*Busy
	byStore  map[uint64]map[uint64]*Busy
}

const (
	// smoothing is the time constant of the moving average, in seconds.
	smoothing = 20
	// loadTTL is how long a region's load is kept after its last report.
	loadTTL = time.Minute
)

// NewLoads returns an empty set.
func NewLoads() *Loads {
	return &Loads{byRegion: make(map[uint64]*Busy), byStore: make(map[uint64]map[uint64]*Busy)}
}

// Of returns the load of a region, or nil if the region is not hot.
func (l *Loads) Of(region uint64) *Busy {
	if l == nil {
		return nil
	}
	return l.byRegion[region]
}

// All returns the hot regions, sorted by ID.
func (l *Loads) All() []*Busy {
	out := make([]*Busy, 0, len(l.byRegion))
	for _, id := range slices.Sorted(maps.Keys(l.byRegion)) {
		out = append(out, l.byRegion[id])
	}
	return out
}

// Drop removes a region.
func (l *Loads) Drop(region uint64) {
	if b := l.byRegion[region]; b != nil {
		delete(l.byRegion, region)
		delete(l.byStore[b.Store], region)
	}
}

// Report records the loads in a store heartbeat for the regions that the store leads. The loads of its unreported regions decay and
// are eventually dropped.
func (l *Loads) Report(now time.Time, stats *pdpb.StoreStats, regions *Regions) {
	seconds := float64(max(stats.GetInterval().GetEndTimestamp()-stats.GetInterval().GetStartTimestamp(), 1))
	for _, s := range stats.PeerStats {
		if r := regions.Get(s.RegionId); r != nil && r.Leader.GetStoreId() == stats.StoreId {
			l.record(now, stats.StoreId, s, seconds)
		}
	}
	for id, b := range l.byStore[stats.StoreId] {
		if b.At.Equal(now) {
			continue
		}
		r := regions.Get(id)
		if r != nil && r.Leader.GetStoreId() == stats.StoreId {
			b.smooth(hotspot.Load{}, seconds)
			b.Reports = 0
		}
		if r == nil || b.Cost() < hotspot.ReportMin || now.Sub(b.At) > loadTTL {
			l.Drop(id)
		}
	}
}

// record updates the load of one region. The first report from a new leader's store covers only part of the interval, so it leaves
// the previous load unchanged.
func (l *Loads) record(now time.Time, store uint64, s *pdpb.PeerStat, seconds float64) {
	b := l.byRegion[s.RegionId]
	switch {
	case b == nil:
		b = &Busy{Load: hotspot.Reported(s, seconds), Region: s.RegionId}
		l.byRegion[b.Region] = b
	case b.Store == store:
		b.smooth(hotspot.Reported(s, seconds), seconds)
	default:
		delete(l.byStore[b.Store], b.Region)
	}
	if l.byStore[store] == nil {
		l.byStore[store] = make(map[uint64]*Busy)
	}
	l.byStore[store][b.Region] = b
	b.Store, b.At = store, now
	b.Reports++
}

func (b *Busy) smooth(now hotspot.Load, seconds float64) {
	part := min(seconds/smoothing, 1)
	b.Load = hotspot.Load{}.Add(b.Load, 1-part).Add(now, part)
}
