package backuptask

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"
)

// A data file has key-value pairs in key order, each as two uvarint lengths followed by the key and the value. It is compressed as
// one or more zstd frames with checksums (RFC 8878). A pair may span frames.

// FileSuffix is the suffix of data files.
const FileSuffix = ".kv.zst"

// File describes a data file.
type File struct {
	Name  string `json:"name"`
	First []byte `json:"first_key"`
	Pairs int64  `json:"pairs"`
	Bytes int64  `json:"bytes"` // total size of keys and values
	// Checksum is the CRC-32C of the keys and values. Unlike those of the frames, it detects an exchange of valid files. It is 0
	// if a release up to 0.6.0 has written the file.
	Checksum uint32 `json:"crc32c,omitempty"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	// frameBytes is the uncompressed size of a frame.
	frameBytes = 1 << 20
	// sampleEvery is the number of frames for which the choice of an encoder holds.
	sampleEvery = 32
	// entropyGain is the inverse of the share of a frame's size that entropy coding must save.
	entropyGain = 20
)

// Writer writes one data file.
//
// Entropy coding of literals takes over a quarter of the time. It pays for text with many digits, but saves little on most other
// rows. The Writer therefore compresses sample frames both ways, and continues with entropy coding only if it pays.
type Writer struct {
	// File describes the pairs added so far.
	File File

	out            io.Writer
	pending        []byte // less than a frame between calls
	frame, sample  []byte
	frames         int
	thorough, fast *zstd.Encoder // with and without entropy coding
	chosen         *zstd.Encoder
}

// NewWriter returns a Writer of the file with the given name.
func NewWriter(out io.Writer, name string) (*Writer, error) {
	encoder := func(fast bool) (*zstd.Encoder, error) {
		return zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(frameBytes), zstd.WithNoEntropyCompression(fast))
	}
	thorough, err := encoder(false)
	fast, err2 := encoder(true)
	return &Writer{File: File{Name: name}, out: out, thorough: thorough, fast: fast, chosen: thorough}, errors.Join(err, err2)
}

// Add appends a pair. Keys must be added in strictly ascending order.
func (w *Writer) Add(key, val []byte) error {
	if w.File.Pairs == 0 {
		w.File.First = bytes.Clone(key)
	}
	w.File.Pairs++
	w.File.Bytes += int64(len(key) + len(val))
	w.pending = binary.AppendUvarint(binary.AppendUvarint(w.pending, uint64(len(key))), uint64(len(val)))
	w.pending = append(append(w.pending, key...), val...)
	w.File.Checksum = crc32.Update(w.File.Checksum, castagnoli, w.pending[len(w.pending)-len(key)-len(val):])
	if len(w.pending) < frameBytes {
		return nil
	}
	rest := w.pending
	for ; len(rest) >= frameBytes; rest = rest[frameBytes:] {
		if err := w.writeFrame(rest[:frameBytes]); err != nil {
			return err
		}
	}
	w.pending = append(w.pending[:0], rest...)
	return nil
}

func (w *Writer) writeFrame(data []byte) error {
	if w.frames++; w.frames%sampleEvery == 2 { // files of one frame need no choice
		w.frame, w.sample = w.thorough.EncodeAll(data, w.frame[:0]), w.fast.EncodeAll(data, w.sample[:0])
		if w.chosen = w.fast; len(w.sample)-len(w.frame) > len(w.frame)/entropyGain {
			w.chosen = w.thorough
		}
	} else {
		w.frame = w.chosen.EncodeAll(data, w.frame[:0])
	}
	_, err := w.out.Write(w.frame)
	return err
}

// Flush writes the remaining pairs. The file is complete afterwards.
func (w *Writer) Flush() error {
	if len(w.pending) == 0 {
		return nil
	}
	err := w.writeFrame(w.pending)
	w.pending = w.pending[:0]
	return err
}

// WindowMax is the largest zstd window that readers of backups accept, which bounds their memory.
const WindowMax = 16 << 20

// ErrDamaged is wrapped together with an error that describes the corruption.
var ErrDamaged = errors.New("the backup is damaged")

// readBytes is the least room that a Reader offers to its decoder.
const readBytes = 128 << 10

// Reader reads the pairs of a data file. It verifies their order, count, size and checksum.
type Reader struct {
	from io.ReadCloser
	z    *zstd.Decoder
	file File   // Pairs and Bytes count what remains to be read
	buf  []byte // decompressed data
	at   int    // of the next pair in buf
	eof  bool
	key  []byte // of the previous pair
	sum  uint32 // File.Checksum of the pairs so far
}

// Open returns a Reader of a file in a backup location.
func Open(ctx context.Context, from Location, file File) (*Reader, error) {
	in, err := from.Get(ctx, file.Name)
	if err != nil {
		return nil, err
	}
	return NewReader(in, file)
}

// NewReader returns a Reader of the file in. It takes ownership of in, even if it fails.
func NewReader(in io.ReadCloser, file File) (*Reader, error) {
	z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(WindowMax))
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return &Reader{from: in, z: z, file: file}, nil
}

// Next returns the next pair, valid until the next call; ok is false at the end.
func (r *Reader) Next() (key, val []byte, ok bool, err error) {
	if err := r.fill(2 * binary.MaxVarintLen64); err != nil {
		return nil, nil, false, err
	}
	if r.at == len(r.buf) {
		return nil, nil, false, r.checkComplete()
	}
	keyLen, n := binary.Uvarint(r.buf[r.at:])
	valLen, m := binary.Uvarint(r.buf[r.at+max(n, 0):])
	if n <= 0 || m <= 0 {
		return nil, nil, false, r.Damaged(errors.New("invalid length of a pair"))
	}
	r.at += n + m
	if left := uint64(max(r.file.Bytes, 0)); keyLen == 0 || keyLen > left || valLen > left-keyLen || r.file.Pairs == 0 {
		return nil, nil, false, r.Damaged(errors.New("file has more data than the manifest lists"))
	}
	size := int(keyLen + valLen)
	if err := r.fill(size); err != nil {
		return nil, nil, false, err
	}
	if len(r.buf)-r.at < size {
		return nil, nil, false, r.Damaged(io.ErrUnexpectedEOF)
	}
	pair := r.buf[r.at : r.at+size : r.at+size]
	key, val = pair[:keyLen:keyLen], pair[keyLen:]
	if bytes.Compare(key, r.key) <= 0 {
		return nil, nil, false, r.Damaged(errors.New("keys are not in order"))
	}
	r.at, r.key = r.at+size, append(r.key[:0], key...)
	r.sum = crc32.Update(r.sum, castagnoli, pair)
	r.file.Pairs--
	r.file.Bytes -= int64(size)
	return key, val, true, nil
}

// fill decompresses until n bytes are unread or the file ends. The buffer grows with the data read, not with n.
func (r *Reader) fill(n int) error {
	for len(r.buf)-r.at < n && !r.eof {
		if r.at > 0 {
			r.buf, r.at = append(r.buf[:0], r.buf[r.at:]...), 0
		}
		r.buf = slices.Grow(r.buf, readBytes)
		read, err := r.z.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+read]
		if r.eof = errors.Is(err, io.EOF); err != nil && !r.eof {
			return r.Damaged(err)
		}
	}
	return nil
}

func (r *Reader) checkComplete() error {
	if r.file.Pairs != 0 || r.file.Bytes != 0 {
		return r.Damaged(fmt.Errorf("%d pairs are missing", r.file.Pairs))
	}
	if r.file.Checksum != 0 && r.file.Checksum != r.sum {
		return r.Damaged(errors.New("its checksum is not the one that the manifest lists"))
	}
	return nil
}

// Damaged returns an ErrDamaged that names the file and wraps err.
func (r *Reader) Damaged(err error) error {
	return fmt.Errorf("%w: %s: %w", ErrDamaged, r.file.Name, err)
}

// Close closes the file.
func (r *Reader) Close() error {
	r.z.Close()
	return r.from.Close()
}
