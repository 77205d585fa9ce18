package executor

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// aggregation groups its input by the values of the group-by expressions and aggregates each group. Groups come out in
// the order of their first rows while all of them fit in memory. The output has the aggregates' columns, final or partial,
// and then the group-by columns.
//
// Each batch is evaluated, brought to dense columns, and its rows get group numbers; the accumulators see group numbers
// and argument columns alone. Equal arguments of several aggregates are evaluated once.
//
// When memory is tight the partial state of all groups goes to files, split by a hash of the group, and the table starts
// again from nothing. In the end the state of one file after another is merged; a file whose groups do not fit either is
// split further, by other bits of the hash. Functions without a state that can be merged see to it that the table gets no new
// groups: see frozenGroups.
type aggregation struct {
	in    Operator
	eval  *evaluator
	plan  *groupPlan
	state *groupPlan // what merges spilled state; nil: there is none, or some aggregate's cannot be merged
	table *groupTable
	next  int // the group to put out
	// inRuns: the functions take rows group by group, see agg.Runs.
	inRuns bool
	ready  bool
	cuts   *boundaryGroups // nil: nobody asks which groups are whole

	// desc is nil for an aggregation whose rows are pushed into it. mayBeParallel holds until it is decided that parallel stays nil.
	desc                          *tipb.Aggregation
	mayBeParallel, acceptsMorsels bool
	inputRows                     int
	trial                         *groupSample // the rows that wait for that decision; may be nil
	parallel                      *parallelAggregation

	order     *keyOrder  // nil: groups may come again at any time
	gain      *aggBypass // nil: all rows are grouped
	flushed   bool       // the table was put out before the input's end
	frozen    *frozenGroups
	overflows []*overflow
	parts     *partitions  // of the groups being read; nil: all fit so far
	pending   []part       // to be merged
	sharer    *groupSharer // nil: no rows went to SharedGroups
	sharing   sharingSample
	// tableRows counts the input rows since the last spill, and passRows those that are still to bypass the table.
	tableRows, passRows int
	usage               optimization.Usage
	account
}

// part is a file of groups' state; it was split from others depth times.
type part struct {
	run   *spill.Run
	depth int
}

func newAggregation(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	eval, plan, err := compileGroups(e.Aggregation, inputs[0], env)
	if err != nil {
		return nil, err
	}
	a := &aggregation{in: inputs[0], eval: eval, plan: plan, desc: e.Aggregation}
	return a, a.reset(env)
}

// newPushedAggregation returns an aggregation without an input. Its owner calls add and finish, and then Next.
func newPushedAggregation(plan *groupPlan) (*aggregation, error) {
	a := &aggregation{in: NewValues(nil), plan: plan, ready: true, account: newAccount(plan.env)}
	return a, a.startTable()
}

// reset prepares a new or closed aggregation for its input.
func (a *aggregation) reset(env *Env) error {
	plan := a.plan
	*a = aggregation{in: a.in, eval: a.eval, plan: plan, state: a.state, desc: a.desc,
		order: newKeyOrder(plan), gain: newAggBypass(plan), account: newAccount(env)}
	a.eval.source = batchSource{}
	a.allowParallel(env)
	return a.startTable()
}

// startTable makes an empty table, and decides how it would spill.
func (a *aggregation) startTable() (err error) {
	plan := a.plan
	if a.table, err = plan.newTable(); err != nil {
		return err
	}
	if a.eval != nil {
		a.eval.runs, a.eval.grouper = agg.Runs{}, a.table.grouper
		a.inRuns = a.table.supportsRuns() && plan.env.Expr.Enabled(optimization.RunAggregation)
	}
	switch {
	case plan.groupBy == 0 && len(a.table.divisible()) == 0:
		a.dir = nil
	case a.dir == nil || plan.groupBy == 0 || !plan.spillsState():
		a.state = nil
	case a.state == nil:
		a.state = plan.overState()
	}
	return nil
}

// AcceptMorsels is called by the function of that name.
func (a *aggregation) AcceptMorsels() { a.acceptsMorsels = true }

// Lasting implements Lasting.
func (a *aggregation) Lasting() bool { return a.parallel != nil }

func (a *aggregation) memoryMax() int64 {
	if a.parallel != nil {
		return max(a.peak, a.parallel.peak())
	}
	return a.peak
}

