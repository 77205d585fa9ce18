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
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// source is the rows of a query. All are read before the first is handed out: what the statement then writes must not show
// up in what it reads. Scans of a bulk write never show that, so that its rows come as they are read. So do those of
// an interleaved statement.
type source struct {
	types   []*tipb.FieldType
	batches []column.Batch
	op      executor.Operator // where batches come from, if they are not read first
	memory  *executor.Memory  // charged for the batches
	held    int64
	// rows and bytes are the size of a result that was read to its end. With op, rows counts those handed out. spilled has the
	// batches that follow those in memory.
	rows, bytes int64
	spilled     *spill.Run
	file        *spill.Reader // of spilled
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

// openPlan begins to run a query, and runs it to its end unless it is for a bulk write or is interleaved.
func openPlan(ctx context.Context, env *Env, q *exec.Query, interleave bool) (*source, error) {
	streams := env.Txn.Bulk()
	if interleave && !streams {
		if oneByOne := interleaved(env, q); oneByOne != nil {
			q, streams = oneByOne, true
		}
	}
	op, err := q.Open(ctx, env.Runtime)
	switch {
	case err != nil:
		return nil, err
	case streams:
		return &source{types: op.Fields(), op: op}, nil
	}
	return drain(ctx, env, op)
}

// drain reads op to its end and closes it. The batches are charged to the statement's memory until close. Those for which there is
// no memory to spare go to a file.
func drain(ctx context.Context, env *Env, op executor.Operator) (src *source, err error) {
	src = &source{types: op.Fields(), memory: env.Runtime.Env().Memory}
	if err = errors.Join(src.fill(ctx, op, env.Runtime.Env().Spill), op.Close()); err != nil {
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
	return executor.EachBatch(ctx, op, func(b column.Batch) error { return f(column.Compact(b)) })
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
	var err error
	if s.file != nil {
		err = s.file.Close()
	}
	if s.spilled != nil {
		err = errors.Join(err, s.spilled.Remove())
	}
	s.file, s.spilled = nil, nil
	return err
}

// release gives back the memory of rows that were all read.
func (s *source) release() {
	s.memory.Shrink(s.held)
	s.held, s.batches = 0, nil
}

// next takes the first batch out of a result that was read to its end. It returns io.EOF after the last.
func (s *source) next() (b column.Batch, err error) {
	if b, ok := s.pop(); ok {
		return b, nil
	}
	if s.spilled == nil {
		return b, io.EOF
	}
	if s.file == nil {
		if s.file, err = s.spilled.Open(); err != nil {
			return b, err
		}
	}
	return s.file.Next()
}

// visit calls f with the batches of a result that was read to its end, and keeps them.
func (s *source) visit(f func(column.Batch) error) error {
	for _, b := range s.batches {
		if err := f(b); err != nil {
			return err
		}
	}
	if s.spilled == nil {
		return nil
	}
	file, err := s.spilled.Open()
	if err != nil {
		return err
	}
	for err == nil {
		var b column.Batch
		if b, err = file.Next(); errors.Is(err, io.EOF) {
			return file.Close()
		} else if err == nil {
			err = f(b)
		}
	}
	return errors.Join(err, file.Close())
}

// each hands out the batches, once.
func (s *source) each(ctx context.Context, f func(b rowBatch) error) error {
	give := func(b column.Batch) error { return f(rowBatch{Batch: b, types: s.types, rows: b.Rows}) }
	if s.op != nil {
		return eachBatch(ctx, s.op, func(b column.Batch) error {
			s.rows += int64(b.Rows)
			return give(b)
		})
	}
	for {
		b, err := s.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = ctx.Err()
		}
		if err == nil {
			err = give(b)
		}
		if err != nil {
			return err
		}
	}
}
