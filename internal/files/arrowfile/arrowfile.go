// Package arrowfile reads the record batches of Arrow's IPC files and streams.
//
// The Arrow library decodes them. It allocates and recurses by the lengths that a file claims, and panics if they are wrong. The
// files come from users and are read within a gateway, so this package checks all metadata before the library sees it, and gives
// it an allocator with a limit.
package arrowfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/scree-db/scree/internal/charge"
)

// The first bytes of the two formats.
const (
	FileMagic   = "ARROW1\x00\x00"
	StreamMagic = "\xff\xff\xff\xff"
)

const (
	metadataMax = 64 << 20
	// metadataCopies is the memory of decoded metadata, as a multiple of its size.
	metadataCopies = 6
	// memoryMax bounds a record batch.
	memoryMax = 1 << 30
)

// Fields of the table Message in Arrow's Message.fbs.
const messageType, messageHeader, messageBody = 1, 2, 3

// ErrDamaged is the cause of errors about a file that violates the format.
var ErrDamaged = errors.New("the Arrow file is damaged")

var (
	errTruncated = fmt.Errorf("%w: it is truncated", ErrDamaged)
	errMemory    = fmt.Errorf("more than %d MiB in an Arrow record batch are not supported", memoryMax>>20)
)

// Reader reads a file or a stream.
type Reader struct {
	Schema *arrow.Schema
	// Fields has an entry for each field of Schema.
	Fields []Field
	next   func() (arrow.Record, error)
}

// Next returns the next batch, or io.EOF. The batch is valid until the next call. Its buffers are not validated, so reading a
// value may panic; see Guard.
func (r *Reader) Next() (batch arrow.Record, err error) {
	err = Guard(func() (err error) {
		batch, err = r.next()
		return err
	})
	return batch, err
}

// Guard calls fn, and returns the Arrow library's panics as errors.
func Guard(fn func() error) (err error) {
	defer func() {
		cause := recover()
		if failure, ok := cause.(refusal); ok {
			err = failure.error
		} else if cause != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, cause)
		}
	}()
	return fn()
}

// OpenFile opens the file format, whose footer has the schema and the positions of the batches. It charges held for them.
func OpenFile(in io.ReaderAt, size int64, held *charge.Held) (*Reader, error) {
	mem := &allocator{held: held}
	const tailSize, magicSize, blockSize = 10, 6, 24
	const footerSchema, footerDictionaries, footerBatches = 1, 2, 3
	tail, err := mem.readMetadata(io.NewSectionReader(in, max(size-tailSize, 0), tailSize), tailSize)
	if err != nil {
		return nil, err
	}
	length := int64(binary.LittleEndian.Uint32(tail))
	if string(tail[tailSize-magicSize:]) != FileMagic[:magicSize] || length > size-tailSize {
		return nil, errTruncated
	}
	footer, err := mem.readMetadata(io.NewSectionReader(in, size-tailSize-length, length), length)
	if err != nil {
		return nil, err
	}
	r := new(Reader)
	var dictionaries, batches []byte
	if err := decode(footer, func(root flatTable) {
		r.Fields = root.table(footerSchema).schema()
		dictionaries, batches = root.vector(footerDictionaries, blockSize), root.vector(footerBatches, blockSize)
	}); err != nil {
		return nil, err
	}
	for ; len(dictionaries) > 0; dictionaries = dictionaries[blockSize:] {
		if err := checkBlock(in, mem, dictionaries); err != nil {
			return nil, err
		}
	}
	return r, Guard(func() error {
		file, err := ipc.NewFileReader(io.NewSectionReader(in, 0, size), ipc.WithAllocator(mem))
		if err != nil {
			return err
		}
		r.Schema, r.next = file.Schema(), func() (arrow.Record, error) {
			if len(batches) == 0 {
				return nil, io.EOF
			}
			if err := checkBlock(in, mem, batches); err != nil {
				return nil, err
			}
			batches = batches[blockSize:]
			batch, err := file.Read()
			return batch, unlessEOF(err)
		}
		return nil
	})
}

// checkBlock checks the message that the struct Block of a footer refers to.
func checkBlock(in io.ReaderAt, mem *allocator, block []byte) error {
	offset, length := int64(binary.LittleEndian.Uint64(block)), int64(binary.LittleEndian.Uint32(block[8:]))
	message, err := mem.readMetadata(io.NewSectionReader(in, offset, length), length)
	if err != nil {
		return err
	}
	if message = bytes.TrimPrefix(message, []byte(StreamMagic)); len(message) < 4 {
		return errBounds
	}
	_, _, err = checkMessage(message[4:])
	return err
}

// checkMessage checks the lengths in a message. It returns the size of its body, and its fields if it is a schema.
func checkMessage(message []byte) (body int64, fields []Field, err error) {
	const dictionaryData, variadicCounts = 1, 4
	var counts []byte
	err = decode(message, func(root flatTable) {
		body = root.GetInt64Slot(4+2*messageBody, 0)
		switch header := root.table(messageHeader); ipc.MessageType(root.GetByteSlot(4+2*messageType, 0)) {
		case ipc.MessageSchema:
			fields = header.schema()
		case ipc.MessageDictionaryBatch:
			counts = header.table(dictionaryData).vector(variadicCounts, 8)
		case ipc.MessageRecordBatch:
			counts = header.vector(variadicCounts, 8)
		default:
			*root.budget = -1
		}
	})
	for ; len(counts) > 0; counts = counts[8:] {
		if binary.LittleEndian.Uint64(counts) > uint64(len(message)) { // the message describes each buffer
			return 0, nil, errBounds
		}
	}
	return body, fields, err
}

