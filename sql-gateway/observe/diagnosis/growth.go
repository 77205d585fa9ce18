package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// Thresholds of growth.
const (
	growthMin = 1.5 // as a factor
	// dominantShare replaces shareMin for a subject that grew during only a part of an episode.
	dominantShare = 0.5
	// subjectsMax limits the subjects of one dimension in a finding.
	subjectsMax = 3
	// lightRowsMax limits the rows that a light statement examines.
	lightRowsMax = 1000
)

// comparison finds the subjects whose work exceeds their usual rate. It treats all dimensions alike.
type comparison struct {
	*Report
	// usual has the load of a second before the period. If it is nil, all work counts, except light statements that run throughout.
	usual map[subject]amount
}

// findLoad reports what has grown against the time before the period. If nothing has, or if that time is unknown, it reports what
// is large. It omits the load that one of the plan changes explains.
func (r *Report) findLoad(planChanges []Finding) (found []Finding) {
	if r.before.from < 0 {
		usual := make(map[subject]amount, len(r.series))
		for s, load := range r.series {
			usual[s] = load.sum(r.before).times(1 / r.elapsed(r.before))
		}
		found = comparison{r, usual}.findings()
	}
	if len(found) == 0 {
		found = comparison{Report: r}.findings()
	}
	return slices.DeleteFunc(found, func(f Finding) bool {
		return slices.ContainsFunc(planChanges, func(change Finding) bool {
			in := span{int((f.Begin - r.Begin) / r.Step), int((f.End - r.Begin) / r.Step)}
			return r.series[subject{history.ByStatement, change.Statement}].sum(in).work >= (1-shareMin)*f.cost.Seconds()
		})
	})
}

// growth is the load of a subject during a span.
type growth struct {
	subject
	span
	actual, expected amount
}

func (g growth) excess() float64 { return g.actual.work - g.expected.work }

// exceeds reports whether the work has grown by growthMin, and by at least the given seconds.
func (g growth) exceeds(seconds float64) bool {
	return g.actual.work >= growthMin*g.expected.work && g.excess() >= seconds
}

// isSlowed reports whether the subject has only needed more time for the same requests.
func (g growth) isSlowed() bool {
	const noise = 1.25
	return g.actual.count > 0 && g.actual.count <= noise*g.expected.count && g.actual.examined <= noise*g.expected.examined
}

func (c comparison) measure(s subject, in span) growth {
	return growth{s, in, c.series[s].sum(in), c.usual[s].times(c.elapsed(in))}
}

// isCandidate excludes unnamed load, dimensions whose earlier load was mostly unnamed, and peaks that also occurred before.
func (c comparison) isCandidate(s subject) bool {
	if s != (subject{}) && (s.name == "" || c.usual[s].work == 0 && c.couldHaveBeenUnnamed(s)) {
		return false
	}
	all := span{0, len(c.Load)}
	return c.usual == nil || c.measure(s, all).exceeds(0) || c.series[s].peak(all) >= growthMin*c.series[s].peak(c.before)
}

// couldHaveBeenUnnamed reports whether the earlier load may contain that of s without its name, as after an upgrade.
func (c comparison) couldHaveBeenUnnamed(s subject) bool {
	unnamed, all := c.usual[subject{s.dimension, ""}].work, span{0, len(c.Load)}
	return unnamed > (1-shareMin)*c.usual[subject{}].work && c.series[s].peak(all) < growthMin*unnamed*float64(c.Step)
}

func (a amount) isLight() bool {
	return a.work < briefMax.Seconds()*a.count && a.examined <= lightRowsMax*a.count
}

// grownByStep returns the subjects that have grown in each step.
func (c comparison) grownByStep() [][]subject {
	grown, total := make([][]subject, len(c.Load)), c.series[subject{}]
	for s, load := range c.series {
		if !c.isCandidate(s) {
			continue
		}
		for i, a := range load {
			g := growth{actual: a, expected: c.usual[s].times(c.elapsed(span{i, i + 1}))}
			routine := c.usual == nil && 2*len(load) > len(total) && a.isLight()
			if i >= 0 && !routine && g.exceeds(max(costMin.Seconds(), shareMin*total[i].work)) {
				grown[i] = append(grown[i], s)
			}
		}
	}
	return grown
}

