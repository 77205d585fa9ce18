package agg

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// lane is the bit field of one column in a packed key: width bits, starting at bit shift. Key packing combines several columns into
// one 64-bit integer. It requires integers or short, bytewise-compared strings whose values fit their lanes.
//
// A string has its length above its bytes. A signed integer is biased by a quarter of the lane's range, so that small negative
// values fit. Both encodings reserve one code for NULL, and one for a value that does not fit, which equals no key.
//
// A key with interned strings may span several integers; word is the index of the one that holds the lane.
type lane struct {
	shift, width uint
	word         int
}

// wordsOf returns the number of integers in a key with these lanes.
func wordsOf(lanes []lane) int { return lanes[len(lanes)-1].word + 1 }

// lanesOf divides 64 bits evenly among n columns.
func lanesOf(n int) []lane {
	return packLanes(make([]uint, n))
}

// zeroBits returns the number of low bits that are zero in the values of a temporal type. A lane holds a value rotated right by
// that number, so a DATE needs 21 bits instead of 62. The rotation loses nothing: a value with other low bits just does not fit.
func zeroBits(ft *tipb.FieldType) int {
	switch {
	case ft.Tp == column.TypeDate || ft.Tp == column.TypeNewDate:
		return value.DayBits
	case (ft.Tp == column.TypeDatetime || ft.Tp == column.TypeTimestamp) && ft.Decimal <= 0:
		return value.SecondBits
	}
	return 0
}

// lengthBits is the width of a string's length field.
const lengthBits = 4

// stringMax returns the length in bytes of the longest string that fits.
func (l lane) stringMax() int { return min((int(l.width)-lengthBits)/8, wordStringMax) }

// minInternedWidth is the minimum lane width for string IDs. It leaves room for more strings, because each change of the lanes
// reinserts all keys.
const minInternedWidth = 20

// fitLanes lays out the lanes again, by the widths that the existing keys and those of cols need. It returns nil if they do not
// fit.
func (g *Grouper) fitLanes(cols []arrow.Array) []lane {
	widths := make([]uint, len(g.cols))
	for i := range widths {
		if g.form == formNames && g.names[i] != nil {
			widths[i] = max(uint(bits.Len(uint(g.names[i].count)))+2, minInternedWidth)
		} else {
			widths[i] = max(g.cols[i].laneWidth(cols[i]), g.cols[i].laneWidth(g.keys[i].Array()))
		}
	}
	lanes := packLanes(widths)
	if lanes == nil || wordsOf(lanes) > 1 && g.form != formNames {
		return nil
	}
	return lanes
}

// packLanes fills one integer after another with lanes of at least the given widths. The lanes of an integer share its spare bits.
// It returns nil if a lane is wider than an integer.
func packLanes(widths []uint) (lanes []lane) {
	for word := 0; len(widths) > 0; word++ {
		n, spare := 0, uint(64)
		for ; n < len(widths) && widths[n] <= spare; n++ {
			spare -= widths[n]
		}
		if n == 0 {
			return nil
		}
		shift := uint(0)
		for _, width := range widths[:n] {
			width += spare / uint(n)
			lanes, shift = append(lanes, lane{shift: shift, width: width, word: word}), shift+width
		}
		widths = widths[n:]
	}
	return lanes
}

// laneWidth returns the lane width that all values of a column need. A result above 64 means that they cannot be packed.
func (c *keyColumn) laneWidth(a arrow.Array) uint {
	valid := column.NullBits(a)
	switch a := a.(type) {
	case *array.Int64:
		all := uint64(0)
		for i, v := range a.Int64Values() {
			if column.IsValid(valid, i) {
				all |= uint64(v ^ v>>63)
			}
		}
		return uint(bits.Len64(all)) + 2
	case *array.Uint64:
		all := uint64(1)
		for i, v := range a.Uint64Values() {
			if column.IsValid(valid, i) {
				all |= bits.RotateLeft64(v, -c.zeros)
			}
		}
		return uint(bits.Len64(all)) + 1
	case *array.Binary:
		offsets, data, longest := a.ValueOffsets(), a.ValueBytes(), 0
		for i := range a.Len() {
			if column.IsValid(valid, i) {
				from, to := c.bounds(offsets, data, i)
				longest = max(longest, to-from)
			}
		}
		return uint(min(8*longest+lengthBits, 65))
	}
	return 65
}
