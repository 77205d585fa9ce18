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
	Kind string `json:"kind"` // "fault", "pressure", "plan change", "heavy statement" or a wait state
	Text string `json:"text"`
	// Statement is the ID of the statement that is affected most, if there is one.
	Statement string `json:"statement,omitempty"`
	cost      time.Duration
}

// Thresholds of findings.
const (
	costMin        = time.Second // of session time
	shareMin       = 0.2         // of the load while it lasted, for a statement or a state
	sessionsMin    = 0.5         // in a step, for a state
	slowdownMin    = 2           // of a new plan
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
	causes := byCost(append(r.findBlockers(), r.findStatements()...))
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
			found = append(found, Finding{b.Period, b.Load.Greatest().String(), text, greatest(b.Statements), cost})
		}
	}
	return found
}

// work returns the time that depends on a statement's plan.
func work(t *waits.Times) time.Duration { return t[waits.Running] + t[waits.Planning] + t[waits.Store] }

func (p *Plan) meanWork() time.Duration {
	return work(&p.Ended.Times) / time.Duration(min(max(p.Ended.Count, 1), 1<<62))
}

func (r *Report) findStatements() (found []Finding) {
	for _, s := range r.Statements {
		if f, ok := r.findPlanChange(s); ok {
			found = append(found, f)
		} else if cost := work(&s.Load); s.Digest != "" && r.standsOut(cost, s.Period) && !r.isRoutine(s, cost) {
			found = append(found, Finding{s.Period, "heavy statement", describeHeavy(s, cost), s.ID, cost})
		}
	}
	return found
}

// isRoutine reports whether a statement is brief and runs during most of the period.
func (r *Report) isRoutine(s *Statement, cost time.Duration) bool {
	return s.isBrief(cost) && 2*s.Seconds() > r.Seconds() && !s.scansTable()
}

func (s *Statement) isBrief(cost time.Duration) bool {
	return cost.Seconds() < briefMax.Seconds()*float64(s.Ended.Count)
}

func (s *Statement) scansTable() bool {
	return slices.ContainsFunc(s.Plans, func(p *Plan) bool { return p.Shape.FullScan && (p.InPeriod > 0 || p.Ended.Count == 0) })
}

func describeHeavy(s *Statement, cost time.Duration) string {
	text := fmt.Sprintf("One statement, mostly of user %s, worked for %s in all.", greatest(s.Users), formatTime(cost))
	if n := s.Ended.Count; n > 0 {
		text += fmt.Sprintf(" Executions: %d. Rows examined by each: %d.", n, s.Ended.Examined/n)
	}
	if s.scansTable() {
		text += " It scans a whole table."
	}
	return text
}

// findPlanChange reports a plan of the period that is much slower than an earlier one.
func (r *Report) findPlanChange(s *Statement) (f Finding, ok bool) {
	for _, now := range s.Plans {
		for _, before := range s.Plans {
			if now.InPeriod < costMin/4 || now.InPeriod <= f.cost || before.Ended.Count == 0 || before.Shape.Outline == "" ||
				before.Ended.Begin > now.Ended.Begin || now.meanWork() <= slowdownMin*before.meanWork() {
				continue
			}
			format := "A statement takes %s with its new plan, and took %s with the earlier plan %s."
			if before.Ended.Begin == now.Ended.Begin && now.Ended.End <= before.Ended.End { // their order is unknown
				format = "A statement takes %s with one plan, and %s with the plan %s."
			}
			text := fmt.Sprintf(format, formatTime(now.meanWork()), formatTime(before.meanWork()), before.Shape.ID)
			period := history.Period{Begin: max(now.Ended.Begin, r.Begin), End: min(now.Ended.End, r.End)}
			f, ok = Finding{period, "plan change", text, s.ID, now.InPeriod}, true
		}
	}
	return f, ok
}

// waitCauses completes "Statements waited 5 s in all".
var waitCauses = [waits.States]string{
	waits.Client:       "for their clients to receive rows or to send files",
	waits.Commit:       "for commits, which depend on the disks, network and CPU time of the replicas",
	waits.Timestamp:    "for the placement driver",
	waits.Backoff:      "before retries, because of an unreachable or busy store, a region without a leader, or a write conflict",
	waits.Admission:    "for memory, or for the rate limit of a resource group",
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
		found = append(found, Finding{peak, s.String(), text, greatest(load.Statements), unexplained[s]})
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

func (r *Report) stepAt(i int) history.Period {
	return history.Period{Begin: r.Begin + int64(i)*r.Step, End: r.Begin + int64(i+1)*r.Step}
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
			peak.Extend(r.stepAt(i))
		}
	}
	return peak
}

// standsOut reports whether cost is a large part of the load during p.
func (r *Report) standsOut(cost time.Duration, p history.Period) bool {
	all := 0.0
	for i, load := range r.Load {
		if step := r.stepAt(i); step.Begin < p.End && p.Begin < step.End {
			all += sum(load) * float64(min(step.End, p.End)-max(step.Begin, p.Begin))
		}
	}
	return cost >= 2*costMin && cost.Seconds() >= shareMin*all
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
