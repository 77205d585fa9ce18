package expr

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/scree-db/scree/codec/column"
)

// This file computes with the coefficients of a batch of decimals as a dense list of words, whatever the width of their type.

// noWord marks a row that needs the general code.
const noWord = math.MinInt64

// gatherWords returns the coefficient of each of the rows, in the memory of words.
func (v *vec) gatherWords(rows rowset, words []int64) []int64 {
	words = slices.Grow(words[:0], rows.len())[:rows.len()]
	switch mask := v.mask; v.kind {
	case column.Decimal64:
		from := v.i64
		for k := range words {
			words[k] = from[rows.at(k)&mask]
		}
	case column.Decimal128:
		from := v.d128
		for k := range words {
			x := from[rows.at(k)&mask]
			words[k] = wordIf(int64(x.LowBits()), small(x))
		}
	default:
		for k := range words {
			words[k] = wordIf(v.word(rows.at(k)))
		}
	}
	return words
}

func wordIf(x int64, ok bool) int64 {
	if !ok {
		return noWord
	}
	return x
}

// scatterWords is setWord for each of the rows.
func (v *vec) scatterWords(rows rowset, words []int64) {
	switch v.kind {
	case column.Decimal64, column.Int64:
		to := v.i64
		for k, x := range words {
			to[rows.at(k)] = x
		}
	case column.Decimal128:
		to := v.d128
		for k, x := range words {
			to[rows.at(k)] = decimal128.New(x>>63, uint64(x))
		}
	default:
		for k, x := range words {
			v.setWord(rows.at(k), x)
		}
	}
}

func (r *rounding) roundAll(words []int64) {
	for k, x := range words {
		z, ok := r.round(x)
		words[k] = wordIf(z, ok && x != noWord)
	}
}

// ofShort returns the quotients in the memory of zs, with noWord for those from 2^62 and for divisors above 2^48.
//
// An integer division takes 90 cycles on many processors, so it divides in floating point. The relative error is below 2^-50. The
// remainder of the estimate therefore fits in a word, and corrects it.
func (q quotient) ofShort(xs, ys, zs []int64) []int64 {
	ys, zs = ys[:len(xs)], slices.Grow(zs[:0], len(xs))[:len(xs)]
	factor, scale, rounds := int64(q.factor), float64(q.factor), b2i(!q.cut)
	for k, x := range xs {
		y := ys[k]
		a, d, sign := max(x, -x), max(y, -y), (x^y)>>63
		estimate := float64(a) * scale / float64(d)
		if a < 0 || uint64(d-1) >= 1<<48 || estimate >= 1<<62 {
			zs[k] = noWord
			continue
		}
		z := int64(estimate)
		if z >= 1<<49 { // the error may exceed 1
			z += int64(math.Floor(float64(a*factor-z*d) / float64(d)))
		}
		rest := a*factor - z*d // in [-d, 2d), although the products may wrap around
		z += rest>>63 - (d-1-rest)>>63
		z += b2i(2*(a*factor-z*d) >= d) & rounds
		zs[k] = (z ^ sign) - sign
	}
	return zs
}
