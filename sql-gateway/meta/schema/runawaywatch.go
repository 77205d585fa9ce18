package schema

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// RunawayWatch has later statements of a resource group treated as runaway queries from their beginning. Immutable.
type RunawayWatch struct {
	ID int64 `json:"id"`
	WatchList
	// Text is that of the statements, or their digest, as the list says.
	Text string `json:"text"`
	// Action is what happens to them, and SwitchGroup is of SWITCH_GROUP: as in QueryLimit.
	Action      string `json:"action"`
	SwitchGroup string `json:"switch_group,omitempty"`
	// Begin and End are when it holds, in Unix seconds. An End of 0 is none.
	Begin int64 `json:"begin"`
	End   int64 `json:"end,omitempty"`
	// Source is the gateway that has met a runaway query, and Rule the bound that it exceeded; both are empty if somebody has asked for the watch.
	Source string `json:"source,omitempty"`
	Rule   string `json:"rule,omitempty"`
}

// WatchList are the watches of a resource group that know statements by the same: one of the constants below.
type WatchList struct {
	Group string `json:"group"`
	By    string `json:"by"`
}

// What watches know statements by, as in SQL.
const (
	WatchExact   = "EXACT"   // the text
	WatchSimilar = "SIMILAR" // the digest
	WatchPlan    = "PLAN"    // the digest of the plan
)

// Ended reports whether the watch does not hold any more.
func (w *RunawayWatch) Ended(now time.Time) bool { return w.End != 0 && w.End <= now.Unix() }

// HasRunawayWatches reports whether there are any, ended ones among them.
func (s *Snapshot) HasRunawayWatches() bool { return len(s.watches) > 0 }

// WatchesOn gives the watches of a list by their texts.
func (s *Snapshot) WatchesOn(l WatchList) map[string]*RunawayWatch { return s.watches[l] }

// RunawayWatches lists all watches by id.
func (s *Snapshot) RunawayWatches() (all []*RunawayWatch) {
	for _, list := range s.watches {
		all = slices.AppendSeq(all, maps.Values(list))
	}
	slices.SortFunc(all, func(a, b *RunawayWatch) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// SetRunawayWatches puts others in the place of all watches. No two of them have the same list and text.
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
