package kvclient

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"io"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// table is an immutable temporary file of records, which are addressed by their numbers. A sorted table also finds them by key.
// Its index and its filter are in memory only, so no other process can read it. The file is a sequence of blocks:
//
//	block    records, the offset of each (4 bytes), CRC-32C of both (4 bytes)
//	record   op+1, lock mode, hides (1 byte each); conflictTS, lockedSince, length of the key (uvarints); key; value
type table struct {
	files   *spillFiles
	file    SpillFile
	blocks  []blockHandle
	count   int
	last    []byte // the greatest key of a sorted table
	filter  keyFilter
	charged int64 // the memory of blocks and filter
	level   int   // how often its records have been merged
	users   atomic.Int32
	recent  atomic.Pointer[block]

	mu      sync.Mutex
	reader  SpillReader // opened by the first read
	removed bool
}

// record is an entry in a table. Of its grant, a table keeps only the timestamp of a conflict.
type record struct{ entry }

type blockHandle struct {
	key           []byte // the first one, in a sorted table
	offset        int64
	size          int
	first, end    int  // the numbers of its records
	affectsReader bool // of any of its records
}

// block is the verified content of a block. It never changes, so records may alias it.
type block struct {
	*blockHandle
	records, offsets []byte
}

const (
	blockBytes       = 16 << 10
	blockHandleBytes = 64
	tableWriteBytes  = 256 << 10
)

var (
	castagnoli     = crc32.MakeTable(crc32.Castagnoli)
	errFileRemoved = errors.New("the transaction has ended")
)

func (b *block) record(n int) (r record) {
	at := b.offsets[4*(n-b.first):]
	data := b.records[binary.LittleEndian.Uint32(at):]
	if len(at) > 4 {
		data = b.records[binary.LittleEndian.Uint32(at):binary.LittleEndian.Uint32(at[4:])]
	}
	r.op, r.locked, r.hides, data = kvrpcpb.Op(data[0])-1, lockMode(data[1]), data[2] != 0, data[3:]
	var numbers [3]uint64
	for i := range numbers {
		var size int
		numbers[i], size = binary.Uvarint(data)
		data = data[size:]
	}
	if numbers[0] != 0 {
		r.grant = &lockGrant{ts: numbers[0], conflict: true}
	}
	r.lockedSince, r.key = numbers[1], data[:numbers[2]:numbers[2]]
	if len(data) > len(r.key) {
		r.val = data[len(r.key):len(data):len(data)]
	}
	return r
}

func appendRecord(dst []byte, r *record) []byte {
	hides := byte(0)
	if r.hides {
		hides = 1
	}
	dst = append(dst, byte(r.op+1), byte(r.locked), hides)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, r.grant.conflictTS()), r.lockedSince)
	return append(append(binary.AppendUvarint(dst, uint64(len(r.key))), r.key...), r.val...)
}

// handleOf returns the handle of the block with record n.
func (t *table) handleOf(n int) *blockHandle {
	return &t.blocks[sort.Search(len(t.blocks), func(i int) bool { return t.blocks[i].end > n })]
}

func (t *table) read(h *blockHandle) (*block, error) {
	if b := t.recent.Load(); b != nil && b.blockHandle == h {
		return b, nil
	}
	r, err := t.open()
	if err != nil {
		return nil, err
	}
	data := make([]byte, h.size)
	if n, err := r.ReadAt(data, h.offset); n < len(data) {
		return nil, fmt.Errorf("read a block at offset %d: %w", h.offset, unexpectedEOF(err))
	}
	data, sum := data[:h.size-4], binary.LittleEndian.Uint32(data[h.size-4:])
	if crc32.Checksum(data, castagnoli) != sum {
		return nil, fmt.Errorf("wrong checksum in the block at offset %d", h.offset)
	}
	split := len(data) - 4*(h.end-h.first)
	b := &block{blockHandle: h, records: data[:split], offsets: data[split:]}
	t.recent.Store(b)
	return b, nil
}

// unexpectedEOF keeps callers from taking a truncated file for the end of their input.
func unexpectedEOF(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (t *table) open() (SpillReader, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.removed {
		return nil, errFileRemoved
	}
	if t.reader == nil {
		r, err := t.file.Open()
		if err != nil {
			return nil, err
		}
		t.reader = r
	}
	return t.reader, nil
}

// closeReader frees the descriptor and the cached block until the next read.
func (t *table) closeReader() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.recent.Store(nil)
	if t.reader != nil {
		err, t.reader = t.reader.Close(), nil
	}
	return err
}

func (t *table) destroy() error {
	t.mu.Lock()
	t.removed = true
	t.mu.Unlock()
	return errors.Join(t.closeReader(), t.file.Remove())
}

// release removes the file after its last user.
func (t *table) release() {
	if t.users.Add(-1) == 0 {
		t.files.remove(t)
	}
}

// rank returns the number of records below key, and the block that would have key unless there is none.
func (t *table) rank(key []byte) (int, *block, error) {
	if bytes.Compare(key, t.last) > 0 {
		return t.count, nil, nil
	}
	i := sort.Search(len(t.blocks), func(i int) bool { return bytes.Compare(t.blocks[i].key, key) > 0 })
	if i == 0 {
		return 0, nil, nil
	}
	b, err := t.read(&t.blocks[i-1])
	if err != nil {
		return 0, nil, err
	}
	return b.first + sort.Search(b.end-b.first, func(i int) bool { return bytes.Compare(b.record(b.first+i).key, key) >= 0 }), b, nil
}

