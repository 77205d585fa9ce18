// Package boundary generates schemas whose values lie at the boundaries where the executor changes its representation, and
// queries over them. A table has a few hundred rows, because many small schemas find more faults than a few large ones.
//
// Each schema and each query uses a random subset of the features (swarm testing). A fault that needs eight columns of one kind
// would otherwise be too rare.
//
// All tables of a schema have the same columns and draw from the same values, so that joins match. The result of every query is
// deterministic up to its sqlgen.Match values. A session must use the collation utf8mb4_bin and a large group_concat_max_len.
package boundary

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// Generator produces one schema, and statements for it. It is not safe for concurrent use.
type Generator struct {
	r       *rand.Rand
	columns []*column // without id
	tables  []*table  // from the largest to the smallest
	added   int       // columns, including the dropped ones
	theme   theme

	// These describe the statement that is being generated.
	aliases    int
	focus      []*column  // the columns that it may use
	derives    int        // one of so many tables is a derived one
	parameters [][]string // the literals that each placeholder may get; nil if the statement is not prepared
	extension  bool       // it uses something that MySQL lacks
	mayFail    bool
}

// New returns the generator of a seed. The largest table has the given number of rows.
func New(seed uint64, rows int) *Generator {
	g := &Generator{r: rand.New(rand.NewPCG(seed, 3))}
	g.theme = g.drawTheme(seed, rows)
	g.drawSchema(rows)
	return g
}

// executions is how often a prepared statement runs. Plans and operators are reused from the second or third time on.
const executions = 4

// Statement generates a query. It may be prepared, or follow a change in its transaction.
func (g *Generator) Statement() sqlgen.Statement {
	g.aliases, g.parameters, g.extension, g.mayFail = 0, nil, false, false
	g.focus, g.derives = g.drawFocus(), pick(g, 1, 2, 4, 100)
	if g.oneIn(5) {
		g.parameters = [][]string{}
	}
	shape := pick(g, shapes...)
	q := shape.generate(g)
	s := sqlgen.Statement{Shape: shape.name, Ordered: q.ordered, NoOracle: g.extension, MayFail: g.mayFail}
	s.Query, s.Arguments = g.bind(q.sql)
	for _, v := range q.cols {
		s.Matches = append(s.Matches, v.match())
	}
	if g.oneIn(15) {
		s.Change = g.rowChange(pick(g, g.tables...))
	}
	return s
}

// drawFocus returns some or all of the columns, often of one kind.
func (g *Generator) drawFocus() []*column {
	unwanted := pick(g, func(*column) bool { return false }, func(c *column) bool { return !c.narrow },
		func(c *column) bool { return c.class != text })
	columns := slices.DeleteFunc(slices.Clone(g.columns), unwanted)
	if len(columns) == 0 || g.oneIn(4) {
		columns = g.columns
	}
	return sample(g, columns, pick(g, 1, 2, 4, 16, 16))
}

// parameter returns one of the literals, or a placeholder for all of them.
func (g *Generator) parameter(literals ...string) string {
	if g.parameters == nil || g.oneIn(3) {
		return pick(g, literals...)
	}
	g.parameters = append(g.parameters, literals)
	return "?" + strconv.Itoa(len(g.parameters)-1) + "?"
}

var placeholder = regexp.MustCompile(`\?\d+\?`)

// bind replaces the numbered placeholders of a query, and draws their arguments. Copies of a placeholder get the same one.
func (g *Generator) bind(query string) (string, [][]string) {
	found := placeholder.FindAllString(query, -1)
	if found == nil {
		return query, nil
	}
	arguments := make([][]string, executions)
	for i := range arguments {
		drawn := make([]string, len(g.parameters))
		for n, literals := range g.parameters {
			drawn[n] = pick(g, literals...)
		}
		for _, p := range found {
			n, _ := strconv.Atoi(strings.Trim(p, "?")) // the pattern has only digits
			arguments[i] = append(arguments[i], drawn[n])
		}
	}
	return placeholder.ReplaceAllString(query, "?"), arguments
}

func pick[T any](g *Generator, list ...T) T { return list[g.r.IntN(len(list))] }

// sample returns up to n different elements in random order.
func sample[T any](g *Generator, list []T, n int) []T {
	list = slices.Clone(list)
	g.r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list[:min(n, len(list))]
}

func repeat[T any](n int, next func() T) []T {
	list := make([]T, n)
	for i := range list {
		list[i] = next()
	}
	return list
}

func (g *Generator) oneIn(n int) bool { return g.r.IntN(n) == 0 }

// between returns a number from low to high, both included.
func (g *Generator) between(low, high int) int { return low + g.r.IntN(high-low+1) }

func (g *Generator) alias() string {
	g.aliases++
	return "a" + strconv.Itoa(g.aliases)
}
