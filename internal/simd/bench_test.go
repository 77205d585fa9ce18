package simd

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// Each benchmark processes one batch. Run them again with GODEBUG=cpu.avx2=off for the scalar implementations.

func randomValues[T Integer](limit int) []T {
	r, values := rand.New(rand.NewPCG(uint64(limit), 1)), make([]T, maxRows)
	for i := range values {
		values[i] = T(r.IntN(limit))
	}
	return values
}

// benchmarkSelection runs a kernel on all rows and on selections of decreasing density.
func benchmarkSelection(b *testing.B, name string, kernel func(dst, sel []int32) []int32) {
	dst := make([]int32, maxRows)
	for _, percent := range []uint8{100, 50, 35, 15, 8} {
		var sel []int32
		if percent < 100 {
			sel = SelectRange(make([]int32, maxRows), randomValues[uint8](100), nil, 0, percent-1, false)
		}
		b.Run(fmt.Sprintf("%s/%d%%", name, percent), func(b *testing.B) {
			for b.Loop() {
				kernel(dst, sel)
			}
		})
	}
}

func benchmarkRange[T Integer](b *testing.B, name string) {
	values := randomValues[T](200)
	benchmarkSelection(b, name, func(dst, sel []int32) []int32 { return SelectRange(dst, values, sel, 20, 50, false) })
}

func BenchmarkSelect(b *testing.B) {
	benchmarkRange[uint8](b, "Range8")
	benchmarkRange[uint16](b, "Range16")
	benchmarkRange[uint32](b, "Range32")
	benchmarkRange[int64](b, "Range64")

	x, y := randomValues[uint16](2000), randomValues[uint16](2001)
	benchmarkSelection(b, "Difference", func(dst, sel []int32) []int32 { return SelectDifference(dst, x, y, sel, 1, 1<<30, false) })

	codes, codeSet := randomValues[uint8](7), new(CodeSet)
	codeSet.Add(3)
	benchmarkSelection(b, "Codes", func(dst, sel []int32) []int32 { return SelectCodes(dst, codes, sel, codeSet) })

	set := Members{Bits: make([]uint64, 1<<12), Span: 1<<18 - 1}
	scattered, ascending := randomValues[uint32](1<<18), make([]uint16, maxRows)
	for i := range maxRows {
		set.Bits[i], ascending[i] = 1<<(i%61)|1<<(i%59), uint16(i)
	}
	benchmarkSelection(b, "Members", func(dst, sel []int32) []int32 { return SelectMembers(dst, scattered, sel, set, 0, 0, false) })
	benchmarkSelection(b, "MembersAscending", func(dst, sel []int32) []int32 {
		return SelectMembers(dst, ascending, sel, set, 0, 0, false)
	})
}

func BenchmarkNumbers(b *testing.B) {
	u8, u16, u32 := randomValues[uint8](200), randomValues[uint16](2000), randomValues[uint32](1<<20)
	x, y, z := randomValues[int64](1<<20), randomValues[int64](100), make([]int64, maxRows)
	wide, offsets := make([]uint64, maxRows), make([]int32, maxRows)
	rows := SelectRange(make([]int32, maxRows), u8, nil, 0, 100, false)
	for _, c := range []struct {
		name string
		run  func()
	}{
		{"SetBits", func() { SelectSetBits(offsets, u8, rows) }},
		{"Widen8To32", func() { Widen(offsets, u8, 5, 0) }},
		{"Widen8To64", func() { Widen(wide, u8, 5, 1) }},
		{"Widen16To64", func() { Widen(wide, u16, 5, 1) }},
		{"Widen32To64", func() { Widen(wide, u32, 5, 1) }},
		{"Sum8", func() { Sum(u8) }},
		{"Sum16", func() { Sum(u16) }},
		{"Sum32", func() { Sum(u32) }},
		{"SumHalves", func() { SumHalves(x) }},
		{"Add", func() { Add(z, x, y) }},
		{"Subtract", func() { Subtract(z, x, y) }},
		{"Multiply", func() { Multiply(z, x, y) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				c.run()
			}
		})
	}
}

func BenchmarkHash(b *testing.B) {
	words := make([]uint64, maxRows)
	for b.Loop() {
		Hash(words, words)
	}
}
