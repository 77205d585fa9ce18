package histories

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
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
