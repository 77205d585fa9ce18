package parquet

import (
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// fileMetadata and the types below it have only the fields of the footer that reading needs. The others are skipped, so that they
// take no memory and a writer's mistakes in them do no harm.
type fileMetadata struct {
	Schema     []format.SchemaElement `thrift:"2,required"`
	NumRows    int64                  `thrift:"3,required"`
	RowGroups  []rowGroup             `thrift:"4,required"`
	Properties []struct {
		Key   string `thrift:"1,optional"`
		Value string `thrift:"2,optional"`
	} `thrift:"5,optional"`
	CreatedBy  string                     `thrift:"6,optional"`
	Orders     []columnOrder              `thrift:"7,optional"`
	Encryption format.EncryptionAlgorithm `thrift:"8,optional"`
}

// annotations shows which schema elements have a logical type. The library decodes an unknown one like none.
type annotations struct {
	Schema []struct {
		LogicalType *struct{} `thrift:"10,optional"`
	} `thrift:"2,required"`
}

type columnOrder struct {
	ByType *struct{} `thrift:"1,optional"`
}

type rowGroup struct {
	Columns []columnChunk `thrift:"1,required"`
	NumRows int64         `thrift:"3,required"`
}

type columnChunk struct {
	FilePath string `thrift:"1,optional"`
	MetaData struct {
		Codec                format.CompressionCodec `thrift:"4,required"`
		NumValues            int64                   `thrift:"5,required"`
		CompressedSize       int64                   `thrift:"7,optional"`
		DataPageOffset       int64                   `thrift:"9,required"`
		DictionaryPageOffset int64                   `thrift:"11,optional"`
		UncompressedSize     int64                   `thrift:"6,optional"`
		Statistics           statistics              `thrift:"12,optional"`
	} `thrift:"3,optional"`
}

type statistics struct {
	SignedMax []byte             `thrift:"1,optional"`
	SignedMin []byte             `thrift:"2,optional"`
	Nulls     thrift.Null[int64] `thrift:"3,optional"`
	Distinct  int64              `thrift:"4,optional"`
	Max       []byte             `thrift:"5,optional"`
	Min       []byte             `thrift:"6,optional"`
}

// start returns the file offset of the chunk's first page.
func (c *columnChunk) start() int64 {
	start := c.MetaData.DataPageOffset
	if at := c.MetaData.DictionaryPageOffset; at > 0 && (at < start || start == 0) {
		return at
	}
	return start
}

// decodeThrift decodes a structure of at most size bytes. It returns a panic of the library as an error.
func decodeThrift(r io.Reader, size int64, into any) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()
	return thrift.NewDecoder(&boundedReader{reader: new(thrift.CompactProtocol).NewReader(r), size: size}).Decode(into)
}

// reader names the embedded field of boundedReader, since the interface has a method Reader.
type reader = thrift.Reader

// boundedReader rejects lengths and nesting that no Parquet metadata has. The library would allocate and recurse by them.
type boundedReader struct {
	reader
	size int64
	// open has the number of unfinished structures for each level of nesting.
	open []int32
}

var errBounds = errors.New("a length or the nesting is out of bounds")

// ReadBytes implements thrift.Reader.
func (b *boundedReader) ReadBytes() ([]byte, error) {
	n, err := b.ReadLength()
	if err != nil {
		return nil, err
	}
	if int64(n) > min(b.size, footerMax) {
		return nil, errBounds
	}
	value := make([]byte, n)
	_, err = io.ReadFull(b.Reader(), value)
	return value, err
}

// ReadString implements thrift.Reader.
func (b *boundedReader) ReadString() (string, error) {
	value, err := b.ReadBytes()
	return string(value), err
}

// ReadField implements thrift.Reader.
func (b *boundedReader) ReadField() (thrift.Field, error) {
	f, err := b.reader.ReadField()
	switch last := len(b.open) - 1; {
	case err != nil:
	case f.Type == thrift.STRUCT:
		err = b.enter(1)
	case f.Type == thrift.MAP, f.Type == thrift.SET:
		err = errBounds
	case f.Type == thrift.STOP && last >= 0:
		if b.open[last]--; b.open[last] == 0 {
			b.open = b.open[:last]
		}
	}
	return f, err
}

// ReadList implements thrift.Reader.
func (b *boundedReader) ReadList() (thrift.List, error) {
	const structuresMax = 1 << 18
	l, err := b.reader.ReadList()
	switch {
	case err != nil, l.Size == 0:
	case l.Size < 0, int64(l.Size) > min(b.size, structuresMax), l.Type == thrift.LIST, l.Type == thrift.MAP, l.Type == thrift.SET:
		err = errBounds
	case l.Type == thrift.STRUCT:
		err = b.enter(l.Size)
	}
	return l, err
}

func (b *boundedReader) enter(structures int32) error {
	const nestingMax = 32
	if b.open = append(b.open, structures); len(b.open) > nestingMax {
		return errBounds
	}
	return nil
}
