package arrowtype

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// RecordBytes is the maximum size of the records that a Converter returns. With its framing, such a record fits in the default 4
// MiB message limit of gRPC clients.
const RecordBytes = 3 << 20

// Converter converts the batches of one result to Arrow records.
type Converter struct {
	schema   *arrow.Schema
	converts []convert
}

// NewConverter returns a converter for columns with the given names and types. All fields are nullable.
func NewConverter(names []string, types []*tipb.FieldType) *Converter {
	fields, converts := make([]arrow.Field, len(types)), make([]convert, len(types))
	for i, ft := range types {
		fields[i] = arrow.Field{Name: names[i], Nullable: true}
		fields[i].Type, converts[i] = typeOf(ft)
	}
	return &Converter{arrow.NewSchema(fields, nil), converts}
}

// Of returns the Arrow type of a MySQL type.
func Of(ft *tipb.FieldType) arrow.DataType {
	t, _ := typeOf(ft)
	return t
}

// Schema returns the schema of the records.
func (c *Converter) Schema() *arrow.Schema { return c.schema }

// Records converts the selected rows of a batch. The records may share its memory. No record exceeds RecordBytes, unless a single
// row does.
func (c *Converter) Records(b column.Batch) ([]arrow.Record, error) {
	if b.Sel != nil {
		b = column.Compact(b)
	}
	cols := make([]arrow.Array, len(b.Cols))
	for i, a := range b.Cols {
		var err error
		if cols[i], err = c.converts[i](a); err != nil {
			return nil, fmt.Errorf("column %d: %w", i, err)
		}
	}
	return appendParts(nil, array.NewRecord(c.schema, cols, int64(b.Rows))), nil
}

// appendParts appends r, splitting it in half recursively while it exceeds RecordBytes.
func appendParts(parts []arrow.Record, r arrow.Record) []arrow.Record {
	n := r.NumRows()
	if n < 2 || size(r) <= RecordBytes {
		return append(parts, r)
	}
	return appendParts(appendParts(parts, r.NewSlice(0, n/2)), r.NewSlice(n/2, n))
}

// size returns the size of a record's values in bytes.
func size(r arrow.Record) int64 {
	var total int64
	for _, a := range r.Columns() {
		n := int64(a.Len())
		total += bitutil.BytesForBits(n)
		switch a := a.(type) {
		case *array.String:
			total += 4*n + int64(len(a.ValueBytes()))
		case *array.Binary:
			total += 4*n + int64(len(a.ValueBytes()))
		case array.ListLike:
			total += 4*n + listBytes(a)
		default:
			if t, ok := a.DataType().(arrow.FixedWidthDataType); ok {
				total += n * int64(t.Bytes())
			}
		}
	}
	return total
}
