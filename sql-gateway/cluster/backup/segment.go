package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
)

// A log segment contains the versions committed in a span. They are unordered and may include duplicates. The layout is:
//
//	header    uvarint length, segmentHead as JSON
//	version   uvarint key length, key, uvarint (span.To - commit timestamp),
//	          uvarint (0 for a deletion, else 1 + value length), value
//	...
//	trailer   uvarint 0, uvarint number of versions
//
// A deletion whose key is the common prefix of a table's rows or of an index's entries is a prefix tombstone. It deletes all
// earlier versions of those rows or entries.
//
// The whole segment is one zstd frame with a checksum.

// span is the timestamp range (From, To].
type span struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

type segmentHead struct {
	Format    int    `json:"format"`
	ClusterID uint64 `json:"cluster_id"`
	span
	lineage
	// Snapshots lists the full backups and raw key copies that the cluster has recorded in the span. They have the segment's history.
	Snapshots []timeline `json:"snapshots,omitempty"`
	// ClusterVersion is as in Manifest.
	ClusterVersion feature.Version `json:"cluster_version,omitempty"`
	// Marked is set if the writer keeps an end marker after every segment, which earlier releases do not.
	Marked bool `json:"marked,omitempty"`
	// Variables holds the values set with SET GLOBAL, as of the end of the span.
	Variables map[string]string `json:"variables,omitempty"`
}

type segmentWriter struct {
	z       *zstd.Encoder
	to      uint64
	n       uint64
	scratch []byte
}

func newSegmentWriter(out io.Writer, head segmentHead) (*segmentWriter, error) {
	z, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	head.Format = formatOf(head.Timeline)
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
	w.scratch = binary.AppendUvarint(w.scratch[:0], uint64(len(key)))
	keyAt := len(w.scratch)
	w.scratch = binary.AppendUvarint(w.scratch, w.to-ts)
	if val == nil {
		w.scratch = append(w.scratch, 0)
	} else {
		w.scratch = binary.AppendUvarint(w.scratch, uint64(len(val))+1)
	}
	return w.write(w.scratch[:keyAt], key, w.scratch[keyAt:], val)
}

func (w *segmentWriter) close() error {
	return errors.Join(w.write(binary.AppendUvarint([]byte{0}, w.n)), w.z.Close())
}

// segmentReader decodes a segment.
type segmentReader struct {
	in  *bufio.Reader
	buf bytes.Buffer
}

// headMax is the maximum size of a segment header.
const headMax = 16 << 20

// readSegment calls visit for each version in a segment, which must be the link want. visit must not retain the slices. If
// it is nil, readSegment reads only the header.
func readSegment(from io.Reader, want link, visit func(key []byte, ts uint64, val []byte) error) (head segmentHead, err error) {
	z, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(backuptask.WindowMax))
	if err != nil {
		return head, err
	}
	defer z.Close()
	r := &segmentReader{in: bufio.NewReaderSize(z, 64<<10)}
	if head, err = r.head(); err != nil {
		return head, err
	}
	if head.span != want.span {
		return head, fmt.Errorf("%w: segment covers the unexpected timestamps %d to %d", backuptask.ErrDamaged, head.From, head.To)
	}
	if head.lineage != want.lineage {
		return head, fmt.Errorf("%w: segment has the unexpected timeline %s", backuptask.ErrDamaged, head.Timeline.inName())
	}
	if visit == nil {
		return head, nil
	}
	for n := uint64(0); ; n++ {
		key, ts, val, err := r.version(head.span)
		if err != nil {
			return head, err
		}
		if key == nil {
			return head, r.checkTrailer(n)
		}
		if err := visit(key, ts, val); err != nil {
			return head, err
		}
	}
}

func readSegmentHead(ctx context.Context, location objectstore.Store, s segment) (segmentHead, error) {
	in, err := location.Get(ctx, s.name)
	if err != nil {
		return segmentHead{}, err
	}
	head, err := readSegment(in, s.link, nil)
	return head, errors.Join(err, in.Close())
}

func (r *segmentReader) head() (head segmentHead, err error) {
	size, err := r.uvarint()
	if err != nil {
		return head, err
	}
	if size > headMax {
		return head, fmt.Errorf("%w: segment header is too large: %d bytes", backuptask.ErrDamaged, size)
	}
	text, err := r.bytes(size)
	if err != nil {
		return head, err
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return head, fmt.Errorf("%w: %w", backuptask.ErrDamaged, err)
	}
	if head.Format < 1 || head.Format > Format {
		return head, fmt.Errorf("segment has format %d; this release reads formats up to %d", head.Format, Format)
	}
	return head, nil
}

// version reads the next version. key is nil at the trailer. The slices are valid until the next call.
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
		return nil, 0, nil, fmt.Errorf("%w: commit timestamp is outside the segment's span", backuptask.ErrDamaged)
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

// checkTrailer verifies that the trailer counts n versions and that no data follows it.
func (r *segmentReader) checkTrailer(n uint64) error {
	total, err := r.uvarint()
	if err != nil {
		return err
	}
	if _, err := r.in.ReadByte(); !errors.Is(err, io.EOF) { // reading to EOF also verifies the checksum
		return fmt.Errorf("%w: %w", backuptask.ErrDamaged, errors.Join(err, errors.New("expected end of segment")))
	}
	if n != total {
		return fmt.Errorf("%w: segment has %d of %d changes", backuptask.ErrDamaged, n, total)
	}
	return nil
}

func (r *segmentReader) uvarint() (uint64, error) {
	v, err := binary.ReadUvarint(r.in)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", backuptask.ErrDamaged, noEOF(err))
	}
	return v, nil
}

// bytes appends the next n bytes to buf and returns all of buf. The buffer grows with the data read, not with n.
func (r *segmentReader) bytes(n uint64) ([]byte, error) {
	if n > 1<<40 {
		return nil, fmt.Errorf("%w: field is too large: %d bytes", backuptask.ErrDamaged, n)
	}
	if _, err := io.CopyN(&r.buf, r.in, int64(n)); err != nil {
		return nil, fmt.Errorf("%w: %w", backuptask.ErrDamaged, noEOF(err))
	}
	return r.buf.Bytes(), nil
}

func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
