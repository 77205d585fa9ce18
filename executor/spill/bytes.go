package spill

import (
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/s2"
)

// A file has either batches, or frames of bytes that its owner has encoded. The body of such a frame begins with one of these.
const (
	plainBytes byte = iota
	compressedBytes
)

// compressiblePercent is the size to which bytes must shrink for their compression to go on. Other data, such as the sort keys of
// random text, has many short matches, and takes several times as long to compress as to write.
const compressiblePercent = 40

// WriteBytes appends a frame with p, which counts as one row.
func (w *Writer) WriteBytes(p []byte) error {
	const dataAt = headerSize + 1
	need := dataAt + s2.MaxEncodedLen(len(p))
	if need < dataAt {
		return w.dir.failed(fmt.Errorf("a frame of %d bytes", len(p)))
	}
	buf := w.dir.frameBuffers()
	out := slices.Grow(buf.out[:0], need)[:need]
	if !w.incompressible {
		out[headerSize] = compressedBytes
		out = out[:dataAt+len(s2.Encode(out[dataAt:], p))]
		w.incompressible = 100*len(out) > compressiblePercent*len(p)
	}
	if w.incompressible {
		out = append(append(out[:headerSize], plainBytes), p...)
	}
	buf.out = seal(out)
	return w.Append(Frame{1, len(p), buf})
}

// NextBytes returns the next frame of WriteBytes, which is valid until the next call. It returns io.EOF at the end.
func (r *Reader) NextBytes() ([]byte, error) {
	if r.left == 0 {
		return nil, io.EOF
	}
	p, err := r.nextBytes()
	if err != nil {
		return nil, r.failed(err)
	}
	r.left--
	return p, nil
}

func (r *Reader) nextBytes() ([]byte, error) {
	body, err := r.readBody(&r.own)
	switch {
	case err != nil:
		return nil, err
	case len(body) == 0:
		return nil, errFrame
	case body[0] == plainBytes:
		return body[1:], nil
	}
	if n, err := s2.DecodedLen(body[1:]); err != nil || n > r.run.maxBody {
		return nil, errFrame
	}
	r.own.body, err = s2.Decode(r.own.body[:cap(r.own.body)], body[1:])
	return r.own.body, err
}
