package parquet

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"

	"github.com/parquet-go/parquet-go/format"
)

// values and integers return the next element of an encoded sequence. A value is valid until the next call.
type (
	values   func() []byte
	integers func() uint64
)

// decoder keeps the first error of a column's encodings. Elements that are read with or after it have no meaning.
type decoder struct{ err error }

func (d *decoder) fail(err error) { d.err = cmp.Or(d.err, err) }

// cut removes n bytes from the beginning of data.
func (d *decoder) cut(data *[]byte, n int) (start []byte) {
	if n < 0 || n > len(*data) {
		d.fail(errShort)
		return nil
	}
	start, *data = (*data)[:n], (*data)[n:]
	return start
}

// cutPrefixed removes a four-byte length and as many bytes, which it returns.
func (d *decoder) cutPrefixed(data *[]byte) []byte {
	if length := d.cut(data, 4); length != nil {
		return d.cut(data, int(binary.LittleEndian.Uint32(length)))
	}
	return nil
}

// cutUvarint removes an unsigned integer, which must be below limit.
func (d *decoder) cutUvarint(data *[]byte, limit uint64) int {
	v, n := binary.Uvarint(*data)
	if n <= 0 || v >= limit {
		n, v = -1, 0
	}
	d.cut(data, n)
	return int(v)
}

// cutVarint removes a signed integer.
func (d *decoder) cutVarint(data *[]byte) int64 {
	v, n := binary.Varint(*data)
	d.cut(data, cmp.Or(n, -1))
	return v
}

var (
	errShort   = damaged("a page ends before its last value")
	errNoEntry = damaged("a value is not in the dictionary")
)

// decodeValues returns nil if it fails.
func (c *Column) decodeValues(data []byte, e format.Encoding) values {
	switch t, width := c.node.Type.V, c.node.width(); {
	case len(data) == 0: // a page of NULLs
		return func() []byte { return c.cut(&data, 1) }
	case e == format.Plain:
		return c.plainValues(data, c.node)
	case (e == format.PlainDictionary || e == format.RLEDictionary) && data[0] <= 32: //nolint:staticcheck // old files use it
		return c.lookUp(&c.dictionary, c.hybridIntegers(data[1:], int(data[0])))
	case e == format.RLE && t == format.Boolean:
		return c.lookUp(booleans, c.hybridIntegers(c.cutPrefixed(&data), 1))
	case e == format.DeltaBinaryPacked && (t == format.Int32 || t == format.Int64):
		deltas, value := c.newDeltaReader(data), make([]byte, 0, 8)
		return func() []byte { return binary.LittleEndian.AppendUint64(value, uint64(deltas.next()))[:width] }
	case e == format.DeltaLengthByteArray && t == format.ByteArray:
		return c.deltaLengthValues(data)
	case e == format.DeltaByteArray && (t == format.ByteArray || t == format.FixedLenByteArray):
		return c.deltaPrefixValues(data, width)
	case e == format.ByteStreamSplit && width > 0 && len(data)%width == 0:
		return c.splitValues(data, width)
	case e > format.ByteStreamSplit:
		c.fail(fmt.Errorf("the Parquet encoding %d is not supported", int(e)))
	}
	c.fail(damaged("invalid page of type %v and encoding %v", c.node.Type.V, e))
	return nil
}

var booleans = &Values{Len: 2, Width: 1, Data: []byte{0, 1}}

func (d *decoder) plainValues(data []byte, n *Node) values {
	switch width := n.width(); {
	case n.Type.V == format.Boolean:
		packed := bitReader{data: data}
		return d.lookUp(booleans, func() uint64 { return d.readBits(&packed, 1) })
	case width == 0:
		return func() []byte { return d.cutPrefixed(&data) }
	default:
		return func() []byte { return d.cut(&data, width) }
	}
}

func (d *decoder) lookUp(dictionary *Values, indexes integers) values {
	return func() []byte {
		if i := indexes(); i < uint64(dictionary.Len) {
			return dictionary.At(int(i))
		}
		d.fail(errNoEntry)
		return nil
	}
}

// splitValues decodes BYTE_STREAM_SPLIT: the first bytes of all values, then the second bytes, and so on.
func (d *decoder) splitValues(data []byte, width int) values {
	value, n, at := make([]byte, width), len(data)/width, 0
	return func() []byte {
		if at == n {
			d.fail(errShort)
			return nil
		}
		for i := range value {
			value[i] = data[i*n+at]
		}
		at++
		return value
	}
}

// bitReader reads integers that are packed from the least significant bit.
type bitReader struct {
	data []byte
	at   int // in bits
}

