package executor

import (
	"context"
	"errors"
	"io"
	"math"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// Grouping where almost every row is a group of its own makes nothing fewer, and whoever merges partial results groups all of them again. So an
// aggregation whose result is partial looks at its first rows: if they are of too many groups, the next ones pass, each as the partial result of a
// group, which costs no look-up. After some time it tries again, as the keys may be others by then.
type groupGain struct {
	rows int // that the table has taken
	left int // to pass
}

const (
	gainRows = 32 << 10
	passRows = 16 * gainRows
	// manyGroups are too many for a table to have them all before they come again. A first look at fewer rows tells by how many of them share a group.
	manyGroups = 256 << 10
	// gainShare of the rows are groups, at least, where rows pass though they come in the order of their groups.
	gainShare = 0.75
)

// groupsByChance is how many groups so many rows are of, where each is of any of manyGroups.
func groupsByChance(rows int) int {
	return int(-manyGroups * math.Expm1(-float64(rows)/manyGroups))
}

// newGroupGain is nil where every group is to come once, or somebody asks which groups are whole.
func newGroupGain(p *groupPlan) *groupGain {
	if !p.repeats() {
		return nil
	}
	return &groupGain{}
}

// repeats tells plans whose result may have a group more than once.
func (p *groupPlan) repeats() bool {
	return p.env.Partial && p.env.Repeats && p.groupBy > 0 && p.mergeable() &&
		p.env.Expr.Enabled(optimization.PartialAggregationBypass)
}

// lacksGain tells, after rows have been added, whether the next ones are to pass. Then the table is put out, as it may be in any case.
func (a *aggregation) lacksGain(rows int, flushed bool) bool {
	g := a.gain
	if g == nil || a.cuts != nil || a.parts != nil {
		return false
	}
	x := a.plan.env.Expr
	if g.rows += rows; g.rows < expr.Threshold(x, gainRows, 2*loweredBatchRows) && !flushed {
		return false
	}
	lacks := a.table.count >= groupsByChance(g.rows)
	if flushed { // none comes again
		lacks = float64(a.table.count) >= gainShare*float64(g.rows)
	}
	switch {
	case lacks:
		g.left = expr.Threshold(x, passRows, 4*loweredBatchRows)
	case !flushed:
		a.gain = nil
	}
	g.rows = 0
	return lacks
}

// pass makes a table of the next batch in which each row is a group.
func (a *aggregation) pass(ctx context.Context) error {
	b, err := a.eval.next(ctx)
	if errors.Is(err, io.EOF) {
		if a.table, err = a.plan.newTable(); err != nil {
			return err
		}
		return a.finish(ctx, 0)
	}
	if err != nil {
		return err
	}
	cols, err := a.eval.dense(b, false)
	if err != nil {
		return err
	}
	if a.table, err = a.plan.tableOfRows(cols, b.Len()); err != nil {
		return err
	}
	a.gain.left -= b.Len()
	a.flushed = true
	return a.set(a.bytes())
}

// tableOfRows is a table of as many groups as there are rows. It has the memory of cols.
func (p *groupPlan) tableOfRows(cols []arrow.Array, rows int) (*groupTable, error) {
	out, groups := make([]arrow.Array, 0, len(p.stateTypes)), eachItsOwn(rows)
	for i := range p.funcs {
		fn := &p.funcs[i]
		args := make([]arrow.Array, len(fn.args))
		for k, at := range fn.args {
			args[k] = cols[at]
		}
		state, err := agg.StateOfRows(fn.f, fn.types, args, groups, p.env.Expr)
		if err != nil {
			return nil, err
		}
		out = append(out, state...)
	}
	out = append(out, cols[p.keysAt:][:p.groupBy]...)
	return &groupTable{plan: p, count: rows, rows: out}, nil
}

// ownGroups are the group numbers of rows that are a group each. It is never written to.
var ownGroups = func() (groups [column.BatchSize]uint32) {
	for i := range groups {
		groups[i] = uint32(i)
	}
	return groups
}()

func eachItsOwn(rows int) []uint32 {
	if rows <= len(ownGroups) {
		return ownGroups[:rows]
	}
	groups := make([]uint32, rows)
	for i := range groups {
		groups[i] = uint32(i)
	}
	return groups
}

// outputRows is output of a table of rows.
func (t *groupTable) outputRows(from, to int) Batch {
	if from == 0 && to == t.count {
		return Batch{Cols: t.rows, Rows: to}
	}
	sel := make([]int32, 0, to-from)
	for i := from; i < to; i++ {
		sel = append(sel, int32(i))
	}
	return Batch{Cols: t.rows, Sel: sel, Rows: t.count}
}
