package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"sort"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// parallelWindow cuts its sorted input into chunks of whole partitions, which are its morsels (optimization.ParallelWindow).
//
//	sorted batches -> windowChunk -> one window per morsel -> ...
//
// See window.canParallelize for the precondition. The statement's goroutine computes the first chunk, which is the whole input of
// most queries. It also computes a chunk that is too large to buffer, as a stream, between two pipelines.
type parallelWindow struct {
	desc   *tipb.Window
	env    *Env
	fields []*tipb.FieldType
	chunk  *windowChunk
	local  *window // of the current chunk; nil while there is a pipeline
	out    parallelOutput
	// localRows is the least size of a local chunk. It doubles with each, so there are few pipelines.
	localRows int
	peak      int64 // memory of one chunk
}

const (
	// windowChunkRows is the least number of rows in a morsel.
	windowChunkRows = 4 * column.BatchSize
	// A morsel has at most windowChunkBytes, and 1/windowChunkShare of the query's memory.
	windowChunkBytes = 64 << 20
	windowChunkShare = 32
)

func windowMorselBytes(env *Env) int64 {
	return env.Memory.Share(windowChunkShare, expr.Threshold[int64](env.Expr, windowChunkBytes, 4<<10))
}

// canParallelize reports whether w can run as a parallelWindow. It needs several workers, a PARTITION BY of plain input columns,
// and no expression that isSerialExpr.
func (w *window) canParallelize(d *tipb.Window, env *Env) bool {
	return env.runsPipelines(optimization.ParallelWindow) && len(w.edges.partition) > 0 &&
		!anySerialExpr(w.eval.exprs.sources, d.FuncDesc) &&
		!slices.ContainsFunc(w.edges.partition, func(k windowKey) bool { return k.place >= w.eval.inputs })
}

// newParallelWindow wraps w, which computes the first chunk.
func newParallelWindow(w *window, d *tipb.Window, env *Env) *parallelWindow {
	rows := parallelThreshold(env.Expr)
	chunk := &windowChunk{in: w.in, keys: w.edges.partition, minRows: rows}
	w.in = chunk
	return &parallelWindow{desc: d, env: env, fields: w.fields, chunk: chunk, local: w, localRows: rows}
}

func (t *parallelWindow) Fields() []*tipb.FieldType { return t.fields }
func (t *parallelWindow) Lasting() bool {
	return t.out.team != nil || t.local != nil && t.local.Lasting()
}
func (t *parallelWindow) Close() error {
	return errors.Join(t.out.close(), t.closeLocal(), t.chunk.in.Close())
}

func (t *parallelWindow) AcceptMorsels() { t.out.accepted = true }

func (t *parallelWindow) memoryMax() int64 {
	if t.local != nil {
		t.peak = max(t.peak, t.local.memoryMax())
	}
	return t.peak
}

func (t *parallelWindow) closeLocal() (err error) {
	if t.memoryMax(); t.local != nil {
		err, t.local = t.local.Close(), nil
	}
	return err
}

func (t *parallelWindow) Next(ctx context.Context) (b Batch, err error) {
	for {
		if b, err = t.out.next(ctx); !errors.Is(err, io.EOF) {
			return b, err
		}
		if t.local == nil {
			if len(t.chunk.replay) == 0 {
				return Batch{}, t.chunk.err
			}
			t.localRows *= 2
			t.chunk.minRows = t.localRows
			if t.local, err = newWindowCopy(t.desc, t.chunk, t.env); err != nil {
				return Batch{}, err
			}
		}
		t.local.frames.out.accepted = t.out.accepted
		if b, err = t.local.Next(ctx); !errors.Is(err, io.EOF) {
			return b, err
		}
		if err = t.closeLocal(); err == nil && t.chunk.err == nil {
			err = t.out.start(ctx, &Morsels{fields: t.fields, next: t.nextMorsel, kept: true}, t.env, optimization.ParallelWindow)
		}
		if err != nil {
			return Batch{}, err
		}
	}
}

