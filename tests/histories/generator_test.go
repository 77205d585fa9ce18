package histories

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// generator writes a history, and runs each step as it goes. It learns only whether a step has succeeded, never any rows.
type generator struct {
	schema
	random   *rand.Rand
	excluded *regexp.Regexp
	run      func(step) verdict
	judged   bool // the reference is MySQL
	stopped  bool

	schedule  schedule
	session   int
	zones     [sessions]string
	serial    int           // numbers the names of columns, indexes, views and programs
	holes     []*columnType // see hole
	prepared  []*draft      // statements to execute again
	unchecked bool          // foreign_key_checks has been off, so there may be orphans

	statements, refused int
	avoided             map[string]int
}

func newGenerator(seed uint64, excluded *regexp.Regexp, run func(step) verdict) *generator {
	return &generator{random: rand.New(rand.NewPCG(seed, 0)), excluded: excluded, run: run,
		judged: *judgeDSN != "", avoided: map[string]int{}}
}

// feature is a row of a table of alternatives. F is the type of the function that generates it.
type feature[F any] struct {
	name   string
	weight int
	build  F
}

// choose draws a feature by weight.
func choose[F any](g *generator, features []feature[F]) feature[F] {
	total := 0
	for _, f := range features {
		total += f.weight
	}
	i := 0
	for n := g.random.IntN(total); n >= features[i].weight; i++ {
		n -= features[i].weight
	}
	g.require(g.excluded == nil || !g.excluded.MatchString(features[i].name))
	return features[i]
}

// abandoned is the panic that ends an attempt for which the schema lacks something, or that a rule forbids.
type abandoned struct{}

// attempt runs a part of the generator, and reports whether that ran to its end.
func (g *generator) attempt(generate func()) (completed bool) {
	defer func() {
		if cause := recover(); cause != nil && cause != (abandoned{}) {
			panic(cause)
		}
	}()
	generate()
	return true
}

// retry repeats an attempt a few times, until it completes.
func (g *generator) retry(generate func()) {
	for range 8 {
		if g.attempt(generate) {
			return
		}
	}
	panic(abandoned{})
}

// require abandons the attempt unless a condition holds.
func (g *generator) require(condition bool) {
	if !condition {
		panic(abandoned{})
	}
}

// avoid abandons the attempt if a rule applies.
func (g *generator) avoid(r *rule, applies bool) {
	if applies {
		g.avoided[r.name]++
	}
	g.require(!applies)
}

func pick[T any](g *generator, items []T) T {
	g.require(len(items) > 0)
	return items[g.random.IntN(len(items))]
}

// some returns at least one and at most limit different items.
func some[T any](g *generator, items []T, limit int) []T {
	g.require(len(items) > 0)
	items = slices.Clone(items)
	g.random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items[:g.between(1, min(limit, len(items)))]
}

func (g *generator) oneOf(texts ...string) string { return pick(g, texts) }
func (g *generator) percent(p int) bool           { return g.random.IntN(100) < p }
func (g *generator) between(low, high int) int    { return low + g.random.IntN(high-low+1) }

// maybe returns a text with a probability, and otherwise nothing.
func (g *generator) maybe(percent int, text string) string {
	if g.percent(percent) {
		return text
	}
	return ""
}

func (g *generator) newName(prefix string) string {
	g.serial++
	return prefix + strconv.Itoa(g.serial)
}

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

// emit runs a generated statement in the current session, and reports whether it has succeeded.
func (g *generator) emit(s step) bool {
	s.session = g.session
	v := g.send(s)
	g.statements++
	if v == refused {
		g.refused++
	}
	return v == succeeded
}

func (g *generator) send(s step) verdict {
	g.require(!g.stopped)
	broken := g.schedule.forbids(s)
	g.avoid(broken, broken != nil)
	g.schedule.advance(s)
	v := g.run(s)
	g.stopped = v == differed
	return v
}

// define runs DDL, after it has ended all transactions. It abandons the attempt if the statement fails.
func (g *generator) define(name, format string, args ...any) {
	g.endTransactions()
	text, _ := g.fill(fmt.Sprintf(format, args...))
	g.require(g.emit(step{kind: definition, feature: name, sql: text}))
}
