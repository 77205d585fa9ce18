package tabular

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"github.com/scree-db/scree/internal/charge"
)

// File is a source of bytes that can be read several times.
type File struct {
	Name string
	// Dir is the directory of the file, if Name does not include it.
	Dir  string
	Open func() (io.ReadCloser, error)
	// Memory, if not nil, is charged for decompression windows, long records and metadata while the file is read.
	Memory charge.Account
}

// OnDisk returns the File for a local path.
func OnDisk(path string) File {
	return File{Name: path, Open: func() (io.ReadCloser, error) {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		if info, err := f.Stat(); err != nil || info.IsDir() {
			return nil, errors.Join(err, f.Close(), fmt.Errorf("%s is a directory: name its files", path))
		}
		return f, nil
	}}
}

// wrap adds the name of the file to an error, unless that is nil.
func (f File) wrap(err error) error {
	if err == nil || strings.HasPrefix(err.Error(), f.Name+": ") {
		return err
	}
	return fmt.Errorf("%s: %w", f.Name, err)
}

// decompressed is an open file that is decompressed as it is read.
type decompressed struct {
	*bufio.Reader
	raw    io.Closer
	window charge.Held
}

// Close implements io.Closer.
func (d *decompressed) Close() error {
	d.window.Release()
	return d.raw.Close()
}

// decompress opens a file and decompresses gzip, zstd, bzip2 and xz. read, if not nil, receives the number of raw bytes of each
// read. Reads fail once ctx is done.
func (f File) decompress(ctx context.Context, read func(n int)) (*decompressed, error) {
	raw, err := f.Open()
	if err != nil {
		return nil, err
	}
	p := &decompressed{bufio.NewReaderSize(&progressReader{ctx, raw, read}, 1<<16), raw, f.held()}
	const magicBytes = 4
	head, err := p.Peek(magicBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, p.Close())
	}
	var z io.Reader
	switch magic := string(head); {
	case strings.HasPrefix(magic, "\x1f\x8b"):
		z, err = gzip.NewReader(p.Reader)
	case magic == "\x28\xb5\x2f\xfd", len(magic) == magicBytes && magic[0]>>4 == 5 && magic[1:] == "\x2a\x4d\x18":
		// A zstd file may begin with a skippable frame. Without concurrency, the decoder has nothing to close.
		guard := &zstdGuard{r: p.Reader, window: &p.window}
		z, err = zstd.NewReader(guard, zstd.WithDecoderMaxWindow(windowMax), zstd.WithDecoderConcurrency(1))
	case len(magic) == magicBytes && magic[:3] == "BZh" && isDigit(rune(magic[3])):
		z, err = bzip2.NewReader(p.Reader), p.window.Cover(bzip2Bytes)
	case magic == "\xfd7zX":
		z, err = xz.NewReader(&xzGuard{r: &xzFooterReader{r: p.Reader}, window: &p.window})
	default:
		return p, nil
	}
	if err != nil {
		return nil, errors.Join(f.wrap(err), p.Close())
	}
	p.Reader = bufio.NewReaderSize(truncationReader{z}, 1<<16)
	return p, nil
}

// windowMax bounds the memory of a decompressor.
const windowMax = 512 << 20

var (
	errTruncated = errors.New("the compressed file is truncated")
	errChanged   = errors.New("the file has changed while it was read")
)

// truncationReader replaces a decompressor's io.ErrUnexpectedEOF, which io.ReadFull's callers would take for the end of the text.
type truncationReader struct{ io.Reader }

// Read implements io.Reader.
func (t truncationReader) Read(p []byte) (int, error) {
	n, err := t.Reader.Read(p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errTruncated
	}
	return n, err
}

// xzGuard charges the dictionaries of xz blocks, and rejects those that exceed windowMax. The xz library has no such limit and
// allocates up to 4 GiB. It reads the first byte of a block header and then the rest, so the guard recognizes a header by its
// length and checksum.
type xzGuard struct {
	r      io.Reader
	window *charge.Held
	last   byte
}

// Read implements io.Reader.
func (g *xzGuard) Read(p []byte) (int, error) {
	n, err := io.ReadFull(g.r, p)
	if n == 0 {
		return 0, err
	}
	if n == (int(g.last)+1)*4-1 && n > crc32.Size {
		fields, sum := p[:n-crc32.Size], binary.LittleEndian.Uint32(p[n-crc32.Size:])
		if crc32.Update(crc32.ChecksumIEEE([]byte{g.last}), crc32.IEEETable, fields) == sum {
			if err := g.admit(bytes.TrimRight(fields, "\x00")); err != nil {
				return 0, err
			}
		}
	}
	g.last = p[n-1]
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return n, err
}

// admit checks the fields of a block header, of which the last is the size of the dictionary.
func (g *xzGuard) admit(fields []byte) error {
	const leastAllocated = 8 << 20 // by the library
	if len(fields) == 0 {
		return nil
	}
	code := fields[len(fields)-1]
	size := (2 | int64(code&1)) << min(code/2+11, 40)
	if size > windowMax {
		return fmt.Errorf("xz: the dictionary exceeds %d MiB: decompress the file first", windowMax>>20)
	}
	return g.window.Cover(max(int(size), leastAllocated))
}

