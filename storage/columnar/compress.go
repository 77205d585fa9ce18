package columnar

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
)

// Files hold blocks in a compressed form, unless that saves little. Reading a block expands it to the form of format.go, on which
// operators compute. A compressed block has the same header, with flagCompressed in its encoding. Sequences of package compress
// replace the sections, and zeros pad the last one to a multiple of 8 bytes:
//
//	validity    integers: the bytes of the bitmap, if any row is NULL
//	plain       integers, floats, or wide integers for large decimals
//	packed      integers: the numbers
//	strings     strings
//	dictionary  integers: the codes; one uint16: the bytes of the entries; strings: the entries
const flagCompressed = 0x80

func isCompressed(block []byte) bool { return block[5]&flagCompressed != 0 }

// compressor compresses blocks. It reuses its memory.
type compressor struct {
	encoder compress.Encoder
	lengths []uint32
	entries []byte
}

// compress returns the stored form of a valid block that is not compressed, which may be that block. The result is valid until the
// next call. It overwrites the integers of NULLs in block. model belongs to the block's column, and isJSON describes that.
func (c *compressor) compress(block []byte, model *compress.TextModel, isJSON bool) []byte {
	h, e := readHeader(block), &c.encoder
	e.Data = append(e.Data[:0], block[:headerBytes]...)
	s := sections{rest: block[headerBytes:]}
	var valid []byte
	if h.nulls > 0 {
		valid = s.next(bitmapBytes(h.rows))
		compress.PutIntegers(e, valid)
	}
	switch {
	case h.encoding == encodingPacked:
		putNumbers(e, s.next(h.rows*h.width), h.width, valid)
	case h.encoding == encodingStrings:
		c.putStrings(&h, &s, model, isJSON)
	case h.encoding == encodingDictionary:
		c.putDictionary(&h, &s, model)
	case isInteger(h.kind):
		putNumbers(e, s.rest, 8, valid)
	case h.kind == column.Float64:
		compress.PutFloats(e, arrow.Uint64Traits.CastFromBytes(s.rest))
	default:
		compress.PutWide(e, arrow.Uint64Traits.CastFromBytes(s.rest), valueBytes(h.kind)/8)
	}
	e.Data = append(e.Data, make([]byte, padded(len(e.Data))-len(e.Data))...)
	if len(e.Data) > len(block)-len(block)/16 {
		sumBlock(block)
		return block
	}
	e.Data[5] |= flagCompressed
	sumBlock(e.Data)
	return e.Data
}

func putNumbers(e *compress.Encoder, numbers []byte, width int, valid []byte) {
	switch width {
	case 1:
		putValid(e, numbers, valid)
	case 2:
		putValid(e, arrow.Uint16Traits.CastFromBytes(numbers), valid)
	case 4:
		putValid(e, arrow.Uint32Traits.CastFromBytes(numbers), valid)
	case 8:
		putValid(e, arrow.Uint64Traits.CastFromBytes(numbers), valid)
	}
}

// putValid gives each NULL the value of a neighbour, which widens no range and interrupts no run.
func putValid[T compress.Integer](e *compress.Encoder, values []T, valid []byte) {
	for i, first := 0, true; valid != nil && i < len(values); i++ {
		switch {
		case !column.IsValid(valid, i):
			values[i] = values[max(i-1, 0)]
		case first:
			first = false
			for j := range i {
				values[j] = values[i]
			}
		}
	}
	compress.PutIntegers(e, values)
}

func (c *compressor) putStrings(h *header, s *sections, model *compress.TextModel, isJSON bool) {
	c.lengths = slices.Grow(c.lengths[:0], h.rows)[:h.rows]
	lengths := arrow.Int32Traits.CastFromBytes(arrow.Uint32Traits.CastToBytes(c.lengths))
	column.Unpack(lengths, s.next(h.rows*h.width), h.width, int32(h.base), 0)
	put := compress.PutStrings
	if isJSON {
		put = compress.PutDocuments
	}
	put(&c.encoder, c.lengths, s.next(h.data), model)
}

func (c *compressor) putDictionary(h *header, s *sections, model *compress.TextModel) {
	compress.PutIntegers(&c.encoder, s.next(h.rows))
	c.lengths, c.entries = c.lengths[:0], c.entries[:0]
	for i, n := range s.next(h.entries) {
		c.lengths, c.entries = append(c.lengths, uint32(n)), append(c.entries, s.rest[i*slotBytes:][:n]...)
	}
	compress.PutIntegers(&c.encoder, []uint16{uint16(len(c.entries))})
	compress.PutStrings(&c.encoder, c.lengths, c.entries, model)
}

