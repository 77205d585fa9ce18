package exec

import (
	"context"
	"io"
	"maps"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// conditions are those of a selection with the key lists of its filters, as far as they are known.
func (o *opener) conditions(p *physical.Select) []*scalar.Expr {
	conds := p.Conds[:len(p.Conds):len(p.Conds)]
	for _, f := range p.Filters {
		o.noteVariation()
		if e := o.filters[f]; e != nil {
			conds = append(conds, e)
		}
	}
	if len(conds) == 0 {
		conds = append(conds, scalar.IntConst(1))
	}
	return conds
}

// filterJoinOp gathers one side of a join, hands its keys to the filters, and joins.
type filterJoinOp struct {
	gatheredJoin
	done bool
}

func (f *filterJoinOp) Next(ctx context.Context) (executor.Batch, error) {
	if f.join == nil && !f.done {
		if err := f.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	if f.done {
		return executor.Batch{}, io.EOF
	}
	return f.join.Next(ctx)
}

func (f *filterJoinOp) start(ctx context.Context) error {
	if err := f.openOuter(f.p.Gathered); err != nil {
		return err
	}
	f.yields = true
	all, err := f.gatherBuildSide(ctx, f.p, physical.MaxFilterRows, math.MaxInt64)
	if err == nil {
		err = f.checkpoint(f.p.Gathered)
	}
	if err != nil {
		return err
	}
	if all && f.rows == 0 { // the joins that have filters give nothing then
		f.done = true
		return nil
	}
	sub := f.o.forTree()
	if all {
		f.keys = sub.addKeys(f.p.Filters, f.batches, f.p.Gathered.Basics().Cols)
	}
	other := f.p.Left
	if f.p.Gathered == other {
		other = f.p.Right
	}
	filtered, err := sub.tree(other)
	if err != nil {
		return err
	}
	return f.open(sub, f.p.Gathered, filtered)
}

// addKeys tells filters the keys that were gathered, in columns cols. Others that know of o's filters do not see it. What it returns is
// to be closed after all readers.
func (o *opener) addKeys(filters []*physical.KeyFilter, batches []executor.Batch, cols []*scalar.Column) (made []*executor.Broadcast) {
	lists := make(map[*physical.KeyFilter]*scalar.Expr, len(o.filters)+len(filters))
	maps.Copy(lists, o.filters)
	o.keys = maps.Clone(o.keys)
	for _, f := range filters {
		if e := keyList(f, batches, cols, o.maxListKeys(batches)); e != nil {
			lists[f] = e
		} else if keys := o.broadcastKeys(f, batches, cols); keys != nil {
			if o.keys == nil {
				o.keys = map[*physical.KeyFilter]*executor.Broadcast{}
			}
			o.keys[f] = keys
			made = append(made, keys)
		}
	}
	o.filters = lists
	return made
}

// maxRemoteListKeys bounds an IN list for stores in other processes. Each region's request would carry and compile it, whereas a
// broadcast goes to each store once.
const maxRemoteListKeys = 512

// maxListKeys returns how many keys from batches a runtime filter may have as an IN list.
func (o *opener) maxListKeys(batches []executor.Batch) int {
	most, rows := expr.Threshold(o.env.Expr, physical.MaxFilterKeys, 3), 0
	for _, b := range batches {
		rows += b.Len()
	}
	if min(rows, most) > maxRemoteListKeys && physical.ExchangeStores(o.plan.Vars) > 0 {
		return maxRemoteListKeys
	}
	return most
}

// keyList is column IN (the keys of the gathered rows); nil if they are too many.
func keyList(f *physical.KeyFilter, batches []executor.Batch, cols []*scalar.Column, maxKeys int) *scalar.Expr {
	place := scalar.OffsetsOf(cols)[f.Key.Col]
	keys, err := agg.NewGrouper([]*tipb.FieldType{f.Key.Type})
	if err != nil {
		return nil
	}
	var ids []uint32
	for _, b := range batches {
		if b.Cols = b.Cols[place : place+1]; b.Sel != nil {
			b = column.Compact(b)
		}
		if ids = keys.Group(b.Cols, b.Rows, ids); keys.Len() > maxKeys+1 { // one may be NULL
			return nil
		}
	}
	args, values := []*scalar.Expr{scalar.Ref(f.Column)}, keys.Keys(0, keys.Len())[0]
	for i := range values.Len() {
		if !values.IsNull(i) {
			args = append(args, scalar.Const(datum.FromColumn(values, i, f.Key.Type), f.Key.Type))
		}
	}
	switch n := len(args) - 1; {
	case n == 0:
		return scalar.IntConst(0)
	case n > maxKeys:
		return nil
	}
	return &scalar.Expr{Kind: scalar.KindFunc, Name: "in", Sig: scalar.InSigs[scalar.EvalOf(f.Key.Type)], Args: args, Type: scalar.BoolType()}
}