func (a *aggregation) Fields() []*tipb.FieldType { return a.plan.fields }

func (a *aggregation) Close() error {
	a.account.close()
	a.sharer.close()
	err := errors.Join(a.parallel.close(), a.in.Close(), a.parts.abort(), removeAll(a.pending))
	for _, o := range a.overflows {
		err = errors.Join(err, o.close())
	}
	return err
}

func (a *aggregation) Next(ctx context.Context) (Batch, error) {
	if !a.ready {
		if err := a.consume(ctx); err != nil {
			return Batch{}, err
		}
		a.ready = true
	}
	if a.parallel != nil {
		return a.parallel.next(ctx)
	}
	for a.next >= a.table.count {
		if t := a.sharer.nextTable(); t != nil {
			a.table, a.next = t, 0
			continue
		}
		if a.flushed {
			if err := a.resumeAfterFlush(ctx); err != nil {
				return Batch{}, err
			}
			continue
		}
		if len(a.pending) == 0 {
			return Batch{}, io.EOF
		}
		if err := a.mergePart(ctx); err != nil {
			return Batch{}, err
		}
	}
	from := a.next
	a.next = min(from+batchRows(a.plan.env.Expr), a.table.count)
	return a.table.output(from, a.next, false)
}

func (a *aggregation) consume(ctx context.Context) error {
	if a.mayBeParallel && a.inputRows == 0 && a.plan.isDivisible() && a.eval.isParallel() {
		AcceptMorsels(a.in)
	}
	for a.parallel == nil {
		b, err := a.eval.next(ctx)
		if err == io.EOF {
			a.sharer.leave()
			return errors.Join(a.endSample(ctx), a.finish(ctx, 0))
		}
		if a.mayBeParallel && AsMorsels(err) != nil {
			a.eval.source.err = err
			if err := a.startParallel(ctx); err != nil {
				return err
			}
			break
		}
		if err != nil {
			return err
		}
		a.inputRows += b.Len()
		if err := a.addBatch(ctx, b); err != nil || a.flushed {
			return err
		}
		if a.mayBeParallel && a.trial == nil && a.inputRows >= sampleThreshold(a.plan.env.Expr) {
			if err := a.startParallel(ctx); err != nil {
				return err
			}
		}
	}
	return a.parallel.consume(ctx)
}

// addBatch aggregates a batch of the input. It sets flushed if the table is to be returned now.
func (a *aggregation) addBatch(ctx context.Context, b Batch) error {
	if ok, err := a.addRuns(ctx, b); ok || err != nil {
		return err
	}
	cols, err := a.eval.dense(b, a.isSerial())
	switch {
	case err != nil:
		return err
	case a.sharer.isMember():
		return a.addShared(cols, b.Len())
	case a.trial != nil:
		return a.addSample(ctx, cols, b.Len())
	}
	if err := a.addGrouped(ctx, cols, b.Len()); err != nil || a.parallel != nil {
		return err
	}
	flushes := a.shouldFlush(cols)
	if a.flushed = a.shouldBypass(b.Len(), flushes) || flushes; a.flushed {
		a.usage.Record(optimization.PartialAggregationBypass)
		return nil
	}
	return a.adaptPartial(cols, b.Len())
}

// adaptPartial chooses how a partial aggregation groups the rows that follow cols.
func (a *aggregation) adaptPartial(cols []arrow.Array, rows int) error {
	if !a.maySplitGroups() {
		a.sharing = sharingSample{ended: true}
		return nil
	}
	if err := a.considerSharing(Batch{Cols: cols, Rows: rows}); err != nil {
		return err
	}
	return a.table.considerBytes(cols[a.plan.keysAt:][:a.plan.groupBy])
}

// isSerial reports whether all input rows go straight to the table.
func (a *aggregation) isSerial() bool {
	return a.trial == nil && a.frozen == nil && a.passRows <= 0 && !a.sharer.isMember()
}

// addGrouped adds dense input rows to the table, unless they are to bypass it after a spill.
func (a *aggregation) addGrouped(ctx context.Context, cols []arrow.Array, rows int) error {
	if a.passRows > 0 {
		return a.passToFiles(cols, rows)
	}
	a.tableRows += rows
	return a.add(ctx, cols, rows, 0)
}

