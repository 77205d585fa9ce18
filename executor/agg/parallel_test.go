package agg

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A parallel build assigns the same key numbers as a serial one, for sparse and dense keys, with few and with many duplicates.
func TestParallelIndexMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	for _, keys := range []struct {
		name  string
		width uint64 // size of the range that keys are drawn from
		step  int64
	}{
		{"sparse", 1 << 40, 1 << 20}, {"sparse, duplicates", 50_000, 1 << 20},
		{"dense", 4 * parallelMinKeys, 1}, {"dense, duplicates", 10_000, 1},
		{"medium", 40 * parallelMinKeys, 1}, {"medium, duplicates", 50_000, 60},
	} {
		t.Run(keys.name, func(t *testing.T) {
			r, b := rand.New(rand.NewPCG(1, 2)), column.NewBuilder(intType, 0)
			for range parallelMinKeys + 999 {
				b.AppendInt64(int64(r.Uint64N(keys.width)) * keys.step)
			}
			cols := []arrow.Array{b.Array()}
			want, wantFound := buildAndProbe(t, cols, 1)
			ids, found := buildAndProbe(t, cols, 3)
			require.Equal(t, want, ids)
			require.Equal(t, wantFound, found)
		})
	}
}

// buildAndProbe indexes cols. It returns the key numbers, and the result of probing the index with other keys.
func buildAndProbe(t *testing.T, cols []arrow.Array, workers int) ([]uint32, []int32) {
	g, err := NewGrouper([]*tipb.FieldType{intType})
	require.NoError(t, err)
	g.Workers = workers
	ids, err := g.Index(cols, cols[0].Len(), func() error { return nil })
	require.NoError(t, err)
	found := g.Find(cols, cols[0].Len(), nil)
	for i, id := range found {
		require.EqualValues(t, ids[i], id)
		require.Less(t, int(id), g.Len())
	}
	others := column.NewBuilder(intType, 0)
	for i := range int64(10_000) {
		others.AppendInt64(i*7 + 3)
	}
	return ids, g.Find([]arrow.Array{others.Array()}, others.Len(), nil)
}

func TestParallelIndexStopsOnError(t *testing.T) {
	b, stopped := column.NewBuilder(intType, 0), errors.New("stopped")
	for i := range int64(parallelMinKeys) {
		b.AppendInt64(i << 33)
	}
	g, err := NewGrouper([]*tipb.FieldType{intType})
	require.NoError(t, err)
	g.Workers = 4
	_, err = g.Index([]arrow.Array{b.Array()}, parallelMinKeys, func() error { return stopped })
	require.ErrorIs(t, err, stopped)
}
