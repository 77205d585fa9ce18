package dml

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
)

// The slices of a slab are zero and do not overlap, also after an append, beyond its size, and after a reset.
func TestSlabHandsOutSeparateZeroSlices(t *testing.T) {
	s := newSlab[int](4)
	for range 2 {
		first, second, beyond := s.alloc(1), s.alloc(2), s.alloc(2)
		require.Equal(t, [][]int{{0}, {0, 0}, {0, 0}}, [][]int{first, second, beyond})
		first[0], second[1], beyond[0] = 1, 2, 3
		require.Equal(t, [][]int{{1, 4}, {0, 2}, {3, 0}}, [][]int{append(first, 4), second, beyond})
		s.reset()
	}
}

// A released workspace has nothing left in any slab, and its target no longer uses it.
func TestReleaseEmptiesWorkspace(t *testing.T) {
	w := workspaces.New().(*workspace)
	tg := &target{env: &Env{}, work: w, enc: &w.encoder, largestRecord: arenaMost + 1} // which keeps it out of the pool
	row := w.datums.alloc(1)
	row[0] = datum.NewInt64(1)
	_, _, _, _ = w.rows.alloc(1), w.entries.alloc(1), w.encoded.alloc(1), w.matched.alloc(1)
	_, _, _ = w.changes.alloc(1), w.assignments.alloc(1), w.flags.alloc(1)
	slabLengths := func() (lengths []int) {
		for field, value := range reflect.ValueOf(w).Elem().Fields() {
			if field.Name != "encoder" {
				lengths = append(lengths, value.Field(0).Len())
			}
		}
		return lengths
	}
	require.NotContains(t, slabLengths(), 0, "the test has to use every slab")
	tg.done()
	require.NotContains(t, slabLengths(), 1)
	require.True(t, row[0].IsNull())
	require.Same(t, noWorkspace, tg.work)
	require.Nil(t, tg.enc)
}
