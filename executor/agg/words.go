package agg

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// encodeWords fills g.words with whole words, and a word of NULL marks a row if there are several columns. A string of more
// than wordStringMax bytes ends it, unless mark is set: then it becomes what no key is.
func (g *Grouper) encodeWords(cols []arrow.Array, rows int, mark bool) (ok bool) {
	stride := 1
	if g.form != formWord {
		stride = len(g.cols) + 1
	}
	g.words = slices.Grow(g.words[:0], rows*stride)[:rows*stride]
	if rows == 0 {
		return true
	}
	for i := stride - 1; stride > 1 && i < len(g.words); i += stride {
		g.words[i] = 0
	}
	for c := range g.cols {
		if g.form == formNames && g.names[c] != nil {
			g.names[c].put(g.words[c:], stride, cols[c])
		} else if !g.cols[c].putWords(g.words[c:], stride, cols[c], mark) {
			return false
		}
		if zeros := g.cols[c].zeros; zeros > 0 && g.named && stride == 1 { // consecutive dates can then be indexed directly
			for i, w := range g.words {
				g.words[i] = bits.RotateLeft64(w, -zeros)
			}
		}
		if valid := column.NullBits(cols[c]); valid != nil && stride > 1 {
			for i := range rows {
				if !column.IsValid(valid, i) {
					g.words[i*stride+c] = 0
					g.words[i*stride+stride-1] |= 1 << c
				}
			}
		}
	}
	return true
}

// putWords writes the column's words to every stride-th place of out.
func (c *keyColumn) putWords(out []uint64, stride int, a arrow.Array, mark bool) (ok bool) {
	switch a := a.(type) {
	case *array.Int64, *array.Uint64:
		if words, _ := IntegersOf(a); stride == 1 {
			copy(out, words)
		} else {
			for i, w := range words {
				out[i*stride] = w
			}
		}
	case *array.Float64:
		for i, v := range a.Float64Values() {
			out[i*stride] = floatWord(v)
		}
	case *array.Binary:
		return c.putStrings(out, stride, a, mark)
	}
	return true
}

// floatWord makes the two zeros equal.
func floatWord(v float64) uint64 { return memcmp.FloatBits(v + 0) }

const (
	wordStringMax = 7
	longString    = ^uint64(0) // its length byte is no length of a short string
)

func (c *keyColumn) putStrings(out []uint64, stride int, a *array.Binary, mark bool) (ok bool) {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	for i := range a.Len() {
		from, to := c.bounds(offsets, data, i)
		switch size := to - from; {
		case size <= wordStringMax:
			out[i*stride] = uint64(size)<<(8*wordStringMax) | shortString(data, from, to)
		case mark || a.IsNull(i):
			out[i*stride] = longString
		default:
			return false
		}
	}
	return true
}

// bounds cuts the i-th string out of data, without the spaces that do not count.
func (c *keyColumn) bounds(offsets []int32, data []byte, i int) (from, to int) {
	from, to = int(offsets[i]), int(offsets[i+1])
	if c.trimmed && from < to && data[to-1] == ' ' {
		to = from + len(value.TrimSpaces(data[from:to]))
	}
	return from, to
}

// shortString is a string of at most 7 bytes as a number, the first byte lowest.
func shortString(data []byte, from, to int) uint64 {
	if from+8 > len(data) {
		return lastString(data[from:to])
	}
	return binary.LittleEndian.Uint64(data[from:]) & (1<<(8*uint(to-from)&63) - 1)
}

// lastString is shortString where there are no 8 bytes to read.
func lastString(s []byte) (w uint64) {
	for k, b := range s {
		w |= uint64(b) << (8 * k)
	}
	return w
}

// fitsLane reports whether a column can share a word, as long as its values are small.
func (c *keyColumn) fitsLane() bool { return c.kind != column.Float64 && c.fitsWord() }

// packWords fills g.words with words that the columns share, in which interned strings have their IDs. A value too large for its
// lane ends it, unless mark is set.
func (g *Grouper) packWords(cols []arrow.Array, rows int, mark bool) (ok bool) {
	stride := wordsOf(g.lanes)
	g.words = slices.Grow(g.words[:0], rows*stride)[:rows*stride]
	parts := g.words
	if stride > 1 {
		g.parts = resize(g.parts, rows*stride)
		parts = g.parts
	}
	clear(parts)
	for c, l := range g.lanes {
		part := parts[l.word*rows:][:rows]
		if g.form == formNames && g.names[c] != nil {
			n := g.names[c]
			n.words = resize(n.words, rows)
			n.put(n.words, 1, cols[c])
			ok = packInts(part, l, n.words, 0, 0, column.NullBits(cols[c]), mark)
		} else {
			ok = g.cols[c].pack(part, l, cols[c], mark)
		}
		if !ok {
			return false
		}
	}
	for word := 0; stride > 1 && word < stride; word++ {
		for i, w := range parts[word*rows:][:rows] {
			g.words[i*stride+word] = w
		}
	}
	return true
}

// pack adds the column to the words of out.
func (c *keyColumn) pack(out []uint64, l lane, a arrow.Array, mark bool) (ok bool) {
	switch a := a.(type) {
	case *array.Int64:
		return packInts(out, l, a.Int64Values(), 1<<(l.width-2), 0, column.NullBits(a), mark)
	case *array.Uint64:
		return packInts(out, l, a.Uint64Values(), 0, c.zeros, column.NullBits(a), mark)
	case *array.Binary:
		return c.packStrings(out, l, a, mark)
	}
	return false
}

func packInts[T int64 | uint64](out []uint64, l lane, vals []T, up uint64, zeros int, valid []byte, mark bool) (ok bool) {
	limit := uint64(1) << (l.width - 1)
	if valid == nil && !mark {
		seen := uint64(0)
		for i, v := range vals[:len(out)] {
			code := bits.RotateLeft64(uint64(v), -zeros) + up
			seen |= code
			out[i] |= code << (l.shift & 63)
		}
		return seen < limit
	}
	for i, v := range vals[:len(out)] {
		code := bits.RotateLeft64(uint64(v), -zeros) + up
		switch {
		case !column.IsValid(valid, i):
			code = limit
		case code >= limit && !mark:
			return false
		case code >= limit:
			code = limit + 1
		}
		out[i] |= code << (l.shift & 63)
	}
	return true
}

func (c *keyColumn) packStrings(out []uint64, l lane, a *array.Binary, mark bool) (ok bool) {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	longest := l.stringMax()
	top := 8 * uint(longest)
	for i := range out {
		var code uint64
		from, to := c.bounds(offsets, data, i)
		switch {
		case a.IsNull(i):
			code = uint64(longest+1) << top
		case to-from <= longest:
			code = uint64(to-from)<<top | shortString(data, from, to)
		case mark:
			code = uint64(longest+2) << top
		default:
			return false
		}
		out[i] |= code << (l.shift & 63)
	}
	return true
}
