package executor

import (
	"context"
	"errors"
	"io"
	"slices"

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

	order      *keyOrder    // nil: groups may come again at any time
	gain       *aggBypass   // nil: all rows are grouped
	flushed    bool         // the table was put out before the input's end
	trial      *groupSample // whether the groups are many enough to spread them; nil: that is decided
	spread     *partitionedAgg
	output     *partitionedOutput // of the groups that were spread; nil: there are none
	singletons *singletonBypass   // nil: all groups are in tables
	frozen     *frozenGroups
	overflows  []*overflow
	parts      *partitions  // of the groups being read; nil: all fit so far
	pending    []part       // to be merged
	mergers    *workerPool  // that merge the pending files; nil: this goroutine does
	isWorker   bool         // this is a job of another aggregation's mergers
	sharer     *groupSharer // nil: no rows went to SharedGroups
	sharing    sharingSample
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
	a := &aggregation{in: inputs[0], eval: eval, plan: plan}
	return a, a.reset(env)
}

// reset prepares a new or closed aggregation for its input.
func (a *aggregation) reset(env *Env) (err error) {
	eval, plan, state := a.eval, a.plan, a.state
	*a = aggregation{in: a.in, eval: eval, plan: plan, order: newKeyOrder(plan), gain: newAggBypass(plan), account: newAccount(env)}
	if a.table, err = plan.newTable(); err != nil {
		return err
	}
	eval.runs = agg.Runs{}
	a.inRuns, eval.grouper = a.table.supportsRuns() && env.Expr.Enabled(optimization.RunAggregation), a.table.grouper
	switch {
	case plan.groupBy == 0 && len(a.table.divisible()) == 0:
		a.dir = nil
	case a.dir != nil && plan.groupBy > 0 && plan.spillsState():
		if a.state = state; state == nil {
			a.state, err = plan.overState()
		}
	}
	parallel := env.runsPipelines(optimization.ParallelAggregation)
	if parallel && plan.partitionable() && env.Memory.Share(spillShare, aggSampleBytes) >= aggSampleBytesMin {
		a.trial = &groupSample{workers: env.Parallel.Width()}
	}
	return err
}

func (a *aggregation) Fields() []*tipb.FieldType { return a.plan.fields }

func (a *aggregation) Close() error {
	a.account.close()
	a.sharer.close()
	a.spread.stop()
	a.output.stop()
	a.mergers.stop()
	err := errors.Join(a.in.Close(), a.parts.abort(), removeAll(a.pending))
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
	if b, err := a.nextSingletons(ctx); !errors.Is(err, io.EOF) {
		return b, err
	}
	if b, err := a.output.next(ctx); !errors.Is(err, io.EOF) {
		return b, err
	}
	for a.next >= a.table.count {
		if a.mergers != nil {
			return a.mergers.nextBatch(ctx)
		}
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
		if err := a.mergeNext(ctx); err != nil {
			return Batch{}, err
		}
	}
	from := a.next
	a.next = min(from+batchRows(a.plan.env.Expr), a.table.count)
	return a.table.output(from, a.next, false)
}

func (a *aggregation) consume(ctx context.Context) error {
	for {
		b, err := a.eval.next(ctx)
		if err == io.EOF {
			a.sharer.leave()
			return errors.Join(a.endSample(ctx, false), a.reviewSingletons(ctx, false), a.finishPartitioned(), a.finish(ctx, 0))
		}
		if err != nil {
			return err
		}
		if ok, err := a.addRuns(ctx, b); ok || err != nil {
			if err != nil {
				return err
			}
			continue
		}
		if a.trial != nil && a.trial.rows == 0 && a.eval.hasPickedKeys(b) {
			a.trial = nil // one goroutine numbers rows of tables faster than several do strings
		}
		cols, err := a.eval.dense(b, a.isSerial())
		if err != nil {
			return err
		}
		switch {
		case a.sharer.isMember():
			if err := a.addShared(cols, b.Len()); err != nil || a.flushed {
				return err
			}
			continue
		case a.singletons != nil:
			err = a.addSingletons(ctx, Batch{Cols: slices.Clone(cols), Rows: b.Len()}, a.eval.isStable(b))
		case a.trial != nil:
			err = a.addSample(ctx, cols, b.Len())
		default:
			err = a.addGrouped(ctx, cols, b.Len())
		}
		if err != nil {
			return err
		}
		flushes := a.shouldFlush(cols)
		if a.flushed = a.shouldBypass(b.Len(), flushes) || flushes; a.flushed {
			a.usage.Record(optimization.PartialAggregationBypass)
			return nil
		}
		if err := a.adaptPartial(cols, b.Len()); err != nil {
			return err
		}
	}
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
	return a.trial == nil && a.spread == nil && a.singletons == nil && a.frozen == nil && a.passRows <= 0 && !a.sharer.isMember()
}

// addGrouped adds dense input rows to the partitions' tables, or to the only table. A spill changes from the former to the latter.
func (a *aggregation) addGrouped(ctx context.Context, cols []arrow.Array, rows int) error {
	if a.passRows > 0 {
		return a.passToFiles(cols, rows)
	}
	if a.tableRows += rows; a.spread != nil {
		return a.addPartitioned(ctx, cols, rows)
	}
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
	n := a.table.bytes() + a.spread.bytes() + a.singletons.bytes() + a.parts.bytes() + a.frozen.bytes() + a.sharing.bytes
	for _, o := range a.overflows {
		n += o.parts.bytes()
	}
	return n
}

// relieve takes memory from the table, whose rows were split depth times, or keeps it from growing, as far as there is a way.
func (a *aggregation) relieve(ctx context.Context, depth int) error {
	a.cuts.invalidate()
	switch {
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

// mergeNext starts workers for the pending files, or merges one of them.
func (a *aggregation) mergeNext(ctx context.Context) error {
	if workers := a.mergeWorkers(); workers > 1 {
		return a.startMergers(ctx, workers)
	}
	return a.mergePart(ctx)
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
