package export

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync"
	"unicode/utf8"
	"unsafe"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/column"
)

// ParquetFormat configures NewParquetEncoder.
type ParquetFormat struct {
	GroupRows   int
	Compression Compression
	// Warn receives a message for each column that gets another kind of type than its own.
	Warn func(message string)
}

// parquetEncoder is the Encoder of Parquet. A chunk is a row group, and each column is a piece.
//
// It writes the pages itself. The libraries encode the columns of a file one after the other, and take values in their own forms.
type parquetEncoder struct {
	ParquetFormat
	leaves  []parquetLeaf
	schema  []format.SchemaElement
	writers sync.Pool // of *chunkWriter
}

const parquetMagic = "PAR1"

var parquetCodecs = map[Compression]format.CompressionCodec{
	Uncompressed: format.Uncompressed, Snappy: format.Snappy, Gzip: format.Gzip, Zstd: format.Zstd,
}

// NewParquetEncoder returns the Encoder of Parquet files.
func NewParquetEncoder(fields []Field, o ParquetFormat) (Encoder, error) {
	e := &parquetEncoder{ParquetFormat: o, writers: sync.Pool{New: func() any { return new(chunkWriter) }}}
	e.schema = []format.SchemaElement{{Name: "schema", NumChildren: thrift.New(int32(len(fields)))}}
	for i, name := range fieldNames(fields) {
		if !utf8.ValidString(name) {
			return nil, fields[i].notUTF8()
		}
		leaf := newParquetLeaf(fields[i], name)
		if leaf.Type.Tp == column.TypeDecimal && leaf.physical == format.ByteArray {
			o.Warn(fmt.Sprintf("Column '%s' is written as text, because DuckDB and Spark do not read decimals of more than %d digits "+
				"exactly; CAST it AS DECIMAL(%[2]d,s) if its values fit", name, narrowDigits))
		}
		e.leaves, e.schema = append(e.leaves, leaf), append(e.schema, leaf.schema...)
	}
	return e, nil
}

// ChunkRows implements Encoder.
func (e *parquetEncoder) ChunkRows() int { return e.GroupRows }

// Pieces implements Encoder.
func (e *parquetEncoder) Pieces() int { return len(e.leaves) }

// Encode implements Encoder.
func (e *parquetEncoder) Encode(p *Piece, chunk column.Batch, i int) error {
	w := e.writers.Get().(*chunkWriter)
	defer e.writers.Put(w)
	return w.write(p, &e.leaves[i], chunk.Cols[i], e.Compression)
}

// NewFile implements Encoder.
func (e *parquetEncoder) NewFile() (File, []byte, error) {
	return &parquetFile{e: e, offset: int64(len(parquetMagic))}, []byte(parquetMagic), nil
}

// columnChunk describes the pages of a column in one row group.
type columnChunk struct {
	// entries counts values and NULLs. dictionary is the size of the first page if that is one.
	entries, dictionary, uncompressed int64
	statistics                        format.Statistics
}

// parquetFile collects the footer.
type parquetFile struct {
	e            *parquetEncoder
	groups       []format.RowGroup
	offset, rows int64
	memory       int64
}

// Add implements File.
func (f *parquetFile) Add(rows int, pieces []Piece) error {
	if len(f.groups) > math.MaxInt16 {
		return fmt.Errorf("a Parquet file has at most %d row groups: use a larger ROW_GROUP_SIZE, or PARTITION_BY", len(f.groups))
	}
	group := format.RowGroup{NumRows: int64(rows), FileOffset: f.offset, Ordinal: int16(len(f.groups))}
	group.Columns = make([]format.ColumnChunk, len(pieces))
	for i, p := range pieces {
		leaf, c := &f.e.leaves[i], &p.column
		meta := format.ColumnMetaData{
			Type: leaf.physical, Encoding: []format.Encoding{format.Plain, format.RLE}, PathInSchema: leaf.path,
			Codec: parquetCodecs[f.e.Compression], NumValues: c.entries, TotalUncompressedSize: c.uncompressed,
			TotalCompressedSize: int64(len(p.Data)), DataPageOffset: f.offset + c.dictionary, Statistics: c.statistics,
		}
		if c.dictionary > 0 {
			meta.Encoding, meta.DictionaryPageOffset = append(meta.Encoding, format.RLEDictionary), f.offset
		}
		group.Columns[i].MetaData = meta
		group.TotalByteSize += c.uncompressed
		f.offset += int64(len(p.Data))
		f.memory += int64(unsafe.Sizeof(group.Columns[i])) + int64(len(c.statistics.MinValue)+len(c.statistics.MaxValue))
	}
	group.TotalCompressedSize = f.offset - group.FileOffset
	f.groups, f.rows = append(f.groups, group), f.rows+int64(rows)
	return nil
}

// Memory implements File.
func (f *parquetFile) Memory() int64 { return f.memory }

// Tail implements File.
func (f *parquetFile) Tail() ([]byte, error) {
	meta := format.FileMetaData{Version: 1, Schema: f.e.schema, NumRows: f.rows, RowGroups: f.groups, CreatedBy: "Scree"}
	for range f.e.leaves {
		meta.ColumnOrders = append(meta.ColumnOrders, format.ColumnOrder{Value: new(format.TypeDefinedOrder)})
	}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), &meta)
	if len(footer) > math.MaxInt32 {
		return nil, errors.New("the footer of the Parquet file exceeds 2 GiB")
	}
	return append(binary.LittleEndian.AppendUint32(footer, uint32(len(footer))), parquetMagic...), err
}
