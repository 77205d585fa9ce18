package filescan

import (
	"context"
	"io"
	"sync"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// textFile reads a text file in sequence. Detection passes over its start several times, so it keeps that of a file in S3. One
// goroutine at a time uses it.
type textFile struct {
	ctx    context.Context
	opener *opener
	file   *File
	head   []byte
	// awaitTurn is that of fileMemory.
	awaitTurn func() error
	// blockMax, if not 0, lets the blocks of a long section grow beyond usualBlock.
	blockMax int64
	// failed is true if a block could not be read.
	failed bool
}

const (
	headMax = 8 << 20
	// A file in S3 is read in blocks that grow from firstBlock bytes, of which blocksAhead are requested at a time. Servers store
	// objects in chunks of up to largestBlock, and may read a whole one for each request.
	firstBlock, usualBlock, largestBlock = 256 << 10, 1 << 20, 8 << 20
	blocksAhead                          = 4
)

func (f *textFile) detect(o *tabular.Options) (*tabular.Text, error) {
	memory := &fileMemory{of: f.opener.memory, awaitTurn: f.awaitTurn}
	return tabular.DetectText(f.ctx, tabular.File{Name: f.file.Path, Open: f.section(0, f.file.Size, true), Memory: memory}, o)
}

// section returns the function that opens a range of the file. If keeps is true, reading it extends the head.
func (f *textFile) section(from, to int64, keeps bool) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) {
		r := &sectionReader{textFile: f, at: from, end: to, keeps: keeps}
		r.blocksCtx, r.cancel = context.WithCancel(f.ctx)
		return r, nil
	}
}

type sectionReader struct {
	*textFile
	// at is the offset after the current block and those ahead.
	at, end int64
	keeps   bool
	// requested counts the bytes of its blocks.
	requested int64

	block     []byte // what is left of the current one
	buffer    []byte
	ahead     []*future[[]byte]
	blocksCtx context.Context
	cancel    context.CancelFunc
	group     sync.WaitGroup
}

// Read implements io.Reader.
func (r *sectionReader) Read(p []byte) (int, error) {
	switch {
	case len(r.block) > 0:
	case r.at == r.end && len(r.ahead) == 0:
		return 0, io.EOF
	case r.file.Location == localFile:
		p = p[:min(int64(len(p)), r.end-r.at)]
		if err := r.opener.read(r.ctx, r.file, p, r.at); err != nil {
			return 0, err
		}
		r.at += int64(len(p))
		return len(p), nil
	default:
		if err := r.nextBlock(); err != nil {
			r.failed = true
			return 0, err
		}
	}
	n := copy(p, r.block)
	r.block = r.block[n:]
	return n, nil
}

func (r *sectionReader) nextBlock() error {
	if known := int64(len(r.head)); r.keeps && r.at == known && known < min(headMax, r.end) {
		head := append(r.head, make([]byte, min(max(known, firstBlock), usualBlock, r.end-known))...)
		if err := r.opener.read(r.ctx, r.file, head[known:], known); err != nil {
			return err
		}
		r.head = head
	}
	if end := min(int64(len(r.head)), r.end); r.at < end {
		r.block, r.at = r.head[r.at:end], end
		return nil
	}
	for len(r.ahead) < blocksAhead && r.at < r.end {
		at, size := r.at, min(max(min(r.requested, r.blockMax), usualBlock), r.end-r.at)
		r.at, r.requested = r.at+size, r.requested+size
		r.ahead = append(r.ahead, start(&r.group, func() ([]byte, error) {
			block := getBuffer(int(size))
			return block, r.opener.read(r.blocksCtx, r.file, block, at)
		}))
	}
	first := r.ahead[0]
	if <-first.done; first.err != nil {
		return first.err
	}
	putBuffer(r.buffer)
	r.buffer, r.block, r.ahead = first.value, first.value, r.ahead[1:]
	return nil
}

// Close implements io.Closer.
func (r *sectionReader) Close() error {
	r.cancel()
	r.group.Wait()
	return nil
}
