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

// parallelWindow computes window functions in parallel (optimization.ParallelWindow). It splits its sorted input into chunks of
// whole partitions, and runs a separate window operator on each chunk.
//
//	Sort -> windowChunk -> workerPool[one window per chunk] -> reader, in input order
//
// See window.canParallelize for the precondition. The first chunk, which is the whole input of most queries, runs in the reader's
// goroutine. So does a chunk with a partition that is too large to buffer.
//
// The reader's goroutine owns the struct. Worker i uses workers[i] and the batches of its job, and only reads desc. Warnings are
// collected only while no job is in progress.
type parallelWindow struct {
	desc     *tipb.Window
	env      *Env
	fields   []*tipb.FieldType
	chunk    *windowChunk
	local    *window     // runs the current chunk in the reader's goroutine; nil while the pool runs
	pool     *workerPool // nil until started
	workers  []*Env
	reserved int64 // bytes reserved for the chunks in progress
	peak     int64 // peak memory of the local windows
}

const (
	// windowChunkRows is the target number of rows in a chunk. windowChunkBytes is the largest chunk that is passed to a worker.
	windowChunkRows  = 2 * column.BatchSize
	windowChunkBytes = 2 << 20
	// windowWorkersMax bounds the workers. More would wait for the reader, which splits the input and consumes the results.
	windowWorkersMax = 8
)

// canParallelize reports whether w can run as a parallelWindow. It needs several workers, a PARTITION BY of plain input columns,
// and no volatile expression.
func (w *window) canParallelize(d *tipb.Window, env *Env) bool {
	return env.runsPipelines(optimization.ParallelWindow) && len(w.edges.partition) > 0 &&
		!slices.ContainsFunc(slices.Concat(w.eval.exprs.sources, d.FuncDesc), expr.IsVolatile) &&
		!slices.ContainsFunc(w.edges.partition, func(k windowKey) bool { return k.place >= w.eval.inputs })
}

// newParallelWindow wraps w, which computes the first chunk.
func newParallelWindow(w *window, d *tipb.Window, env *Env) *parallelWindow {
	chunk := &windowChunk{in: w.in, keys: w.edges.partition, minRows: parallelThreshold(env.Expr)}
	w.in = chunk
	return &parallelWindow{desc: d, env: env, fields: w.fields, chunk: chunk, local: w}
}

func (t *parallelWindow) Fields() []*tipb.FieldType { return t.fields }

func (t *parallelWindow) memoryMax() int64 {
	if t.local != nil {
		t.peak = max(t.peak, t.local.memoryMax())
	}
	return t.peak + t.reserved
}

func (t *parallelWindow) Close() (err error) {
	t.pool.stop()
	t.collectWarnings()
	t.env.Memory.Shrink(t.reserved)
	if t.local != nil {
		err = t.local.Close()
	}
	return errors.Join(err, t.chunk.in.Close())
}

func (t *parallelWindow) collectWarnings() {
	for _, m := range t.workers {
		collectWarnings(t.env.Expr.Warnings, m)
	}
}

func (t *parallelWindow) Next(ctx context.Context) (Batch, error) {
	for {
		var b Batch
		var err error
		switch {
		case t.local != nil:
			if b, err = t.local.Next(ctx); errors.Is(err, io.EOF) {
				err = t.finishLocal(ctx)
			}
		case t.pool == nil:
			return Batch{}, io.EOF
		default:
			if b, err = t.pool.nextBatch(ctx); !errors.Is(err, io.EOF) {
				break
			}
			if t.collectWarnings(); len(t.chunk.replay) > 0 {
				t.local, err = newSortedWindow(t.desc, t.chunk, t.env)
			}
		}
		if err != nil || b.Len() > 0 {
			return b, err
		}
	}
}

