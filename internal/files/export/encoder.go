package export

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Encoder writes column batches in a file format. A file consists of a head, chunks of rows and a tail. A chunk consists of pieces,
// which can be encoded concurrently. An Encoder is safe for concurrent use.
type Encoder interface {
	// ChunkRows is the number of rows that a chunk should have.
	ChunkRows() int
	// Pieces is the number of pieces of a chunk.
	Pieces() int
	// Encode sets p to piece i of a chunk, which has no selection. It reuses the memory of p.
	Encode(p *Piece, chunk column.Batch, i int) error
	// NewFile returns the state of a new file, and its head.
	NewFile() (File, []byte, error)
}

// File collects the metadata of chunks for the tail of their file.
type File interface {
	// Add records a chunk. Its pieces follow what has been written so far.
	Add(rows int, pieces []Piece) error
	// Tail returns the end of the file.
	Tail() ([]byte, error)
	// Memory is the number of bytes that the state holds.
	Memory() int64
}

// Piece is an encoded part of a chunk.
type Piece struct {
	Data   []byte
	column columnChunk // of Parquet
}

// Field describes a column of batches. TIMESTAMP values must be in UTC.
type Field struct {
	Name string
	Type *tipb.FieldType
	// Computed is set unless the field is a column of a table.
	Computed bool
}

func fieldNames(fields []Field) []string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return numberDuplicates(names)
}

// ValueError reports a value that a format cannot represent.
type ValueError struct{ Column, Value, Remedy string }

// Error implements error.
func (e *ValueError) Error() string {
	return fmt.Sprintf("Cannot export %s in column '%s': %s", e.Value, e.Column, e.Remedy)
}

func (f Field) notUTF8() error {
	return &ValueError{f.Name, "text that is not UTF-8", "CAST it AS BINARY"}
}

// Compression is a codec, by the name that DuckDB has for it.
type Compression string

// The codecs. Snappy is for Parquet only.
const (
	Uncompressed Compression = "uncompressed"
	Snappy       Compression = "snappy"
	Gzip         Compression = "gzip"
	Zstd         Compression = "zstd"
)

var (
	gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}
	zstdWriters sync.Pool
)

// compress appends the compressed form of data. Those of gzip and zstd can be concatenated.
func (c Compression) compress(dst, data []byte) (_ []byte, err error) {
	switch c {
	case Snappy:
		size := s2.MaxEncodedLen(len(data))
		if size < 0 {
			return nil, s2.ErrTooLarge
		}
		dst = column.Grow(dst, size)
		return dst[:len(dst)+len(s2.EncodeSnappy(dst[len(dst):][:size], data))], nil
	case Gzip:
		w, out := gzipWriters.Get().(*gzip.Writer), bytes.NewBuffer(dst)
		defer gzipWriters.Put(w)
		w.Reset(out)
		if _, err = w.Write(data); err == nil {
			err = w.Close()
		}
		w.Reset(nil)
		return out.Bytes(), err
	case Zstd:
		w, ok := zstdWriters.Get().(*zstd.Encoder)
		if !ok {
			w, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(pageBytes),
				zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true))
			if err != nil {
				return nil, err
			}
		}
		defer zstdWriters.Put(w)
		return w.EncodeAll(data, dst), nil
	}
	return append(dst, data...), nil
}
