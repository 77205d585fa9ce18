package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"

	"github.com/scree-db/scree/internal/charge"
)

// What a reader charges to File.Memory. These multiples include the copies that the users of a record make of it.
const (
	// delimitedCopies are the text of a record and its cells. The buffer of its longest line comes on top.
	delimitedCopies = 2
	// jsonCopies are the text of a value, its cells and the decoded strings. jsonItemBytes is for each member and element.
	jsonCopies, jsonItemBytes = 3, 32
	// xmlCopies are the decoder's buffer, the token and the cell. xmlTagBytes is for each tag of an element that is decoded whole.
	xmlCopies, xmlTagBytes = 3, 160
	// rowCopies are the cells of a Parquet or Arrow row, their old buffer and their converted text.
	rowCopies = 3
	// directoryCopies is for the directory of a zip archive.
	directoryCopies = 6
	// ordinaryRecord is the size up to which a record is not charged. Every reader has buffers of that order.
	ordinaryRecord = 1 << 20
	// bzip2Bytes is the block of a bzip2 decompressor.
	bzip2Bytes = 4 << 20
)

// held returns an empty charge for a reader of the file.
func (f File) held() charge.Held { return charge.Held{Account: f.Memory} }

// refusals is an account that remembers a refusal. Detection tries readings and drops those that fail, so a lack of memory
// could otherwise change the layout that it finds.
type refusals struct {
	charge.Account
	last atomic.Pointer[error]
}

// Grow implements charge.Account.
func (r *refusals) Grow(n int64) error {
	err := r.Account.Grow(n)
	if err != nil {
		r.last.Store(&err)
	}
	return err
}

// unlessRefused returns the result of detect for a file, or else a refusal of memory that it has met.
func unlessRefused(f File, detect func(File) ([]*layout, error)) ([]*layout, error) {
	if f.Memory == nil {
		return detect(f)
	}
	account := &refusals{Account: f.Memory}
	f.Memory = account
	layouts, err := detect(f)
	if refusal := account.last.Load(); refusal != nil {
		return nil, f.wrap(*refusal)
	}
	return layouts, err
}

// zstdGuard charges the window of each frame of a zstd stream before the decoder reads the frame's header. It leaves all errors
// of the format to the decoder.
type zstdGuard struct {
	r      *bufio.Reader
	window *charge.Held
	// left is the rest of the current header or block. The next is a block if inFrame is set. trailer follows the last block.
	left, trailer int
	inFrame       bool
}

// Read implements io.Reader.
func (g *zstdGuard) Read(p []byte) (int, error) {
	if g.left == 0 {
		if err := g.next(); err != nil {
			return 0, err
		}
	}
	n, err := g.r.Read(p[:min(len(p), g.left)])
	g.left -= n
	return n, err
}

// next finds the length of the part that begins here.
func (g *zstdGuard) next() error {
	const blockHeader, repeatedByte, checksum, blocksBytes = 3, 1, 4, 1 << 20
	head, err := g.r.Peek(zstd.HeaderMaxSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	var h zstd.Header
	switch {
	case g.inFrame && len(head) >= blockHeader:
		fields := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
		if g.left = blockHeader + fields>>3; fields>>1&3 == repeatedByte {
			g.left = blockHeader + 1
		}
		if g.inFrame = fields&1 == 0; !g.inFrame {
			g.left += g.trailer
		}
	case g.inFrame, h.Decode(head) != nil:
		g.left = max(len(head), 1)
	case h.Skippable:
		g.left = h.HeaderSize + int(h.SkippableSize)
	default:
		if g.left, g.inFrame, g.trailer = h.HeaderSize, true, 0; h.HasCheckSum {
			g.trailer = checksum
		}
		if h.SingleSegment {
			h.WindowSize = h.FrameContentSize
		}
		if h.WindowSize <= windowMax {
			return g.window.Cover(int(h.WindowSize) + min(int(h.WindowSize), blocksBytes))
		}
	}
	return nil
}

// xmlMeter charges for the XML that a decoder has read since the last call of keep.
type xmlMeter struct {
	r    io.Reader
	held *charge.Held
	// before is the memory of earlier parts, kept that of the decoded elements, and pending that of the current one.
	before, kept, pending int
}

// Read implements io.Reader.
func (m *xmlMeter) Read(p []byte) (int, error) {
	n, err := m.r.Read(p)
	m.pending += xmlCopies*n + xmlTagBytes*bytes.Count(p[:n], []byte("<"))
	if refusal := m.held.Cover(m.before + m.kept + m.pending); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// keep ends an element, after which the caller holds so many bytes.
func (m *xmlMeter) keep(bytes int) { m.kept, m.pending = bytes, 0 }

// directoryMeter charges for the directory of a zip archive as it is read.
type directoryMeter struct {
	*randomAccess
	read int // or -1 once the directory is complete
}

// ReadAt implements io.ReaderAt.
func (m *directoryMeter) ReadAt(p []byte, at int64) (int, error) {
	if m.read >= 0 {
		m.read += len(p)
		if err := m.held.Cover(directoryCopies * m.read); err != nil {
			return 0, err
		}
	}
	return m.randomAccess.ReadAt(p, at)
}
