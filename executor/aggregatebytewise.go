package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// This file lets a partial aggregation with many groups compare text by its bytes (part of optimization.PartialAggregationBypass).
//
//	FinalAgg[k](PartialAgg[k](x))  =>  FinalAgg[k](PartialAgg[BINARY k](x))
//
// Equal bytes are equal in every collation, and the final aggregation merges the spellings of a group. It thus applies the
// collation once for each partial group, instead of once for each row.

// A table changes to bytes while it has between bytewiseGroupsMin and bytewiseGroupsMax groups, which are inserted again.
const (
	bytewiseGroupsMin = 2 << 10
	bytewiseGroupsMax = 64 << 10
)

func isCollated(ft *tipb.FieldType) bool {
	return column.KindOf(ft) == column.Bytes && ft.Tp != column.TypeJSON && !value.IsBytewise(ft.Collate)
}

// bytewiseKeys returns the types of the keys without their collations.
func (p *groupPlan) bytewiseKeys() []*tipb.FieldType {
	types := slices.Clone(p.keys())
	for i, ft := range types {
		if isCollated(ft) {
			types[i] = &tipb.FieldType{Tp: ft.Tp, Flag: ft.Flag, Flen: ft.Flen}
		}
	}
	return types
}

// considerBytes changes the table to bytes if it has many groups, and keys has collated strings that are not encoded.
func (t *groupTable) considerBytes(keys []arrow.Array) error {
	if t.bytewise || t.count < expr.Threshold(t.plan.env.Expr, bytewiseGroupsMin, 4) || t.count > bytewiseGroupsMax ||
		!t.plan.hasSimpleStates() {
		return nil
	}
	for i, ft := range t.plan.keys() {
		if _, plain := keys[i].(*array.Binary); plain && isCollated(ft) {
			return t.compareBytes()
		}
	}
	return nil
}

// compareBytes replaces the grouper. The groups keep their numbers, because their keys also differ in their bytes.
func (t *groupTable) compareBytes() error {
	g, err := agg.NewGrouperFor(t.plan.bytewiseKeys(), t.plan.env.Expr)
	if err != nil {
		return err
	}
	if g.NameStrings(); t.count > 0 {
		g.Group(t.grouper.Keys(0, t.count), t.count, nil)
	}
	t.grouper, t.bytewise = g, true
	return nil
}

// bytewise returns the plan whose tables all compare bytes.
func (p *groupPlan) bytewise() *groupPlan {
	q := *p
	q.types = slices.Clone(p.types)
	copy(q.keys(), p.bytewiseKeys())
	return &q
}
