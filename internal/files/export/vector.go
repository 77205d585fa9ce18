package export

import (
	"database/sql"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/scree-db/scree/codec/value"
)

// Vector reports whether the cells of the column are vectors of little-endian float32.
func (c Column) Vector() bool { return c.Kind == "VECTOR" }

// vectorFormatter passes the vectors of a result to a Writer as JSON arrays.
type vectorFormatter struct {
	Writer
	format  func(dst, v []byte) []byte
	vectors []int // the positions of such columns
}

// withVectorText wraps w, so that it gets vectors as texts that read back as the same numbers.
func withVectorText(w Writer) Writer {
	return &vectorFormatter{Writer: w, format: func(dst, v []byte) []byte { return value.AppendVectorText(dst, v, value.VectorExact) }}
}

// AbbreviateVectors wraps w, so that it gets vectors as short texts for people to read.
func AbbreviateVectors(w Writer) Writer {
	return &vectorFormatter{Writer: w, format: value.AppendVectorAbbreviated}
}

// Head implements Writer.
func (f *vectorFormatter) Head(columns []Column) error {
	columns, f.vectors = slices.Clone(columns), nil
	for i, c := range columns {
		if c.Vector() {
			columns[i].Kind, f.vectors = "JSON", append(f.vectors, i)
		}
	}
	return f.Writer.Head(columns)
}

// Row implements Writer.
func (f *vectorFormatter) Row(cells []sql.RawBytes) error {
	if f.vectors != nil {
		cells = slices.Clone(cells)
	}
	for _, i := range f.vectors {
		if cells[i] != nil {
			cells[i] = f.format(nil, cells[i])
		}
	}
	return f.Writer.Row(cells)
}

// vectorColumn is a parquetColumn of lists of FLOAT.
type vectorColumn struct {
	elements                 []float32
	definitions, repetitions []int16
}

// vectorNode returns the schema of a vectorColumn, in the three levels that the format prescribes for lists.
func vectorNode(name string) (schema.Node, error) {
	element := schema.NewFloat32Node("element", parquet.Repetitions.Required, -1)
	list, err := schema.NewGroupNode("list", parquet.Repetitions.Repeated, schema.FieldList{element}, -1)
	if err != nil {
		return nil, err
	}
	return schema.NewGroupNodeLogical(name, parquet.Repetitions.Optional, schema.FieldList{list}, schema.NewListLogicalType(), -1)
}

func (v *vectorColumn) add(cell []byte) error {
	const null, empty, present = 0, 1, 2 // definition levels
	switch {
	case len(cell)%4 != 0:
		return fmt.Errorf("a vector of %d bytes", len(cell))
	case cell == nil:
		v.definitions, v.repetitions = append(v.definitions, null), append(v.repetitions, 0)
	case len(cell) == 0: // MySQL has these
		v.definitions, v.repetitions = append(v.definitions, empty), append(v.repetitions, 0)
	}
	for k := range len(cell) / 4 {
		v.elements = append(v.elements, value.VectorElement(cell, k))
		v.definitions, v.repetitions = append(v.definitions, present), append(v.repetitions, int16(min(k, 1)))
	}
	return nil
}

func (v *vectorColumn) write(w file.ColumnChunkWriter) error {
	_, err := w.(batchWriter[float32]).WriteBatch(v.elements, v.definitions, v.repetitions)
	v.elements, v.definitions, v.repetitions = v.elements[:0], v.definitions[:0], v.repetitions[:0]
	return err
}
