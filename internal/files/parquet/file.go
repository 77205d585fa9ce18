package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/charge"
)

// Magic begins and ends a Parquet file.
const Magic = "PAR1"

const (
	footerMax = 128 << 20
	// memoryMax bounds the pages and dictionaries that the columns of a row group hold together.
	memoryMax = 1 << 30
	depthMax  = 200
)

// ErrDamaged is the cause of errors about a file that violates the format.
var ErrDamaged = errors.New("the Parquet file is damaged")

func damaged(message string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(message, args...))
}

// File is an open Parquet file.
type File struct {
	// Fields are the top-level columns, and Leaves the columns that have values.
	Fields, Leaves []*Node
	// Metadata is the writer's key-value metadata, and CreatedBy its name.
	Metadata  map[string]string
	CreatedBy string
	// NumRows is the number of rows that the row groups declare.
	NumRows int64

	r      io.ReaderAt
	size   int64
	groups []rowGroup
	// schema is the metadata without the row groups.
	schema fileMetadata
}

// Node is a column or a group of the schema.
type Node struct {
	*format.SchemaElement
	Children []*Node
	// Definition and Repetition are the highest levels of the node.
	Definition, Repetition int
	// First and End delimit the indexes of the leaf columns at or below the node.
	First, End int
	// UnknownType is true if the node has a logical type that is newer than this reader.
	UnknownType bool
}

// Is reports whether the node has the given repetition type.
func (n *Node) Is(t format.FieldRepetitionType) bool { return n.RepetitionType.V == t }

// footerCopies is the memory of decoded metadata, as a multiple of its size in the file.
const footerCopies = 6

// Open reads the metadata of a file, which it charges to held.
func Open(r io.ReaderAt, size int64, held *charge.Held) (*File, error) {
	var tail [8]byte
	if size < int64(len(tail)+len(Magic)) {
		return nil, damaged("it is truncated")
	}
	if _, err := r.ReadAt(tail[:], size-int64(len(tail))); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	length := int64(binary.LittleEndian.Uint32(tail[:]))
	if string(tail[4:]) != Magic || length > size-int64(len(tail)) {
		return nil, damaged("it is truncated")
	}
	if length > footerMax {
		return nil, fmt.Errorf("more than %d MiB of Parquet metadata are not supported", footerMax>>20)
	}
	if err := held.Cover(footerCopies * int(length)); err != nil {
		return nil, err
	}
	footer := make([]byte, length)
	if _, err := r.ReadAt(footer, size-int64(len(tail))-length); err != nil {
		return nil, err
	}
	var meta fileMetadata
	if err := decodeThrift(bytes.NewReader(footer), length, &meta); err != nil {
		return nil, damaged("metadata: %v", err)
	}
	if meta.Encryption.Value != nil {
		return nil, errors.New("encrypted Parquet files are not supported")
	}
	f := &File{r: r, size: size, groups: meta.RowGroups}
	if err := f.checkSingleFile(size - int64(len(tail)) - length); err != nil {
		return nil, err
	}
	var annotated annotations
	if err := decodeThrift(bytes.NewReader(footer), length, &annotated); err != nil {
		return nil, damaged("metadata: %v", err)
	}
	if err := f.readSchema(&meta, &annotated); err != nil {
		return nil, err
	}
	for _, group := range f.groups {
		f.NumRows += group.NumRows
	}
	if f.NumRows < meta.NumRows { // some writers leave the total at 0
		return nil, damaged("its row groups have %d of %d rows", f.NumRows, meta.NumRows)
	}
	return f, nil
}

func (f *File) readSchema(meta *fileMetadata, annotated *annotations) error {
	nodes := make([]Node, len(meta.Schema))
	for i := range nodes {
		hasType := i < len(annotated.Schema) && annotated.Schema[i].LogicalType != nil
		nodes[i] = Node{SchemaElement: &meta.Schema[i], UnknownType: hasType && meta.Schema[i].LogicalType.Value == nil}
	}
	root, err := f.readNode(&nodes, nil, 0)
	if err != nil {
		return err
	}
	f.Fields, f.Metadata, f.CreatedBy, f.schema = root.Children, make(map[string]string), meta.CreatedBy, *meta
	f.schema.RowGroups = nil
	for _, p := range meta.Properties {
		f.Metadata[p.Key] = p.Value
	}
	return nil
}