// finishLocal closes the local window, and starts the pool if input remains. If no memory can be reserved for the pool, a new local
// window processes all remaining rows.
func (t *parallelWindow) finishLocal(ctx context.Context) error {
	t.peak = max(t.peak, t.local.memoryMax())
	err := t.local.Close()
	if t.local = nil; err != nil || t.chunk.last || t.pool != nil {
		return err
	}
	workers := min(t.env.Parallel.Width(), windowWorkersMax)
	if held := int64(2 * workers * jobsPerWorker * windowChunkBytes); t.env.Memory.GrowSpare(held) { // for input and results
		t.reserved = held
		for range workers {
			env := t.env.forWorker()
			env.Memory = nil
			t.workers = append(t.workers, env)
		}
		optimization.ParallelWindow.Applied()
		t.pool = newWorkerPool(ctx, workers, 2*windowChunkRows/column.BatchSize, t.nextJob)
		return nil
	}
	t.chunk.begin(-1)
	t.local, err = newSortedWindow(t.desc, t.chunk, t.env)
	return err
}

// nextJob reads the next chunk and returns the job that computes it. If the chunk is too large, nextJob returns io.EOF and leaves
// the batches that it has read in windowChunk.replay for a local window.
func (t *parallelWindow) nextJob(ctx context.Context) (poolJob, error) {
	var batches []Batch
	t.chunk.begin(expr.Threshold(t.env.Expr, windowChunkRows, loweredBatchRows))
	for size := int64(0); size <= windowChunkBytes; {
		b, err := t.chunk.Next(ctx)
		if errors.Is(err, io.EOF) && len(batches) > 0 {
			return t.job(batches), nil
		}
		if err != nil {
			return nil, err
		}
		if b.Sel != nil || !hasStableBatches(t.chunk.in) {
			b = column.Compact(b)
		}
		batches, size = append(batches, b), size+column.Size(b)
	}
	t.chunk.replay = batches
	return nil, io.EOF
}

func (t *parallelWindow) job(batches []Batch) poolJob {
	in := t.chunk.Fields()
	retain := func(b Batch) Batch { // the input columns last
		b.Cols = append(b.Cols[:len(in)], column.Compact(Batch{Cols: b.Cols[len(in):], Rows: b.Rows}).Cols...)
		return b
	}
	return func(ctx context.Context, worker int, emit func(Batch) error) error {
		w, err := newSortedWindow(t.desc, NewValues(in, batches...), t.workers[worker])
		if err != nil {
			return err
		}
		w.eval.lasting = true
		return errors.Join(emitAll(ctx, w, retain, emit), w.Close())
	}
}

// windowChunk returns sorted input up to a partition boundary, and then io.EOF. begin starts the next chunk.
type windowChunk struct {
	in      Operator
	keys    []windowKey
	minRows int     // rows to read before looking for a boundary; negative means all
	rows    int     // rows read for this chunk
	replay  []Batch // batches of this chunk to return again
	rest    Batch   // the rows of the last batch that belong to the next chunk
	ended   bool
	last    bool // the input is exhausted
}

func (p *windowChunk) begin(minRows int) { p.minRows, p.rows, p.ended = minRows, 0, false }

func (p *windowChunk) Fields() []*tipb.FieldType { return p.in.Fields() }

// Close leaves the input open for the next chunk.
func (p *windowChunk) Close() error { return nil }

func (p *windowChunk) Next(ctx context.Context) (b Batch, err error) {
	switch {
	case len(p.replay) > 0:
		b, p.replay = p.replay[0], p.replay[1:]
		return b, nil
	case p.ended || p.last:
		return Batch{}, io.EOF
	case p.rest.Len() > 0:
		b, p.rest = p.rest, Batch{}
	default:
		if b, err = p.in.Next(ctx); err != nil {
			p.last = errors.Is(err, io.EOF)
			return Batch{}, err
		}
	}
	if p.rows += b.Len(); p.minRows < 0 || p.rows < p.minRows {
		return b, nil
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
