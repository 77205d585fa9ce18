package columnar

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
	"github.com/scree-db/scree/codec/kvbatch"
)

const (
	// blockBytesMax bounds the memory of a block under construction. Rows that large would gain little from a columnar format.
	blockBytesMax = 64 << 20
	// vectorBlockBytes is the size of its vectors at which a block ends, however few rows it has.
	vectorBlockBytes = 4 << 20
	// segmentBytesMax is the file size at which a segment ends, however few rows it has.
	segmentBytesMax = 64 << 20
	// writeBytes is how much of a column is buffered, so that its blocks are mostly adjacent in the file.
	writeBytes = 128 << 10
	// spaceCheckBytes is the number of bytes that are written between two checks of the disk's free space.
	spaceCheckBytes = 16 << 20
)

var errTooLarge = fmt.Errorf("a block of %d rows exceeds %d bytes", column.BatchSize, blockBytesMax)

// checkBlockSize returns a ColumnError for the largest column of a block that exceeds blockBytesMax.
func (c *schema) checkBlockSize(builders []*column.Builder) error {
	if builderBytes(builders) <= blockBytesMax {
		return nil
	}
	largest := slices.MaxFunc(builders, func(a, b *column.Builder) int { return cmp.Compare(a.Bytes(), b.Bytes()) })
	return &ColumnError{Column: c.columns[slices.Index(builders, largest)], Err: errTooLarge}
}

// blockBuilder collects the rows of a block and encodes them. It reuses its memory for the next block.
type blockBuilder struct {
	keys    kvbatch.Strings
	columns []*column.Builder
	models  []compress.TextModel // of each column, keys first; builders of one build share them

	encoded    encodedBlock
	data       []byte
	encoder    encoder
	keyEncoder keyEncoder
	compressor compressor
}

// encodedBlock is a block in its stored form.
type encodedBlock struct {
	rows, prefix int
	marks        kvbatch.Strings
	columns      [][]byte // the key column first
	places       []blockPlace
}

// encode encodes the collected rows, and empties the builder. The result is valid until the next call.
func (k *blockBuilder) encode() *encodedBlock {
	out := &k.encoded
	out.rows, out.columns, out.places, k.data = k.keys.Len(), out.columns[:0], out.places[:0], k.data[:0]
	out.marks.Reset()
	for row := 0; row < out.rows; row += MarkRows {
		out.marks.Append(k.keys.At(row))
	}
	if k.models == nil {
		k.models = make([]compress.TextModel, 1+len(k.columns))
	}
	add := func(raw []byte, place blockPlace) {
		if i := len(out.places); i == 0 || !column.IsVector(k.columns[i-1].Type) { // vectors hardly shrink, and are read singly
			raw = k.compressor.compress(raw, &k.models[i], i > 0 && k.columns[i-1].Type.Tp == column.TypeJSON)
		}
		place.length = int32(len(raw))
		k.data, out.places = append(k.data, raw...), append(out.places, place)
	}
	keys, kind, prefix := k.keyEncoder.convert(&k.keys)
	add(k.encoder.encode(kind, keys))
	for _, c := range k.columns {
		add(k.encoder.encode(c.Kind, c.Array()))
		c.Reset()
	}
	rest := k.data
	for _, place := range out.places {
		out.columns, rest = append(out.columns, rest[:place.length]), rest[place.length:]
	}
	out.prefix = prefix
	k.keys.Reset()
	return out
}

// fileWriter writes a segment file for a build.
type fileWriter struct {
	b       *Build
	file    *segmentFile
	index   *blockIndex
	skip    int // leading columns of each block that the file omits
	pending []pendingBlocks
	size    int64 // written and pending
	checked int64 // size at the last check of the disk's free space
}

// pendingBlocks is the buffered part of a column, which starts with the block first.
type pendingBlocks struct {
	data  []byte
	first int
}

