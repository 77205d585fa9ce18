package schema

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// RunawayWatch makes matching statements of a resource group count as runaway queries as soon as they start. It is immutable.
type RunawayWatch struct {
	ID int64 `json:"id"`
	WatchList
	// Text is the statement text or the digest to match, depending on WatchList.By.
	Text string `json:"text"`
	// Action and SwitchGroup apply to matching statements, as in QueryLimit.
	Action      string `json:"action"`
	SwitchGroup string `json:"switch_group,omitempty"`
	// Begin and End bound the watch's lifetime, in Unix seconds. An End of 0 means that it never expires.
	Begin int64 `json:"begin"`
	End   int64 `json:"end,omitempty"`
	// Source is the gateway that detected the runaway query, and Rule is the threshold that the query exceeded. Both are empty for
	// a watch that a user added.
	Source string `json:"source,omitempty"`
	Rule   string `json:"rule,omitempty"`
}

// WatchList identifies the watches of one resource group that have the same match type. By is WatchExact, WatchSimilar or
// WatchPlan.
type WatchList struct {
	Group string `json:"group"`
	By    string `json:"by"`
}

// Match types of watches, spelled as in SQL.
const (
	WatchExact   = "EXACT"   // the statement text
	WatchSimilar = "SIMILAR" // the statement digest
	WatchPlan    = "PLAN"    // the plan digest
)

// Ended reports whether the watch has expired.
func (w *RunawayWatch) Ended(now time.Time) bool { return w.End != 0 && w.End <= now.Unix() }

// HasRunawayWatches reports whether there are any watches, including expired ones.
func (s *Snapshot) HasRunawayWatches() bool { return len(s.watches) > 0 }

// WatchesOn returns the watches in a list, keyed by Text.
func (s *Snapshot) WatchesOn(l WatchList) map[string]*RunawayWatch { return s.watches[l] }

// RunawayWatches returns all watches, sorted by ID.
func (s *Snapshot) RunawayWatches() (all []*RunawayWatch) {
	for _, list := range s.watches {
		all = slices.AppendSeq(all, maps.Values(list))
	}
	slices.SortFunc(all, func(a, b *RunawayWatch) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// SetRunawayWatches replaces all watches. No two of them may have the same list and text.
func (s *Snapshot) SetRunawayWatches(all []*RunawayWatch) {
	s.watches = nil
	if len(all) > 0 {
		s.watches = make(map[WatchList]map[string]*RunawayWatch)
	}
	for _, w := range all {
		if s.watches[w.WatchList] == nil {
			s.watches[w.WatchList] = make(map[string]*RunawayWatch)
		}
		s.watches[w.WatchList][w.Text] = w
	}
}
