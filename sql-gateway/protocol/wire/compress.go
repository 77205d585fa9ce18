package wire

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"
)

const (
	compressedHeader = 7
	// compressMin is the size below which a payload is sent as it is.
	compressMin = 50
)

// compressed is the layer that CLIENT_COMPRESS and CLIENT_ZSTD_COMPRESSION_ALGORITHM put below packets: frames of up to 16 MiB,
// each with its length, a sequence number of its own, and the length of its inside (0: not compressed).
type compressed struct {
	rw    io.ReadWriter
	codec codec
	seq   uint8
	in    bytes.Reader
	buf   []byte
	raw   []byte
	out   bytes.Buffer
}

// codec compresses the insides of frames, one by one.
type codec interface {
	// compress appends p to out.
	compress(out *bytes.Buffer, p []byte) error
	// decompress returns the inside of a frame, which has to be of the given size. It may use the memory of buf.
	decompress(buf, frame []byte, size int) ([]byte, error)
}

func newCompressed(rw io.ReadWriter, c codec) *compressed { return &compressed{rw: rw, codec: c} }

// Read returns bytes of the inside of frames.
func (c *compressed) Read(p []byte) (int, error) {
	for c.in.Len() == 0 {
		if err := c.fill(); err != nil {
			return 0, err
		}
	}
	return c.in.Read(p)
}

func (c *compressed) fill() error {
	var h [compressedHeader]byte
	if _, err := io.ReadFull(c.rw, h[:]); err != nil {
		return err
	}
	if h[3] != c.seq {
		return fmt.Errorf("%w: got compressed packet %d, want %d", errSequence, h[3], c.seq)
	}
	c.seq++
	size, inside := uint24(h[0:]), uint24(h[4:])
	var err error
	if c.raw, err = readBounded(c.rw, c.raw[:0], size); err != nil {
		return err
	}
	if inside == 0 {
		c.in.Reset(c.raw)
		return nil
	}
	if c.buf, err = c.codec.decompress(c.buf[:0], c.raw, inside); err != nil {
		return fmt.Errorf("compressed packet: %w", err)
	}
	c.in.Reset(c.buf)
	return nil
}

// readBounded appends size bytes of r to buf, growing it as they come.
func readBounded(r io.Reader, buf []byte, size int) ([]byte, error) {
	for size > 0 {
		n := min(size, readChunk)
		start := len(buf)
		buf = append(buf, make([]byte, n)...)
		if _, err := io.ReadFull(r, buf[start:]); err != nil {
			return buf, unexpected(err)
		}
		size -= n
	}
	return buf, nil
}

func uint24(b []byte) int { return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }

// Write sends p in frames.
func (c *compressed) Write(p []byte) (int, error) {
	written := 0
	for len(p) > 0 {
		n := min(len(p), maxPayload)
		if err := c.writeFrame(p[:n]); err != nil {
			return written, err
		}
		written, p = written+n, p[n:]
	}
	return written, nil
}

func (c *compressed) writeFrame(p []byte) error {
	c.out.Reset()
	c.out.Write(make([]byte, compressedHeader))
	inside := 0
	if len(p) >= compressMin {
		inside = len(p)
		if err := c.codec.compress(&c.out, p); err != nil {
			return err
		}
	}
	if inside == 0 || c.out.Len()-compressedHeader >= len(p) {
		inside = 0
		c.out.Truncate(compressedHeader)
		c.out.Write(p)
	}
	b := c.out.Bytes()
	size := len(b) - compressedHeader
	b[0], b[1], b[2], b[3] = byte(size), byte(size>>8), byte(size>>16), c.seq
	b[4], b[5], b[6] = byte(inside), byte(inside>>8), byte(inside>>16)
	c.seq++
	_, err := c.rw.Write(b)
	return err
}

// zlibCodec is that of CLIENT_COMPRESS.
type zlibCodec struct {
	r io.ReadCloser
	w *zlib.Writer
}

func (z *zlibCodec) compress(out *bytes.Buffer, p []byte) error {
	if z.w == nil {
		z.w = zlib.NewWriter(out)
	} else {
		z.w.Reset(out)
	}
	_, err := z.w.Write(p)
	return errors.Join(err, z.w.Close())
}

func (z *zlibCodec) decompress(buf, frame []byte, size int) ([]byte, error) {
	src := bytes.NewReader(frame)
	if z.r == nil {
		r, err := zlib.NewReader(src)
		if err != nil {
			return nil, err
		}
		z.r = r
	} else if err := z.r.(zlib.Resetter).Reset(src, nil); err != nil {
		return nil, err
	}
	return readBounded(z.r, buf, size)
}

// zstdCodec is that of CLIENT_ZSTD_COMPRESSION_ALGORITHM, with the level that the client asks for.
type zstdCodec struct{ w *zstd.Encoder }

func newZstdCodec(level int) (*zstdCodec, error) {
	speed := zstd.EncoderLevelFromZstd(level)
	if w, ok := zstdWriters.Load(speed); ok {
		return &zstdCodec{w.(*zstd.Encoder)}, nil
	}
	w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(speed))
	if err != nil {
		return nil, err
	}
	first, _ := zstdWriters.LoadOrStore(speed, w)
	return &zstdCodec{first.(*zstd.Encoder)}, nil
}

// All connections share the memory of these: one *zstd.Encoder for each level, and the decoder.
var (
	zstdWriters sync.Map
	zstdReader  = sync.OnceValues(func() (*zstd.Decoder, error) { return zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxPayload)) })
)

func (z *zstdCodec) compress(out *bytes.Buffer, p []byte) error {
	_, err := out.Write(z.w.EncodeAll(p, out.AvailableBuffer()))
	return err
}

func (z *zstdCodec) decompress(buf, frame []byte, size int) ([]byte, error) {
	r, err := zstdReader()
	if err != nil {
		return nil, err
	}
	inside, err := r.DecodeAll(frame, buf)
	if err == nil && len(inside) != size {
		err = fmt.Errorf("%d bytes, not %d as its header says", len(inside), size)
	}
	return inside, err
}