// xzFooterReader fails at the end of an xz file that does not end with a stream footer and optional padding. The xz library
// verifies an index and a footer that it finds, but accepts a file that ends before or within a block header.
type xzFooterReader struct {
	r    io.Reader
	tail []byte // the last nonzero byte so far, with up to the length of a footer on each side
}

// Read implements io.Reader.
func (f *xzFooterReader) Read(p []byte) (int, error) {
	const size = 12 // a checksum, six bytes of fields and "YZ"
	n, err := f.r.Read(p)
	f.tail = append(f.tail, p[:n]...)
	end := len(bytes.TrimRight(f.tail, "\x00"))
	if footer := f.tail[max(end-size, 0):end]; errors.Is(err, io.EOF) &&
		(len(footer) < size || string(footer[10:]) != "YZ" || crc32.ChecksumIEEE(footer[4:10]) != binary.LittleEndian.Uint32(footer)) {
		err = errTruncated
	}
	f.tail = append(f.tail[:0], f.tail[max(end-size, 0):min(end+size, len(f.tail))]...)
	return n, err
}

// otherFormats lists binary formats that are not supported, to reject them by name.
var otherFormats = []struct {
	offset      int
	magic, name string
}{
	{0, "\xd0\xcf\x11\xe0", "an Excel 97 or encrypted workbook: save it as xlsx or CSV, without a password"},
	{0, "PARE\x15", "an encrypted Parquet file"}, {0, "FEA1\x00", "a Feather file of version 1"}, {0, "Obj\x01", "an Avro file"},
	{0, "SQLite format 3\x00", "an SQLite database"}, {0, "%PDF-", "a PDF document"},
	{0, "7z\xbc\xaf", "a 7z archive: extract it"}, {0, "Rar!\x1a", "a RAR archive: extract it"},
	{0, "\x04\x22\x4d\x18", "compressed with LZ4: decompress it"},
	{257, "ustar\x00", "a tar archive: extract it"}, {257, "ustar  \x00", "a tar archive: extract it"},
}

// randomAccess is an open file that can be read at any offset.
type randomAccess struct {
	at       io.ReaderAt
	size     int64
	progress progressReader
	raw      io.Closer
	// held is for the metadata and the batches of the file.
	held charge.Held
}

// Close implements io.Closer.
func (r *randomAccess) Close() error {
	r.held.Release()
	return r.raw.Close()
}

// openRandom opens a file that must begin with magic, and therefore must not be compressed. format is for messages.
func (f File) openRandom(ctx context.Context, read func(n int), format, magic string) (*randomAccess, error) {
	raw, err := f.Open()
	if err != nil {
		return nil, err
	}
	if file, ok := raw.(interface {
		io.ReaderAt
		io.Seeker
	}); ok {
		head := make([]byte, len(magic))
		if _, err := file.ReadAt(head, 0); err != nil {
			return nil, errors.Join(f.wrap(err), raw.Close())
		}
		size, err := file.Seek(0, io.SeekEnd)
		if err != nil {
			return nil, errors.Join(err, raw.Close())
		}
		if string(head) == magic {
			return &randomAccess{file, size, progressReader{ctx: ctx, read: read}, raw, f.held()}, nil
		}
	}
	err = fmt.Errorf("%s: %s within an archive or compressed file is not supported: extract it", f.Name, format)
	return nil, errors.Join(err, raw.Close())
}

// ReadAt implements io.ReaderAt.
func (r *randomAccess) ReadAt(p []byte, at int64) (int, error) {
	return r.progress.count(r.at.ReadAt(p, at))
}

// Script opens a file of SQL statements. It decompresses the file, strips a byte-order mark and converts UTF-16 to UTF-8. Other
// bytes are unchanged, because dumps may contain binary data.
func (f File) Script(ctx context.Context, read func(n int)) (io.ReadCloser, error) {
	p, err := f.decompress(ctx, read)
	if err != nil {
		return nil, err
	}
	const marks = 4 // bytes needed to detect an encoding
	if _, err := p.Peek(marks); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(f.wrap(err), p.Close())
	}
	head, err := p.Peek(p.Buffered()) // must not block: a program may wait for this statement's result before it writes more
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	c, _ := charsetOfHead(head)
	return c.decode(p, f)
}

// progressReader reports the number of bytes read, and fails once ctx is done.
type progressReader struct {
	ctx  context.Context
	r    io.Reader
	read func(n int)
}

// Read implements io.Reader.
func (m *progressReader) Read(p []byte) (int, error) {
	return m.count(m.r.Read(p))
}

func (m *progressReader) count(n int, err error) (int, error) {
	if m.read != nil {
		m.read(n)
	}
	if cause := context.Cause(m.ctx); cause != nil {
		return 0, cause
	}
	return n, err
}
