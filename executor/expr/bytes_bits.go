package expr

import (
	"math/bits"

	"github.com/scree-db/scree/codec/value"
)

// bytewiseRow applies a bitwise operator to two binary strings, which must have the same length.
func bytewiseRow(symbol string, op func(a, b byte) byte) rowFn {
	return func(f *frame, i int) error {
		a, b := f.a[0].str(i), f.a[1].str(i)
		if len(a) != len(b) {
			return value.Errorf(value.CodeBitwiseSize,
				"Binary operands of bitwise operators must be of equal length: %d and %d bytes for operator %s", len(a), len(b), symbol)
		}
		for k := range a {
			f.out.data = append(f.out.data, op(a[k], b[k]))
		}
		f.out.end(i)
		return nil
	}
}

func bitNegBytesRow(f *frame, i int) error {
	for _, c := range f.a[0].str(i) {
		f.out.data = append(f.out.data, ^c)
	}
	f.out.end(i)
	return nil
}

// shiftBytesRow shifts the bits of a binary string without changing its length.
func shiftBytesRow(left bool) rowFn {
	return func(f *frame, i int) error {
		s := f.a[0].str(i)
		n := f.a[1].uint(i)
		whole, part := int(min(n/8, uint64(len(s)))), n%8
		at := func(k int) uint {
			if k < 0 || k >= len(s) {
				return 0
			}
			return uint(s[k])
		}
		for k := range s {
			if left {
				f.out.data = append(f.out.data, byte(at(k+whole)<<part|at(k+whole+1)>>(8-part)))
			} else {
				f.out.data = append(f.out.data, byte(at(k-whole)>>part|at(k-whole-1)<<(8-part)))
			}
		}
		f.out.end(i)
		return nil
	}
}

func bitCountBytesRow(f *frame, i int) error {
	n := 0
	for _, c := range f.a[0].str(i) {
		n += bits.OnesCount8(c)
	}
	return f.setInt(i, n)
}
