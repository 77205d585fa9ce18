package agg

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A grouper that interns strings forms the same groups as one that does not, for any sequence of plain, dictionary-encoded and
// picked columns.
func TestInternedStringsPreserveGroups(t *testing.T) {
	folded := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 100, Collate: -45}
	padded := &tipb.FieldType{Tp: column.TypeVarchar, Flen: 100, Collate: -46}
	number := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 2))
		text := []*tipb.FieldType{folded, padded}[rng.IntN(2)]
		types := []*tipb.FieldType{text, number, text, number, number, text}[:1+rng.IntN(6)]
		plain, err := NewGrouper(types)
		require.NoError(t, err)
		interning, err := NewGrouper(types)
		require.NoError(t, err)
		interning.NameStrings()
		sources := []arrow.Array{
			randomStrings(rng, text, 1), randomStrings(rng, text, 30), randomStrings(rng, text, 500), randomStrings(rng, text, 5000),
		}
		for batch := range uint32(8) {
			large := batch * rng.Uint32N(8)
			rows := 1 + rng.IntN(300)
			flat, inputs := make([]arrow.Array, len(types)), make([]arrow.Array, len(types))
			for c, ft := range types {
				if ft == number {
					b := column.NewBuilder(ft, rows)
					for range rows {
						b.AppendInt64(rng.Int64N(3) << (large * rng.Uint32N(2)))
					}
					flat[c] = b.Array()
					inputs[c] = flat[c]
					continue
				}
				of, picks := sources[rng.IntN(len(sources))], make([]int32, rows)
				for i := range picks {
					picks[i] = int32(rng.IntN(of.Len()+1)) - 1
				}
				p := (&column.Picker{Rows: picks, Generation: 1}).Pick(of)
				flat[c] = column.Plain(p, nil, nil)
				inputs[c] = p
				switch {
				case rng.IntN(3) == 0 || seed%3 == 0:
					inputs[c] = flat[c]
				case rng.IntN(2) == 0:
					inputs[c] = dictionaryEncode(flat[c].(*array.Binary))
				}
				require.True(t, !column.IsEncoded(inputs[c]) || interning.Numbers(inputs[c]))
			}
			require.Equal(t, plain.Group(flat, rows, nil), interning.Group(inputs, rows, nil), seed)
		}
		require.Equal(t, plain.Len(), interning.Len())
		for c, want := range plain.Keys(0, plain.Len()) {
			require.Equal(t, want.String(), interning.Keys(0, interning.Len())[c].String(), seed)
		}
	}
}

func randomStrings(rng *rand.Rand, ft *tipb.FieldType, rows int) arrow.Array {
	b := column.NewBuilder(ft, rows)
	for range rows {
		if rng.IntN(10) == 0 {
			b.AppendNull()
		} else {
			text := fmt.Appendf(nil, "%cord %d of some length", "wW"[rng.IntN(2)], rng.IntN(40))
			b.AppendBytes(text[:1+rng.IntN(len(text))])
		}
	}
	return b.Array()
}

// dictionaryEncode returns a as a dictionary-encoded column, or unchanged if it has too many distinct values.
func dictionaryEncode(a *array.Binary) arrow.Array {
	var codes, lengths, slots []byte
	entries, size := map[string]int{}, 0
	for i := range a.Len() {
		s := a.ValueString(i)
		code, known := entries[s]
		if !known {
			if code = len(lengths); code == column.EntriesMax {
				return a
			}
			slot := append([]byte(s), make([]byte, column.SlotBytes-len(s))...)
			entries[s], lengths, slots = code, append(lengths, byte(len(s))), append(slots, slot...)
		}
		codes, size = append(codes, byte(code)), size+len(s)
	}
	return column.NewCoded(codes, lengths, slots, size, column.NullBits(a), a.NullN())
}
