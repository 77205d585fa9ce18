package columnar

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/bitutil"

	"github.com/scree-db/scree/codec/column"
)

// decode returns the column of a block that was verified: kind k, rows rows. Integers and strings of a dictionary stay as they are, see
// column.Encoded. The array aliases the block, which begins at a multiple of 8 bytes in memory and does not change, and perhaps buf.
func decode(block []byte, k column.Kind, rows int, buf *column.Buffer) (arrow.Array, error) {
	h, err := parseHeader(block)
	if err != nil {
		return nil, err
	}
	if h.kind != k || h.rows != rows {
		return nil, fmt.Errorf("%w: %d rows of kind %s where %d of %s were written", ErrDamaged, h.rows, h.kind, rows, k)
	}
	s := sections{rest: block[headerBytes:]}
	var valid []byte
	if h.nulls > 0 {
		valid = s.next(bitmapBytes(rows))
		if s.err == nil && rows-bitutil.CountSetBits(valid, 0, rows) != h.nulls {
			s.fail("validity bitmap")
		}
	}
	var a arrow.Array
	switch h.encoding {
	case encodingPlain:
		if values := s.next(rows * valueBytes(k)); s.err == nil {
			a = column.Primitive(k, rows, values, valid, h.nulls)
		}
	case encodingPacked:
		if numbers := s.next(rows * h.width); s.err == nil {
			a = column.NewPacked(k, rows, h.base, h.shift, h.width, numbers, valid, h.nulls)
		}
	case encodingStrings:
		a = h.cut(&s, valid, buf)
	default:
		a = h.lookUp(&s, valid)
	}
	if s.err == nil && len(s.rest) > 0 {
		s.fail("more bytes than values")
	}
	if s.err != nil {
		return nil, s.err
	}
	return a, nil
}

// sections cuts a block. The first failure sticks.
type sections struct {
	rest []byte
	err  error
}

func (s *sections) fail(what string) {
	if s.err == nil {
		s.err = fmt.Errorf("%w: %s", ErrDamaged, what)
	}
}

// next is the next section, of n bytes. After a failure it is nil.
func (s *sections) next(n int) []byte {
	if s.err != nil || padded(n) > len(s.rest) {
		s.fail("block ends early")
		return nil
	}
	b := s.rest[:n:n]
	s.rest = s.rest[padded(n):]
	return b
}

// cut makes an array of strings from their lengths.
func (h *header) cut(s *sections, valid []byte, buf *column.Buffer) arrow.Array {
	packed := s.next(h.rows * h.width)
	data := s.next(h.data)
	if s.err != nil {
		return nil
	}
	offsets := buf.Ends(h.rows)
	column.Unpack(offsets[1:], packed, h.width, int32(h.base), h.shift)
	if !sum(offsets, h.data) {
		s.fail("lengths of strings")
		return nil
	}
	return column.Binary(h.rows, offsets, data, valid, h.nulls)
}

// sum turns lengths into offsets. ok is false unless each is within data, and the last at its end.
func sum(offsets []int32, data int) (ok bool) {
	end := int64(0)
	for i, n := range offsets {
		if n < 0 {
			return false
		}
		end += int64(n)
		if end > int64(data) {
			return false
		}
		offsets[i] = int32(end)
	}
	return end == int64(data)
}

// lookUp makes a column of the numbers of a dictionary.
func (h *header) lookUp(s *sections, valid []byte) arrow.Array {
	codes, lengths := s.next(h.rows), s.next(h.entries)
	slots := s.next(h.entries * column.SlotBytes)
	if s.err != nil {
		return nil
	}
	return column.NewCoded(codes, lengths, slots, h.data, valid, h.nulls)
}

// spells tells whether each code has an entry, no entry is too long, and all strings together are as long as the header says.
func (h *header) spells(codes, lengths []byte) bool {
	if slices.ContainsFunc(lengths, func(n byte) bool { return n > column.SlotBytes }) {
		return false
	}
	const missing = 1 << 40 // more than any h.data
	var sizes [entriesMax]int
	for code := range sizes {
		if sizes[code] = missing; code < len(lengths) {
			sizes[code] = int(lengths[code])
		}
	}
	data := 0
	for ; len(codes) >= 8; codes = codes[8:] {
		data += sizes[codes[0]] + sizes[codes[1]] + sizes[codes[2]] + sizes[codes[3]] +
			sizes[codes[4]] + sizes[codes[5]] + sizes[codes[6]] + sizes[codes[7]]
	}
	for _, code := range codes {
		data += sizes[code]
	}
	return data == h.data
}
