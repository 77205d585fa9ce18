package spatial

import (
	"encoding/binary"
	"math"

	"github.com/peterstace/simplefeatures/geom"
)

const (
	sridLen   = 4
	headerLen = 5 // of a shape in WKB: byte order and kind
	countLen  = 4
	pointLen  = 16

	// maxDepth bounds the nesting of collections.
	maxDepth = 32
	// maxPoints bounds the points and members of a shape that is decoded. Larger ones can only be stored and indexed.
	maxPoints = 1 << 21
)

// Value is a well-formed geometry: its coordinates are finite, its lines have two points and its rings four, and only collections
// are empty. It need not be valid in the sense of OGC. It aliases the bytes that it was parsed from.
type Value struct {
	data      []byte
	bounds    Box  // of the coordinates
	points    int  // including members
	members   int  // the shapes and rings
	dimension int  // the highest of the types of its parts
	still     bool // a line or ring has equal points only
	function  Function
	budget    *Budget
	cache     *cache // nil unless Cached has returned the value
}

// cache holds what has been computed from a value.
type cache struct {
	shape, boundary *geom.Geometry
	geodesicBounds  *Box
	valid           bool
}

// Parse checks the stored form of a value, without allocating.
func Parse(data []byte) (_ Value, ok bool) {
	if len(data) < sridLen {
		return Value{}, false
	}
	s := scanner{rest: data[sridLen:], bounds: emptyBox}
	if !s.shape(Any, 0) || len(s.rest) > 0 || s.sawBigEndian {
		return Value{}, false
	}
	return s.value(data, ""), true
}

// Parse is Parse for an argument of f. The methods of the value report their errors for f.
func (f Function) Parse(data []byte) (Value, error) {
	v, ok := Parse(data)
	if v.function = f; !ok {
		return Value{}, f.errInvalid()
	}
	return v, nil
}

// Cached returns v for repeated use by one goroutine. It decodes its shape only once.
func (v Value) Cached() Value {
	v.cache = new(cache)
	return v
}

// Bytes returns the stored form.
func (v Value) Bytes() []byte { return v.data }

// SRID returns the ID of the spatial reference system.
func (v Value) SRID() uint32 { return binary.LittleEndian.Uint32(v.data) }

// Kind returns the type of the shape.
func (v Value) Kind() Kind { return Kind(binary.LittleEndian.Uint32(v.data[sridLen+1:])) }

// IsEmpty reports whether v is a collection without any point.
func (v Value) IsEmpty() bool { return v.bounds.MinX > v.bounds.MaxX }

// shape decodes v for the library.
func (v Value) shape() (geom.Geometry, error) {
	switch {
	case v.cache != nil && v.cache.shape != nil:
		return *v.cache.shape, nil
	case v.points > maxPoints:
		return geom.Geometry{}, v.function.errTooLarge()
	case v.Kind() == Point:
		return geom.XY{X: v.bounds.MinX, Y: v.bounds.MinY}.AsPoint().AsGeometry(), nil
	}
	if err := v.budget.reserve(decodedBytes(v.points, v.members)); err != nil {
		return geom.Geometry{}, err
	}
	g, err := geom.UnmarshalWKB(v.data[sridLen:], geom.NoValidate{})
	if err != nil {
		return g, v.function.errInvalid()
	}
	if v.cache != nil {
		v.cache.shape = new(g)
	}
	return g, nil
}

// encode returns the stored form of a shape of the library, which writes WKB in the byte order of the machine.
func encode(srid uint32, g geom.Geometry) []byte {
	return g.AppendWKB(binary.LittleEndian.AppendUint32(nil, srid))
}

// construct checks the stored form of a new value. Unlike a column, it requires closed rings, as MySQL does.
func (f Function) construct(data []byte) (Value, error) {
	s := scanner{rest: data[sridLen:], bounds: emptyBox}
	if !s.shape(Any, 0) || s.sawOpenRing {
		return Value{}, f.errInvalid()
	}
	return s.value(data, f), nil
}

// scanner checks WKB. Its time is linear in the input, whatever the counts in it say.
type scanner struct {
	rest      []byte
	bigEndian bool // of the current shape
	bounds    Box
	points    int
	members   int
	dimension int

	sawBigEndian, sawOpenRing, sawStill bool
}

// value returns the Value of the stored form whose shape s has scanned.
func (s *scanner) value(data []byte, f Function) Value {
	return Value{
		data: data, bounds: s.bounds, points: s.points, members: s.members, dimension: s.dimension, still: s.sawStill, function: f,
	}
}

// shape skips a shape, and reports whether it is well-formed and of the wanted kind.
func (s *scanner) shape(want Kind, depth int) bool {
	if len(s.rest) < headerLen || s.rest[0] > 1 || depth > maxDepth {
		return false
	}
	s.bigEndian, s.rest = s.rest[0] == 0, s.rest[1:]
	s.sawBigEndian = s.sawBigEndian || s.bigEndian
	kind := Kind(s.uint32())
	s.members++
	switch {
	case kind == Any || kind > Collection || !want.Includes(kind):
		return false
	case kind == Point:
		_, ok := s.point()
		return ok
	case kind == LineString:
		return s.line(false)
	case len(s.rest) < countLen:
		return false
	}
	n := s.uint32()
	for range n {
		if kind == Polygon && !s.line(true) || kind != Polygon && !s.shape(kind.member(), depth+1) {
			return false
		}
	}
	s.points++
	return n > 0 || kind == Collection
}

func (s *scanner) line(isRing bool) bool {
	if len(s.rest) < countLen {
		return false
	}
	n := s.uint32()
	if s.dimension = max(s.dimension, 1); isRing {
		s.members, s.dimension = s.members+1, 2
	}
	var first, last geom.XY
	still := true
	for i := range n {
		var ok bool
		if last, ok = s.point(); !ok {
			return false
		}
		if i == 0 {
			first = last
		}
		still = still && last == first
	}
	s.sawStill = s.sawStill || still
	s.sawOpenRing = s.sawOpenRing || isRing && first != last
	return n >= 4 || n >= 2 && !isRing
}

func (s *scanner) point() (p geom.XY, ok bool) {
	if len(s.rest) < pointLen {
		return p, false
	}
	p = geom.XY{X: s.float64(), Y: s.float64()}
	s.bounds.include(p)
	s.points++
	return p, isFinite(p.X) && isFinite(p.Y)
}

func (s *scanner) uint32() uint32 {
	b := s.rest
	if s.rest = b[4:]; s.bigEndian {
		return binary.BigEndian.Uint32(b)
	}
	return binary.LittleEndian.Uint32(b)
}

func (s *scanner) float64() float64 {
	b := s.rest
	if s.rest = b[8:]; s.bigEndian {
		return math.Float64frombits(binary.BigEndian.Uint64(b))
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b))
}

func isFinite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }
