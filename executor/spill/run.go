package spill

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/s2"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
)

const headerSize = 12

// Writer writes one file. After an error, or if the run is not wanted, call Abort.
type Writer struct {
	dir  *Dir
	run  Run
	file *fileWriter // nil: nothing written yet
	// incompressible is set from the first frame of WriteBytes that was not worth compressing.
	incompressible bool
}

// frameBuffers are the memory to make or read a frame in, which the files of a Dir lend each other: a query has dozens.
type frameBuffers struct{ body, out []byte }

func (d *Dir) frameBuffers() *frameBuffers { return d.buffers.Get().(*frameBuffers) }

// NewWriter makes a writer of batches of the given types. The file is made with the first batch.
func (d *Dir) NewWriter(types []*tipb.FieldType) *Writer {
	w := &Writer{dir: d, run: Run{File: File{dir: d}}}
	for _, ft := range types {
		w.run.kinds = append(w.run.kinds, column.KindOf(ft))
	}
	return w
}

// Rows is the number of rows written.
func (w *Writer) Rows() int64 { return w.run.rows }

// Write appends a batch: dense columns of the writer's types. Empty batches leave no trace.
func (w *Writer) Write(b column.Batch) error {
	f, err := w.dir.Encode(b)
	if err != nil {
		return err
	}
	return w.Append(f)
}

// Frame is a compressed batch.
type Frame struct {
	rows int
	size int           // in memory
	buf  *frameBuffers // nil if there are no rows
}

// Encode is the part of Writer.Write that takes the CPU time. It is safe for concurrent use.
func (d *Dir) Encode(b column.Batch) (Frame, error) {
	if b.Rows == 0 {
		return Frame{}, nil
	}
	buf := d.frameBuffers()
	buf.body = appendBody(buf.body[:0], b)
	const bodyAt = headerSize + 4
	if need := bodyAt + s2.MaxEncodedLen(len(buf.body)); need < bodyAt {
		return Frame{}, d.failed(fmt.Errorf("a batch of %d bytes", len(buf.body)))
	} else if cap(buf.out) < need {
		buf.out = make([]byte, need)
	}
	body := len(s2.Encode(buf.out[bodyAt:cap(buf.out)], buf.body))
	out, numbers := appendNumbers(buf.out[:bodyAt+body], b)
	binary.LittleEndian.PutUint32(out[headerSize:], uint32(body))
	buf.out = seal(out)
	return Frame{b.Rows, len(buf.body) + numbers, buf}, nil
}

// seal fills the header of a frame.
func seal(frame []byte) []byte {
	binary.LittleEndian.PutUint32(frame, uint32(len(frame)-headerSize))
	binary.LittleEndian.PutUint64(frame[4:], xxh3.Hash(frame[headerSize:]))
	return frame
}

// Append is the rest of Write. The frame cannot be used again.
func (w *Writer) Append(f Frame) (err error) {
	if f.rows == 0 {
		return nil
	}
	defer w.dir.buffers.Put(f.buf)
	if w.file == nil {
		if w.file, err = w.run.create(); err != nil {
			return err
		}
	}
	frame, body := f.buf.out, f.size
	if _, err := w.file.Write(frame); err != nil {
		return err
	}
	w.run.rows, w.run.bodies = w.run.rows+int64(f.rows), w.run.bodies+int64(body)
	w.run.maxFrame, w.run.maxBody = max(w.run.maxFrame, len(frame)-headerSize), max(w.run.maxBody, body)
	return nil
}

// Finish ends the file. Without rows there is none, and the run is empty.
func (w *Writer) Finish() (*Run, error) {
	if w.file == nil {
		return &w.run, nil
	}
	file := w.file
	w.file = nil
	if err := file.Close(); err != nil {
		return nil, errors.Join(err, w.run.Remove())
	}
	return &w.run, nil
}

// Abort removes what was written. It does nothing after Finish.
func (w *Writer) Abort() error {
	if w.file == nil {
		return nil
	}
	err := w.file.out.Close()
	w.file = nil
	return errors.Join(err, w.run.Remove())
}

// Run is a finished file.
type Run struct {
	File              // without a name if there is no file
	kinds             []column.Kind
	rows              int64
	bodies            int64 // bytes before compression
	maxFrame, maxBody int
}

