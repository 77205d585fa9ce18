package columnar

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
)

// Buffer is reusable memory for one column of successive blocks. The zero value is ready for use.
type Buffer struct {
	// Buffer is for decoding the column that Block.Column returns.
	column.Buffer

	// array is the patched column that was returned last.
	block   *Block
	column  int
	array   arrow.Array
	partial bool // only selected rows have their values

	raw     readBuffer
	base    column.Buffer
	words   []uint64 // values, numbers or codes
	valid   []byte
	ends    []int32
	data    []byte // strings, or the slots of a dictionary
	lengths []byte

	gatherer *Gatherer
}

// fixed returns n bytes that are aligned for any value.
func (b *Buffer) fixed(n int) []byte {
	b.words = slices.Grow(b.words[:0], padded(n)/8)[:padded(n)/8]
	return arrow.Uint64Traits.CastToBytes(b.words)[:n]
}

// splicer applies a patch to one column. The result keeps the encoding of the base block if the added values fit it.
type splicer struct {
	*patch
	kind   column.Kind
	values arrow.Array // of the delta; nil if no rows are added
	buf    *Buffer

	addedValid []byte // validity of values
	valid      []byte // of the result
	nulls      int
}

// splice returns the patched column. base is nil if the patch copies no rows. If sel is not nil, the values of other rows may be
// unspecified, in which case buf.partial is set.
func (p *patch) splice(kind column.Kind, base, values arrow.Array, sel []int32, buf *Buffer) arrow.Array {
	s := splicer{patch: p, kind: kind, values: values, buf: buf}
	buf.partial = false
	s.spliceValidity(base)
	switch base := base.(type) {
	case *column.Packed:
		if a, ok := s.splicePacked(base); ok {
			return a
		}
	case *column.Coded:
		if a, ok := s.spliceCoded(base); ok {
			return a
		}
	}
	if base != nil {
		base = column.Plain(base, &buf.base, nil)
	}
	switch {
	case kind != column.Bytes:
		return s.spliceFixed(base)
	case sel != nil && len(sel)*sparseStrings < int(p.rows):
		buf.partial = true
		return s.spliceSelected(base, sel)
	}
	return s.spliceStrings(base)
}

func (s *splicer) spliceValidity(base arrow.Array) {
	var baseValid []byte
	if base != nil {
		baseValid = column.NullBits(base)
	}
	if len(s.added) > 0 {
		s.addedValid = column.NullBits(s.values)
	}
	if baseValid == nil && s.addedValid == nil {
		return
	}
	n := bitmapBytes(int(s.rows))
	valid := slices.Grow(s.buf.valid[:0], n)[:n]
	for i := range valid {
		valid[i] = 0xff
	}
	for i := 0; baseValid != nil && i < len(s.copies); i++ {
		copyBits(valid, baseValid, s.copies[i])
	}
	for i, row := range s.added {
		bitutil.SetBitTo(valid, int(s.at[i]), column.IsValid(s.addedValid, int(row)))
	}
	s.buf.valid = valid
	if s.nulls = int(s.rows) - bitutil.CountSetBits(valid, 0, int(s.rows)); s.nulls > 0 {
		s.valid = valid
	}
}

// copyBits copies bits to a bitmap in which they are set.
func copyBits(dst, src []byte, c rowCopy) {
	for c.rows > 0 {
		if c.from&7 == 0 && c.to&7 == 0 && c.rows >= 8 {
			n := int32(8 * copy(dst[c.to>>3:], src[c.from>>3:][:c.rows>>3]))
			c = rowCopy{c.from + n, c.to + n, c.rows - n}
			continue
		}
		n := min(c.rows, 8-c.from&7, 8-c.to&7)
		zeros := ^src[c.from>>3] >> (c.from & 7) & byte(1<<n-1)
		dst[c.to>>3] &^= zeros << (c.to & 7)
		c = rowCopy{c.from + n, c.to + n, c.rows - n}
	}
}

// copyFixed returns the result's values of width bytes, in which the added rows are not set yet.
func (s *splicer) copyFixed(base []byte, width int) []byte {
	out := s.buf.fixed(int(s.rows) * width)
	for _, c := range s.copies {
		copy(out[int(c.to)*width:], base[int(c.from)*width:int(c.from+c.rows)*width])
	}
	return out
}

// fixedBytes returns the values of a plain array of any kind but Bytes, or nil if there is no array.
func fixedBytes(a arrow.Array) []byte {
	if a == nil {
		return nil
	}
	return a.Data().Buffers()[1].Bytes()
}

func (s *splicer) spliceFixed(base arrow.Array) arrow.Array {
	width := valueBytes(s.kind)
	out, values := s.copyFixed(fixedBytes(base), width), fixedBytes(s.values)
	if width == 8 {
		to, from := arrow.Uint64Traits.CastFromBytes(out), arrow.Uint64Traits.CastFromBytes(values)
		for i, row := range s.added {
			to[s.at[i]] = from[row]
		}
	} else {
		for i, row := range s.added {
			copy(out[int(s.at[i])*width:][:width], values[int(row)*width:])
		}
	}
	return column.Primitive(s.kind, int(s.rows), out, s.valid, s.nulls)
}