func (d *decoder) readBits(b *bitReader, width int) (v uint64) {
	if b.at+width > len(b.data)*8 {
		d.fail(errShort)
		return 0
	}
	if at := b.at / 8; width <= 56 && at+8 <= len(b.data) {
		v = binary.LittleEndian.Uint64(b.data[at:]) >> (b.at % 8) & (1<<width - 1)
		b.at += width
		return v
	}
	for have := 0; have < width; {
		n := min(8-b.at%8, width-have)
		v |= uint64(b.data[b.at/8]>>(b.at%8)) & (1<<n - 1) << have
		have, b.at = have+n, b.at+n
	}
	return v
}

// bigEndianBits decodes the deprecated BIT_PACKED, which packs from the most significant bit.
func (d *decoder) bigEndianBits(data []byte, width int) integers {
	reversed := bitReader{data: make([]byte, len(data))}
	for i, b := range data {
		reversed.data[i] = bits.Reverse8(b)
	}
	return func() uint64 { return bits.Reverse64(d.readBits(&reversed, width)) >> (64 - width) }
}

// deltaReader decodes DELTA_BINARY_PACKED: a first value, then blocks of differences. Each block has a smallest difference and
// miniblocks, whose bit-packed values are added to it.
type deltaReader struct {
	*decoder
	data                     []byte // after the current miniblock
	miniblocks, perMiniblock int
	left                     int // values that have not been returned
	value, smallest          int64

	widths      []byte // of the block's remaining miniblocks
	width       int
	inMiniblock int // values left in the current miniblock
	packed      bitReader
}

func (d *decoder) newDeltaReader(data []byte) *deltaReader {
	const limit = 1 << 31
	perBlock, miniblocks, count := d.cutUvarint(&data, limit), d.cutUvarint(&data, limit), d.cutUvarint(&data, limit)
	first := d.cutVarint(&data)
	if d.err != nil || miniblocks == 0 || perBlock < miniblocks || perBlock%(miniblocks*8) != 0 {
		d.fail(damaged("invalid delta header"))
		return &deltaReader{decoder: d}
	}
	return &deltaReader{
		decoder: d, data: data, miniblocks: miniblocks, perMiniblock: perBlock / miniblocks, left: count, value: first,
		inMiniblock: 1, // the first value is read as a difference of no bits
	}
}

func (d *deltaReader) startMiniblock() {
	if len(d.widths) == 0 {
		d.smallest, d.widths = d.cutVarint(&d.data), d.cut(&d.data, d.miniblocks)
	}
	if d.err != nil || d.widths[0] > 64 {
		d.fail(damaged("invalid delta width"))
		return
	}
	d.width, d.widths, d.inMiniblock = int(d.widths[0]), d.widths[1:], d.perMiniblock
	d.packed = bitReader{data: d.cut(&d.data, min(d.perMiniblock/8*d.width, len(d.data)))}
}

func (d *deltaReader) next() int64 {
	if d.left--; d.left < 0 {
		d.fail(errShort)
	} else if d.inMiniblock == 0 {
		d.startMiniblock()
	}
	d.inMiniblock--
	d.value += d.smallest + int64(d.readBits(&d.packed, d.width))
	return d.value
}

// cutDeltas returns a reader of the sequence that data begins with, and the bytes after it.
func (d *decoder) cutDeltas(data []byte) (deltas *deltaReader, rest []byte) {
	deltas = d.newDeltaReader(data)
	end := *deltas
	for left := end.left - 1; left > 0 && d.err == nil; left -= end.perMiniblock {
		end.startMiniblock()
	}
	return deltas, end.data
}

// deltaLengthValues decodes DELTA_LENGTH_BYTE_ARRAY: the lengths of all values, then their bytes.
func (d *decoder) deltaLengthValues(data []byte) values {
	lengths, data := d.cutDeltas(data)
	return func() []byte { return d.cut(&data, int(int32(lengths.next()))) }
}

// deltaPrefixValues decodes DELTA_BYTE_ARRAY: the length of the prefix that each value shares with the previous one, then the
// suffixes. width is the size of the values, or 0 if it varies.
func (d *decoder) deltaPrefixValues(data []byte, width int) values {
	prefixes, data := d.cutDeltas(data)
	suffixes := d.deltaLengthValues(data)
	var value []byte
	return func() []byte {
		n, suffix := int(int32(prefixes.next())), suffixes()
		if n < 0 || n > len(value) || width > 0 && n+len(suffix) != width {
			d.fail(damaged("invalid prefix length"))
			return nil
		}
		value = append(value[:n], suffix...)
		return value
	}
}
