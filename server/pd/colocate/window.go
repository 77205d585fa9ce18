package colocate

import (
	"maps"
	"slices"
	"time"

	"github.com/scree-db/scree/server/hotspot"
)

const (
	// WindowLength is the time that the windowReports reports that are kept for each node cover.
	WindowLength, windowReports = 2 * time.Minute, 12
	// A node with fewer than activeRate commits a second is idle. Its reports stay for idleTTL, so that groups outlast a pause.
	activeRate = 1.5
	idleTTL    = 10 * time.Minute
)

// Window holds the latest commit samples of each node. Its zero value is empty.
type Window struct{ nodes map[uint64]nodeSamples }

type nodeSamples struct {
	samples []hotspot.CommitSample // oldest first; never modified
	at      time.Time
}

// Add records the report of a node, and retains it.
func (w *Window) Add(now time.Time, node uint64, s hotspot.CommitSample) {
	if s.Rate < activeRate || len(s.Regions) == 0 {
		return
	}
	if w.nodes == nil {
		w.nodes = make(map[uint64]nodeSamples)
	}
	samples := append(slices.Clone(w.nodes[node].samples), s)
	w.nodes[node] = nodeSamples{samples[max(0, len(samples)-windowReports):], now}
}

// IsEmpty reports whether there are no samples.
func (w *Window) IsEmpty() bool { return len(w.nodes) == 0 }

// Samples returns all samples, with rates that add up to that of the cluster. Later calls of Add do not affect them.
func (w *Window) Samples(now time.Time) (all []hotspot.CommitSample) {
	maps.DeleteFunc(w.nodes, func(_ uint64, n nodeSamples) bool { return now.Sub(n.at) > idleTTL })
	for _, node := range slices.Sorted(maps.Keys(w.nodes)) {
		samples := w.nodes[node].samples
		for _, s := range samples {
			s.Rate /= float64(len(samples))
			all = append(all, s)
		}
	}
	return all
}
