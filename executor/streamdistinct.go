package executor

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

// streamDistinct returns each group with the batch that has its first row. It keeps all groups in memory.
type streamDistinct struct {
	in    Operator
	eval  *evaluator
	table *groupTable
	// outputs are the offsets of the output columns among those of eval.
	outputs []int
	known   uint32 // the number of groups so far
	account
}

// NewStreamDistinct aggregates an input in any order, of which the consumer needs few groups. All functions must be FIRST, so that
// a group is complete with its first row. It reads no batch beyond the one that begins the group that is asked for.
func NewStreamDistinct(a *tipb.Aggregation, in Operator, env *Env) (Operator, error) {
	eval, plan, err := compileGroups(a, in, env)
	if err != nil {
		return nil, err
	}
	s := &streamDistinct{in: in, eval: eval, account: newAccount(env)}
	for _, fn := range plan.funcs {
		if fn.f.Tp != tipb.ExprType_First || fn.partial || fn.merge {
			return nil, &UnsupportedError{What: "aggregate " + fn.f.Tp.String() + " in a streaming DISTINCT"}
		}
		s.outputs = append(s.outputs, fn.args[0])
	}
	s.outputs = slices.Concat(s.outputs, plan.keyColumns())
	s.table, err = plan.newTable()
	return s, err
}

func (s *streamDistinct) Fields() []*tipb.FieldType { return s.table.plan.fields }

func (s *streamDistinct) Close() error {
	s.account.close()
	return s.in.Close()
}

func (s *streamDistinct) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := s.in.Next(ctx)
		if err != nil {
			return Batch{}, err
		}
		if b.Len() == 0 {
			continue
		}
		cols, err := s.eval.dense(b, false)
		if err != nil {
			return Batch{}, err
		}
		var firsts []int32
		for row, group := range s.table.number(cols, b.Len()) {
			if group == s.known { // groups are numbered in the order of their first rows
				firsts, s.known = append(firsts, int32(row)), s.known+1
			}
		}
		if err := s.set(s.table.bytes()); err != nil {
			return Batch{}, err
		}
		if len(firsts) > 0 {
			return batchOfRows(elementsAt(cols, s.outputs), firsts), nil
		}
	}
}
