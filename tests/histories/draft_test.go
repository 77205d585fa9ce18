package histories

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var holePattern = regexp.MustCompile(`«\d+\??»`)

// hole stands for a value of a type. It becomes a literal or a parameter, with a new value at each execution.
func (g *generator) hole(t *columnType) string {
	if !slices.Contains(g.holes, t) {
		g.holes = append(g.holes, t)
	}
	return fmt.Sprintf("«%d»", slices.Index(g.holes, t))
}

// value is a hole for a value to store in a column, which may be NULL.
func (g *generator) value(c *column) string {
	if c.notNull {
		return g.hole(c.columnType)
	}
	return strings.Replace(g.hole(c.columnType), "»", "?»", 1)
}

// fill replaces holes by literals, and also returns those as arguments.
func (g *generator) fill(text string) (filled string, args []any) {
	filled = holePattern.ReplaceAllStringFunc(text, func(hole string) string {
		i, err := strconv.Atoi(strings.Trim(hole, "«?»"))
		if err != nil {
			panic(err)
		}
		literal := pick(g, g.holes[i].values)
		if strings.Contains(hole, "?") && g.percent(20) {
			literal = "NULL"
		}
		args = append(args, argument(literal))
		return literal
	})
	return filled, args
}

// draft is a change or a query with holes, and what the rules need to know about it.
type draft struct {
	kind    kind
	feature string
	sql     string

	targets  tableSet  // the tables that a change names as its targets
	sources  string    // the part of a change that reads other rows than the one that it changes
	assigned []*column // by UPDATE or ON DUPLICATE KEY UPDATE
	inserts  bool
	deletes  bool
	anyOrder bool // it changes several rows in an order that the plan decides

	ordered, folded bool // see step
	locking         bool
}

// fires reports whether the statement may fire the triggers of an event.
func (d *draft) fires(event string) bool {
	return event == "INSERT" && d.inserts || event == "DELETE" && d.deletes || event == "UPDATE" && len(d.assigned) > 0
}

// submit runs a draft in the current session, unless a rule forbids it.
func (g *generator) submit(d *draft, prepared bool) { g.emit(g.instantiate(d, prepared)) }

func (g *generator) instantiate(d *draft, prepared bool) step {
	u := g.usageOf(d.sql)
	for _, r := range statementRules {
		g.avoid(r.rule, r.applies(g, d, u))
	}
	s := step{kind: d.kind, feature: d.feature, ordered: d.ordered, folded: d.folded, reads: u.named | u.called}
	if s.uncounted = d.inserts && d.fires("UPDATE") && g.miscountsUpsert(d); s.uncounted {
		g.avoided[unchangedUpsert.name]++
	}
	s.nested = u.usesView || u.called != 0 || strings.Count(d.sql, "SELECT") > 1
	s.forUpdate = d.locking && !strings.HasSuffix(d.sql, " FOR SHARE") || u.called != 0 // a function may have a locking clause
	s.writes = d.targets | g.sideEffectsOf(d, u)
	if d.locking || s.writes != 0 {
		s.locks = s.reads | g.lockedByChanging(s.writes)
	}
	var args []any
	if s.sql, args = g.fill(d.sql); prepared {
		s.template, s.args = holePattern.ReplaceAllString(d.sql, "?"), args
	}
	return s
}
