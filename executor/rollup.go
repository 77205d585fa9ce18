package executor

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

// rollup computes GROUP BY ... WITH ROLLUP as a cascade: each level is aggregated from the previous one, so it costs only as much
// as that level has groups. It replaces expand, which copies every input row to every level.
//
//	Agg(Expand[(a, b), (a), ()](x))  =>  Agg(x, then y = Agg[a](x), then Agg[](y))
//
// Precondition: the input rows are partial aggregates, and the keys of each level are a subset of those of the previous level.
type rollup struct {
	*expand
	steps []*rollupStep // steps[i] computes level i+1 from level i
	level int           // the level being emitted
}

// rollupStep aggregates the rows of one level, which are pushed into it batch by batch.
type rollupStep struct {
	groups Operator
	rows   pushInput
}

// NewRollup returns a cascading rollup operator. d describes the levels. steps has one aggregation fewer than there are levels:
// each merges the partial aggregates of one level into those of the next, and must keep the column layout of in.
func NewRollup(d *tipb.Expand2, steps []*tipb.Aggregation, in Operator, env *Env) (Operator, error) {
	op, err := newExpand(&tipb.Executor{Expand2: d}, []Operator{in}, env)
	if err != nil {
		return nil, err
	}
	r := &rollup{expand: op.(*expand)}
	if len(steps) != len(r.levels)-1 {
		return nil, &UnsupportedError{What: "Rollup without exactly one step between adjacent levels"}
	}
	inner := *env
	inner.Stats = nil
	for _, d := range steps {
		s := &rollupStep{rows: pushInput{fields: in.Fields()}}
		if s.groups, err = newAggregation(&tipb.Executor{Aggregation: d}, []Operator{&s.rows}, &inner); err != nil {
			return nil, errors.Join(err, r.closeSteps())
		}
		r.steps = append(r.steps, s)
		if !slices.EqualFunc(s.groups.Fields(), in.Fields(), sameForm) {
			return nil, errors.Join(&UnsupportedError{What: "Rollup step that changes the column types"}, r.closeSteps())
		}
	}
	return r, nil
}

// AcceptMorsels overrides that of expand: each step must see all rows of its level.
func (*rollup) AcceptMorsels() {}

func (r *rollup) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := r.source().Next(ctx)
		switch {
		case errors.Is(err, io.EOF) && r.level < len(r.steps):
			r.steps[r.level].rows.ended = true
			r.level++
			continue
		case err != nil:
			return Batch{}, err
		}
		if r.level < len(r.steps) {
			if err := r.steps[r.level].feed(ctx, b); err != nil {
				return Batch{}, err
			}
		}
		return project(r.levels[r.level], b, r.cols)
	}
}

// source returns the operator that produces the current level.
func (r *rollup) source() Operator {
	if r.level == 0 {
		return r.in
	}
	return r.steps[r.level-1].groups
}

func (r *rollup) Close() error { return errors.Join(r.closeSteps(), r.expand.Close()) }

func (r *rollup) closeSteps() error {
	return releaseAll(r.steps, func(s *rollupStep) error { return s.groups.Close() })
}

// feed pushes b into the aggregation, which must consume it without producing output.
func (s *rollupStep) feed(ctx context.Context, b Batch) error {
	s.rows.batch = &b
	if _, err := s.groups.Next(ctx); !errors.Is(err, errInputPending) {
		if err == nil {
			err = errors.New("executor: rollup step produced output before the end of its input")
		}
		return err
	}
	return nil
}

// pushInput is an input whose batches are supplied one at a time. Between them it returns errInputPending.
type pushInput struct {
	fields []*tipb.FieldType
	batch  *Batch
	ended  bool
}

// errInputPending means that no batch is available now, but more may follow.
var errInputPending = errors.New("executor: input is pending")

func (f *pushInput) Fields() []*tipb.FieldType { return f.fields }
func (f *pushInput) Close() error              { return nil }

func (f *pushInput) Next(context.Context) (Batch, error) {
	switch b := f.batch; {
	case b != nil:
		f.batch = nil
		return *b, nil
	case f.ended:
		return Batch{}, io.EOF
	}
	return Batch{}, errInputPending
}
