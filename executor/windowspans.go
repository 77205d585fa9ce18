package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// parallelFrames has workers aggregate the moving frames of a large partition (optimization.ParallelWindow). A morsel is a run of
// spans, with the batches of the log that their frames reach.
//
// The statement's goroutine places the frames and evaluates the other functions, which take constant time for a row. It also
// aggregates frames that are in files, or that exceed the memory of a morsel.
type parallelFrames struct {
	of    *window
	desc  *tipb.Window
	env   *Env
	start int64 // the row from which a pipeline may begin; it doubles after each, so there are few
	out   parallelOutput
	err   error // that has ended the last pipeline
}

func isFrameAggregate(f windowFunc) bool {
	switch f.(type) {
	case *frameAgg, *slidingAgg:
		return true
	}
	return false
}

func (p *parallelFrames) init(w *window, d *tipb.Window, env *Env) {
	*p = parallelFrames{of: w, desc: d, env: env, start: math.MaxInt64}
	if slices.ContainsFunc(w.funcs, isFrameAggregate) && !w.frame.fixedStart() && w.frame.end.tp != boundUnbounded &&
		env.runsPipelines(optimization.ParallelWindow) && !anySerialExpr(d.FuncDesc) {
		p.start = 2 * int64(parallelThreshold(env.Expr))
	}
}

// next returns the next rows of a pipeline, or io.EOF if the window is to evaluate the next span itself.
func (p *parallelFrames) next(ctx context.Context) (b Batch, err error) {
	if w := p.of; p.out.team == nil && p.err == nil && w.next >= p.start && !w.log.hasFiles() {
		for i := 0; i < len(w.funcs) && err == nil; i++ {
			if isFrameAggregate(w.funcs[i]) { // its state would be out of date afterwards
				w.funcs[i], err = w.newFunc(p.desc.FuncDesc[i], p.env)
			}
		}
		if w.states = 0; err == nil {
			err = p.out.start(ctx, &Morsels{fields: w.fields, next: p.nextMorsel, kept: true}, p.env, optimization.ParallelWindow)
		}
	}
	if err == nil {
		b, err = p.out.next(ctx)
	}
	if errors.Is(err, io.EOF) && p.err != nil {
		err = p.err
	}
	return b, err
}

// nextMorsel takes spans until they have most of the rows that their frames reach.
func (p *parallelFrames) nextMorsel(ctx context.Context) (morsel, error) {
	w, m, size := p.of, new(frameMorsel), int64(0)
	first, least := w.next, int64(expr.Threshold(p.env.Expr, windowChunkRows, loweredBatchRows))
	for from, to := int64(0), int64(0); p.err == nil && w.next >= p.start && w.next-first < max(least, (to-from)*3/4); {
		if p.err = w.fill(ctx); p.err != nil || w.log.hasFiles() {
			p.start = 2 * w.next
			break
		}
		b, s, err := w.output(ctx, true)
		if p.err = err; err != nil {
			break
		}
		if m.spans == nil {
			from, to = s.from[0], s.from[0]
		}
		for _, piece := range w.log.pieces {
			if piece.base >= s.to[b.Rows-1] {
				break
			} else if piece.end > to {
				m.pieces, to, size = append(m.pieces, piece), piece.end, size+column.Size(piece.batch)
			}
		}
		m.batches = append(m.batches, b)
		m.spans = append(m.spans, &span{batch: s.batch, from: slices.Clone(s.from), to: slices.Clone(s.to)})
		if size += column.Size(s.batch); size > windowMorselBytes(p.env) {
			p.start = 2 * w.next
		}
		p.err = w.forget(s.from[b.Rows-1])
	}
	if m.spans == nil {
		return morsel{}, io.EOF
	}
	input := NewValues(w.in.Fields())
	return morsel{bytes: size, open: func(worker *Worker) (_ Operator, err error) {
		if m.window, err = newWindowCopy(p.desc, input, worker.Env); err != nil {
			return nil, err
		}
		m.log.pieces = m.pieces
		return m, nil
	}}, nil
}

// frameMorsel completes batches with the frame aggregates of their spans.
type frameMorsel struct {
	*window
	pieces  []logPiece
	batches []Batch
	spans   []*span
}

func (m *frameMorsel) Next(ctx context.Context) (b Batch, err error) {
	if len(m.batches) == 0 {
		return Batch{}, io.EOF
	}
	b = popBatch(&m.batches)
	for i := 0; i < len(m.funcs) && err == nil; i++ {
		if f := m.funcs[i]; isFrameAggregate(f) {
			b.Cols[m.eval.inputs+i], err = f.eval(ctx, m.spans[0])
		}
	}
	m.spans = m.spans[1:]
	return b, err
}
