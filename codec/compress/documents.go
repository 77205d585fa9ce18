package compress

import (
	"bytes"
	"encoding/binary"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// Documents of one structure repeat long sequences of bytes, for which a symbol table needs a code every 8 bytes. Zstandard
// shrinks those codes to about a third. It is faster on them than on the documents, but at least doubles the time of decoding.

// documentBytesMax bounds the average size of the documents that get Zstandard. Longer ones are compressed while a query waits.
const documentBytesMax = 1 << 10

// zstdWriters has *zstd.Encoder values for streams, which run in the caller's goroutine.
var zstdWriters = sync.Pool{New: func() any {
	return must(zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithEncoderCRC(false), zstd.WithWindowSize(128<<10)))
}}

// zstdReader never writes beyond the capacity of its destination.
var zstdReader = must(zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecodeAllCapLimit(true)))

// must is for calls of package zstd that fail only with invalid options, or if their output cannot be written.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// PutDocuments is PutStrings for strings that share a structure, such as JSON documents. ReadStrings reads them.
func PutDocuments(e *Encoder, lengths []uint32, data []byte, model *TextModel) {
	from := len(e.Data)
	PutStrings(e, lengths, data, model)
	inner := e.Data[from:]
	if len(inner) < textBytesMin || len(inner) > len(data) || len(data) > documentBytesMax*len(lengths) {
		return
	}
	defer e.scratch.release(e.scratch.used)
	packed := appendZstd(allocate[byte](&e.scratch, len(inner))[:0], inner)
	if len(packed) > len(inner)-len(inner)/4 {
		return
	}
	e.Data = binary.AppendUvarint(append(e.Data[:from], stringsZstd), uint64(len(inner)))
	e.putCount(len(packed))
	e.Data = append(e.Data, packed...)
}

func appendZstd(dst, data []byte) []byte {
	w, out := zstdWriters.Get().(*zstd.Encoder), bytes.NewBuffer(dst)
	defer zstdWriters.Put(w)
	w.ResetContentSize(out, int64(len(data)))
	must(w.Write(data))
	must(0, w.Close())
	w.Reset(nil)
	return out.Bytes()
}

// readZstd reads the rest of a sequence of stringsZstd.
func readZstd(d *Decoder, lengths []uint32, data []byte) {
	size := d.count(len(data))
	packed := d.next(d.count(size))
	inner, err := zstdReader.DecodeAll(packed, allocate[byte](&d.scratch, size)[:0:size])
	if err != nil || len(inner) != size {
		d.fail("Zstandard frame")
		return
	}
	rest := d.rest
	d.rest = inner
	if readStrings(d, d.byte(), lengths, data); len(d.rest) > 0 {
		d.fail("more bytes than strings")
	}
	if d.err == nil {
		d.rest = rest
	}
}
