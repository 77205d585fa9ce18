package agg

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Late-materialized string keys yield the same groups and key values as copied strings, also if one batch has copies.
func TestLateKeysMatchCopiedKeys(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	folded := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 100, Collate: -45}
	padded := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 100, Collate: -46}
	number := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 3))
		types := []*tipb.FieldType{folded, padded, number, folded, number, padded}[:1+rng.IntN(6)]
		tables := [2][]arrow.Array{}
		for k := range tables {
			size := 1 + rng.IntN(5000)
			for _, ft := range types {
				tables[k] = append(tables[k], randomStrings(rng, ft, size))
			}
		}
		plain, err := NewGrouper(types)
		require.NoError(t, err)
		picked, err := NewGrouper(types)
		require.NoError(t, err)
		picked.NameStrings()
		batches := 1 + rng.IntN(12)
		copied := rng.IntN(2 * batches) // the batch with copied strings; none if it is beyond the last
		for batch := range batches {
			rows := 1 + rng.IntN(4000)
			var picks [2][]int32
			for k := range picks {
				for range rows {
					picks[k] = append(picks[k], int32(rng.IntN(tables[k][0].Len()+1))-1)
				}
			}
			flat, inputs := make([]arrow.Array, len(types)), make([]arrow.Array, len(types))
			for c, ft := range types {
				if ft == number {
					b := column.NewBuilder(ft, rows)
					for range rows {
						b.AppendInt64(rng.Int64N(int64(1 + 5*batch)))
					}
					flat[c] = b.Array()
					inputs[c] = flat[c]
					continue
				}
				p := (&column.Picker{Rows: picks[c/3], Lasting: true}).Pick(tables[c/3][c])
				flat[c], inputs[c] = column.Plain(p, nil, nil), p
				if batch == copied {
					inputs[c] = flat[c]
				}
			}
			require.Equal(t, plain.Group(flat, rows, nil), picked.Group(inputs, rows, nil), seed)
		}
		require.Equal(t, picked.picks != nil, copied >= batches, seed)
		require.Equal(t, plain.Len(), picked.Len())
		for c, want := range plain.Keys(0, plain.Len()) {
			require.Equal(t, want.String(), picked.Keys(0, picked.Len())[c].String(), seed)
		}
	}
}