// splicePacked fails if an added value is outside the block's frame of reference.
func (s *splicer) splicePacked(base *column.Packed) (_ arrow.Array, ok bool) {
	out := s.copyFixed(base.Numbers, base.Width)
	values := arrow.Uint64Traits.CastFromBytes(fixedBytes(s.values))
	var sign uint64 // makes the order of signed values that of unsigned ones
	if base.IsSigned() {
		sign = 1 << 63
	}
	for i, row := range s.added {
		var number uint64
		if v := values[row]; column.IsValid(s.addedValid, int(row)) {
			number = (v - base.Base) >> base.Shift
			if v^sign < base.Base^sign || number<<base.Shift != v-base.Base || number>>(8*base.Width) != 0 {
				return nil, false
			}
		}
		switch at := s.at[i]; base.Width {
		case 1:
			out[at] = byte(number)
		case 2:
			binary.LittleEndian.PutUint16(out[2*at:], uint16(number))
		case 4:
			binary.LittleEndian.PutUint32(out[4*at:], uint32(number))
		}
	}
	return column.NewPacked(s.kind, int(s.rows), base.Base, base.Shift, base.Width, out, s.valid, s.nulls), true
}

// spliceCoded extends the block's dictionary by the added values. It fails if they do not fit.
func (s *splicer) spliceCoded(base *column.Coded) (_ arrow.Array, ok bool) {
	codes := s.copyFixed(base.Codes, 1)
	dict := dictionary{lengths: s.buf.lengths[:0], slots: s.buf.data[:0]}
	for code := range base.Entries() {
		dict.code(base.Entry(code))
	}
	values, _ := s.values.(*array.Binary)
	var previous []byte
	var code byte
	for i, row := range s.added {
		var value []byte // NULLs have the empty string, as in stored blocks
		if column.IsValid(s.addedValid, int(row)) {
			value = values.Value(int(row))
		}
		if i == 0 || !bytes.Equal(value, previous) {
			if code, ok = dict.code(value); !ok {
				return nil, false
			}
		}
		codes[s.at[i]], previous = code, value
	}
	s.buf.lengths, s.buf.data = dict.lengths, dict.slots
	var lengths [entriesMax]byte
	copy(lengths[:], dict.lengths)
	data := 0
	for _, code := range codes {
		data += int(lengths[code])
	}
	return column.NewCoded(codes, dict.lengths, dict.slots, data, s.valid, s.nulls), true
}

// dictionary assigns codes to strings, in the layout of column.Coded.
type dictionary struct {
	lengths, slots []byte
	table          [2 * entriesMax]uint16 // open addressing; 1 + code
}

// code returns the code of a string and adds it if it is new. ok is false if it cannot be added.
func (d *dictionary) code(value []byte) (code byte, ok bool) {
	if len(value) > slotBytes {
		return 0, false
	}
	at := int(xxh3.Hash(value) % uint64(len(d.table)))
	for ; d.table[at] != 0; at = (at + 1) % len(d.table) {
		if code := int(d.table[at]) - 1; bytes.Equal(d.slots[code*slotBytes:][:d.lengths[code]], value) {
			return byte(code), true
		}
	}
	if len(d.lengths) == entriesMax {
		return 0, false
	}
	var slot [slotBytes]byte
	d.lengths = append(d.lengths, byte(copy(slot[:], value)))
	d.slots, d.table[at] = append(d.slots, slot[:]...), uint16(len(d.lengths))
	return byte(len(d.lengths) - 1), true
}

func (s *splicer) spliceStrings(base arrow.Array) arrow.Array {
	ends, data := append(slices.Grow(s.buf.ends[:0], int(s.rows)+1), 0), s.buf.data[:0]
	var baseEnds []int32
	var baseData []byte
	if base, ok := base.(*array.Binary); ok {
		baseEnds, baseData = base.ValueOffsets(), base.ValueBytes()
	}
	values, _ := s.values.(*array.Binary)
	s.walk(func(from, to int32) {
		shift, n := int32(len(data))-baseEnds[from], len(ends)
		data, ends = append(data, baseData[baseEnds[from]:baseEnds[to]]...), ends[:n+int(to-from)]
		for i, end := range baseEnds[from+1 : to+1] {
			ends[n+i] = end + shift
		}
	}, func(i int) {
		data = append(data, values.Value(int(s.added[i]))...)
		ends = append(ends, int32(len(data)))
	})
	s.buf.ends, s.buf.data = ends, data
	return column.Binary(int(s.rows), ends, data, s.valid, s.nulls)
}

// sparseStrings is the ratio of rows to selected rows from which only the selected strings are copied.
const sparseStrings = 8

// spliceSelected is spliceStrings for the ascending rows in sel. The other rows become empty strings.
func (s *splicer) spliceSelected(base arrow.Array, sel []int32) arrow.Array {
	ends, data := slices.Grow(s.buf.ends[:0], int(s.rows)+1)[:s.rows+1], s.buf.data[:0]
	baseValues, _ := base.(*array.Binary)
	values, _ := s.values.(*array.Binary)
	filled, copies := 0, s.copies
	for _, row := range sel {
		for ; filled <= int(row); filled++ {
			ends[filled] = int32(len(data))
		}
		if i, added := slices.BinarySearch(s.at, row); added {
			data = append(data, values.Value(int(s.added[i]))...)
			continue
		}
		for copies[0].to+copies[0].rows <= row {
			copies = copies[1:]
		}
		data = append(data, baseValues.Value(int(copies[0].from+row-copies[0].to))...)
	}
	for ; filled < len(ends); filled++ {
		ends[filled] = int32(len(data))
	}
	s.buf.ends, s.buf.data = ends, data
	return column.Binary(int(s.rows), ends, data, s.valid, s.nulls)
}
