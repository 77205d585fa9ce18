package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// writer writes one data file.
type writer struct {
	z    *zstd.Encoder
	file File
	head []byte
}

func newWriter(out io.Writer, name string) (*writer, error) {
	z, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	return &writer{z: z, file: File{Name: name}}, nil
}

func (w *writer) add(key, val []byte) error {
	if w.file.Pairs == 0 {
		w.file.First = bytes.Clone(key)
	}
	w.file.Pairs++
	w.file.Bytes += int64(len(key) + len(val))
	w.head = binary.AppendUvarint(binary.AppendUvarint(w.head[:0], uint64(len(key))), uint64(len(val)))
	for _, part := range [][]byte{w.head, key, val} {
		if _, err := w.z.Write(part); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) close() error { return w.z.Close() }

// windowMax is the largest zstd window that a reader accepts, which bounds its memory. Files are written with a quarter of it.
const windowMax = 16 << 20

// errDamaged is wrapped together with an error that describes the corruption.
var errDamaged = errors.New("the backup is damaged")

// reader reads the pairs of a data file. It verifies their order, count, size and checksum.
type reader struct {
	from    io.Closer
	z       *zstd.Decoder
	in      *bufio.Reader
	file    File // Pairs and Bytes count what remains to be read
	key     []byte
	pair    bytes.Buffer
	started bool
}

func openFile(ctx context.Context, from objectstore.Store, file File) (*reader, error) {
	f, err := from.Get(ctx, file.Name)
	if err != nil {
		return nil, err
	}
	r, err := newReader(f, file)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	r.from = f
	return r, nil
}

func newReader(in io.Reader, file File) (*reader, error) {
	z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowMax))
	if err != nil {
		return nil, err
	}
	return &reader{z: z, in: bufio.NewReaderSize(z, 64<<10), file: file}, nil
}

// next returns the next pair, valid until the next call; ok is false at the end.
func (r *reader) next() (key, val []byte, ok bool, err error) {
	keyLen, err := binary.ReadUvarint(r.in)
	if errors.Is(err, io.EOF) {
		return nil, nil, false, r.checkComplete()
	}
	valLen, err2 := binary.ReadUvarint(r.in)
	if err = errors.Join(err, err2); err != nil {
		return nil, nil, false, r.damaged(err)
	}
	if left := uint64(max(r.file.Bytes, 0)); keyLen == 0 || keyLen > left || valLen > left-keyLen || r.file.Pairs == 0 {
		return nil, nil, false, r.damaged(errors.New("file has more data than the manifest lists"))
	}
	size := int64(keyLen + valLen)
	r.pair.Reset()
	if _, err := io.CopyN(&r.pair, r.in, size); err != nil { // the buffer grows with the data read, not with the claimed size
		return nil, nil, false, r.damaged(err)
	}
	key, val = r.pair.Bytes()[:keyLen], r.pair.Bytes()[keyLen:]
	if r.started && bytes.Compare(key, r.key) <= 0 {
		return nil, nil, false, r.damaged(errors.New("keys are not in order"))
	}
	r.started, r.key = true, append(r.key[:0], key...)
	r.file.Pairs--
	r.file.Bytes -= size
	return key, val, true, nil
}

func (r *reader) checkComplete() error {
	if r.file.Pairs != 0 || r.file.Bytes != 0 {
		return r.damaged(fmt.Errorf("%d pairs are missing", r.file.Pairs))
	}
	return nil
}

func (r *reader) damaged(err error) error {
	return fmt.Errorf("%w: %s: %w", errDamaged, r.file.Name, err)
}

func (r *reader) close() error {
	r.z.Close()
	if r.from == nil {
		return nil
	}
	return r.from.Close()
}