// add takes dense rows of what the table aggregates, which was split depth times.
func (a *aggregation) add(ctx context.Context, cols []arrow.Array, rows, depth int) error {
	if a.frozen != nil {
		var err error
		if cols, rows, err = a.setAside(cols, rows); err != nil {
			return err
		}
	}
	if err := a.table.add(cols, rows); err != nil {
		return err
	}
	if a.cuts != nil {
		a.cuts.mark(a.table.groups[:rows], cols[a.plan.keysAt], a.table.count)
	}
	if tight, err := a.resize(a.bytes()); !tight {
		return err
	}
	return a.relieve(ctx, depth)
}

func (a *aggregation) bytes() int64 {
	n := a.table.bytes() + a.parts.bytes() + a.frozen.bytes() + a.sharing.bytes
	for _, o := range a.overflows {
		n += o.parts.bytes()
	}
	return n
}

// relieve takes memory from the table, whose rows were split depth times, or keeps it from growing, as far as there is a way.
func (a *aggregation) relieve(ctx context.Context, depth int) error {
	a.cuts.invalidate()
	switch {
	case a.mayBeParallel:
		return a.startParallel(ctx)
	case a.state != nil && depth < maxSplits:
		if !a.ready {
			a.noteSpill(a.table.count)
		}
		return a.split(ctx, depth)
	case a.state == nil && a.plan.groupBy > 0 && a.frozen == nil && depth < maxSplits:
		if err := a.freeze(depth); err != nil {
			return err
		}
	}
	if err := a.drainSets(ctx); err != nil {
		return err
	}
	return a.set(a.bytes())
}

// split moves the table's groups to files.
func (a *aggregation) split(ctx context.Context, depth int) (err error) {
	if a.parts == nil {
		if a.parts, err = newPartitions(&a.account, a.plan.stateTypes, a.plan.keys(), depth); err != nil {
			return err
		}
	}
	t := a.table
	for from := 0; from < t.count; from += column.BatchSize {
		if err := checkpoint(ctx); err != nil {
			return err
		}
		b, err := t.output(from, min(from+column.BatchSize, t.count), true)
		if err != nil {
			return err
		}
		if err := a.parts.add(b, b.Cols[len(b.Cols)-t.plan.groupBy:]); err != nil {
			return err
		}
	}
	if a.table, err = t.plan.newTable(); err != nil {
		return err
	}
	return a.set(a.parts.bytes())
}

// finish ends the rows that were split depth times. If some of their groups are in files, all are, and it is their turn; but
// for frozen ones, which come first.
func (a *aggregation) finish(ctx context.Context, depth int) error {
	a.next = 0
	if err := a.finishParts(ctx, depth); err != nil {
		return err
	}
	return a.settle(ctx)
}

func (a *aggregation) finishParts(ctx context.Context, depth int) error {
	if a.parts == nil {
		return nil
	}
	if a.frozen == nil {
		if err := a.split(ctx, depth); err != nil {
			return err
		}
	}
	runs, err := a.parts.finish()
	a.pending = appendParts(a.pending, runs, depth+1)
	a.parts, a.frozen = nil, nil
	return err
}

func appendParts(parts []part, runs []*spill.Run, depth int) []part {
	for _, r := range runs {
		parts = append(parts, part{run: r, depth: depth})
	}
	return parts
}

func removeAll(parts []part) error {
	var errs []error
	for _, p := range parts {
		errs = append(errs, p.run.Remove())
	}
	return errors.Join(errs...)
}

// mergePart fills the table with the groups of the last file pending.
func (a *aggregation) mergePart(ctx context.Context) (err error) {
	last := len(a.pending) - 1
	p := a.pending[last]
	a.pending = a.pending[:last]
	if a.table, err = a.pendingPlan().newTable(); err == nil {
		err = a.readPart(ctx, p)
	}
	if err = errors.Join(err, p.run.Remove()); err != nil {
		return err
	}
	return a.finish(ctx, p.depth)
}

// pendingPlan is what aggregates the rows of files: states, or the rows themselves.
func (a *aggregation) pendingPlan() *groupPlan {
	if a.state == nil {
		return a.plan
	}
	return a.state
}

func (a *aggregation) readPart(ctx context.Context, p part) error {
	if err := a.set(0); err != nil {
		return err
	}
	return readRun(ctx, p.run, func(b Batch) error { return a.add(ctx, b.Cols, b.Rows, p.depth) })
}
