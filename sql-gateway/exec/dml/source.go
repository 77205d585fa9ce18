package dml

import (
	"context"
	"errors"
	"io"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// source is the rows of a query. All are read before the first is handed out: what the statement then writes must not show
// up in what it reads. Scans of a bulk write never show that, so that its rows come as they are read.
type source struct {
	types   []*tipb.FieldType
	batches []column.Batch
	op      executor.Operator // of a bulk write: where batches come from
	memory  *executor.Memory  // charged for the batches
	held    int64
	// rows and bytes are the size of a result that was read to its end. spilled has the batches that follow those in memory.
	rows, bytes int64
	spilled     *spill.Run
}

// rowBatch is a dense batch with its types.
type rowBatch struct {
	column.Batch
	types []*tipb.FieldType
	rows  int
}

// datum is the value of a column in row i; bytes alias the batch.
func (b *rowBatch) datum(i, col int) datum.Datum {
	return datum.FromColumn(b.Cols[col], i, b.types[col])
}

// openPlan begins to run a query, and unless it is for a bulk write, runs it to its end.
func openPlan(ctx context.Context, env *Env, q *planner.Query, maySpill bool) (*source, error) {
	if !env.Txn.Bulk() {
		return readAll(ctx, env, q, maySpill)
	}
	op, err := q.Open(ctx, env.Runtime)
	if err != nil {
		return nil, err
	}
	return &source{types: op.Fields(), op: op}, nil
}

// readAll runs a query to its end. The batches are charged to the statement's memory until close. With maySpill, those for
// which there is no memory to spare go to a file.
func readAll(ctx context.Context, env *Env, q *planner.Query, maySpill bool) (src *source, err error) {
	op, err := q.Open(ctx, env.Runtime)
	if err != nil {
		return nil, err
	}
	src = &source{types: op.Fields(), memory: env.Runtime.Env().Memory}
	var dir *spill.Dir
	if maySpill {
		dir = env.Runtime.Env().Spill
	}
	if err = errors.Join(src.fill(ctx, op, dir), op.Close()); err != nil {
		err = errors.Join(err, src.close())
		return nil, err
	}
	return src, nil
}

// fill reads all batches of op. dir is nil if they must stay in memory.
func (s *source) fill(ctx context.Context, op executor.Operator, dir *spill.Dir) error {
	var file *spill.Writer
	err := eachBatch(ctx, op, func(b column.Batch) error {
		size := batchBytes(b)
		s.rows, s.bytes = s.rows+int64(b.Rows), s.bytes+size
		switch {
		case dir == nil:
			return s.add(b)
		case file != nil:
			return file.Write(b)
		case s.held+size > s.memory.Share(spillShare, math.MaxInt64) || !s.memory.GrowSpare(size):
			file = dir.NewWriter(s.types)
			return file.Write(b)
		}
		s.held += size
		s.batches = append(s.batches, b)
		return nil
	})
	switch {
	case file == nil:
	case err != nil:
		err = errors.Join(err, file.Abort())
	default:
		s.spilled, err = file.Finish()
	}
	return err
}

// add takes over a dense batch.
func (s *source) add(b column.Batch) error {
	size := batchBytes(b)
	if err := s.memory.Grow(size); err != nil {
		return err
	}
	s.held += size
	s.batches = append(s.batches, b)
	return nil
}

// spillShare is the fraction, 1/4, of the statement's memory that a result may take before it is spilled. The query that
// produces it needs the rest.
const spillShare = 4

// eachBatch calls f with the batches of op, made dense.
func eachBatch(ctx context.Context, op executor.Operator, f func(column.Batch) error) error {
	for {
		b, err := op.Next(ctx)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = f(column.Compact(b))
		}
		if err != nil {
			return err
		}
	}
}

// batchBytes is the memory of a dense batch.
func batchBytes(b column.Batch) (n int64) {
	for _, c := range b.Cols {
		for _, buf := range c.Data().Buffers() {
			if buf != nil {
				n += int64(buf.Len())
			}
		}
	}
	return n
}

// close ends the query, or gives its memory back.
func (s *source) close() error {
	if s.op != nil {
		return s.op.Close()
	}
	s.release()
	if s.spilled != nil {
		return s.spilled.Remove()
	}
	return nil
}

// release gives back the memory of rows that were all read.
func (s *source) release() {
	s.memory.Shrink(s.held)
	s.held, s.batches = 0, nil
}

// each hands out the batches, once.
func (s *source) each(ctx context.Context, f func(b rowBatch) error) error {
	if s.op != nil {
		return eachBatch(ctx, s.op, func(b column.Batch) error { return f(rowBatch{Batch: b, types: s.types, rows: b.Rows}) })
	}
	for i, b := range s.batches {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := f(rowBatch{Batch: b, types: s.types, rows: b.Rows}); err != nil {
			return err
		}
		s.batches[i] = column.Batch{}
	}
	if s.spilled != nil {
		s.release()
		return s.eachSpilled(ctx, f)
	}
	return nil
}

// eachSpilled hands out the batches in the file.
func (s *source) eachSpilled(ctx context.Context, f func(b rowBatch) error) (err error) {
	r, err := s.spilled.Open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for ctx.Err() == nil {
		b, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			err = f(rowBatch{Batch: b, types: s.types, rows: b.Rows})
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}
