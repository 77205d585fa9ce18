package executor

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/optimization"
)

// passFactor is how many rows go straight to the files for each row of a table that has not reduced them.
const passFactor = 8

// noteSpill decides what happens to the next input rows, after tables with so many groups were spilled. If these were nearly as
// many as their rows, a new table would only repeat the work of the final merge. The rows then bypass it for a while, each as the
// state of a group (optimization.SingletonBypass).
func (a *aggregation) noteSpill(groups int) {
	if 2*groups > a.tableRows && a.plan.hasSimpleStates() && a.plan.env.Expr.Enabled(optimization.SingletonBypass) {
		a.passRows = passFactor * a.tableRows
	}
	a.tableRows = 0
}

// passToFiles spills dense input rows without grouping them.
func (a *aggregation) passToFiles(cols []arrow.Array, rows int) error {
	a.usage.Record(optimization.SingletonBypass)
	a.passRows -= rows
	b, err := a.plan.ungrouped(Batch{Cols: cols, Rows: rows}, true)
	if err != nil {
		return err
	}
	if err := a.parts.add(b, b.Cols[len(b.Cols)-a.plan.groupBy:]); err != nil {
		return err
	}
	_, err = a.resize(a.bytes()) // nothing is left to spill
	return err
}

// ungrouped returns a group for each row of a dense batch: its results, or with state its partial state.
func (p *groupPlan) ungrouped(b Batch, state bool) (Batch, error) {
	t, err := p.newStates()
	if err != nil {
		return Batch{}, err
	}
	t.setGroups(b.Rows)
	if err := t.update(groupPerRow(b.Rows), b.Cols); err != nil {
		return Batch{}, err
	}
	cols, err := t.results(0, b.Rows, state)
	return Batch{Cols: append(cols, b.Cols[p.keysAt:][:p.groupBy]...), Rows: b.Rows}, err
}
