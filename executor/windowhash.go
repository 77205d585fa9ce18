package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// InAnyOrder returns the frame that marks a Window as a hash window: its functions aggregate whole partitions, and its input need
// not be sorted. The output keeps the input order. The marker is an unbounded GROUPS frame, which no SQL statement can request.
func InAnyOrder() *tipb.WindowFrame {
	return &tipb.WindowFrame{
		Type:  tipb.WindowFrameType_Groups,
		Start: &tipb.WindowFrameBound{Type: tipb.WindowBoundType_Preceding, Unbounded: true},
		End:   &tipb.WindowFrameBound{Type: tipb.WindowBoundType_Following, Unbounded: true},
	}
}

func isInAnyOrder(f *tipb.WindowFrame) bool {
	return f.GetType() == tipb.WindowFrameType_Groups && f.Start.GetUnbounded() && f.End.GetUnbounded() &&
		f.Start.GetType() == tipb.WindowBoundType_Preceding && f.End.GetType() == tipb.WindowBoundType_Following
}

// hashWindow computes whole-partition window aggregates by hashing instead of sorting.
//
//	Window[SUM(v) OVER (PARTITION BY k)](Sort[k](x))  =>  hashWindow(x)
//
// Precondition: the window has a PARTITION BY and the frame InAnyOrder. It keeps its input in a log, which can spill. Both passes
// over the rows are parallel pipelines:
//
//	input, appended to the log -> aggregation by k -> totals
//	batches of the log         -> look up the totals of k -> ...
//
// If the totals do not fit in memory, the second pass sorts instead; see bySorting.
type hashWindow struct {
	env    *Env
	fields []*tipb.FieldType
	keys   []int // among the columns of the log: those of the input, then the computed keys
	funcs  []*tipb.Expr
	input  orderedInput
	log    rowLog
	groups Operator // the aggregation; nil once it is closed
	rest   Operator // returns the rows that no pipeline has taken; nil until the totals are known
	source batchSource
	out    parallelOutput

	// These are read-only in the second pass.
	totals     []arrow.Array // of each function, by partition
	index      *agg.Grouper
	null       int32 // the partition whose only key is NULL, if there is one
	totalBytes int64
	account
}

func newHashWindow(d *tipb.Window, in Operator, env *Env) (*hashWindow, error) {
	r, err := newSortReader(d.PartitionBy, in, env)
	if err != nil {
		return nil, err
	}
	w := &hashWindow{env: env, fields: slices.Clip(in.Fields()), keys: r.places, funcs: d.FuncDesc, account: newAccount(env)}
	w.input = orderedInput{env: env, id: optimization.ParallelWindow, in: in, local: r, costly: r.computesKeys()}
	w.log.types, w.log.dir = r.types, w.dir
	groups := new(tipb.Aggregation)
	for _, at := range r.places {
		groups.GroupBy = append(groups.GroupBy, columnRef(r.types, at))
	}
	for _, f := range d.FuncDesc {
		if f.GetFieldType() == nil {
			return nil, &UnsupportedError{What: "window function without a type"}
		}
		plain := *f
		plain.AggFuncMode = nil
		groups.AggFunc, w.fields = append(groups.AggFunc, &plain), append(w.fields, f.FieldType)
	}
	if w.index, err = agg.NewGrouperFor(typesOf(r.exprs), env.Expr); err != nil {
		return nil, err
	}
	w.input.allowWorkers(d.PartitionBy, func(worker *Worker, in Operator) (Operator, error) {
		return newSortReader(d.PartitionBy, in, worker.Env)
	})
	whole := w.innerEnv()
	if env.Parallel.Width() <= 2 { // the input keeps the other core busy, so partitioning the rows would only cost time
		whole.Sequential = true
	}
	w.groups, err = newAggregation(&tipb.Executor{Aggregation: groups}, []Operator{&logPass{w: w}}, whole)
	return w, err
}

// innerEnv returns an environment for operators that are part of w.
func (w *hashWindow) innerEnv() *Env {
	return &Env{Expr: w.env.Expr, Memory: w.env.Memory, Spill: w.env.Spill, Parallel: w.env.Parallel, Sequential: w.env.Sequential}
}

func (w *hashWindow) Fields() []*tipb.FieldType { return w.fields }
func (w *hashWindow) AcceptMorsels()            { w.out.accepted = true }
func (w *hashWindow) Lasting() bool             { return true }

func (w *hashWindow) Close() error {
	err := w.out.close()
	if w.rest != nil {
		err = errors.Join(err, w.rest.Close())
	}
	err = errors.Join(err, w.closeGroups(), w.input.team.close(), w.input.in.Close(), w.log.close())
	w.account.close()
	return err
}

func (w *hashWindow) closeGroups() (err error) {
	if w.groups != nil {
		err, w.groups = w.groups.Close(), nil
	}
	return err
}

func (w *hashWindow) Next(ctx context.Context) (Batch, error) {
	if w.rest == nil {
		if err := w.start(ctx); err != nil {
			return Batch{}, err
		}
	}
	if b, err := w.out.next(ctx); !errors.Is(err, io.EOF) {
		return b, err
	}
	return w.source.next(ctx, w.rest)
}

