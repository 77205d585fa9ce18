package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// window computes window functions. Its input is sorted by the partition's items and then by the order's; the rows come
// out in that order, with a column more for each function.
//
// Batches of the input become spans of a rowLog, where they stay while a function may look at them. A span is put out as
// soon as all is known that its results depend on:
//
//	ROW_NUMBER, LAG, frames up to the current row       nothing of the rows that follow
//	RANK, frames up to the current row's peers          where its peers end
//	LEAD(n), frames up to n rows on                     n rows
//	NTILE, CUME_DIST, PERCENT_RANK, other frames        where its partition ends
//
// So a running total holds little more than a batch at a time, and only what the log cannot forget grows; when memory is
// tight the log goes to files.
type window struct {
	in     Operator
	fields []*tipb.FieldType
	eval   *windowColumns
	log    rowLog
	edges  edges
	frame  *frame // nil: no function has one
	funcs  []windowFunc
	ahead  lookahead
	spans  *cursor // reads what is put out
	next   int64   // the first row that is not put out
	ended  bool    // no more input
	states int64   // the memory that the functions have charged
	// prepaid is the memory that the window's morsel has charged for it.
	prepaid int64
	frames  parallelFrames
	account
}

// windowFunc computes one function.
type windowFunc interface {
	// eval gives the results of the rows of a span.
	eval(ctx context.Context, s *span) (arrow.Array, error)
	// keepFrom is the first row of the log that the function may ask for from now on, where row next is the first of the
	// next span.
	keepFrom(next int64) int64
}

// lookahead says which rows after a row its results depend on.
type lookahead struct {
	rows      int64
	peers     bool
	partition bool
}

// cover extends l to the rows that a bound of a frame depends on.
func (l *lookahead) cover(b *frameBound) {
	switch {
	case b.tp == boundPeers, b.tp == boundValue && !b.follow:
		l.peers = true
	case b.tp == boundRows && b.follow:
		l.rows = max(l.rows, b.rows)
	case b.follow: // unbounded, or a value
		l.partition = true
	}
}

// span is a batch of the log on its way out. Rows are numbered from the beginning of the input; places that the functions'
// lookahead does not cover may be wrong.
type span struct {
	base  int64
	batch Batch // of the log's columns
	// of each row: its partition, its peers, and the number of its peers among those of the partition, from 1.
	partFrom, partTo, peerFrom, peerTo, peerNo []int64
	// from and to are the frame; it is empty where from is not less than to. Both ascend in the spans that a function of the
	// frame receives; see frameLanes.
	from, to []int64
}

func newWindow(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	if e.Window == nil {
		return nil, &UnsupportedError{What: "Window without a description"}
	}
	if len(e.Window.PartitionBy) > 0 && isInAnyOrder(e.Window.Frame) {
		return newHashWindow(e.Window, inputs[0], env)
	}
	w, err := newSortedWindow(e.Window, inputs[0], env)
	if err == nil && w.canParallelize(e.Window, env) {
		return newParallelWindow(w, e.Window, env), nil
	}
	return w, err
}

func newSortedWindow(d *tipb.Window, in Operator, env *Env) (*window, error) {
	w := &window{in: in, account: newAccount(env)}
	if err := w.compile(d, env); err != nil {
		return nil, err
	}
	w.log.types, w.log.dir = w.eval.types(), w.dir
	w.spans = w.log.newCursor()
	w.frames.init(w, d, env)
	return w, nil
}

func (w *window) Fields() []*tipb.FieldType { return w.fields }
func (w *window) AcceptMorsels()            { w.frames.out.accepted = true }
func (w *window) Lasting() bool             { return w.frames.out.team != nil }

func (w *window) Close() error {
	err := w.frames.out.close()
	w.account.close()
	return errors.Join(err, w.in.Close(), w.log.close())
}

func (w *window) Next(ctx context.Context) (Batch, error) {
	if b, err := w.frames.next(ctx); !errors.Is(err, io.EOF) {
		return b, err
	}
	if err := w.fill(ctx); err != nil {
		return Batch{}, err
	}
	b, _, err := w.output(ctx, false)
	if err == nil {
		err = w.forget(math.MaxInt64)
	}
	return b, err
}

// fill reads until the next span can be put out. It returns io.EOF if there is none.
func (w *window) fill(ctx context.Context) error {
	for !w.ready() {
		if w.ended {
			return io.EOF
		}
		if err := w.read(ctx); err != nil {
			return err
		}
	}
	return nil
}

// ready reports whether the next span can be put out.
func (w *window) ready() bool {
	if w.next == w.log.end {
		return false
	}
	if w.ended {
		return true
	}
	part, peer := w.edges.lastStarts()
	known := w.log.end
	switch {
	case w.ahead.partition:
		known = part
	case w.ahead.rows > 0:
		known = max(known-w.ahead.rows, part)
	}
	if w.ahead.peers {
		known = min(known, peer)
	}
	return w.log.spanEnd(w.next) <= known
}

