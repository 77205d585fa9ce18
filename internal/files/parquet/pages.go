package parquet

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/charge"
)

// Pages has what the columns of one row group share: their decompressors and the account of their memory. The zero value is ready
// for use. It is not safe for concurrent use.
type Pages struct {
	// Memory, if not nil, is charged for the pages and supplies their buffers.
	Memory Memory

	codecs  decompressor
	held    int
	buffers [][]byte
}

// Memory is an account with a pool of buffers.
type Memory interface {
	// Charge adds n bytes to the account. It does not fail if n is negative.
	Charge(n int) error
	// Get returns n bytes with any content, and Put takes them back. Neither charges them.
	Get(n int) []byte
	Put(buffer []byte)
}

// unpooled is a Memory that keeps its highest charge, and no buffers.
type unpooled struct {
	held  charge.Held
	inUse int
}

func (*unpooled) Get(n int) []byte { return make([]byte, n) }
func (*unpooled) Put([]byte)       {}

func (u *unpooled) Charge(n int) error {
	err := u.held.Cover(u.inUse + n)
	if err == nil {
		u.inUse += n
	}
	return err
}

// Hold accounts for memory that is kept until Reset.
func (p *Pages) Hold(size int) error {
	if p.held+size > memoryMax {
		return fmt.Errorf("more than %d MiB of Parquet pages at a time are not supported", memoryMax>>20)
	}
	if p.Memory != nil {
		if err := p.Memory.Charge(size); err != nil {
			return err
		}
	}
	p.held += size
	return nil
}

// resize makes a buffer n bytes long. Its content is lost.
func (p *Pages) resize(buffer *[]byte, n int) error {
	if n <= cap(*buffer) {
		*buffer = (*buffer)[:n]
		return nil
	}
	if err := p.Hold(n - cap(*buffer)); err != nil {
		return err
	}
	if p.Memory == nil {
		*buffer = make([]byte, n)
		return nil
	}
	at := 0
	for at < len(p.buffers) && (cap(*buffer) == 0 || &p.buffers[at][0] != &(*buffer)[:1][0]) {
		at++
	}
	if at == len(p.buffers) {
		p.buffers = append(p.buffers, nil)
	} else {
		p.Memory.Put(p.buffers[at])
	}
	p.buffers[at] = p.Memory.Get(n)
	*buffer = p.buffers[at][:n:n]
	return nil
}

// Reset releases the memory of all columns, which must not be used afterwards.
func (p *Pages) Reset() {
	if p.Memory != nil {
		for _, buffer := range p.buffers {
			p.Memory.Put(buffer)
		}
		_ = p.Memory.Charge(-p.held) // cannot fail
	}
	p.held, p.buffers = 0, nil
}

// Close is Reset for the last row group.
func (p *Pages) Close() {
	p.Reset()
	p.codecs.close()
}

// Column returns a cursor at the first entry of a chunk.
func (p *Pages) Column(n *Node, chunk Chunk, source Source) (*Column, error) {
	c := &Column{node: n, source: source, codec: chunk.Codec, pages: p, left: chunk.Entries}
	return c, c.Next()
}

// DecodedSize estimates the bytes of a chunk's values. A dictionary may repeat long strings, so it reads the header of that.
func DecodedSize(n *Node, chunk Chunk, open func(Chunk) Source) float64 {
	const headerBytes = 256
	size := float64(max(chunk.UncompressedSize, 0))
	if n.Type.V < format.ByteArray {
		return size
	}
	var h format.PageHeader
	if chunk.Size = min(chunk.Size, headerBytes); open(chunk).header(&h) != nil || h.DictionaryPageHeader.V.NumValues <= 0 {
		return size // the reader of the chunk reports an error
	}
	return max(size, float64(h.UncompressedPageSize)/float64(h.DictionaryPageHeader.V.NumValues)*float64(chunk.Entries))
}

// Source yields the pages of a chunk.
type Source interface {
	header(h *format.PageHeader) error
	// body returns the bytes after a header. They are valid until the next call.
	body(size int, p *Pages) ([]byte, error)
}

var errTruncatedPage = damaged("a page is truncated")

// Loaded returns the Source of a chunk that is in memory. It never blocks.
func Loaded(chunk []byte) Source { return &loaded{data: chunk} }

type loaded struct {
	data []byte
	r    bytes.Reader
}

func (l *loaded) header(h *format.PageHeader) error {
	l.r.Reset(l.data)
	if err := decodeThrift(&l.r, int64(len(l.data)), h); err != nil {
		return damaged("page header: %v", err)
	}
	l.data = l.data[len(l.data)-l.r.Len():]
	return nil
}

func (l *loaded) body(size int, _ *Pages) (data []byte, _ error) {
	if size > len(l.data) {
		return nil, errTruncatedPage
	}
	data, l.data = l.data[:size:size], l.data[size:]
	return data, nil
}

// Streamed returns the Source of a chunk that is read from its file as it is needed, at least so many bytes at a time.
func Streamed(file io.ReaderAt, chunk Chunk, readAhead int) Source {
	s := &streamed{file: io.NewSectionReader(file, chunk.Start, chunk.Size)}
	s.r = bufio.NewReaderSize(s, int(min(int64(readAhead), chunk.Size)))
	return s
}

type streamed struct {
	file   *io.SectionReader
	r      *bufio.Reader
	buffer []byte
	err    error // of the file, which is no sign of damage
}

// Read implements io.Reader.
func (s *streamed) Read(p []byte) (int, error) {
	n, err := s.file.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

func (s *streamed) header(h *format.PageHeader) error {
	if err := decodeThrift(s.r, s.file.Size(), h); err != nil && s.err == nil {
		return damaged("page header: %v", err)
	}
	return s.err
}

func (s *streamed) body(size int, p *Pages) ([]byte, error) {
	if int64(size) > s.file.Size() {
		return nil, errTruncatedPage
	}
	if err := p.resize(&s.buffer, size); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(s.r, s.buffer); err != nil && s.err == nil {
		return nil, errTruncatedPage
	}
	return s.buffer, s.err
}