// findings has one finding for each episode, which is a run of steps with growth. A single step without growth does not end it.
func (c comparison) findings() (found []Finding) {
	grown := c.grownByStep()
	for i := 0; i < len(grown); i++ {
		if len(grown[i]) == 0 {
			continue
		}
		episode, spans := span{i, i + 1}, map[subject]span{}
		for ; i < len(grown) && (len(grown[i]) > 0 || i == episode.to); i++ {
			for _, s := range grown[i] {
				episode.to, spans[s] = i+1, span{cmp.Or(spans[s], span{i, i + 1}).from, i + 1}
			}
		}
		if list := c.significant(episode, spans); len(list) > 0 {
			found = append(found, c.describe(episode, list))
		}
	}
	return found
}

// significant returns the growth that matters in an episode, the largest first. spans says when each subject grew.
func (c comparison) significant(episode span, spans map[subject]span) (list []growth) {
	total, least := c.series[subject{}], 2*costMin.Seconds()
	all := total.sum(episode).work
	for s, own := range spans {
		meanwhile := max(total.sum(own).work, all*c.elapsed(own)/c.elapsed(episode)) // to dominate a lull is not enough
		if g := c.measure(s, episode); g.exceeds(max(least, shareMin*all)) {
			list = append(list, g)
		} else if g = c.measure(s, own); g.exceeds(max(least, dominantShare*meanwhile)) {
			list = append(list, g)
		}
	}
	slices.SortFunc(list, func(a, b growth) int { return cmp.Or(cmp.Compare(b.excess(), a.excess()), cmp.Compare(a.name, b.name)) })
	return list
}

func (c comparison) describe(episode span, list []growth) Finding {
	f := Finding{Period: c.periodOf(episode), Kind: "load growth", cost: fromSeconds(list[0].excess())}
	if c.usual == nil {
		f.Kind = "heavy load"
	} else if c.measure(subject{}, episode).excess() < list[0].excess()/2 {
		f.Kind = "load shift"
	}
	total := c.series[subject{}]
	f.Text = "Statements worked for " + formatSeconds(total.sum(episode).work) + " in all"
	if c.before.from < 0 {
		expected := total.sum(c.before).work / c.elapsed(c.before) * c.elapsed(episode)
		f.Text += ", against " + formatSeconds(expected) + " at the rate before the period."
	} else {
		f.Text += ". There is no earlier history to compare with."
	}
	var slowed []string
	for _, d := range history.Dimensions {
		named := slices.DeleteFunc(slices.Clone(list), func(g growth) bool { return g.dimension != d })
		for _, g := range named[:min(len(named), subjectsMax)] {
			if g.isSlowed() {
				slowed = append(slowed, c.describeGrowth(g, episode))
				continue
			}
			f.Details = append(f.Details, c.describeGrowth(g, episode))
			if d == history.ByStatement {
				f.Kind, f.Statement = "heavy statement", cmp.Or(f.Statement, g.name)
			}
		}
		if len(named) == 0 && d == history.ByStatement {
			f.Text += " No single statement stands out."
		}
	}
	f.Details = append(f.Details, slowed...)
	return f
}

func (c comparison) describeGrowth(g growth, episode span) string {
	kind := strings.ToUpper(string(g.dimension[:1])) + string(g.dimension[1:])
	text := fmt.Sprintf("%s %s: %s", kind, c.label(g.subject), formatSeconds(g.actual.work))
	if c.usual != nil {
		text += ", up from " + formatSeconds(g.expected.work)
	}
	during := "meanwhile"
	if g.span != episode {
		during = fmt.Sprintf("in its own %.0f s of that period", c.elapsed(g.span))
	}
	text += fmt.Sprintf(", %.0f %% of the work %s.", 100*g.actual.work/c.series[subject{}].sum(g.span).work, during)
	if g.isSlowed() {
		return text + " It became slower, without more executions or rows."
	}
	if s := c.statement(g.name); g.dimension == history.ByStatement && s != nil {
		if g.actual.count >= 1 {
			text += fmt.Sprintf(" Executions: %.0f. Rows examined by each: %.0f.", g.actual.count, g.actual.examined/g.actual.count)
		}
		if s.scansTable() {
			text += " It scans a whole table."
		}
	}
	return text
}

func fromSeconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func formatSeconds(s float64) string { return fmt.Sprintf("%.1f s", s) }
