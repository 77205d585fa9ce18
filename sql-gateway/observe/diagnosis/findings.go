package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// Finding is a likely cause of slowness.
type Finding struct {
	history.Period
	// Kind is "fault", "pressure", "plan change", "heavy statement", "load growth", "load shift", "heavy load" or a wait state.
	Kind string `json:"kind"`
	Text string `json:"text"`
	// Details has a line for each statement, user, table and client that stands out.
	Details []string `json:"details,omitempty"`
	// Statement is the ID of the statement that is affected most, if there is one.
	Statement string `json:"statement,omitempty"`
	cost      time.Duration
}

// Thresholds of findings.
const (
	costMin        = time.Second // of session time
	shareMin       = 0.2         // of the load while it lasted, for a subject or a state
	sessionsMin    = 0.5         // in a step, for a state
	findingsOfKind = 5
	// briefMax is the time of an execution up to which a statement or a wait counts as ordinary work, unless its load has a peak.
	briefMax = 20 * time.Millisecond
)

// find returns the faults by time, then the findings that name a session or a statement, and then pressure and waits, which
// are often their consequences.
func (r *Report) find() []Finding {
	byCost := func(list []Finding) []Finding {
		return slices.SortedStableFunc(slices.Values(list), func(a, b Finding) int { return cmp.Compare(b.cost, a.cost) })
	}
	plans := r.findPlanChanges()
	causes := byCost(slices.Concat(r.findBlockers(), plans, r.findLoad(plans)))
	all := slices.Concat(causes, r.findEvents(history.Pressure), byCost(r.findWaits()))
	found, counts := r.findEvents(history.Fault), map[string]int{}
	for _, f := range all {
		if counts[f.Kind]++; counts[f.Kind] <= findingsOfKind {
			found = append(found, f)
		}
	}
	return found
}

// findEvents reports the events of a kind, and those that recur only once.
func (r *Report) findEvents(kind history.EventKind) (found []Finding) {
	for _, e := range r.Events {
		if e.Kind != kind {
			continue
		}
		f := Finding{Period: history.Period{Begin: (e.At - e.Lasted) / 1000, End: e.At/1000 + 1}, Kind: string(e.Kind)}
		f.Text = strings.Replace(e.Text, "The process", "The process "+e.Process, 1)
		if i := slices.IndexFunc(found, func(old Finding) bool { return old.Text == f.Text }); i >= 0 {
			found[i].Extend(f.Period)
		} else {
			found = append(found, f)
		}
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(a.Begin, b.Begin) })
	return found
}

func (r *Report) findBlockers() (found []Finding) {
	for _, b := range r.Blockers {
		// The first samples of a wait may precede the answer of the holder's gateway.
		namedLater := b.Lock.Connection == 0 && slices.ContainsFunc(r.Blockers, func(o *Blocker) bool {
			return o.Lock.DB == b.Lock.DB && o.Lock.Table == b.Lock.Table && o.weight() > b.weight()
		})
		if cost := b.weight(); cost >= costMin && !namedLater {
			text := fmt.Sprintf("Statements waited %s in all. %s", formatTime(cost), b.Lock)
			found = append(found, Finding{
				Period: b.Period, Kind: b.Load.Greatest().String(), Text: text, Statement: greatest(b.Statements), cost: cost,
			})
		}
	}
	return found
}

func (s *Statement) isBrief(cost time.Duration) bool {
	return cost.Seconds() < briefMax.Seconds()*float64(s.Ended.Count)
}

func (s *Statement) scansTable() bool {
	return slices.ContainsFunc(s.Plans, func(p *Plan) bool { return p.Shape.FullScan && (p.InPeriod > 0 || p.Ended.Count == 0) })
}

// waitCauses completes "Statements waited 5 s in all".
var waitCauses = [waits.States]string{
	waits.Client:       "for their clients to receive rows or to send files",
	waits.Commit:       "for commits, which depend on the disks, network and CPU time of the replicas",
	waits.Timestamp:    "for the placement driver",
	waits.Backoff:      "before retries, because of an unreachable or busy store, a region without a leader, or a write conflict",
	waits.Admission:    "for a slot of an overloaded gateway, memory, or the rate limit of a resource group",
	waits.MetadataLock: "for metadata locks or user-level locks",
	waits.RowLock:      "for row locks",
}

// findWaits reports the states that stand out, unless blockers explain them.
func (r *Report) findWaits() (found []Finding) {
	unexplained := r.Total
	for _, b := range r.Blockers {
		if b.weight() >= costMin {
			unexplained[b.Load.Greatest()] -= b.weight()
		}
	}
	for s := range waits.States {
		load, peak := &r.byState[s], r.peakOf(s)
		if waitCauses[s] == "" || unexplained[s] < max(r.Total[s]/2, 2*costMin) || peak == (history.Period{}) {
			continue
		}
		text := fmt.Sprintf("Statements waited %s in all %s.", formatTime(r.Total[s]), waitCauses[s])
		if store := greatest(load.stores); store != 0 && load.stores[store] > r.Total[s]/2 && (s == waits.Commit || s == waits.Backoff) {
			text += " Most of that was for " + r.storeName(store) + "."
		}
		found = append(found, Finding{
			Period: peak, Kind: s.String(), Text: text, Statement: greatest(load.Statements), cost: unexplained[s],
		})
	}
	return found
}

// statement returns nil if the report has no statement with the ID.
func (r *Report) statement(id string) *Statement {
	if i := slices.IndexFunc(r.Statements, func(s *Statement) bool { return s.ID == id }); i >= 0 {
		return r.Statements[i]
	}
	return nil
}

// peakOf returns the period around the steps in which a state is a large part of the load. Every transaction waits for a
// timestamp and a commit, so such waits must also be long, or twice as many as usual.
func (r *Report) peakOf(s waits.State) (peak history.Period) {
	var busy []float64
	for _, load := range r.Load {
		if load[s] > 0 {
			busy = append(busy, load[s])
		}
	}
	least, most := sessionsMin, r.statement(greatest(r.byState[s].Statements))
	if (s == waits.Commit || s == waits.Timestamp) && len(busy) > 0 && most != nil && most.isBrief(most.Load[s]) {
		slices.Sort(busy)
		least += 2 * busy[len(busy)/2]
	}
	for i, load := range r.Load {
		if load[s] >= max(least, shareMin*sum(load)) {
			peak.Extend(r.periodOf(span{i, i + 1}))
		}
	}
	return peak
}

func sum(load [waits.States]float64) (sessions float64) {
	for _, n := range load {
		sessions += n
	}
	return sessions
}

func (r *Report) storeName(id uint64) string {
	for _, p := range r.Processes {
		if slices.Contains(p.Stores, id) {
			return fmt.Sprintf("store %d, in the process %s", id, p.Name)
		}
	}
	return fmt.Sprintf("store %d", id)
}
