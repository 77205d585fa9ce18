//go:build unix

package simd

import (
	"math"
	"math/rand/v2"
	"os"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// generator makes the inputs of one test case. Its slices lie next to inaccessible pages, so an access outside them faults.
type generator struct {
	*rand.Rand
	regions [][]byte // each between two guard pages
	used    int
}

const longestInput = 3*maxRows + 77

// forEachLength calls check several times for each short length and for lengths around the multiples of maxRows.
func forEachLength(t *testing.T, check func(g *generator, n int)) {
	g, page := &generator{Rand: rand.New(rand.NewPCG(1, 2))}, os.Getpagesize()
	size := (8*longestInput/page + 2) * page
	for range 6 {
		mapped, err := unix.Mmap(-1, 0, size+2*page, unix.PROT_NONE, unix.MAP_ANON|unix.MAP_PRIVATE)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, unix.Munmap(mapped)) })
		require.NoError(t, unix.Mprotect(mapped[page:page+size], unix.PROT_READ|unix.PROT_WRITE))
		g.regions = append(g.regions, mapped[page:page+size])
	}
	run := func(n, times int) {
		for range times {
			g.used = 0
			check(g, n)
		}
	}
	for n := range 330 {
		run(n, 12)
	}
	for _, n := range []int{1000, maxRows - 64, maxRows - 1, maxRows, maxRows + 1, 2 * maxRows, longestInput} {
		run(n, 60)
	}
}

// allocate returns n values of unspecified content that start or end at a guard page, or have a random alignment.
func allocate[T any](g *generator, n int) []T {
	region, size := g.regions[g.used], int(unsafe.Sizeof(*new(T)))
	g.used++
	all := unsafe.Slice((*T)(unsafe.Pointer(&region[0])), len(region)/size)
	start := oneOf(g, 0, g.IntN(64), len(all)-n, len(all)-n)
	return all[start : start+n : start+n]
}

func place[T any](g *generator, values []T) []T {
	return append(allocate[T](g, len(values))[:0], values...)
}

func oneOf[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// edge returns a random number, or one near a power of two or its negation.
func (g *generator) edge() uint64 {
	near := uint64(1)<<oneOf(g, 0, 7, 8, 15, 16, 31, 32, 63, g.IntN(64)) + uint64(g.IntN(5)-2)
	return oneOf(g, near, -near, g.Uint64())
}

// column returns n values: edge cases, a constant, ascending values, or values in a small range around center.
func column[T Integer](g *generator, n int, center uint64) []T {
	values, shape, spread := allocate[T](g, n), g.IntN(5), uint64(2)<<g.IntN(14)
	for i := range values {
		switch shape {
		case 0:
			values[i] = T(g.edge())
		case 1:
			values[i] = T(center)
		case 2:
			values[i] = T(center + uint64(i)*spread/256 - 9)
		default:
			values[i] = T(center + g.Uint64N(spread) - spread/2)
		}
	}
	return values
}

// selection returns nil or some of n rows. They are usually ascending.
func (g *generator) selection(n int) []int32 {
	if g.IntN(3) == 0 {
		return nil
	}
	rows, share := []int32{}, math.Pow(oneOf(g, 1, g.Float64(), g.Float64()), 2)
	for i := range int32(n) {
		if g.Float64() < share {
			rows = append(rows, i)
		}
	}
	if g.IntN(8) == 0 {
		g.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	}
	return place(g, rows)
}
