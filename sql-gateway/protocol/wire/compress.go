package wire

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"
)

const (
	compressedHeader = 7
	// compressMin is the size below which a payload is sent as it is.
	compressMin = 50
	// frameMax bounds the frames that are sent, and those that are received into memory. Larger ones are spooled.
	frameMax = 128 << 10
)

// compressed is the layer that CLIENT_COMPRESS and CLIENT_ZSTD_COMPRESSION_ALGORITHM put below packets: frames of up to 16 MiB,
// each with its length, a sequence number of its own, and the length of its inside (0: not compressed).
type compressed struct {
	rw    io.ReadWriter
	codec codec
	seq   uint8
	in    io.LimitedReader // the rest of the inside of the current frame
	small bytes.Reader
	large spool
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
	// decompressTo is decompress for a large frame. It writes at most size bytes.
	decompressTo(out io.Writer, frame io.Reader, size int) error
}

func newCompressed(rw io.ReadWriter, c codec, s *Spooler) *compressed {
	return &compressed{rw: rw, codec: c, large: spool{of: s}}
}

// Read returns bytes of the inside of frames.
func (c *compressed) Read(p []byte) (int, error) {
	for c.in.N == 0 {
		if err := c.fill(); err != nil {
			return 0, err
		}
	}
	n, err := c.in.Read(p)
	if c.in.N == 0 {
		c.in.R = nil
		return n, c.large.Close()
	}
	return n, unexpected(err)
}

// release is packets.release for the frames.
func (c *compressed) release() {
	if c.out.Cap() > idleBufferMax {
		c.out = bytes.Buffer{}
	}
	if c.in.N == 0 && max(cap(c.raw), cap(c.buf)) > idleBufferMax {
		c.raw, c.buf, c.small = nil, nil, bytes.Reader{}
	}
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
	if inside == 0 {
		c.in = io.LimitedReader{R: c.rw, N: int64(size)}
		return nil
	}
	read := c.readSmall
	if max(size, inside) > frameMax {
		read = c.readLarge
	}
	r, err := read(size, inside)
	if err != nil {
		return fmt.Errorf("compressed packet: %w", err)
	}
	c.in = io.LimitedReader{R: r, N: int64(inside)}
	return nil
}

func (c *compressed) readSmall(size, inside int) (_ io.Reader, err error) {
	if c.raw, err = readBounded(c.rw, c.raw[:0], size); err != nil {
		return nil, err
	}
	c.buf, err = c.codec.decompress(c.buf[:0], c.raw, inside)
	c.small.Reset(c.buf)
	return &c.small, err
}

// readLarge decompresses a frame only when all of it has arrived, so that no decompressor waits for a slow client.
func (c *compressed) readLarge(size, inside int) (_ io.Reader, err error) {
	raw := spool{of: c.large.of}
	defer func() { err = errors.Join(err, raw.Close()) }()
	if _, err := io.CopyN(&raw, c.rw, int64(size)); err != nil {
		return nil, unexpected(err)
	}
	frame, err := raw.reader()
	if err != nil {
		return nil, err
	}
	if err := c.codec.decompressTo(&c.large, frame, inside); err != nil {
		return nil, unexpected(err)
	}
	return c.large.reader()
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
		n := min(len(p), frameMax)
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
type zlibCodec struct{ r io.ReadCloser }

// zlibWriters has the compressors, of about 1 MiB each, that no connection is using.
var zlibWriters = sync.Pool{New: func() any { return zlib.NewWriter(nil) }}

func (*zlibCodec) compress(out *bytes.Buffer, p []byte) error {
	w := zlibWriters.Get().(*zlib.Writer)
	defer zlibWriters.Put(w)
	w.Reset(out)
	_, err := w.Write(p)
	return errors.Join(err, w.Close())
}

func (*zlibCodec) decompressTo(out io.Writer, frame io.Reader, size int) error {
	r, err := zlib.NewReader(frame)
	if err == nil {
		_, err = io.CopyN(out, r, int64(size))
	}
	return err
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
	zstdReader  = sync.OnceValues(func() (*zstd.Decoder, error) {
		return zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxPayload), zstd.WithDecodeAllCapLimit(true))
	})
)

// zstdWindows has an element for each large frame that is being decompressed. Its window may have 16 MiB.
var zstdWindows = make(chan struct{}, 2)

func (*zstdCodec) decompressTo(out io.Writer, frame io.Reader, size int) error {
	zstdWindows <- struct{}{}
	defer func() { <-zstdWindows }()
	r, err := zstd.NewReader(frame, zstd.WithDecoderMaxMemory(maxPayload+1), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer r.Close()
	if _, err := io.CopyN(out, r, int64(size)); err != nil {
		return err
	}
	if more, err := io.CopyN(io.Discard, r, 1); more > 0 {
		return fmt.Errorf("more than %d bytes, as its header says", size)
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

func (z *zstdCodec) compress(out *bytes.Buffer, p []byte) error {
	_, err := out.Write(z.w.EncodeAll(p, out.AvailableBuffer()))
	return err
}

func (z *zstdCodec) decompress(buf, frame []byte, size int) ([]byte, error) {
	r, err := zstdReader()
	if err != nil {
		return nil, err
	}
	inside, err := r.DecodeAll(frame, slices.Grow(buf, size))
	if err == nil && len(inside) != size {
		err = fmt.Errorf("%d bytes, not %d as its header says", len(inside), size)
	}
	return inside, err
}
