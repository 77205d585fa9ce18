package raftstore

import "time"

const (
	// saturatedShare is the part of the time from which a busy apply loop delays the writes of its regions.
	saturatedShare = 0.7
	// imbalanceFactor is how many times the mean load a loop must exceed to be a bottleneck. Loops that a stalled disk or a lack of
	// CPU time delays together are therefore none, and neither is a loop of a store with at most three.
	imbalanceFactor = 3
	// dominantShare is the part of a loop's bytes that a region must have for its split to relieve the loop.
	dominantShare = 0.25
)

// ApplyMonitor finds the regions whose writes are limited by their apply loop while other loops have time. A region is applied by
// one goroutine, so only a split lets it use more cores. An ApplyMonitor is not safe for concurrent use.
type ApplyMonitor struct {
	store *Store
	// The counters at the last call of Bottlenecks. traffic has only the peers of loops that were saturated then.
	busy    []int64
	traffic map[*peer]uint64
}

// NewApplyMonitor returns a monitor whose first interval begins now.
func (s *Store) NewApplyMonitor() *ApplyMonitor {
	m := &ApplyMonitor{store: s}
	for _, l := range s.applyLoops {
		m.busy = append(m.busy, l.busy.Load())
	}
	return m
}

// Bottlenecks returns the ID of the busiest region of each loop that was saturated in the last two intervals. elapsed is the time
// since the previous call.
func (m *ApplyMonitor) Bottlenecks(elapsed time.Duration) (regions []uint64) {
	previous := m.traffic
	m.traffic = map[*peer]uint64{}
	for _, l := range m.saturatedLoops(elapsed) {
		var busiest, most, total uint64
		for _, p := range m.store.regions.all() {
			if p.apply != l {
				continue
			}
			m.traffic[p] = p.traffic.Load()
			if before, known := previous[p]; known {
				bytes := m.traffic[p] - before
				if total += bytes; bytes > most {
					busiest, most = p.regionID, bytes
				}
			}
		}
		if most > 0 && float64(most) >= dominantShare*float64(total) {
			regions = append(regions, busiest)
		}
	}
	return regions
}

func (m *ApplyMonitor) saturatedLoops(elapsed time.Duration) (saturated []*applyLoop) {
	loops := m.store.applyLoops
	shares, sum := make([]float64, len(loops)), 0.0
	for i, l := range loops {
		busy := l.busy.Load()
		shares[i], m.busy[i] = float64(busy-m.busy[i])/float64(elapsed), busy
		sum += shares[i]
	}
	for i, share := range shares {
		if share >= saturatedShare && share*float64(len(loops)) > imbalanceFactor*sum {
			saturated = append(saturated, loops[i])
		}
	}
	return saturated
}