// DecompressedSize returns what the buffers of a message claim to have after their decompression, or 0 if they are not compressed.
func DecompressedSize(message, body []byte) (size int) {
	const dictionaryData, batchBuffers, batchCompression, bufferSize, claimMax = 1, 2, 3, 16, 1 << 40
	var buffers []byte
	_ = decode(message, func(root flatTable) { // the reader of a damaged message reports it
		batch := root.table(messageHeader)
		switch ipc.MessageType(root.GetByteSlot(4+2*messageType, 0)) {
		case ipc.MessageDictionaryBatch:
			batch = batch.table(dictionaryData)
		case ipc.MessageRecordBatch:
		default:
			return
		}
		if batch.offset(batchCompression) != 0 {
			buffers = batch.vector(batchBuffers, bufferSize)
		}
	})
	for ; len(buffers) > 0; buffers = buffers[bufferSize:] {
		at, length := binary.LittleEndian.Uint64(buffers), binary.LittleEndian.Uint64(buffers[8:])
		if length >= 8 && at <= uint64(len(body)) && uint64(len(body))-at >= 8 {
			claim := max(int64(binary.LittleEndian.Uint64(body[at:])), 0) // -1 marks a buffer that is not compressed
			size = min(size+int(min(claim, claimMax)), claimMax)
		}
	}
	return size
}

func (a *allocator) readMetadata(in io.Reader, length int64) ([]byte, error) {
	if length > metadataMax {
		return nil, fmt.Errorf("more than %d MiB of Arrow metadata are not supported", metadataMax>>20)
	}
	a.metadata = max(a.metadata, metadataCopies*int(length))
	if err := a.held.Cover(a.used + a.metadata); err != nil {
		return nil, err
	}
	data := make([]byte, length)
	_, err := io.ReadFull(in, data)
	return data, unlessEOF(err)
}

// unlessEOF replaces an end of the input where more must follow.
func unlessEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTruncated
	}
	return err
}

// OpenStream opens the streaming format. It charges held for the batches.
func OpenStream(in io.Reader, held *charge.Held) (*Reader, error) {
	r, mem := new(Reader), &allocator{held: held}
	messages := &messageReader{in: in, mem: mem}
	return r, Guard(func() error {
		stream, err := ipc.NewReaderFromMessageReader(messages, ipc.WithAllocator(mem))
		if err != nil {
			return unlessEOF(err)
		}
		r.Schema, r.Fields, r.next = stream.Schema(), messages.fields, func() (arrow.Record, error) {
			switch {
			case stream.Next():
				return stream.Record(), nil
			case stream.Err() != nil:
				return nil, unlessEOF(stream.Err())
			}
			return nil, io.EOF
		}
		return nil
	})
}

// messageReader is an ipc.MessageReader that checks the messages of a stream.
type messageReader struct {
	in     io.Reader
	mem    *allocator
	last   *ipc.Message
	fields []Field // of the last message
}

// Message implements ipc.MessageReader. A stream may end without its end marker, but nothing may follow that.
func (m *messageReader) Message() (*ipc.Message, error) {
	m.Release()
	var prefix [8]byte
	if n, err := io.ReadFull(m.in, prefix[:]); n == 0 {
		return nil, err
	} else if err != nil {
		return nil, unlessEOF(err)
	}
	length := int64(binary.LittleEndian.Uint32(prefix[4:]))
	if string(prefix[:4]) != StreamMagic {
		return nil, errBounds
	} else if length == 0 {
		if n, err := io.ReadFull(m.in, prefix[:1]); n == 0 {
			return nil, err
		}
		return nil, fmt.Errorf("%w: data follows the end of its stream", ErrDamaged)
	}
	message, err := m.mem.readMetadata(m.in, length)
	if err != nil {
		return nil, err
	}
	var size int64
	if size, m.fields, err = checkMessage(message); err != nil {
		return nil, err
	}
	body := memory.NewResizableBuffer(m.mem)
	defer body.Release()
	body.Resize(int(size))
	if _, err := io.ReadFull(m.in, body.Bytes()); err != nil {
		return nil, unlessEOF(err)
	}
	m.last = ipc.NewMessage(memory.NewBufferBytes(message), body)
	return m.last, nil
}

// Retain implements ipc.MessageReader.
func (*messageReader) Retain() {}

// Release implements ipc.MessageReader.
func (m *messageReader) Release() {
	if m.last != nil {
		m.last.Release()
		m.last = nil
	}
}

// allocator panics with a refusal at the limit. The library holds a message beside the arrays that it has copied from it, and
// the previous batch beside the next.
type allocator struct {
	held           *charge.Held
	used, metadata int
}

// refusal is the panic of an allocator.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// Allocate implements memory.Allocator.
func (a *allocator) Allocate(size int) []byte {
	if size < 0 || size > memoryMax || a.used+size > 3*memoryMax {
		panic(refusal{errMemory})
	}
	if err := a.held.Cover(a.used + size + a.metadata); err != nil {
		panic(refusal{err})
	}
	a.used += size
	return memory.DefaultAllocator.Allocate(size)
}

// Reallocate implements memory.Allocator.
func (a *allocator) Reallocate(size int, old []byte) []byte {
	grown := a.Allocate(size)
	copy(grown, old)
	a.Free(old)
	return grown
}

// Free implements memory.Allocator.
func (a *allocator) Free(b []byte) { a.used -= len(b) }
