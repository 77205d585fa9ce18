package agg

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Late-materialized string keys yield the same groups and key values as copied strings, also if one batch has copies.
func TestPickedKeysMatchCopiedKeys(t *testing.T) {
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
				p := (&column.Picker{Rows: picks[c/3], Lasting: true, Generation: 1}).Pick(tables[c/3][c])
				flat[c], inputs[c] = column.Plain(p, nil, nil), p
				if batch == copied {
					inputs[c] = flat[c]
				}
			}
			require.Equal(t, plain.Group(flat, rows, nil), picked.Group(inputs, rows, nil), seed)
		}
		require.Equal(t, plain.Len(), picked.Len())
		for c, want := range plain.Keys(0, plain.Len()) {
			require.Equal(t, want.String(), picked.Keys(0, picked.Len())[c].String(), seed)
		}
	}
}

// Source rows that share a value of one column are in one group only if their other columns are equal too.
func TestPickedKeysCompareAllColumns(t *testing.T) {
	const size = 1000
	text := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 100, Collate: -46}
	rng, other, lead := rand.New(rand.NewPCG(1, 2)), column.NewBuilder(text, 0), column.NewBuilder(text, 0)
	for i := range size {
		other.AppendBytes([]byte{byte('a' + rng.IntN(2))})
		lead.AppendBytes(fmt.Append(nil, i%300))
	}
	source, types := []arrow.Array{other.Array(), lead.Array()}, []*tipb.FieldType{text, text}
	plain, err := NewGrouper(types)
	require.NoError(t, err)
	picked, err := NewGrouper(types)
	require.NoError(t, err)
	picked.NameStrings()
	for batch := range 10 {
		picker := &column.Picker{Lasting: true, Generation: 1}
		for range 200 {
			picker.Rows = append(picker.Rows, int32(rng.IntN(min(100+300*batch, size))-1))
		}
		inputs := []arrow.Array{picker.Pick(source[0]), picker.Pick(source[1])}
		flat := []arrow.Array{column.Plain(inputs[0], nil, nil), column.Plain(inputs[1], nil, nil)}
		require.Equal(t, plain.Group(flat, 200, nil), picked.Group(inputs, 200, nil), batch)
	}
}
