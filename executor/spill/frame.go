package spill

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/bitutil"

	"github.com/scree-db/scree/codec/column"
)

// A frame has the length of its compressed body (4 bytes), that body, and the values of the fixed-width columns. These are packed
// by PackWords, each 8 bytes of a value separately.
//
// In the body all numbers are 8 bytes, little-endian, and all parts are padded to 8 bytes, so that a body in memory is a set of
// Arrow buffers as it stands:
//
//	rows
//	per column: number of NULLs; validity bitmap if there are any
//	            of a Bytes column: rows+1 offsets of 4 bytes; length of the data; data

// appendNumbers appends the fixed-width columns of a dense batch, and returns their size in memory too.
func appendNumbers(dst []byte, b column.Batch) (_ []byte, size int) {
	for _, c := range b.Cols {
		if t, ok := c.DataType().(arrow.FixedWidthDataType); ok {
			words, stride := arrow.Uint64Traits.CastFromBytes(c.Data().Buffers()[1].Bytes()[:b.Rows*t.Bytes()]), t.Bytes()/8
			for part := range stride {
				dst = PackWords(dst, words[part:], stride)
			}
			size += 8 * len(words)
		}
	}
	return dst, size
}

// appendBody appends the body of a dense batch.
func appendBody(dst []byte, b column.Batch) []byte {
	dst = appendWord(dst, b.Rows)
	for _, c := range b.Cols {
		valid := column.NullBits(c)
		dst = appendWord(dst, c.NullN())
		if valid != nil {
			dst = appendPadded(dst, valid[:bitutil.BytesForBits(int64(b.Rows))])
		}
		buffers := c.Data().Buffers()
		if c.DataType().ID() == arrow.BINARY {
			offsets := arrow.Int32Traits.CastFromBytes(buffers[1].Bytes())[:b.Rows+1]
			dst = appendPadded(dst, arrow.Int32Traits.CastToBytes(offsets))
			size := int(offsets[b.Rows])
			dst = appendWord(dst, size)
			if size > 0 {
				dst = appendPadded(dst, buffers[2].Bytes()[:size])
			}
		}
	}
	return dst
}

func appendWord(dst []byte, n int) []byte { return binary.LittleEndian.AppendUint64(dst, uint64(n)) }

func appendPadded(dst, part []byte) []byte {
	dst = append(dst, part...)
	for len(dst)%8 != 0 {
		dst = append(dst, 0)
	}
	return dst
}

var errFrame = errors.New("damaged frame")

// frame is what is left of a body to decode.
type frame []byte

// word takes a number of at most max.
func (f *frame) word(max int) (int, error) {
	if len(*f) < 8 {
		return 0, errFrame
	}
	n := binary.LittleEndian.Uint64(*f)
	if n > uint64(max) {
		return 0, fmt.Errorf("%w: %d where at most %d can be", errFrame, n, max)
	}
	*f = (*f)[8:]
	return int(n), nil
}

// part takes n bytes and their padding.
func (f *frame) part(n int) ([]byte, error) {
	padded := (n + 7) &^ 7
	if len(*f) < padded {
		return nil, errFrame
	}
	p := (*f)[:n:n]
	*f = (*f)[padded:]
	return p, nil
}

// decodeFrame makes a batch of a body, which it aliases, and numbers. Whatever the bytes, the batch is sound or there is an error.
func decodeFrame(body, numbers []byte, kinds []column.Kind) (column.Batch, error) {
	f := frame(body)
	rows, err := f.word(len(body) + len(numbers))
	if err != nil {
		return column.Batch{}, err
	}
	b := column.Batch{Cols: make([]arrow.Array, len(kinds)), Rows: rows}
	for i, k := range kinds {
		if b.Cols[i], err = f.column(k, rows, &numbers); err != nil {
			return column.Batch{}, fmt.Errorf("column %d: %w", i, err)
		}
	}
	if len(f) > 0 || len(numbers) > 0 {
		return column.Batch{}, errFrame
	}
	return b, nil
}

func (f *frame) column(k column.Kind, rows int, numbers *[]byte) (arrow.Array, error) {
	nulls, err := f.word(rows)
	if err != nil {
		return nil, err
	}
	var valid []byte
	if nulls > 0 {
		if valid, err = f.part(int(bitutil.BytesForBits(int64(rows)))); err != nil {
			return nil, err
		}
		if rows-bitutil.CountSetBits(valid, 0, rows) != nulls {
			return nil, errFrame
		}
	}
	if k == column.Bytes {
		return f.strings(rows, nulls, valid)
	}
	stride := column.ArrowType(k).(arrow.FixedWidthDataType).Bytes() / 8
	if rows == 0 || rows*stride > len(*numbers) {
		return nil, errFrame
	}
	words := make([]uint64, rows*stride)
	for part := range stride {
		var ok bool
		if *numbers, ok = UnpackWords(words[part:], stride, *numbers); !ok {
			return nil, errFrame
		}
	}
	return column.Primitive(k, rows, arrow.Uint64Traits.CastToBytes(words), valid, nulls), nil
}

func (f *frame) strings(rows, nulls int, valid []byte) (arrow.Array, error) {
	raw, err := f.part(4 * (rows + 1))
	if err != nil {
		return nil, err
	}
	offsets := arrow.Int32Traits.CastFromBytes(raw)
	size, err := f.word(len(*f))
	if err != nil {
		return nil, err
	}
	data, err := f.part(size)
	if err != nil {
		return nil, err
	}
	if offsets[0] != 0 || !slices.IsSorted(offsets) || int(offsets[rows]) != size {
		return nil, errFrame
	}
	return column.Binary(rows, offsets, data, valid, nulls), nil
}
