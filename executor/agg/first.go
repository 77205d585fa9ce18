package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// First is FIRST: the value of a group's first row, NULL or not.
type First struct {
	in, out *tipb.FieldType
	values  *column.Builder // in order of arrival
	at      []int32         // 1 + the group's position in values; 0: no row yet
	fresh   []int32
}

func (f *First) Resize(groups int) { f.at = grow(f.at, groups) }
func (f *First) Bytes() int64      { return f.values.Bytes() + int64(4*cap(f.at)) }

func (f *First) Update(groups []uint32, args []arrow.Array) error {
	return f.take(groups, args[0], nil)
}

// Merge is MergeAmong for the only FIRST of an aggregation.
func (f *First) Merge(groups []uint32, state []arrow.Array) error {
	return f.MergeAmong(groups, state[0], state[:1])
}

// MergeAmong merges values. all has the states of every FIRST of the aggregation, which thus take their values from the same row.
// They pass over a part in which all are NULL, because it may have no rows.
func (f *First) MergeAmong(groups []uint32, values arrow.Array, all []arrow.Array) error {
	return f.take(groups, values, all)
}

func (f *First) take(groups []uint32, values arrow.Array, states []arrow.Array) error {
	f.fresh = f.fresh[:0]
	for i, g := range groups {
		if f.at[g] == 0 && (states == nil || slices.ContainsFunc(states, func(a arrow.Array) bool { return a.IsValid(i) })) {
			f.fresh = append(f.fresh, int32(i))
			f.at[g] = int32(f.values.Len() + len(f.fresh))
		}
	}
	if len(f.fresh) > 0 {
		f.values.AppendRows(values, f.fresh)
	}
	return nil
}

func (f *First) Partial(from, to int) ([]arrow.Array, error) { return oneColumn(f.Final(from, to)) }

func (f *First) Final(from, to int) (arrow.Array, error) {
	rows := make([]int32, 0, to-from)
	for _, at := range f.at[from:to] {
		rows = append(rows, at-1)
	}
	return retype(column.Gather(f.values.Array(), rows), f.in, f.out)
}
