package hotspot

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	// hotRounds is how many seconds a region must stay above the threshold before it is split.
	hotRounds = 10
	// idleRounds is the number of seconds without requests after which a region's counters are dropped.
	idleRounds = 600
	// shareMin is the minimum fraction of the store's load that a region must have to be split. Further splits would not spread the
	// load any better, and each one makes more transactions span several regions.
	shareMin = 0.25
	// samplesMax is how many requests per second are sampled in a hot region.
	samplesMax = 20
	// skewMax is the largest allowed difference between the requests on the two sides of a split key, as a fraction of their sum.
	// acrossMax is the largest allowed fraction of requests that span the key.
	skewMax, acrossMax = 0.25, 0.5
	// spanningFactor multiplies the threshold for a key that most one-phase commits span. The split turns each of them into at least
	// four raft entries, which pays only if the leader is close to saturation.
	spanningFactor = 10
)

// Sample is the key range [First, Last] of one request, encoded like region boundaries.
type Sample struct {
	First, Last []byte
	// OnePhase marks a one-phase commit.
	OnePhase bool

	to *sampler
}

// sampler collects request samples while its region is hot. Request goroutines claim quota from left and append to list, which mu
// guards. Recorder.Splits refills the quota and drains the list.
type sampler struct {
	left atomic.Int64 // remaining sample quota in this round

	mu   sync.Mutex
	list []*Sample
}

func (s *sampler) next() *Sample {
	if s.left.Load() <= 0 || s.left.Add(-1) < 0 {
		return nil
	}
	return &Sample{to: s}
}

// Keep adds the sample to those of its region. The caller must not modify it afterwards.
func (s *Sample) Keep() {
	s.to.mu.Lock()
	defer s.to.mu.Unlock()
	s.to.list = append(s.to.list, s)
}

func (s *sampler) drain() []*Sample {
	s.left.Store(0)
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.list
	s.list = nil
	return list
}

// Split is a hot region and the key at which to split it.
type Split struct {
	Region uint64
	Key    []byte
	// Saturated reports that the region needs more than one core, so the split pays even if both parts stay on this store.
	Saturated bool
}

// Splits evaluates the load since the last call, which was the given number of seconds ago, and returns the regions to split. Call
// it about once a second. local has the part of the load that comes from sessions in this process. saturated lists the regions
// that their apply loop limits. They count as hot whatever their requests are.
func (r *Recorder) Splits(seconds float64, local map[uint64]Load, saturated []uint64) (out []Split) {
	r.mu.Lock()
	defer r.mu.Unlock()
	total, rates, costs := 0.0, r.rates(seconds), make(map[uint64]float64)
	for id, region := range r.regions {
		done := rates[id]
		total += done.Cost()
		isHot := done.Cost() >= r.o.CostMax && !isLocal(local[id].Total(), done.Total())
		if !r.o.NoSplits && (isHot || slices.Contains(saturated, id)) {
			if region.hot == 0 {
				region.saturated = 0
			}
			if region.hot++; slices.Contains(saturated, id) {
				region.saturated++
			}
			costs[id] = done.Cost()
		} else if region.hot > 0 {
			region.hot = 0
			region.samples.drain()
		}
	}
	for id, cost := range costs {
		region := r.regions[id]
		if region.hot <= hotRounds {
			region.samples.left.Store(samplesMax)
			continue
		}
		region.hot = 0
		samples := region.samples.drain()
		key := findSplitKey(samples)
		if key == nil {
			continue
		}
		spreads := cost >= shareMin*total && (cost >= spanningFactor*r.o.CostMax || !splitsCommits(key, samples))
		if isSaturated := region.saturated > hotRounds/2; spreads || isSaturated {
			out = append(out, Split{id, key, isSaturated})
		}
	}
	slices.SortFunc(out, func(a, b Split) int { return bytes.Compare(a.Key, b.Key) })
	return out
}

// isLocal reports whether a region mostly serves small requests of this process. Its parts would all be led here, so a split would
// only turn one-phase commits into two-phase commits.
func isLocal(local, all Flow) bool {
	return local.Queries >= DominantShare*all.Queries && !all.IsBulk()
}

// findSplitKey returns the key that best balances the requests before and after it, or nil if no key does. The key must also
// balance the more recent half of the samples. Otherwise an append-only workload would send all future requests to one side.
func findSplitKey(samples []*Sample) (best []byte) {
	if len(samples) < samplesMax {
		return nil
	}
	least := skewMax
	for _, s := range samples {
		if bytes.Equal(s.First, best) {
			continue
		}
		if skew := max(skewAt(s.First, samples), skewAt(s.First, samples[len(samples)/2:])); skew < least {
			best, least = s.First, skew
		}
	}
	return best
}

// splitsCommits reports whether most one-phase commits among the samples span key, and are at least 1 % of all requests.
func splitsCommits(key []byte, samples []*Sample) bool {
	commits, spanning := 0, 0
	for _, s := range samples {
		if !s.OnePhase {
			continue
		}
		commits++
		if bytes.Compare(s.First, key) < 0 && bytes.Compare(s.Last, key) >= 0 {
			spanning++
		}
	}
	return 2*spanning > commits && 100*spanning >= len(samples)
}

// skewAt returns the difference between the numbers of requests before and after key, as a fraction of their sum. It returns 1 if
// too many requests span the key.
func skewAt(key []byte, samples []*Sample) float64 {
	before, after := 0, 0
	for _, s := range samples {
		switch {
		case bytes.Compare(s.Last, key) < 0:
			before++
		case bytes.Compare(s.First, key) >= 0:
			after++
		}
	}
	sides := before + after
	if sides == 0 || float64(len(samples)-sides) > acrossMax*float64(len(samples)) {
		return 1
	}
	return float64(max(before, after)-min(before, after)) / float64(sides)
}
