package columnar

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage"
)

// Zone bounds the values of a column in a block. Its strings have at most 16 bytes.
type Zone = column.Zone

// Bound is a value of a Zone.
type Bound = column.Bound

// zone is the form in which zones are kept.
type zone struct {
	nulls    int32
	bounded  bool
	open     bool // there is no upper bound
	min, max zoneBound
}

// zoneBound is a string of up to zoneBytes bytes, or the bits of a number, little-endian.
type zoneBound struct {
	bytes  [zoneBytes]byte
	length uint8
}

const zoneBytes = 16

func (z *zone) bound(low, high uint64) {
	z.bounded = true
	binary.LittleEndian.PutUint64(z.min.bytes[:], low)
	binary.LittleEndian.PutUint64(z.max.bytes[:], high)
}

func (z *zone) boundFloats(values []float64, valid []byte) {
	low, high, any := math.Inf(1), math.Inf(-1), false
	for i, v := range values {
		if column.IsValid(valid, i) {
			low, high, any = min(low, v), max(high, v), true
		}
	}
	if any && low <= high { // not NaN
		z.bound(math.Float64bits(low), math.Float64bits(high))
	}
}

func (z *zone) boundStrings(a *array.Binary, valid []byte) {
	var low, high []byte
	for i := range a.Len() {
		if !column.IsValid(valid, i) {
			continue
		}
		v := a.Value(i)
		if !z.bounded || bytes.Compare(v, low) < 0 {
			low = v
		}
		if !z.bounded || bytes.Compare(v, high) > 0 {
			high = v
		}
		z.bounded = true
	}
	z.min.set(low)
	z.open = !z.max.setAbove(high)
}

func (b *zoneBound) set(v []byte) { b.length = uint8(copy(b.bytes[:], v)) }

// setAbove is set, rounded up where v is cut. It fails where nothing so short is above v.
func (b *zoneBound) setAbove(v []byte) bool {
	b.set(v)
	if len(v) <= zoneBytes {
		return true
	}
	for b.length > 0 {
		last := &b.bytes[b.length-1]
		if *last < math.MaxUint8 {
			*last++
			return true
		}
		b.length--
	}
	return false
}

// zoneOf computes the zone of a plain column of kind k.
func zoneOf(k column.Kind, a arrow.Array) Zone {
	z, valid := zone{nulls: int32(a.NullN())}, column.NullBits(a)
	switch a := a.(type) {
	case *array.Int64:
		if low, high, ok := bounds(a.Int64Values(), valid); ok {
			z.bound(uint64(low), uint64(high))
		}
	case *array.Uint64:
		if low, high, ok := bounds(a.Uint64Values(), valid); ok {
			z.bound(low, high)
		}
	case *array.Float64:
		z.boundFloats(a.Float64Values(), valid)
	case *array.Binary:
		z.boundStrings(a, valid)
	}
	out := z.public(k)
	out.Rows = a.Len()
	return out
}

// unionZone returns the zone of the rows of both zones.
func unionZone(z, other Zone) Zone {
	out := Zone{Kind: z.Kind, Rows: z.Rows + other.Rows, Nulls: z.Nulls + other.Nulls}
	if z.Nulls == z.Rows {
		z = other
	} else if other.Nulls == other.Rows {
		other = z
	}
	if out.Bounded = z.Bounded && other.Bounded; !out.Bounded {
		return out
	}
	a, b := &z.Min, &other.Min
	out.Min = Bound{Int64: min(a.Int64, b.Int64), Uint64: min(a.Uint64, b.Uint64), Float64: min(a.Float64, b.Float64)}
	out.Min.Bytes = storage.MinKey(a.Bytes, b.Bytes)
	a, b = &z.Max, &other.Max
	out.Max = Bound{Int64: max(a.Int64, b.Int64), Uint64: max(a.Uint64, b.Uint64), Float64: max(a.Float64, b.Float64)}
	if a.Bytes != nil && b.Bytes != nil {
		out.Max.Bytes = storage.MaxKey(a.Bytes, b.Bytes)
	}
	return out
}

// public is the zone of a column of kind k.
func (z *zone) public(k column.Kind) Zone {
	out := Zone{Kind: k, Nulls: int(z.nulls), Bounded: z.bounded}
	if !z.bounded {
		return out
	}
	out.Min, out.Max = z.min.public(k), z.max.public(k)
	if z.open {
		out.Max.Bytes = nil
	}
	return out
}

func (b *zoneBound) public(k column.Kind) (out Bound) {
	bits := binary.LittleEndian.Uint64(b.bytes[:])
	switch k {
	case column.Int64, column.Decimal64:
		out.Int64 = int64(bits)
	case column.Uint64:
		out.Uint64 = bits
	case column.Float64:
		out.Float64 = math.Float64frombits(bits)
	case column.Bytes:
		out.Bytes = b.bytes[:b.length:b.length]
	}
	return out
}