// read takes a batch of the input into the log.
func (w *window) read(ctx context.Context) error {
	b, err := w.in.Next(ctx)
	if err == io.EOF {
		w.ended = true
		return nil
	}
	if err != nil {
		return err
	}
	if b, err = w.eval.dense(b, IsLasting(w.in)); err != nil {
		return err
	}
	w.edges.add(b, w.log.end)
	w.log.append(b)
	return w.chargeState(0)
}

func (w *window) bytes() int64 { return max(w.log.bytes+w.edges.bytes()+w.states-w.prepaid, 0) }

// chargeState charges a change in the memory of a function's state. It spills the log if memory is tight.
func (w *window) chargeState(delta int64) error {
	w.states += delta
	tight, err := w.resize(w.bytes())
	if !tight {
		return err
	}
	if err := w.log.spill(); err != nil {
		return err
	}
	return w.set(w.bytes())
}

// output evaluates the functions on the next span. If deferring, it leaves the columns of frame aggregates nil.
func (w *window) output(ctx context.Context, deferring bool) (Batch, *span, error) {
	b, at, err := w.spans.at(w.next)
	if err != nil {
		return Batch{}, nil, err
	}
	s := &span{base: w.next - int64(at), batch: b}
	if w.edges.place(s, w.log.end); w.frame != nil {
		err = w.frame.place(ctx, s)
	}
	b.Cols = append(make([]arrow.Array, 0, len(w.fields)), b.Cols[:w.eval.inputs]...)
	for _, f := range w.funcs {
		var col arrow.Array
		if err == nil && (!deferring || !isFrameAggregate(f)) {
			if col, err = f.eval(ctx, s); err == nil && (deferring || w.inWorker) { // a morsel must have lasting batches
				col = column.Compact(Batch{Cols: []arrow.Array{col}, Rows: b.Rows}).Cols[0]
			}
		}
		b.Cols = append(b.Cols, col)
	}
	if w.next = s.base + int64(b.Rows); err != nil {
		return Batch{}, nil, err
	}
	return b, s, nil
}

// forget drops the rows that nobody asks for any more. If workers evaluate the frame aggregates, they need those from deferred on.
func (w *window) forget(deferred int64) error {
	keep := min(w.next, deferred)
	if w.frame != nil {
		keep = w.frame.keepFrom(keep)
	}
	for _, f := range w.funcs {
		if deferred == math.MaxInt64 || !isFrameAggregate(f) {
			keep = min(keep, f.keepFrom(w.next))
		}
	}
	w.spans.forget(w.next)
	if err := w.log.forget(keep); err != nil {
		return err
	}
	return w.set(w.bytes())
}

// windowColumns makes the log's columns: the input's, and those of expressions that are not among them.
type windowColumns struct {
	inputs int
	in     []*tipb.FieldType
	exprs  exprSet
}

// add returns the place of an expression's column, and its type.
func (c *windowColumns) add(e *tipb.Expr) (place int, ft *tipb.FieldType, err error) {
	if e == nil {
		return 0, nil, &UnsupportedError{What: "Window with a missing expression"}
	}
	if ref := columnRefs([]*tipb.Expr{e}, c.inputs)[0]; ref >= 0 {
		return ref, c.in[ref], nil
	}
	at, err := c.exprs.add(e, true)
	if err != nil {
		return 0, nil, err
	}
	return c.inputs + at, c.exprs.list[at].Type(), nil
}

// addAll is add for each of exprs.
func (c *windowColumns) addAll(exprs []*tipb.Expr) (places []int, types []*tipb.FieldType, err error) {
	places, types = make([]int, len(exprs)), make([]*tipb.FieldType, len(exprs))
	for i := 0; i < len(exprs) && err == nil; i++ {
		places[i], types[i], err = c.add(exprs[i])
	}
	return places, types, err
}

func (c *windowColumns) types() []*tipb.FieldType {
	return append(c.in[:c.inputs:c.inputs], typesOf(c.exprs.list)...)
}

// dense makes a batch that lives as long as the log wants.
func (c *windowColumns) dense(b Batch, lasting bool) (Batch, error) {
	out := Batch{Cols: slices.Clone(b.Cols), Rows: b.Rows}
	if b.Sel != nil || !lasting {
		out = column.Compact(b)
	}
	computed := Batch{Cols: make([]arrow.Array, len(c.exprs.list)), Rows: out.Rows}
	if err := evalAll(c.exprs.list, out, computed.Cols); err != nil {
		return Batch{}, err
	}
	out.Cols = append(out.Cols, column.Compact(computed).Cols...)
	return out, nil
}
