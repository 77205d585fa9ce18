package row

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// BatchEncoder encodes the rows of a column batch, to the same bytes as [Encoder]. It first encodes the values column by column,
// and then interleaves them. It handles only the small form of rows.
type BatchEncoder struct {
	columns []encodedColumn // by ascending id
	ids     []byte          // of columns
}

// headerBytes is the length of the version, the flags, and the numbers of values and of NULLs.
const headerBytes = 6

// BatchColumn describes a column of the rows.
type BatchColumn struct {
	ID   int64
	Type *tipb.FieldType
	// At is the column's position in the batches.
	At int
}

// encodedColumn holds the encoded values of one column of a batch. Value i is data[ends[i]:ends[i+1]].
type encodedColumn struct {
	BatchColumn
	valid []byte // see column.NullBits
	data  []byte
	ends  []int32
}

// NewBatchEncoder returns an encoder for rows with the given columns, or nil if an id is too large for the small form.
func NewBatchEncoder(columns []BatchColumn) *BatchEncoder {
	e := new(BatchEncoder)
	for _, c := range slices.SortedFunc(slices.Values(columns), func(a, b BatchColumn) int { return cmp.Compare(a.ID, b.ID) }) {
		if c.ID < 0 || c.ID > maxSmallID {
			return nil
		}
		e.columns, e.ids = append(e.columns, encodedColumn{BatchColumn: c}), append(e.ids, byte(c.ID))
	}
	return e
}

// Encode appends the rows of b to out. b has no selection, its values fit their types, and its TIMESTAMPs are in UTC. Encode
// returns false if a row is too large for the small form; out then has undefined contents.
func (e *BatchEncoder) Encode(out *kvbatch.Strings, b column.Batch) bool {
	const blind = 16 // a value of up to so many bytes is copied by one move, which may write past its end
	hasNulls, size := false, b.Rows*(headerBytes+3*len(e.columns))+blind
	for i := range e.columns {
		c := &e.columns[i]
		c.encode(b.Cols[c.At])
		hasNulls, size = hasNulls || c.valid != nil, size+len(c.data)
	}
	out.Data = slices.Grow(out.Data, size)
	buf := out.Data[:cap(out.Data)]
	for i := range b.Rows {
		header, values := append(out.Data, version2, 0), len(e.columns)
		if hasNulls {
			header, values = e.appendIDs(header, i)
		} else {
			header = append(binary.LittleEndian.AppendUint32(header, uint32(values)), e.ids...)
		}
		offset, start := len(header), len(header)+2*values
		end := start
		for k := range e.columns {
			c := &e.columns[k]
			if !column.IsValid(c.valid, i) {
				continue
			}
			from, to := int(c.ends[i]), int(c.ends[i+1])
			if to-from <= blind && from+blind <= len(c.data) {
				*(*[blind]byte)(buf[end:]) = [blind]byte(c.data[from:])
			} else {
				copy(buf[end:], c.data[from:to])
			}
			end += to - from
			binary.LittleEndian.PutUint16(buf[offset:], uint16(end-start))
			offset += 2
		}
		if end-start > maxSmallData {
			return false
		}
		out.Data = buf[:end]
		out.End()
	}
	return true
}

// appendIDs appends the numbers of values and of NULLs of a row, and then the ids of both. It returns the number of values.
func (e *BatchEncoder) appendIDs(dst []byte, row int) (_ []byte, values int) {
	counts := len(dst)
	dst = slices.Grow(dst, 4+len(e.ids))[:counts+4+len(e.ids)]
	ids, nulls := dst[counts+4:], 0
	for k, id := range e.ids {
		if column.IsValid(e.columns[k].valid, row) {
			ids[values] = id
			values++
		} else {
			nulls++
			ids[len(ids)-nulls] = id
		}
	}
	slices.Reverse(ids[values:])
	binary.LittleEndian.PutUint16(dst[counts:], uint16(values))
	binary.LittleEndian.PutUint16(dst[counts+2:], uint16(nulls))
	return dst, values
}

// encode sets the values of c. Those of strings alias a.
func (c *encodedColumn) encode(a arrow.Array) {
	c.valid = column.NullBits(a)
	kind := column.KindOf(c.Type)
	if kind == column.Bytes {
		c.data, c.ends = a.Data().Buffers()[2].Bytes(), a.(*array.Binary).ValueOffsets()
		return
	}
	data, ends := c.data[:0], append(c.ends[:0], 0)
	precision, scale := column.Precision(c.Type), column.Scale(c.Type)
	switch kind {
	case column.Int64:
		for _, v := range a.(*array.Int64).Int64Values() {
			data = appendSigned(data, v)
			ends = append(ends, int32(len(data)))
		}
	case column.Uint64:
		for _, v := range a.(*array.Uint64).Uint64Values() {
			data = appendUnsigned(data, v)
			ends = append(ends, int32(len(data)))
		}
	case column.Float64:
		for _, v := range a.(*array.Float64).Float64Values() {
			data = memcmp.AppendFloat64(data, v)
			ends = append(ends, int32(len(data)))
		}
	case column.Decimal64:
		for _, v := range a.(*array.Int64).Int64Values() {
			data = value.AppendDecimalInt64(data, v, precision, scale)
			ends = append(ends, int32(len(data)))
		}
	default:
		for i := range a.Len() {
			data = value.AppendDecimalBinary(data, value.Decimal{Coef: column.CoefAt(a, i), Scale: int32(scale)}, precision, scale)
			ends = append(ends, int32(len(data)))
		}
	}
	c.data, c.ends = data, ends
}
