package agg

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

// Sketch estimates the number of distinct hashes. It is exact up to a limit, and has a relative error of about 1/sqrt(limit)
// beyond.
//
// It stores the hashes themselves. When there are too many, it keeps only those with one more trailing zero bit, which halves the
// sample. The choice depends only on the hash, so the sketches of two parts merge into the sketch of the whole. (Wegman's adaptive
// sampling; P. Flajolet, "On adaptive sampling", Computing 34, 1990. TiDB's FM sketches are the same.)
//
// The set uses open addressing, with a power-of-two size and a load factor of at most 3/4. 0 marks a free slot, so a hash of 0 is
// stored as 1<<63. The zero value is an empty sketch with the limit SketchMax.
type Sketch struct {
	slots []uint64
	n     int
	max   int32 // the limit; 0 means SketchMax
	level uint8 // every stored hash has at least this many trailing zero bits
}

// SketchMax is the default limit on the number of hashes in a sketch.
const SketchMax = 8192

// NewSketch returns a sketch that stores at most limit hashes. 0 means SketchMax.
func NewSketch(limit int) *Sketch { return &Sketch{max: int32(limit)} }

// Estimate returns the estimated number of distinct hashes: the sample size times 2^level.
func (s *Sketch) Estimate() int64 {
	if s.n > math.MaxInt64>>s.level {
		return math.MaxInt64
	}
	return int64(s.n) << s.level
}

// Add adds a hash, and returns the number of bytes by which the sketch has grown.
func (s *Sketch) Add(h uint64) (grown int64) {
	if h == 0 {
		h = 1 << 63
	}
	if bits.TrailingZeros64(h) < int(s.level) {
		return 0
	}
	if 4*(s.n+1) > 3*len(s.slots) {
		grown = s.rehash(max(8, 2*len(s.slots)))
	}
	slot := s.slotOf(h)
	if *slot == h {
		return grown
	}
	*slot = h
	if s.n++; s.n > s.limit() {
		grown += s.raise(s.level + 1)
	}
	return grown
}

// slotOf returns the slot that holds h, or the free slot where it belongs. There must be a free slot.
func (s *Sketch) slotOf(h uint64) *uint64 {
	mask := uint64(len(s.slots) - 1)
	for i := h >> 32 & mask; ; i = (i + 1) & mask { // index by the high bits: the level forces the low ones to zero
		if slot := &s.slots[i]; *slot == 0 || *slot == h {
			return slot
		}
	}
}

// raise increases the sampling level to level, and further until the sample is within the limit.
func (s *Sketch) raise(level uint8) (grown int64) {
	if level <= s.level {
		return 0
	}
	s.level = level
	if grown = s.rehash(len(s.slots)); s.n > s.limit() {
		return grown + s.raise(level+1)
	}
	return grown
}

// rehash moves the hashes that the current level retains into a table of size slots.
func (s *Sketch) rehash(size int) (grown int64) {
	old := s.slots
	s.slots, s.n = make([]uint64, size), 0
	for _, h := range old {
		if h != 0 && bits.TrailingZeros64(h) >= int(s.level) {
			*s.slotOf(h) = h
			s.n++
		}
	}
	return int64(8 * (len(s.slots) - len(old)))
}

func (s *Sketch) limit() int { return int(cmp.Or(s.max, SketchMax)) }

// Hashes returns the stored hashes in ascending order.
func (s *Sketch) Hashes() []uint64 {
	out := make([]uint64, 0, s.n)
	for _, h := range s.slots {
		if h != 0 {
			out = append(out, h)
		}
	}
	slices.Sort(out)
	return out
}

// Proto returns the sketch in the format of analyze responses.
func (s *Sketch) Proto() *tipb.FMSketch {
	return &tipb.FMSketch{Mask: 1<<s.level - 1, Hashset: s.Hashes()}
}

// Merge adds the hashes of another sketch.
func (s *Sketch) Merge(other *tipb.FMSketch) {
	s.raise(uint8(min(bits.Len64(other.GetMask()), 63)))
	for _, h := range other.GetHashset() {
		s.Add(h)
	}
}

// Union estimates the sizes of the union and of the intersection of two sketches. It compares them at the sampling level of the
// merged sketch.
func Union(a, b *Sketch) (either, both int64) {
	all := NewSketch(a.limit())
	all.Merge(a.Proto())
	all.Merge(b.Proto())
	for _, h := range a.Hashes() {
		if bits.TrailingZeros64(h) >= int(all.level) && b.has(h) {
			both++
		}
	}
	return all.Estimate(), both << all.level
}

func (s *Sketch) has(h uint64) bool { return s.n > 0 && *s.slotOf(h) == h }
