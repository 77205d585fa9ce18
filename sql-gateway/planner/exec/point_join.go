package exec

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// pointJoinOp is an index join of one outer row with the record that its key names. The key enforces all join
// conditions, so the rows are concatenated without a hash table.
type pointJoinOp struct {
	executor.Operator // the inner side
	of                *lookupJoinOp
	done              bool
}

// keyEnforcesJoin reports whether each row that the look-ups of p find satisfies all its conditions.
func keyEnforcesJoin(p *physical.Join) bool {
	outer, inner := p.LeftKeys, p.RightKeys
	if p.Outer() == p.Right {
		outer, inner = inner, outer
	}
	for i, key := range inner {
		looksUp := func(part access.Part) bool {
			return part.Col == key.Col && part.Outer != nil && part.Outer.Col == outer[i].Col
		}
		if !key.IsCol() || !outer[i].IsCol() || !plainKey(key.Type) || !slices.ContainsFunc(p.Lookup.Path.Parts, looksUp) {
			return false
		}
	}
	return len(p.Other) == 0
}

// Next returns a batch that stays valid.
func (j *pointJoinOp) Next(ctx context.Context) (executor.Batch, error) {
	if j.done {
		return executor.Batch{}, io.EOF
	}
	j.done = true
	inner, err := j.innerRow(ctx)
	if err != nil {
		return executor.Batch{}, err
	}
	j.of.o.env.Memory.Shrink(j.of.held) // the reader accounts for the row from here on
	j.of.held = 0
	left, right := j.of.single, inner
	if j.of.p.Outer() == j.of.p.Right {
		left, right = right, left
	}
	return executor.Batch{Cols: slices.Concat(left, right), Rows: 1}, nil
}

func (j *pointJoinOp) innerRow(ctx context.Context) ([]arrow.Array, error) {
	b, err := j.Operator.Next(ctx)
	if errors.Is(err, io.EOF) && j.of.p.Kind == logical.JoinLeft {
		nulls := newRowSink(j.Operator.Fields())
		nulls.padTo(1)
		return nulls.batch().Cols, nil
	}
	if err != nil {
		return nil, err
	}
	return column.Compact(b).Cols, nil
}

func (j *pointJoinOp) Fields() []*tipb.FieldType { return j.of.fields }
func (j *pointJoinOp) Close() error              { return errors.Join(j.Operator.Close(), j.of.outer.Close()) }

// plainKey reports whether values of a type are equal exactly if their encoded keys are. YEAR is no such type: 24 equals 2024.
func plainKey(ft *tipb.FieldType) bool {
	switch scalar.EvalOf(ft) {
	case scalar.EvalInt:
		return ft.Tp != column.TypeYear && ft.Tp != column.TypeBit
	case scalar.EvalString:
		return !scalar.IsEnumSet(ft)
	}
	return false
}