// start computes the totals, and begins the second pass.
func (w *hashWindow) start(ctx context.Context) error {
	scan := &logPass{w: w, rows: w.log.newCursor()}
	switch err := w.aggregate(ctx); {
	case errors.Is(err, errManyTotals):
		w.totals, w.index, w.totalBytes = nil, nil, 0
		if w.rest, err = w.bySorting(scan); err != nil {
			return err
		}
		return cmp.Or(w.log.spill(), w.set(0))
	case err != nil:
		return err
	}
	w.rest = &totalsLookup{Operator: scan, w: w, index: w.index}
	if !w.env.runsPipelines(optimization.ParallelWindow) || w.log.end < int64(parallelThreshold(w.env.Expr)) {
		return nil
	}
	m := w.source.morsels(scan)
	m.Then(func(_ *Worker, in Operator) (Operator, error) {
		return &totalsLookup{Operator: in, w: w, index: w.index.Finder()}, nil
	})
	return w.out.start(ctx, m, w.env, optimization.ParallelWindow)
}

// charge updates the account, and spills the log a little before memory is tight, so that the aggregation need not spill.
func (w *hashWindow) charge() error {
	tight, err := w.resize(w.log.bytes + w.totalBytes)
	if !tight && (w.dir == nil || !w.memory.tightWith(w.log.bytes, w.memory.Share(8, math.MaxInt64))) {
		return err
	}
	if err := w.log.spill(); err != nil {
		return err
	}
	return w.set(w.totalBytes)
}

// errManyTotals ends the first pass after the last row of the input.
var errManyTotals = errors.New("executor: the totals of a window do not fit in memory")

const (
	// totalsShare is the part of the query's memory, 1/4, that the totals and their index may take.
	totalsShare = 4
	// indexEntryBytes estimates the size of the index for each partition, without its key.
	indexEntryBytes = 32
)

// aggregate is the first pass.
func (w *hashWindow) aggregate(ctx context.Context) error {
	rows := newCollector(w.groups.Fields(), nil)
	room := expr.Threshold(w.env.Expr, w.memory.Share(totalsShare, math.MaxInt64), 1<<10)
	err := EachBatch(ctx, w.groups, func(b Batch) error {
		if err := rows.add(b); err != nil {
			return err
		}
		w.totalBytes = rows.bytes()
		index := rowStage(rows.out[len(w.funcs):]).bytes() + indexEntryBytes*int64(rows.rows)
		if w.dir != nil && w.totalBytes+index > room {
			return errManyTotals
		}
		return w.charge()
	})
	if err = cmp.Or(w.closeGroups(), err); err != nil {
		return err
	}
	cols := arrays(rows.out)
	w.totals = cols[:len(cols)-len(w.keys)]
	err = w.indexKeys(ctx, cols[len(w.totals):], rows.rows)
	w.totalBytes += w.index.Bytes()
	return cmp.Or(err, w.charge())
}

// indexKeys fills w.index. The keys are distinct, so their numbers are those of their rows.
func (w *hashWindow) indexKeys(ctx context.Context, keys []arrow.Array, rows int) error {
	if !slices.ContainsFunc(keys, hasNulls) {
		_, err := w.index.Index(ctx, w.env.workersFor(optimization.ParallelWindow), keys, rows)
		return err
	}
	for part := range slices.Chunk(rowNumbers(rows), batchRows(w.env.Expr)) {
		if err := checkpoint(ctx); err != nil {
			return err
		}
		w.index.Group(gatherAll(nil, keys, part), len(part), nil)
	}
	for len(keys) == 1 && !keys[0].IsNull(int(w.null)) {
		w.null++
	}
	return nil
}

// logPass returns the rows of a hashWindow. The first pass appends them to the log, and the second removes them.
type logPass struct {
	w    *hashWindow
	rows *cursor // nil in the first pass
	next int64
}

func (p *logPass) Fields() []*tipb.FieldType { return p.w.log.types }
func (p *logPass) Lasting() bool             { return true }
func (p *logPass) Close() error              { return nil }

func (p *logPass) Next(ctx context.Context) (Batch, error) {
	log := &p.w.log
	if p.rows == nil {
		b, lasting, err := p.w.input.next(ctx)
		if err != nil {
			return Batch{}, err
		}
		if b.Cols = slices.Clone(b.Cols); !lasting {
			b = column.Compact(b)
		}
		log.append(b)
		return b, p.w.charge()
	}
	if err := checkpoint(ctx); err != nil || p.next == log.end {
		return Batch{}, cmp.Or(err, io.EOF)
	}
	b, _, err := p.rows.at(p.next)
	p.next += int64(b.Rows)
	p.rows.forget(p.next)
	return b, cmp.Or(err, log.forget(p.next), p.w.charge())
}

// totalsLookup replaces the computed keys in the batches of the log by the totals of each row's partition.
type totalsLookup struct {
	Operator
	w          *hashWindow
	index      *agg.Grouper
	partitions []int32
}

func (l *totalsLookup) Fields() []*tipb.FieldType { return l.w.fields }
func (l *totalsLookup) Lasting() bool             { return true }

func (l *totalsLookup) Next(ctx context.Context) (Batch, error) {
	b, err := l.Operator.Next(ctx)
	if err != nil {
		return Batch{}, err
	}
	w, keys := l.w, elementsAt(b.Cols, l.w.keys)
	if len(keys) > 1 {
		l.partitions = l.index.FindWithNulls(keys, b.Rows, l.partitions)
	} else if l.partitions = l.index.Find(keys, b.Rows, l.partitions); keys[0].NullN() > 0 {
		for i, at := range l.partitions {
			if at < 0 {
				l.partitions[i] = w.null
			}
		}
	}
	b.Cols = gatherAll(slices.Clip(b.Cols[:len(w.fields)-len(w.totals)]), w.totals, l.partitions)
	return b, nil
}