// Rows is the number of rows in the run.
func (r *Run) Rows() int64 { return r.rows }

// RawBytes is the memory that all batches of the run take.
func (r *Run) RawBytes() int64 { return r.bodies }

// FrameBytes is the most memory that one batch of the run takes.
func (r *Run) FrameBytes() int64 { return int64(r.maxBody) }

// Remove deletes the file. Readers of it must be closed. It does nothing if r is nil.
func (r *Run) Remove() error {
	if r == nil || r.name == "" {
		return nil
	}
	err := r.File.Remove()
	r.name = ""
	return err
}

// Open reads the run from its beginning.
func (r *Run) Open() (*Reader, error) {
	if r.name == "" {
		return &Reader{run: r}, nil
	}
	file, err := r.dir.fs.Open(r.name)
	if err != nil {
		return nil, r.dir.failed(err)
	}
	return &Reader{run: r, file: file, left: r.rows}, nil
}

// Reader gives the batches of a run.
type Reader struct {
	run  *Run
	file io.ReadCloser
	left int64
	own  frameBuffers // of NextBytes
}

// Next returns the next batch, which is the caller's; io.EOF ends.
func (r *Reader) Next() (column.Batch, error) {
	if r.left == 0 {
		return column.Batch{}, io.EOF
	}
	b, err := r.next()
	if err != nil {
		return column.Batch{}, r.failed(err)
	}
	r.left -= int64(b.Rows)
	return b, nil
}

func (r *Reader) failed(err error) error {
	if errors.Is(err, io.EOF) { // rows are missing
		err = io.ErrUnexpectedEOF
	}
	return r.run.dir.failed(fmt.Errorf("read %s: %w", r.run.name, err))
}

func (r *Reader) next() (column.Batch, error) {
	buf := r.run.dir.frameBuffers()
	defer r.run.dir.buffers.Put(buf)
	body, err := r.readBody(buf)
	if err != nil {
		return column.Batch{}, err
	}
	return unpack(body, r.run.maxBody, r.run.kinds, r.left)
}

// readBody reads the body of the next frame into buf.out, and verifies it.
func (r *Reader) readBody(buf *frameBuffers) ([]byte, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r.file, header[:]); err != nil {
		return nil, err
	}
	size := int(binary.LittleEndian.Uint32(header[:]))
	if size > r.run.maxFrame {
		return nil, fmt.Errorf("%w: %d bytes long", errFrame, size)
	}
	if cap(buf.out) < size {
		buf.out = make([]byte, r.run.maxFrame)
	}
	body := buf.out[:size]
	if _, err := io.ReadFull(r.file, body); err != nil {
		return nil, err
	}
	if xxh3.Hash(body) != binary.LittleEndian.Uint64(header[4:]) {
		return nil, fmt.Errorf("%w: wrong checksum", errFrame)
	}
	return body, nil
}

// unpack bounds what a frame may claim before it allocates.
func unpack(packed []byte, maxBody int, kinds []column.Kind, maxRows int64) (column.Batch, error) {
	if len(packed) < 4 || uint64(binary.LittleEndian.Uint32(packed)) > uint64(len(packed)-4) {
		return column.Batch{}, errFrame
	}
	end := 4 + int(binary.LittleEndian.Uint32(packed))
	packed, numbers := packed[4:end], packed[end:]
	n, err := s2.DecodedLen(packed)
	if err != nil {
		return column.Batch{}, err
	}
	if n > maxBody {
		return column.Batch{}, fmt.Errorf("%w: %d bytes unpacked", errFrame, n)
	}
	body, err := s2.Decode(make([]byte, max(n, 16)), packed) // 16 and more bytes are aligned for words
	if err != nil {
		return column.Batch{}, err
	}
	b, err := decodeFrame(body, numbers, kinds)
	if err == nil && (b.Rows == 0 || int64(b.Rows) > maxRows) {
		err = errFrame
	}
	return b, err
}

// Close ends reading; the run stays.
func (r *Reader) Close() error {
	r.left = 0
	if r.file == nil {
		return nil
	}
	file := r.file
	r.file = nil
	return r.run.dir.failed(file.Close())
}
