package parquet

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// Group describes a row group.
type Group struct {
	Rows int64
	// Chunks has an entry for each leaf.
	Chunks []Chunk
}

// Chunk describes the pages of a leaf in a row group.
type Chunk struct {
	// Start and Size are a range of the file that includes the pages.
	Start, Size int64
	// Entries is the number of values and NULLs. UncompressedSize is only an estimate.
	Entries, UncompressedSize int64
	Codec                     format.CompressionCodec
	Statistics
}

// Statistics has what a writer states about the values of a chunk.
type Statistics struct {
	// Nulls is negative if it is unknown. Distinct is then 0.
	Nulls, Distinct int64
	// Min and Max are bounds in the order of the column's type, which need not occur in the chunk. Both are empty if they are unknown.
	// They may be NaN, and say nothing about NaNs.
	Min, Max []byte
}

// Groups returns the number of row groups.
func (f *File) Groups() int { return len(f.groups) }

// Group returns a row group.
func (f *File) Group(i int) (Group, error) {
	const slack = 100 // some writers leave the header of the dictionary out of the size
	group := &f.groups[i]
	if len(group.Columns) != len(f.Leaves) || group.NumRows < 0 {
		return Group{}, damaged("a row group does not match the schema")
	}
	g := Group{Rows: group.NumRows}
	if g.Rows == 0 {
		return g, nil
	}
	g.Chunks = make([]Chunk, len(f.Leaves))
	for k := range g.Chunks {
		own := &group.Columns[k]
		meta, start := &own.MetaData, own.start()
		if own.FilePath != "" {
			return g, errors.New("the Parquet file has only metadata: import the files that it refers to")
		} else if start < 0 || start > f.size {
			return g, damaged("column %q is outside the file", f.Leaves[k].Name)
		}
		g.Chunks[k] = Chunk{
			Start: start, Size: min(min(max(meta.CompressedSize, 0), f.size)+slack, f.size-start), Codec: meta.Codec,
			Entries: meta.NumValues, UncompressedSize: meta.UncompressedSize, Statistics: f.soundStatistics(k, &meta.Statistics),
		}
	}
	return g, nil
}

// soundStatistics leaves out the bounds that may be in another order than that of the leaf's type.
func (f *File) soundStatistics(leaf int, s *statistics) Statistics {
	out, n := Statistics{Nulls: -1, Distinct: max(s.Distinct, 0)}, f.Leaves[leaf]
	if s.Nulls.Valid {
		out.Nulls = s.Nulls.V
	}
	t, orders := n.Type.V, f.schema.Orders
	ordered := leaf < len(orders) && orders[leaf].ByType != nil
	switch signed := t != format.Int96 && t < format.ByteArray && !n.isUnsigned(); {
	case t == format.Int96, t >= format.ByteArray && n.IsDecimal() && misordersDecimals(f.CreatedBy):
	case len(s.Max) > 0 && (ordered || signed && len(orders) == 0):
		out.Min, out.Max = s.Min, s.Max
	case signed: // the deprecated fields compare every type as signed
		out.Min, out.Max = s.SignedMin, s.SignedMax
	}
	if width := n.width(); len(out.Max) == 0 || width > 0 && (len(out.Min) != width || len(out.Max) != width) {
		out.Min, out.Max = nil, nil
	}
	return out
}

// misordersDecimals reports whether a writer compared the bytes of decimals as signed ones, as Arrow did before version 4.
func misordersDecimals(writer string) bool {
	return slices.ContainsFunc([]string{"parquet-cpp version", "parquet-cpp-arrow version 2.", "parquet-cpp-arrow version 3."},
		func(prefix string) bool { return strings.HasPrefix(writer, prefix) })
}

// Schema serializes the metadata of a file without its row groups.
func (f *File) Schema() ([]byte, error) {
	meta := f.schema
	meta.NumRows, meta.Orders = f.NumRows, nil
	return thrift.Marshal(new(thrift.CompactProtocol), &meta)
}

// OpenSchema decodes a result of Schema. The file has no row groups.
func OpenSchema(schema []byte) (*File, error) {
	var meta fileMetadata
	if err := decodeThrift(bytes.NewReader(schema), int64(len(schema)), &meta); err != nil {
		return nil, damaged("metadata: %v", err)
	}
	f := &File{NumRows: meta.NumRows}
	return f, f.readSchema(&meta, new(annotations))
}
