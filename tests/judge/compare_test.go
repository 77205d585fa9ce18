package judge

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// comparison evaluates expressions on Scree and on the oracle, and counts their differences.
type comparison struct {
	t            *testing.T
	ours, oracle *server
	table        corner.Table
	report       io.Writer
	expressions  int
	values       int
	explained    map[string]int // expressions by known difference
	unexplained  int
}

// unexplainedMax is the number of unexplained differences that are logged.
const unexplainedMax = 200

// newComparison creates the corner table on Scree and, if it is not nil, on the oracle.
func newComparison(ctx context.Context, t *testing.T, oracle *server) *comparison {
	c := &comparison{t: t, ours: openOurs(t), oracle: oracle, table: corner.NewTable(), explained: map[string]int{}}
	for _, s := range c.servers() {
		setup(ctx, t, s, c.table.Statements())
	}
	if *report != "" {
		file, err := os.OpenFile(*report, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, file.Close()) })
		c.report = file
	}
	return c
}

func (c *comparison) servers() []*server {
	if c.oracle == nil {
		return []*server{c.ours}
	}
	return []*server{c.ours, c.oracle}
}

// exec runs statements on both servers.
func (c *comparison) exec(ctx context.Context, statements ...string) {
	for _, s := range c.servers() {
		require.NoError(c.t, s.exec(ctx, statements...))
	}
}

// columns evaluates an expression over columns for every row: in the gateway, in the store and in the oracle.
func (c *comparison) columns(ctx context.Context, e string) {
	root := c.ask(ctx, c.ours, fmt.Sprintf(plain, e))
	pushed := c.ask(ctx, c.ours, fmt.Sprintf(pushed, e))
	if isSubset(pushed.warnings, root.warnings) { // a store sends only the first warnings
		pushed.warnings = root.warnings
	}
	if !strings.Contains(e, "RAND(") {
		c.check("pushed and root", c.differences(e, pushed, root), nil)
	}
	c.compare("columns", e, root, c.ask(ctx, c.oracle, fmt.Sprintf(plain, e)), knownDifferences)
}

func isSubset(some, all []int) bool {
	return !slices.ContainsFunc(some, func(code int) bool { return !slices.Contains(all, code) })
}

// constants evaluates an expression with the values of a row in place of its columns.
func (c *comparison) constants(ctx context.Context, e string, row int) {
	query := c.table.ConstantQuery(e, row)
	c.compare("constants", e, c.ask(ctx, c.ours, query), c.ask(ctx, c.oracle, query), knownDifferences, row)
}

func (c *comparison) ask(ctx context.Context, s *server, query string) answer {
	a, err := s.ask(ctx, query)
	require.NoError(c.t, err)
	return a
}

// compare counts an expression and checks its answers. row is given if the expression was evaluated for one row only.
func (c *comparison) compare(what, e string, ours, oracle answer, known []knownDifference, row ...int) {
	c.expressions++
	c.values += len(oracle.rows)
	list := c.differences(e, ours, oracle)
	for i := range list {
		for _, r := range row {
			list[i].constant, list[i].args = true, c.table.LiteralOf(e, r)
		}
	}
	c.check(what, list, known)
}

// check fails the test unless every difference of one expression is known.
func (c *comparison) check(what string, list []difference, known []knownDifference) {
	seen := map[string]bool{}
	for _, d := range list {
		name := "UNEXPLAINED"
		if i := slices.IndexFunc(known, func(k knownDifference) bool { return k.matches(d) }); i >= 0 {
			name = known[i].name
		}
		if seen[name] {
			continue
		}
		seen[name] = true
		if name != "UNEXPLAINED" {
			c.explained[name]++
		} else if c.unexplained++; c.unexplained <= unexplainedMax {
			c.t.Errorf("%s: %s: %s: %s", what, d.expr, d.args, d)
		}
		if c.report != nil {
			_, err := fmt.Fprintf(c.report, "%s\t%s\t%s\t%s\t%s\n", name, what, d.expr, d.args, d)
			require.NoError(c.t, err)
		}
	}
}

func (c *comparison) logTotals() {
	total := 0
	for _, name := range slices.Sorted(maps.Keys(c.explained)) {
		total += c.explained[name]
		c.t.Logf("%6d  %s", c.explained[name], name)
	}
	c.t.Logf("%d expressions, %d values; %d differences of %d known kinds, %d unexplained",
		c.expressions, c.values, total, len(c.explained), c.unexplained)
}

// differenceKind is the part of two answers that differs.
type differenceKind int

const (
	inValue differenceKind = iota
	inError
	inWarnings
)

// difference is one disagreement of Scree and the oracle about an expression.
type difference struct {
	kind         differenceKind
	expr         string // over columns
	args         string // expr with the values of the row; equal to expr if the difference is not about one row
	constant     bool   // args was evaluated instead of expr
	ours, oracle cell
	errs         [2]uint16 // ours and the oracle's; 0 is none
	warnings     [2][]int
}

func (d difference) String() string {
	switch d.kind {
	case inError:
		return fmt.Sprintf("error %d, want %d", d.errs[0], d.errs[1])
	case inValue:
		return fmt.Sprintf("%s, want %s", d.ours, d.oracle)
	default:
		return fmt.Sprintf("warnings %v, want %v", d.warnings[0], d.warnings[1])
	}
}

// differences lists the rows in which two answers differ. Warnings are compared only if all values agree.
func (c *comparison) differences(e string, ours, oracle answer) (list []difference) {
	if ours.err != oracle.err {
		return []difference{{kind: inError, expr: e, args: e, errs: [2]uint16{ours.err, oracle.err}}}
	}
	require.Len(c.t, ours.rows, len(oracle.rows), e)
	for _, id := range slices.Sorted(maps.Keys(oracle.rows)) {
		if x, y := ours.rows[id], oracle.rows[id]; x != y {
			list = append(list, difference{kind: inValue, expr: e, args: c.table.LiteralOfID(e, id), ours: x, oracle: y})
		}
	}
	if list == nil && !slices.Equal(ours.warnings, oracle.warnings) {
		return []difference{{kind: inWarnings, expr: e, args: e, warnings: [2][]int{ours.warnings, oracle.warnings}}}
	}
	return list
}
