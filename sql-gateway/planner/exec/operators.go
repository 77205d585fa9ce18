package exec

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// skipOp drops rows at the beginning and stops after a count.
type skipOp struct {
	executor.Operator
	skip, left uint64
	passed     uint64 // rows that were dropped or returned
	sel        []int32
}

func (s *skipOp) Next(ctx context.Context) (executor.Batch, error) {
	for s.left > 0 {
		b, err := s.Operator.Next(ctx)
		if err != nil {
			return b, err
		}
		n := uint64(b.Len())
		if n <= s.skip {
			s.skip, s.passed = s.skip-n, s.passed+n
			continue
		}
		from := s.skip
		to := from + min(n-from, s.left) // left may be near the greatest number there is
		s.skip, s.left, s.passed = 0, s.left-(to-from), s.passed+to
		if from == 0 && to == n {
			return b, nil
		}
		s.sel = s.sel[:0]
		for i := from; i < to; i++ {
			s.sel = append(s.sel, int32(b.Row(int(i))))
		}
		b.Sel = s.sel
		return b, nil
	}
	return executor.Batch{}, io.EOF
}

// countOp is a skipOp that reads its input to the end and counts its rows.
type countOp struct {
	skipOp
	count *rowCounter
}

// rowCounter counts the rows that pass.
type rowCounter struct {
	executor.Operator
	rows uint64
}

func (c *rowCounter) Next(ctx context.Context) (executor.Batch, error) {
	b, err := c.Operator.Next(ctx)
	if err == nil {
		c.rows += uint64(b.Len())
	}
	return b, err
}

func (o *opener) countAll(p *physical.Limit) (executor.Operator, error) {
	op, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	count := &rowCounter{Operator: op}
	o.query.found = &count.rows
	return &countOp{skipOp{Operator: count, skip: p.Offset, left: p.Count}, count}, nil
}

func (c *countOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := c.skipOp.Next(ctx)
	if !errors.Is(err, io.EOF) {
		return b, err
	}
	for err = nil; err == nil; {
		_, err = c.count.Next(ctx)
	}
	return executor.Batch{}, err
}

func (o *opener) single(p *physical.Single) (executor.Operator, error) {
	op, err := o.open(p.Child)
	switch {
	case err != nil:
		return nil, err
	case p.Count != nil:
		return &singlesOp{Operator: op, count: slices.Index(p.Cols, p.Count)}, nil
	}
	return &singleOp{Operator: op}, nil
}

// singlesOp passes groups of one row each, as a column of them tells; one of more is error 1242.
type singlesOp struct {
	executor.Operator
	count int
}

func (s *singlesOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := s.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	counts := b.Cols[s.count].(*array.Int64)
	for i := range b.Len() {
		if counts.Value(b.Row(i)) > 1 {
			return executor.Batch{}, sqlerr.New(mysql.ErrSubqueryNo1Row)
		}
	}
	return b, nil
}

// singleOp passes the only row of its input; a second one is error 1242. No row becomes a row of NULLs.
type singleOp struct {
	executor.Operator
	done bool
}

func (s *singleOp) Next(ctx context.Context) (executor.Batch, error) {
	if s.done {
		return executor.Batch{}, io.EOF
	}
	s.done = true
	b, err := s.Operator.Next(ctx)
	if errors.Is(err, io.EOF) {
		return nullRow(s.Fields()), nil
	}
	if err != nil {
		return b, err
	}
	first := column.Compact(b)
	if first.Rows == 1 {
		_, err = s.Operator.Next(ctx)
		if errors.Is(err, io.EOF) {
			return first, nil
		}
		if err != nil {
			return executor.Batch{}, err
		}
	}
	return executor.Batch{}, sqlerr.New(mysql.ErrSubqueryNo1Row)
}

func nullRow(fields []*tipb.FieldType) executor.Batch {
	b := executor.Batch{Rows: 1, Cols: make([]arrow.Array, len(fields))}
	for i, ft := range fields {
		cb := column.NewBuilder(ft, 1)
		cb.AppendNull()
		b.Cols[i] = cb.Detach()
	}
	return b
}

// PickOp gives some columns of its input.
type PickOp struct {
	executor.Operator
	Offsets []int
	Types   []*tipb.FieldType
	cols    []arrow.Array
}

func (p *PickOp) Fields() []*tipb.FieldType { return p.Types }

// AcceptMorsels is called by executor.AcceptMorsels.
func (p *PickOp) AcceptMorsels() { executor.AcceptMorsels(p.Operator) }

// Lasting implements executor.Lasting.
func (p *PickOp) Lasting() bool { return executor.IsLasting(p.Operator) }

func (p *PickOp) Next(ctx context.Context) (executor.Batch, error) {
	b, err := p.Operator.Next(ctx)
	if m := executor.AsMorsels(err); m != nil {
		m.Then(func(_ *executor.Worker, in executor.Operator) (executor.Operator, error) {
			return &PickOp{Operator: in, Offsets: p.Offsets, Types: p.Types}, nil
		})
	}
	if err != nil {
		return b, err
	}
	cols := p.cols[:0]
	for _, off := range p.Offsets {
		cols = append(cols, b.Cols[off])
	}
	if b.Cols, p.cols = cols, cols; p.Lasting() {
		p.cols = nil
	}
	return b, nil
}