// newWindowCopy is newSortedWindow for a further chunk. The first one has reported the warnings of constants.
func newWindowCopy(d *tipb.Window, in Operator, env *Env) (*window, error) {
	if warnings := env.Expr.Warnings; warnings != nil {
		defer func(before expr.Warnings) { *warnings = before }(*warnings)
	}
	return newSortedWindow(d, in, env)
}

// nextMorsel reads the next chunk. If that is too large or the input fails, it ends the pipeline, and leaves the batches in
// windowChunk.replay for a local window.
func (t *parallelWindow) nextMorsel(ctx context.Context) (morsel, error) {
	var batches []Batch
	t.chunk.minRows, t.chunk.rows, t.chunk.ended = expr.Threshold(t.env.Expr, windowChunkRows, loweredBatchRows), 0, false
	for size, most := int64(0), windowMorselBytes(t.env); size <= most; {
		b, err := t.chunk.Next(ctx)
		if errors.Is(err, io.EOF) && len(batches) > 0 {
			return t.morselOf(batches, 2*size), nil // the rest is for edges and computed columns
		}
		if err != nil {
			break
		}
		b = retain(b, t.chunk)
		batches, size = append(batches, b), size+column.Size(b)
	}
	t.chunk.replay = batches
	return morsel{}, io.EOF
}

func (t *parallelWindow) morselOf(batches []Batch, bytes int64) morsel {
	t.peak = max(t.peak, bytes)
	in := &windowChunk{in: NewValues(t.chunk.Fields()), replay: batches, ended: true}
	return morsel{bytes: bytes, open: func(worker *Worker) (Operator, error) {
		w, err := newWindowCopy(t.desc, in, worker.Env)
		if err != nil {
			return nil, err
		}
		w.prepaid, w.dir, w.log.dir, w.spillIn = bytes, t.env.Spill, t.env.Spill, 0
		return w, nil
	}}
}

// windowChunk returns sorted input up to a partition boundary, and then io.EOF while ended is set.
type windowChunk struct {
	in      Operator
	keys    []windowKey
	minRows int     // rows to read before looking for a boundary
	rows    int     // rows read for this chunk
	replay  []Batch // lasting batches of this chunk to return again
	rest    Batch   // the rows of the input's last batch that have not been returned
	ended   bool
	lasting bool  // the last batch is
	err     error // that has ended the input, such as io.EOF
}

func (p *windowChunk) Lasting() bool { return p.lasting }

func (p *windowChunk) Fields() []*tipb.FieldType { return p.in.Fields() }

// Close leaves the input open for the next chunk.
func (p *windowChunk) Close() error { return nil }

func (p *windowChunk) Next(ctx context.Context) (b Batch, err error) {
	switch {
	case len(p.replay) > 0:
		p.lasting = true
		return popBatch(&p.replay), checkpoint(ctx)
	case p.ended:
		return Batch{}, io.EOF
	case p.err != nil:
	case p.rest.Len() > 0:
		b, p.rest = p.rest, Batch{}
	default:
		b, p.err = p.in.Next(ctx)
	}
	if p.rows, p.lasting = p.rows+b.Len(), IsLasting(p.in); p.err != nil || p.rows < p.minRows {
		return b, p.err
	}
	if cut := p.lastPartition(b); cut > 0 {
		if b.Sel == nil {
			b.Sel = rowNumbers(b.Rows)
		}
		p.rest, p.ended = b, true
		b.Sel, p.rest.Sel = b.Sel[:cut], b.Sel[cut:]
	}
	return b, nil
}

// lastPartition returns the number of rows of b that precede its last partition.
func (p *windowChunk) lastPartition(b Batch) int {
	comparers := make([]func(i, j int) int, len(p.keys))
	for k := range p.keys {
		comparers[k] = p.keys[k].comparer(b.Cols[p.keys[k].place])
	}
	last := b.Row(b.Len() - 1)
	return sort.Search(b.Len(), func(i int) bool {
		return !slices.ContainsFunc(comparers, func(compare func(i, j int) int) bool { return compare(b.Row(i), last) != 0 })
	})
}