// span returns the numbers of the records in r.
func (t *table) span(r KeyRange) (from, to int, err error) {
	if from, _, err = t.rank(r.Start); err != nil || len(r.End) == 0 {
		return from, t.count, err
	}
	to, _, err = t.rank(r.End)
	return from, max(from, to), err
}

// keyFilter is a Bloom filter with all bits of a key in one word. With 16 bits for each key it passes about 0.5% of other keys.
type keyFilter []uint64

func newKeyFilter(keys int) keyFilter { return make(keyFilter, keys/4+1) }

func filterHash(key []byte) uint64 { return maphash.Bytes(entrySeed, key) }

func (f keyFilter) locate(hash uint64) (word *uint64, mask uint64) {
	for i := range 5 {
		mask |= 1 << (hash >> (6 * i) & 63)
	}
	return &f[hash>>32*uint64(len(f))>>32], mask
}

func (f keyFilter) mayContain(hash uint64) bool {
	word, mask := f.locate(hash)
	return *word&mask == mask
}

// tableWriter builds a table. After an error it ignores further records, and finish returns the error.
type tableWriter struct {
	t       *table
	out     io.WriteCloser // nil until the first record
	buf     []byte         // complete blocks that are not written yet, and from start on the open one
	start   int
	offsets []byte
	open    blockHandle
	err     error
}

// newLogWriter returns a writer of records in any order.
func (f *spillFiles) newLogWriter() *tableWriter { return &tableWriter{t: &table{files: f}} }

// newSortedWriter returns a writer of at most keys records in ascending order.
func (f *spillFiles) newSortedWriter(keys int) *tableWriter {
	return &tableWriter{t: &table{files: f, filter: newKeyFilter(keys)}}
}

func (w *tableWriter) add(r *record) {
	t := w.t
	if w.out == nil && w.err == nil {
		t.file, w.out, w.err = t.files.c.opts.Spill.Create()
	}
	if w.err != nil {
		return
	}
	if t.filter != nil {
		word, mask := t.filter.locate(filterHash(r.key))
		*word |= mask
		if t.last = append(t.last[:0], r.key...); len(w.offsets) == 0 {
			w.open.key = bytes.Clone(r.key)
		}
	}
	w.offsets = binary.LittleEndian.AppendUint32(w.offsets, uint32(len(w.buf)-w.start))
	w.buf = appendRecord(w.buf, r)
	w.open.affectsReader = w.open.affectsReader || r.affectsReader()
	if t.count++; len(w.buf)-w.start >= min(blockBytes, t.files.c.opts.SpillBytes/8) {
		w.endBlock(tableWriteBytes)
	}
}

// endBlock completes the open block, and writes the buffer if it has at least writeBytes.
func (w *tableWriter) endBlock(writeBytes int) {
	if len(w.offsets) > 0 {
		w.buf = append(w.buf, w.offsets...)
		w.buf = binary.LittleEndian.AppendUint32(w.buf, crc32.Checksum(w.buf[w.start:], castagnoli))
		w.open.size, w.open.end = len(w.buf)-w.start, w.t.count
		w.t.blocks = append(w.t.blocks, w.open)
		w.open, w.offsets = blockHandle{offset: w.open.offset + int64(w.open.size), first: w.t.count}, w.offsets[:0]
	}
	if len(w.buf) >= writeBytes {
		_, w.err = w.out.Write(w.buf)
		w.buf = w.buf[:0]
	}
	w.start = len(w.buf)
}

// finish returns the table, which has one user, or nil if there are no records. After an error there is no file.
func (w *tableWriter) finish() (*table, error) {
	if w.out == nil {
		return nil, w.err
	}
	if w.err == nil {
		w.endBlock(1)
	}
	t := w.t
	size := int64(8*len(t.filter) + blockHandleBytes*cap(t.blocks))
	for i := range t.blocks {
		size += int64(cap(t.blocks[i].key))
	}
	err := errors.Join(w.err, w.out.Close())
	if err == nil {
		err = t.files.c.opts.Spill.Grow(size)
	}
	if err != nil {
		return nil, errors.Join(err, t.file.Remove())
	}
	t.charged = size
	t.users.Store(1)
	t.files.add(t)
	return t, nil
}

// tableCursor walks the records of a table with numbers in [from, to).
type tableCursor struct {
	t        *table
	from, to int
	reverse  bool
	// forReader allows it to skip records that do not affect readers.
	forReader bool
	block     *block
}

func (c *tableCursor) next() (r record, ok bool, err error) {
	for c.from < c.to {
		n := c.from
		if c.reverse {
			n = c.to - 1
		}
		if c.block != nil && n >= c.block.first && n < c.block.end {
			c.skip(n, n+1)
			return c.block.record(n), true, nil
		}
		if h := c.t.handleOf(n); c.forReader && !h.affectsReader {
			c.skip(h.first, h.end)
		} else if c.block, err = c.t.read(h); err != nil {
			return r, false, err
		}
	}
	return r, false, nil
}

// skip moves past the records in [first, end).
func (c *tableCursor) skip(first, end int) {
	if c.reverse {
		c.to = first
	} else {
		c.from = end
	}
}
