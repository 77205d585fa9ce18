package parquet

import (
	"encoding/binary"
	"fmt"

	"github.com/parquet-go/parquet-go/format"
)

// values and integers return the next element of an encoded sequence. A value is valid until the next call.
type (
	values   func() ([]byte, error)
	integers func() (uint64, error)
)

var errShort = damaged("a page ends before its last value")

func (c *Column) decodeValues(data []byte, e format.Encoding) (values, error) {
	switch t, width := c.node.Type.V, c.node.width(); {
	case len(data) == 0: // a page of NULLs
		return func() ([]byte, error) { return nil, errShort }, nil
	case e == format.Plain:
		return plainValues(data, c.node), nil
	case (e == format.PlainDictionary || e == format.RLEDictionary) && data[0] <= 32: //nolint:staticcheck // old files use it
		return lookUp(c.dictionary, hybridIntegers(data[1:], int(data[0]))), nil
	case e == format.RLE && t == format.Boolean:
		runs, _, err := cutPrefixed(data)
		return lookUp(booleans, hybridIntegers(runs, 1)), err
	case e == format.DeltaBinaryPacked && (t == format.Int32 || t == format.Int64):
		return deltaValues(data, width)
	case e == format.DeltaLengthByteArray && t == format.ByteArray:
		return deltaLengthValues(data)
	case e == format.DeltaByteArray && (t == format.ByteArray || t == format.FixedLenByteArray):
		return deltaPrefixValues(data, width)
	case e == format.ByteStreamSplit && width > 0 && len(data)%width == 0:
		return splitValues(data, width), nil
	case e > format.ByteStreamSplit:
		return nil, fmt.Errorf("the Parquet encoding %d is not supported", int(e))
	}
	return nil, damaged("invalid page of type %v and encoding %v", c.node.Type.V, e)
}

var booleans = [][]byte{{0}, {1}}

func plainValues(data []byte, n *Node) values {
	width := n.width()
	if n.Type.V == format.Boolean {
		packed := bitReader{data: data}
		return lookUp(booleans, func() (uint64, error) { return packed.read(1) })
	}
	return func() (value []byte, err error) {
		if width == 0 {
			value, data, err = cutPrefixed(data)
			return value, err
		}
		if len(data) < width {
			return nil, errShort
		}
		value, data = data[:width], data[width:]
		return value, nil
	}
}

func lookUp(dictionary [][]byte, indexes integers) values {
	return func() ([]byte, error) {
		i, err := indexes()
		if err != nil {
			return nil, err
		}
		if i >= uint64(len(dictionary)) {
			return nil, damaged("a value is not in the dictionary")
		}
		return dictionary[i], nil
	}
}

// splitValues decodes BYTE_STREAM_SPLIT: the first bytes of all values, then the second bytes, and so on.
func splitValues(data []byte, width int) values {
	value, n, at := make([]byte, width), len(data)/width, 0
	return func() ([]byte, error) {
		if at == n {
			return nil, errShort
		}
		for i := range value {
			value[i] = data[i*n+at]
		}
		at++
		return value, nil
	}
}

// bitReader reads integers that are packed from the least significant bit.
type bitReader struct {
	data []byte
	at   int // in bits
}

func (b *bitReader) read(width int) (v uint64, err error) {
	if b.at+width > len(b.data)*8 {
		return 0, errShort
	}
	for have := 0; have < width; {
		n := min(8-b.at%8, width-have)
		v |= uint64(b.data[b.at/8]>>(b.at%8)) & (1<<n - 1) << have
		have, b.at = have+n, b.at+n
	}
	return v, nil
}

// bigEndianBits decodes the deprecated BIT_PACKED, which packs from the most significant bit.
func bigEndianBits(data []byte, width int) integers {
	at := 0
	return func() (v uint64, err error) {
		if at+width > len(data)*8 {
			return 0, errShort
		}
		for end := at + width; at < end; at++ {
			v = v<<1 | uint64(data[at/8]>>(7-at%8)&1)
		}
		return v, nil
	}
}

// hybridIntegers decodes RLE: a sequence of runs of one value and of bit-packed groups of eight.
func hybridIntegers(data []byte, width int) integers {
	var left, value uint64
	var packed bool
	var run bitReader
	return func() (_ uint64, err error) {
		for left == 0 {
			header, n := binary.Uvarint(data)
			if n <= 0 || header >= 1<<33 {
				return 0, errShort
			}
			size := (width + 7) / 8
			if left, packed = header>>1, header&1 == 1; packed {
				size, left = int(left)*width, left*8
			}
			end := min(n+size, len(data)) // writers may omit the padding of the last group
			if run, data = (bitReader{data: data[n:end]}), data[end:]; !packed {
				if value, err = run.read(size * 8); err != nil {
					return 0, err
				}
			}
		}
		if left--; packed {
			return run.read(width)
		}
		return value, nil
	}
}