// newFileWriter creates a file for the columns of a schema, and for the key column if withKeys is set.
func (b *Build) newFileWriter(schema *schema, withKeys bool) (*fileWriter, error) {
	s := b.s
	s.mu.Lock()
	s.files++
	f := &segmentFile{name: s.path(strconv.FormatUint(s.files, 36) + fileSuffix), refs: 1}
	s.mu.Unlock()
	w := &fileWriter{b: b, file: f, index: new(blockIndex), skip: 1}
	if err := w.checkSpace(); err != nil {
		return nil, err
	}
	var err error
	if f.file, err = s.opts.FS.Create(f.name, vfs.WriteCategoryUnspecified); err != nil {
		return nil, fmt.Errorf("create a columnar segment: %w", err)
	}
	b.files = append(b.files, f)
	if withKeys {
		w.skip, f.columns = 0, []*storedColumn{{file: f}}
	}
	for i, key := range schema.columns {
		f.columns = append(f.columns, &storedColumn{key: key, kind: column.KindOf(schema.types[i]), file: f})
	}
	w.pending = make([]pendingBlocks, len(f.columns))
	return w, nil
}

func (w *fileWriter) add(block *encodedBlock) error {
	if w.b.doomed.Load() {
		return ErrBusy
	}
	w.index.add(block.rows, block.prefix, &block.marks)
	for i, c := range w.file.columns {
		raw, place, p := block.columns[w.skip+i], block.places[w.skip+i], &w.pending[i]
		place.offset = int64(len(p.data))
		c.blocks, p.data, w.size = append(c.blocks, place), append(p.data, raw...), w.size+int64(len(raw))
		if len(p.data) < writeBytes {
			continue
		}
		if err := w.flush(i); err != nil {
			return err
		}
	}
	return nil
}

func (w *fileWriter) flush(col int) error {
	c, p := w.file.columns[col], &w.pending[col]
	for ; p.first < len(c.blocks); p.first++ {
		c.blocks[p.first].offset += w.file.bytes
	}
	err := w.write(p.data)
	p.data = p.data[:0]
	return err
}

func (w *fileWriter) write(data []byte) error {
	if w.size-w.checked >= spaceCheckBytes {
		if err := w.checkSpace(); err != nil {
			return err
		}
	}
	s, n := w.b.s, int64(len(data))
	s.mu.Lock()
	err := s.reserve(n, &w.b.keyRange, w.b.evict)
	s.mu.Unlock()
	if err != nil {
		return err
	}
	w.b.reserved += n
	w.file.bytes += n
	if _, err := w.file.file.Write(data); err != nil {
		return fmt.Errorf("write a columnar segment: %w", err)
	}
	return nil
}

func (w *fileWriter) checkSpace() error {
	w.checked = w.size
	if missing, known := w.b.s.missingSpace(); known && missing+spaceCheckBytes > 0 {
		return fmt.Errorf("%w: %d more bytes would have to be free on the disk", ErrNoSpace, missing+spaceCheckBytes)
	}
	return nil
}

// finish writes the footer, syncs the file and opens it for reading.
func (w *fileWriter) finish() error {
	f := w.file
	for i := range f.columns {
		if err := w.flush(i); err != nil {
			return err
		}
	}
	f.divide(w.b.s.opts.CacheMax)
	f.footer = f.bytes
	footer, err := f.marshalFooter(w.index)
	if err != nil {
		return err
	}
	if err := w.write(footer); err != nil {
		return err
	}
	return w.reopen()
}

// reopen syncs the file and opens it for reading.
func (w *fileWriter) reopen() error {
	f := w.file
	err := errors.Join(f.file.Sync(), f.file.Close())
	if f.file = nil; err != nil {
		return fmt.Errorf("write a columnar segment: %w", err)
	}
	file, err := w.b.s.opts.FS.Open(f.name)
	if err != nil {
		return fmt.Errorf("open a columnar segment: %w", err)
	}
	f.file = file
	return nil
}
