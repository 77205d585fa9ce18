package exec

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A runtime filter with too many keys for an IN list becomes a semi join in the pushed plan, directly above the selection that
// would hold the list. The stores receive the keys like the build side of a broadcast join, once for all regions.
//
//	Select[x IN (keys), p](Scan)  =>  SemiJoin[x = key](Select[p](Scan), Receiver(keys))

// broadcastKeys collects the keys of filter f from lasting batches, whose columns are cols. It returns nil if memory is short.
func (o *opener) broadcastKeys(f *physical.KeyFilter, batches []executor.Batch, cols []*scalar.Column) *executor.Broadcast {
	place := scalar.OffsetsOf(cols)[f.Key.Col]
	keys := make([]executor.Batch, len(batches))
	for i, b := range batches {
		if keys[i] = (executor.Batch{Rows: b.Rows, Sel: b.Sel, Cols: []arrow.Array{b.Cols[place]}}); b.Sel != nil {
			keys[i] = column.Compact(keys[i])
		}
	}
	rows, err := executor.NewBroadcast([]*tipb.FieldType{f.Key.Type}, keys, o.env.Memory)
	if err != nil || !rows.Reserve() {
		rows.Close()
		return nil
	}
	return rows
}

// broadcastFilters returns the runtime filters in a pushed plan that have broadcast keys, in the order of appendFilterJoins.
func (o *opener) broadcastFilters(plan physical.Node) []*physical.KeyFilter {
	for p := plan; len(p.Inputs()) > 0; p = p.Inputs()[0] {
		s, ok := p.(*physical.Select)
		if !ok {
			continue
		}
		var given []*physical.KeyFilter
		for _, f := range s.Filters {
			if o.keys[f] != nil {
				given = append(given, f)
			}
		}
		if len(given) > 0 { // only one selection has filters, directly above the scan
			return given
		}
	}
	return nil
}

// executorsPerFilterJoin is the number of executors that appendFilterJoins adds for one filter.
const executorsPerFilterJoin = 2

// appendFilterJoins appends a receiver and a semi join to list for each filter of p that has broadcast keys. list must end with the
// executor of p.
func (o *opener) appendFilterJoins(list []*tipb.Executor, p *physical.Select) ([]*tipb.Executor, error) {
	for _, f := range p.Filters {
		if o.keys[f] == nil {
			continue
		}
		left, err := o.exprs([]*scalar.Expr{scalar.Ref(f.Column)}, p.Child.Basics().Cols)
		if err != nil {
			return nil, err
		}
		right, err := o.exprs([]*scalar.Expr{f.Key}, []*scalar.Column{f.Key.Col})
		if err != nil {
			return nil, err
		}
		receiver, join := o.executor(nil, tipb.ExecType_TypeExchangeReceiver), o.executor(nil, tipb.ExecType_TypeJoin)
		receiver.ExchangeReceiver = &tipb.ExchangeReceiver{FieldTypes: []*tipb.FieldType{f.Key.Type}}
		join.Join = &tipb.Join{JoinType: tipb.JoinType_TypeSemiJoin, InnerIdx: 1, LeftJoinKeys: left, RightJoinKeys: right}
		parent := uint32(len(list) + 1)
		list[len(list)-1].ParentIdx = &parent
		list = append(list, receiver, join)
	}
	return list, nil
}
