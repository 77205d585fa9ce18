package dml

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// Slices that are longer than the room of a small block come from larger blocks, and keep their bytes.
func TestArenaGrowsForLongSlices(t *testing.T) {
	const count = 1000
	for _, size := range []int{100, 700} {
		text, kept := bytes.Repeat([]byte("0123456789"), count+size), make([][]byte, count)
		allocations := testing.AllocsPerRun(1, func() {
			var a arena
			for i := range kept {
				kept[i] = a.keep(append(a.buffer(), text[i:][:size]...))
			}
		})
		require.Less(t, allocations, float64(count/20), size)
		for i, b := range kept {
			require.Equal(t, text[i:][:size], b)
		}
	}
}