// deltaReader decodes DELTA_BINARY_PACKED: a first value, then blocks of differences. Each block has a smallest difference and
// miniblocks, whose bit-packed values are added to it.
type deltaReader struct {
	data                     []byte // after the current miniblock
	miniblocks, perMiniblock int
	left                     int // values that have not been returned
	value, smallest          int64

	widths      []byte // of the block's remaining miniblocks
	width       int
	inMiniblock int // values left in the current miniblock
	packed      bitReader
}

func newDeltaReader(data []byte) (*deltaReader, error) {
	var header [3]int // values per block, miniblocks per block, values in all
	for i := range header {
		v, n := binary.Uvarint(data)
		if n <= 0 || v >= 1<<31 {
			return nil, errShort
		}
		header[i], data = int(v), data[n:]
	}
	first, n := binary.Varint(data)
	if n <= 0 || header[1] == 0 || header[0] < header[1] || header[0]%(header[1]*8) != 0 {
		return nil, damaged("invalid delta header")
	}
	d := &deltaReader{data: data[n:], miniblocks: header[1], perMiniblock: header[0] / header[1], left: header[2], value: first}
	d.inMiniblock = 1 // the first value is read as a difference of no bits
	return d, nil
}

func (d *deltaReader) startMiniblock() error {
	if len(d.widths) == 0 {
		var n int
		if d.smallest, n = binary.Varint(d.data); n <= 0 || len(d.data)-n < d.miniblocks {
			return errShort
		}
		d.widths, d.data = d.data[n:n+d.miniblocks], d.data[n+d.miniblocks:]
	}
	if d.width, d.widths = int(d.widths[0]), d.widths[1:]; d.width > 64 {
		return damaged("invalid delta width")
	}
	size := min(d.perMiniblock/8*d.width, len(d.data))
	d.packed, d.data, d.inMiniblock = bitReader{data: d.data[:size]}, d.data[size:], d.perMiniblock
	return nil
}

func (d *deltaReader) next() (int64, error) {
	if d.left == 0 {
		return 0, errShort
	}
	d.left--
	if d.inMiniblock == 0 {
		if err := d.startMiniblock(); err != nil {
			return 0, err
		}
	}
	difference, err := d.packed.read(d.width)
	d.inMiniblock--
	d.value += d.smallest + int64(difference)
	return d.value, err
}

// cutDeltas returns a reader of the sequence that data begins with, and the bytes after it.
func cutDeltas(data []byte) (_ *deltaReader, rest []byte, err error) {
	d, err := newDeltaReader(data)
	if err != nil {
		return nil, nil, err
	}
	end := *d
	for left := d.left - 1; left > 0; left -= d.perMiniblock {
		if err := end.startMiniblock(); err != nil {
			return nil, nil, err
		}
	}
	return d, end.data, nil
}

func deltaValues(data []byte, width int) (values, error) {
	d, err := newDeltaReader(data)
	value := make([]byte, 8)
	return func() ([]byte, error) {
		v, err := d.next()
		binary.LittleEndian.PutUint64(value, uint64(v))
		return value[:width], err
	}, err
}

// deltaLengthValues decodes DELTA_LENGTH_BYTE_ARRAY: the lengths of all values, then their bytes.
func deltaLengthValues(data []byte) (values, error) {
	lengths, data, err := cutDeltas(data)
	return func() (value []byte, err error) {
		length, err := lengths.next()
		n := int(int32(length))
		if err != nil || n < 0 || n > len(data) {
			return nil, errShort
		}
		value, data = data[:n], data[n:]
		return value, nil
	}, err
}

// deltaPrefixValues decodes DELTA_BYTE_ARRAY: the length of the prefix that each value shares with the previous one, then the
// suffixes. width is the size of the values, or 0 if it varies.
func deltaPrefixValues(data []byte, width int) (values, error) {
	prefixes, data, err := cutDeltas(data)
	if err != nil {
		return nil, err
	}
	suffixes, err := deltaLengthValues(data)
	var value []byte
	return func() ([]byte, error) {
		length, err := prefixes.next()
		if err != nil {
			return nil, err
		}
		suffix, err := suffixes()
		if err != nil {
			return nil, err
		}
		n := int(int32(length))
		if n < 0 || n > len(value) || width > 0 && n+len(suffix) != width {
			return nil, damaged("invalid prefix length")
		}
		value = append(value[:n], suffix...)
		return value, nil
	}, err
}