// readNode removes a node and its descendants from the flattened schema.
func (f *File) readNode(elements *[]Node, parent *Node, depth int) (*Node, error) {
	if len(*elements) == 0 || depth > depthMax {
		return nil, damaged("the schema is incomplete or too deep")
	}
	n := &(*elements)[0]
	n.First = len(f.Leaves)
	*elements = (*elements)[1:]
	if parent != nil {
		if n.Definition, n.Repetition = parent.Definition, parent.Repetition; !n.Is(format.Required) {
			n.Definition++
		}
		if n.Is(format.Repeated) {
			n.Repetition++
		}
	}
	for range n.NumChildren.V {
		child, err := f.readNode(elements, n, depth+1)
		if err != nil {
			return nil, err
		}
		n.Children = append(n.Children, child)
	}
	if parent != nil && len(n.Children) == 0 {
		if !n.Type.Valid || n.width() < 0 {
			return nil, damaged("column %q has no valid type", n.Name)
		}
		f.Leaves = append(f.Leaves, n)
	}
	n.End = len(f.Leaves)
	return n, nil
}

// width returns the size of a leaf's values in bytes: 0 if it varies, and a negative number if the type is invalid.
func (n *Node) width() int {
	switch n.Type.V {
	case format.Boolean:
		return 1
	case format.Int32, format.Float:
		return 4
	case format.Int64, format.Double:
		return 8
	case format.Int96:
		return 12
	case format.ByteArray:
		return 0
	case format.FixedLenByteArray:
		if n.TypeLength.V > 0 {
			return int(n.TypeLength.V)
		}
	}
	return -1
}

// Rows calls fn for each row. fn must advance every column past the row's values. The columns are in the order of the schema's
// leaves.
// It charges the pages to account, which may be nil.
func (f *File) Rows(account charge.Account, fn func(columns []*Column) error) error {
	memory := &unpooled{held: charge.Held{Account: account}}
	defer memory.held.Release()
	pages := Pages{Memory: memory}
	defer pages.Close()
	for g := range f.groups {
		group, err := f.Group(g)
		if err != nil {
			return err
		}
		if group.Rows == 0 || len(f.Leaves) == 0 {
			continue
		}
		pages.Reset()
		columns := make([]*Column, len(f.Leaves))
		for i, chunk := range group.Chunks {
			chunk.Size = f.size - chunk.Start // the number of entries ends the column
			if columns[i], err = pages.Column(f.Leaves[i], chunk, Streamed(f.r, chunk, 512)); err != nil {
				return err
			}
		}
		if err := eachRow(group.Rows, columns, fn); err != nil {
			return err
		}
	}
	return nil
}

// CheckRowEnd returns an error unless the columns are at the start of a row, or at their ends if that is expected.
func CheckRowEnd(columns []*Column, last bool) error {
	for _, c := range columns {
		if c.Done != last || c.Repetition != 0 {
			return damaged("column %q does not have as many rows as its row group", c.node.Name)
		}
	}
	return nil
}

func eachRow(rows int64, columns []*Column, fn func([]*Column) error) error {
	for ; ; rows-- {
		if err := CheckRowEnd(columns, rows == 0); err != nil || rows == 0 {
			return err
		}
		if err := fn(columns); err != nil {
			return err
		}
	}
}

func (n *Node) isUnsigned() bool {
	if t, ok := n.LogicalType.Value.(*format.IntType); ok {
		return !t.IsSigned
	}
	return n.ConvertedType.Valid && n.ConvertedType.V >= deprecated.Uint8 && n.ConvertedType.V <= deprecated.Uint64
}

// IsDecimal reports whether the node is annotated as a decimal.
func (n *Node) IsDecimal() bool {
	_, ok := n.LogicalType.Value.(*format.DecimalType)
	return ok || n.ConvertedType.Valid && n.ConvertedType.V == deprecated.Decimal
}
