package backup

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
)

// A segment has the versions that were committed in a span, in any order, and some of them twice:
//
//	uvarint length, segmentHead as JSON
//	uvarint length of a key, key, uvarint span.To - commit timestamp, uvarint 0 for a deletion or else 1 + length of the value, value
//	...
//	uvarint 0, uvarint number of versions
//
// The deletion of the prefix that all rows of a table or all entries of an index have is that of all versions of these before.
//
// All of it is one frame of zstd, with a checksum.

// segmentFormat is the number of this layout.
const segmentFormat = 1

// span is a time: above From, up to To.
type span struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

type segmentHead struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	span
	// Variables are the values of SET GLOBAL at the end.
	Variables map[string]string `json:"variables,omitempty"`
}

type segmentWriter struct {
	z    *zstd.Encoder
	to   uint64
	n    uint64
	bits []byte
}

func newSegmentWriter(out io.Writer, head segmentHead) (*segmentWriter, error) {
	z, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	head.Format = segmentFormat
	text, err := json.Marshal(head)
	if err != nil {
		return nil, err
	}
	w := &segmentWriter{z: z, to: head.To}
	return w, w.write(binary.AppendUvarint(nil, uint64(len(text))), text)
}

func (w *segmentWriter) write(parts ...[]byte) error {
	for _, p := range parts {
		if _, err := w.z.Write(p); err != nil {
			return err
		}
	}
	return nil
}

// add writes a version; a nil value is a deletion.
func (w *segmentWriter) add(key []byte, ts uint64, val []byte) error {
	w.n++
	w.bits = binary.AppendUvarint(w.bits[:0], uint64(len(key)))
	keyAt := len(w.bits)
	w.bits = binary.AppendUvarint(w.bits, w.to-ts)
	if val == nil {
		w.bits = append(w.bits, 0)
	} else {
		w.bits = binary.AppendUvarint(w.bits, uint64(len(val))+1)
	}
	return w.write(w.bits[:keyAt], key, w.bits[keyAt:], val)
}

func (w *segmentWriter) close() error {
	return errors.Join(w.write(binary.AppendUvarint([]byte{0}, w.n)), w.z.Close())
}

// segmentReader reads what segmentWriter has written.
type segmentReader struct {
	in  *bufio.Reader
	buf bytes.Buffer
}

// headMax bounds the head of a segment.
const headMax = 16 << 20

// readSegment hands the versions of a segment to take, which must not keep the slices.
func readSegment(from io.Reader, want span, take func(key []byte, ts uint64, val []byte) error) (head segmentHead, err error) {
	z, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowMax))
	if err != nil {
		return head, err
	}
	defer z.Close()
	r := &segmentReader{in: bufio.NewReaderSize(z, 64<<10)}
	if head, err = r.head(); err != nil {
		return head, err
	}
	if head.span != want {
		return head, fmt.Errorf("%w: it has the changes from %d to %d", errDamaged, head.From, head.To)
	}
	for n := uint64(0); ; n++ {
		key, ts, val, err := r.version(head.span)
		if err != nil {
			return head, err
		}
		if key == nil {
			return head, r.end(n)
		}
		if err := take(key, ts, val); err != nil {
			return head, err
		}
	}
}

func (r *segmentReader) head() (head segmentHead, err error) {
	size, err := r.uvarint()
	if err != nil {
		return head, err
	}
	if size > headMax {
		return head, fmt.Errorf("%w: its head has %d bytes", errDamaged, size)
	}
	text, err := r.bytes(size)
	if err != nil {
		return head, err
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return head, fmt.Errorf("%w: %w", errDamaged, err)
	}
	if head.Format < 1 || head.Format > segmentFormat {
		return head, fmt.Errorf("it has format %d; this release reads formats up to %d", head.Format, segmentFormat)
	}
	return head, nil
}

// version reads the next one; the key is nil at the end. The slices are valid until the next call.
func (r *segmentReader) version(s span) (key []byte, ts uint64, val []byte, err error) {
	r.buf.Reset()
	keyLen, err := r.uvarint()
	if err != nil || keyLen == 0 {
		return nil, 0, nil, err
	}
	if _, err := r.bytes(keyLen); err != nil {
		return nil, 0, nil, err
	}
	age, err := r.uvarint()
	if err != nil {
		return nil, 0, nil, err
	}
	if age >= s.To-s.From {
		return nil, 0, nil, fmt.Errorf("%w: a change is not of its time", errDamaged)
	}
	valLen, err := r.uvarint()
	if err != nil {
		return nil, 0, nil, err
	}
	if valLen > 0 {
		if _, err := r.bytes(valLen - 1); err != nil {
			return nil, 0, nil, err
		}
		val = r.buf.Bytes()[keyLen:]
	}
	return r.buf.Bytes()[:keyLen:keyLen], s.To - age, val, nil
}

// end checks that nothing is missing, and nothing more is there.
func (r *segmentReader) end(n uint64) error {
	total, err := r.uvarint()
	if err != nil {
		return err
	}
	if _, err := r.in.ReadByte(); !errors.Is(err, io.EOF) { // which compares the checksum, too
		return fmt.Errorf("%w: %w", errDamaged, errors.Join(err, errors.New("it does not end where it should")))
	}
	if n != total {
		return fmt.Errorf("%w: it has %d of %d changes", errDamaged, n, total)
	}
	return nil
}

func (r *segmentReader) uvarint() (uint64, error) {
	v, err := binary.ReadUvarint(r.in)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errDamaged, noEOF(err))
	}
	return v, nil
}

// bytes appends to buf, which grows with what is there.
func (r *segmentReader) bytes(n uint64) ([]byte, error) {
	if n > 1<<40 {
		return nil, fmt.Errorf("%w: a part of %d bytes", errDamaged, n)
	}
	if _, err := io.CopyN(&r.buf, r.in, int64(n)); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, noEOF(err))
	}
	return r.buf.Bytes(), nil
}

func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
