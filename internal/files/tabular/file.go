package tabular

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"
)

// File is a source of bytes that can be read several times.
type File struct {
	Name string
	Open func() (io.ReadCloser, error)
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

// decompressed is an open file that is decompressed as it is read.
type decompressed struct {
	*bufio.Reader
	close []func() error
}

// Close implements io.Closer.
func (p *decompressed) Close() error {
	var errs []error
	for _, c := range p.close {
		errs = append(errs, c())
	}
	return errors.Join(errs...)
}

var (
	gzipMagic = []byte{0x1f, 0x8b}
	zstdMagic = []byte{0x28, 0xb5, 0x2f, 0xfd}
)

// decompress opens a file and decompresses gzip and zstd. read, if not nil, receives the number of raw bytes of each read. Reads
// fail once ctx is done.
func (f File) decompress(ctx context.Context, read func(n int)) (*decompressed, error) {
	raw, err := f.Open()
	if err != nil {
		return nil, err
	}
	p := &decompressed{bufio.NewReaderSize(&progressReader{ctx, raw, read}, 1<<16), []func() error{raw.Close}}
	head, err := p.Peek(len(zstdMagic))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, p.Close())
	}
	switch {
	case bytes.HasPrefix(head, gzipMagic):
		z, err := gzip.NewReader(p.Reader)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", f.Name, err), p.Close())
		}
		p.Reader = bufio.NewReaderSize(z, 1<<16)
	case bytes.HasPrefix(head, zstdMagic):
		z, err := zstd.NewReader(p.Reader)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", f.Name, err), p.Close())
		}
		p.close = append(p.close, func() error { z.Close(); return nil })
		p.Reader = bufio.NewReaderSize(z, 1<<16)
	}
	return p, nil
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
		return nil, errors.Join(fmt.Errorf("%s: %w", f.Name, err), p.Close())
	}
	head, err := p.Peek(p.Buffered()) // must not block: a program may wait for this statement's result before it writes more
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	c, _ := charsetOfHead(head)
	return c.decode(p, f.Name)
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
