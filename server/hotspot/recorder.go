package hotspot

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// DefaultCostMax is TiKV's threshold for load-based splits, in queries per second.
const DefaultCostMax = 3000

// Options configures load-based splitting.
type Options struct {
	// CostMax is the sustained cost per second at which a region is split. 0 means DefaultCostMax.
	CostMax float64
	// NoSplits disables load-based splitting.
	NoSplits bool
}

// Recorder counts requests by region. Each store owns one. It is safe for concurrent use: request goroutines update atomic
// counters, and take mu only to find or add a region. Counters never decrease, so Report and Splits each subtract the totals from
// their own previous call.
type Recorder struct {
	mu      sync.RWMutex // guards o, regions, and the fields of region that Report and Splits use
	o       Options
	regions map[uint64]*region
}

// region holds the cumulative counters of one region.
type region struct {
	read, write counters
	samples     sampler

	// Guarded by Recorder.mu.
	reported  Load // totals at the last call of Report
	seen      Load // totals at the last call of Splits
	hot       int  // consecutive calls of Splits that found the load above the threshold
	saturated int  // those of them in which its apply loop was saturated
	idle      int  // consecutive calls of Splits that found no load
}

type counters struct{ queries, keys, bytes atomic.Uint64 }

func (c *counters) load() Flow {
	return Flow{float64(c.queries.Load()), float64(c.keys.Load()), float64(c.bytes.Load())}
}

func (r *region) load() Load { return Load{r.read.load(), r.write.load()} }

// New returns an empty Recorder.
func New(o Options) *Recorder {
	o.CostMax = cmp.Or(o.CostMax, DefaultCostMax)
	return &Recorder{o: o, regions: make(map[uint64]*region)}
}

// SetOptions changes the options.
func (r *Recorder) SetOptions(o Options) {
	o.CostMax = cmp.Or(o.CostMax, DefaultCostMax)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.o = o
}

// MaySplit reports whether load-based splitting is enabled.
func (r *Recorder) MaySplit() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return !r.o.NoSplits
}

// Access describes one request to a region.
type Access struct {
	Region      uint64
	IsWrite     bool
	Keys, Bytes int
}

// Record counts a request. If its region is being sampled, Record returns a Sample in which the caller sets the request's keys
// before it calls Keep. Otherwise it returns nil.
func (r *Recorder) Record(a Access) *Sample {
	region := r.region(a.Region)
	c := &region.read
	if a.IsWrite {
		c = &region.write
	}
	c.queries.Add(1)
	c.keys.Add(uint64(a.Keys))
	c.bytes.Add(uint64(a.Bytes))
	return region.samples.next()
}

func (r *Recorder) region(id uint64) *region {
	r.mu.RLock()
	found := r.regions[id]
	r.mu.RUnlock()
	if found != nil {
		return found
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if found = r.regions[id]; found == nil {
		found = new(region)
		r.regions[id] = found
	}
	return found
}

const (
	// reportMax is the maximum number of regions in a report.
	reportMax = 128
	// ReportMin is the minimum cost per second of a reported region.
	ReportMin = 50
)

// Report returns the traffic since the last call, which was the given number of seconds ago. It includes only the hottest regions
// for which leads returns true.
func (r *Recorder) Report(seconds float64, leads func(region uint64) bool) (out []*pdpb.PeerStat) {
	list, _ := r.hottest(ReportMin*seconds, leads)
	for _, e := range list {
		out = append(out, e.Stat(e.id))
	}
	return out
}

type regionLoad struct {
	id uint64
	Load
}

// hottest returns the traffic since the last call of the regions that reach costMin and that keep accepts, hottest first.
// all is the traffic of all regions.
func (r *Recorder) hottest(costMin float64, keep func(region uint64) bool) (list []regionLoad, all Load) {
	r.mu.Lock()
	for id, region := range r.regions {
		now := region.load()
		done := now.Add(region.reported, -1)
		region.reported, all = now, all.Add(done, 1)
		if done.Cost() >= costMin {
			list = append(list, regionLoad{id, done})
		}
	}
	r.mu.Unlock()
	list = slices.DeleteFunc(list, func(e regionLoad) bool { return !keep(e.id) })
	slices.SortFunc(list, func(a, b regionLoad) int { return cmp.Or(cmp.Compare(b.Cost(), a.Cost()), cmp.Compare(a.id, b.id)) })
	return list[:min(len(list), reportMax)], all
}

// Rates returns the load per second of the regions that had any since the last call of Rates or Splits, which was the given number
// of seconds ago. Call one of them about once a second: they also drop the counters of idle regions.
func (r *Recorder) Rates(seconds float64) map[uint64]Load {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.rates(seconds)
}

func (r *Recorder) rates(seconds float64) map[uint64]Load {
	out := make(map[uint64]Load)
	for id, region := range r.regions {
		now := region.load()
		if now != region.seen {
			out[id] = Load{}.Add(now.Add(region.seen, -1), 1/seconds)
			region.seen, region.idle = now, 0
		} else if region.idle++; region.idle > idleRounds {
			delete(r.regions, id)
		}
	}
	return out
}
