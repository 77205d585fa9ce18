package agg

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

var (
	integerKey = &tipb.FieldType{Tp: column.TypeLongLong}
	binaryKey  = &tipb.FieldType{Tp: column.TypeVarchar, Collate: -63}
)

// A long string changes the key form. The existing groups, whose integers need all 64 bits, keep their numbers.
func TestPromotionKeepsWideIntegers(t *testing.T) {
	g, err := NewGrouper([]*tipb.FieldType{binaryKey, integerKey})
	require.NoError(t, err)
	g.NameStrings()
	group := func(n int64, s string) uint32 {
		ints, texts := column.NewBuilder(integerKey, 1), column.NewBuilder(binaryKey, 1)
		ints.AppendInt64(n)
		texts.AppendBytes([]byte(s))
		return g.Group([]arrow.Array{texts.Array(), ints.Array()}, 1, nil)[0]
	}
	const long = "more than seven bytes"
	got := []uint32{group(1<<60, "a"), group(1<<61, "a"), group(1, long), group(2, "a"), group(1, long), group(1<<61, "a")}
	require.Equal(t, []uint32{0, 1, 2, 3, 2, 1}, got)
}

// Packed keys number groups as serialized keys do, in whichever order small and large values arrive.
func TestPackedKeysMatchSerializedKeys(t *testing.T) {
	keyTypes := []*tipb.FieldType{
		integerKey, binaryKey, {Tp: column.TypeLongLong, Flag: column.FlagUnsigned}, {Tp: column.TypeDouble},
		{Tp: column.TypeVarchar, Collate: -46}, {Tp: column.TypeVarchar, Collate: -45},
	}
	serialized := &expr.Context{Flags: optimization.Set{}.With(optimization.PackedKeys).Flags}
	rapid.Check(t, func(rt *rapid.T) {
		types := rapid.SliceOfN(rapid.SampledFrom(keyTypes), 1, maxPackedColumns+1).Draw(rt, "types")
		packed, err := NewGrouper(types)
		require.NoError(rt, err)
		if rapid.Bool().Draw(rt, "numbered strings") {
			packed.NameStrings()
		}
		reference, err := NewGrouperFor(types, serialized)
		require.NoError(rt, err)
		var batches [][]arrow.Array
		for range rapid.IntRange(2, 8).Draw(rt, "batches") {
			batches = append(batches, drawKeyBatch(rt, types))
		}
		for _, cols := range append(batches, batches...) {
			rows := cols[0].Len()
			require.Equal(rt, reference.Group(cols, rows, nil), packed.Group(cols, rows, nil))
		}
	})
}

// drawKeyBatch draws a few rows. The values of a column have about the same size.
func drawKeyBatch(t *rapid.T, types []*tipb.FieldType) (cols []arrow.Array) {
	rows := rapid.IntRange(1, 4).Draw(t, "rows")
	for _, ft := range types {
		b, size := column.NewBuilder(ft, rows), rapid.IntRange(0, 9).Draw(t, "size")
		for range rows {
			switch n := rapid.IntRange(-2, 2).Draw(t, "value"); {
			case n == 2:
				b.AppendNull()
			case b.Kind == column.Int64:
				b.AppendInt64(int64(n) << (7 * size))
			case b.Kind == column.Uint64:
				b.AppendUint64(uint64(n+2) << (7 * size))
			case b.Kind == column.Float64:
				b.AppendFloat64(float64(n) * float64(size))
			default:
				b.AppendBytes([]byte(strings.Repeat("x", size) + []string{"", " ", "a", "A"}[n+2]))
			}
		}
		cols = append(cols, b.Array())
	}
	return cols
}