// expander is the temporary memory of expand.
type expander struct {
	decoder compress.Decoder
	lengths [column.BatchSize]uint32
	entries [entriesMax*slotBytes + compress.Slack]byte
}

var expanders = sync.Pool{New: func() any { return new(expander) }}

// expand fills dst with the expanded form of a compressed block that was verified. dst is aligned to 8 bytes, and has
// compress.Slack bytes of spare capacity. The result has no checksum, and its padding is unspecified.
func expand(dst, block []byte) error {
	h := readHeader(block)
	h.encoding &^= flagCompressed
	if err := h.validate(); err != nil {
		return err
	}
	if h.blockBytes() != len(dst) {
		return fmt.Errorf("%w: block of %d bytes instead of %d", ErrDamaged, h.blockBytes(), len(dst))
	}
	copy(dst, block[:headerBytes])
	dst[5] = byte(h.encoding)
	x := expanders.Get().(*expander)
	defer expanders.Put(x)
	x.decoder.Reset(block[headerBytes:])
	s := sections{rest: dst[headerBytes:]}
	x.readSections(&h, &s)
	if rest, err := x.decoder.Finish(); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if len(rest) >= 8 {
		s.fail("more bytes than values")
	}
	return s.err
}

func (x *expander) readSections(h *header, s *sections) {
	d := &x.decoder
	if h.nulls > 0 {
		compress.ReadIntegers(d, s.next(bitmapBytes(h.rows)))
	}
	switch {
	case h.encoding == encodingPacked:
		readNumbers(d, s.rest[:h.rows*h.width], h.width)
	case h.encoding == encodingStrings:
		packed, lengths := s.next(h.rows*h.width), x.lengths[:h.rows]
		compress.ReadStrings(d, lengths, s.rest[:h.data])
		packLengths(packed, lengths, uint32(h.base), h.width)
	case h.encoding == encodingDictionary:
		x.readDictionary(h, s)
	case isInteger(h.kind):
		readNumbers(d, s.rest, 8)
	case h.kind == column.Float64:
		compress.ReadFloats(d, arrow.Uint64Traits.CastFromBytes(s.rest))
	default:
		compress.ReadWide(d, arrow.Uint64Traits.CastFromBytes(s.rest), valueBytes(h.kind)/8)
	}
}

func readNumbers(d *compress.Decoder, numbers []byte, width int) {
	switch width {
	case 1:
		compress.ReadIntegers(d, numbers)
	case 2:
		compress.ReadIntegers(d, arrow.Uint16Traits.CastFromBytes(numbers))
	case 4:
		compress.ReadIntegers(d, arrow.Uint32Traits.CastFromBytes(numbers))
	case 8:
		compress.ReadIntegers(d, arrow.Uint64Traits.CastFromBytes(numbers))
	}
}

func packLengths(dst []byte, lengths []uint32, base uint32, width int) {
	switch width {
	case 1:
		dst = dst[:len(lengths)]
		for i, n := range lengths {
			dst[i] = byte(n - base)
		}
	case 2:
		for i, n := range lengths {
			binary.LittleEndian.PutUint16(dst[2*i:], uint16(n-base))
		}
	case 4:
		for i, n := range lengths {
			binary.LittleEndian.PutUint32(dst[4*i:], n-base)
		}
	}
}

func (x *expander) readDictionary(h *header, s *sections) {
	codes, lengths := s.next(h.rows), s.next(h.entries)
	compress.ReadIntegers(&x.decoder, codes)
	var size [1]uint16
	compress.ReadIntegers(&x.decoder, size[:])
	entries := x.entries[:min(int(size[0]), entriesMax*slotBytes)]
	compress.ReadStrings(&x.decoder, x.lengths[:h.entries], entries)
	clear(s.rest)
	for i, n := range x.lengths[:h.entries] {
		if n > slotBytes || int(n) > len(entries) {
			s.fail("entry of a dictionary")
			return
		}
		lengths[i], entries = byte(copy(s.rest[i*slotBytes:], entries[:n])), entries[n:]
	}
	if !h.spells(codes, lengths) {
		s.fail("dictionary")
	}
}
