package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// partitionLimit passes the first rows of each partition. The input has the rows of a partition side by side, so no more is
// kept than the last partition's key.
type partitionLimit struct {
	Operator
	exprs  []expr.Expr
	limit  uint64
	cols   []arrow.Array // the keys of the selected rows
	dense  *compactor
	edges  edges
	passed uint64 // rows of the last partition
	sel    []int32
}

func newPartitionLimit(items []*tipb.ByItem, limit uint64, in Operator, env *Env) (Operator, error) {
	r, err := newSortReader(items, in, env)
	if err != nil {
		return nil, err
	}
	p := &partitionLimit{Operator: in, exprs: r.exprs, limit: limit, cols: r.keys, dense: newCompactor(typesOf(r.exprs))}
	for i, spec := range r.specs {
		p.edges.partition = append(p.edges.partition, windowKey{spec, i})
	}
	return p, nil
}

func (p *partitionLimit) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := p.Operator.Next(ctx)
		if err != nil {
			return Batch{}, err
		}
		if err := p.choose(b); err != nil {
			return Batch{}, err
		}
		if len(p.sel) > 0 {
			b.Sel = p.sel
			return b, nil
		}
	}
}

// choose fills sel.
func (p *partitionLimit) choose(b Batch) error {
	if err := evalAll(p.exprs, b, p.cols); err != nil {
		return err
	}
	p.dense.compact(p.cols, b.Sel)
	p.edges.add(Batch{Cols: p.cols, Rows: b.Len()}, 0)
	p.sel, p.edges.parts = p.sel[:0], p.edges.parts[:0]
	for i, changed := range p.edges.changed {
		if changed != 0 {
			p.passed = 0
		}
		if p.passed < p.limit {
			p.sel = append(p.sel, int32(b.Row(i)))
			p.passed++
		}
	}
	return nil
}

// newPartitionTopN gives the first rows of each partition in its order: a sort by partition and order, and a limit.
func newPartitionTopN(t *tipb.TopN, in Operator, env *Env) (Operator, error) {
	s, err := NewRanked(slices.Concat(t.PartitionBy, t.OrderBy), len(t.PartitionBy), t.Limit, false, in, env)
	if err != nil {
		return nil, err
	}
	return newPartitionLimit(t.PartitionBy, t.Limit, s, env)
}
