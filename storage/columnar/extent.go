package columnar

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
)

// extent is a run of adjacent blocks of a column, and the unit of caching. Compared with single blocks, extents need fewer reads,
// give the garbage collector fewer objects, and lose less memory to the allocator's size classes.
type extent struct {
	offset, length int64 // in the file
	size           int64 // of the expanded blocks
	first, blocks  int32
	class          extentClass
	slot           slot
	misses         atomic.Int32 // blocks read from the file since the extent was last offered to the cache
	missed         atomic.Int64 // cache.clock at the first of these reads
}

const (
	// extentBytes is the size at which an extent ends, unless the cache is too small for minExtents of them. The allocator
	// rounds it up by as much as 8 KiB.
	extentBytes = 512 << 10
	minExtents  = 64
	// textRowBytes is the size of a value above which a string column counts as text. Dictionary codes are smaller.
	textRowBytes = 8
)

// divide groups the blocks of the file's columns into extents for a cache of the given size.
func (f *segmentFile) divide(cacheMax int64) {
	limit := min(extentBytes, cacheMax/minExtents)
	for _, c := range f.columns {
		var last *extent
		for i := range c.blocks {
			b := &c.blocks[i]
			if last == nil || last.size >= limit || last.offset+last.length != b.offset || (last.length|last.size)%8 != 0 {
				c.extents = append(c.extents, extent{offset: b.offset, first: int32(i)})
				last = &c.extents[len(c.extents)-1]
			}
			b.extent, b.cached = int32(len(c.extents)-1), int32(last.size)
			last.length += int64(b.length)
			last.size += int64(b.size)
			last.blocks++
			if c.kind == column.Bytes && b.length < b.size && b.size > textRowBytes*column.BatchSize {
				last.class = classText
			}
		}
	}
}

// readBuffer is reusable memory for blocks of a column that are not cached.
type readBuffer struct {
	// stored has the blocks [first, end) of column, as they are in the file.
	stored     []byte
	column     *storedColumn
	first, end int

	expanded []byte
}

// readAheadBytes is how much a sequential reader reads at once. A system call costs more than copying a compressed block.
const readAheadBytes = 16 << 10

// load returns a verified and expanded block. If it is not cached, it is read into scratch, or into new memory if scratch is nil.
//
// If fill is set, an extent is offered to the cache once more blocks have been read from it than it has. A single scan therefore
// leaves the cache alone and allocates nothing, and the operating system's page cache serves it.
func (c *storedColumn) load(cache *cache, block int, fill bool, scratch *readBuffer) ([]byte, error) {
	at := &c.blocks[block]
	e := &c.extents[at.extent]
	data := cache.get(&e.slot)
	if data == nil && fill && e.countMiss(cache) {
		var err error
		if data, err = c.offer(cache, e, e.missed.Load()); err != nil {
			return nil, err
		}
	}
	if data != nil {
		return data[at.cached:][:at.size:at.size], nil
	}
	if scratch == nil {
		scratch = new(readBuffer)
	}
	stored, err := c.readStored(block, scratch)
	if err != nil || !isCompressed(stored) {
		return stored, err
	}
	scratch.expanded = slices.Grow(scratch.expanded[:0], int(at.size)+compress.Slack)[:at.size]
	return scratch.expanded, c.explain(expand(scratch.expanded, stored), at)
}

// countMiss reports whether the extent should be offered to the cache.
func (e *extent) countMiss(cache *cache) bool {
	n := e.misses.Add(1)
	if n == 1 {
		e.missed.Store(cache.clock())
	}
	return n == e.blocks+1
}

// readStored returns a verified block in its stored form, which is valid until buf is used again.
func (c *storedColumn) readStored(block int, buf *readBuffer) ([]byte, error) {
	at := &c.blocks[block]
	if buf.column != c || block < buf.first || block >= buf.end {
		end, length := block+1, int(at.length)
		isSequential := buf.column == c && buf.end == block
		for ; isSequential && length < readAheadBytes && end < len(c.blocks) && c.blocks[end].extent == at.extent; end++ {
			length += int(c.blocks[end].length)
		}
		buf.column, buf.stored = nil, slices.Grow(buf.stored[:0], padded(length))[:length]
		if err := c.file.readAt(buf.stored, at.offset); err != nil {
			return nil, err
		}
		buf.column, buf.first, buf.end = c, block, end
	}
	stored := buf.stored[at.offset-c.blocks[buf.first].offset:][:at.length:at.length]
	return stored, c.explain(verify(stored), at)
}

var extentBuffers = sync.Pool{New: func() any { return new([]byte) }}

// offer reads, expands and caches an extent, and returns its data. It returns nil if cache.admits refuses it.
func (c *storedColumn) offer(cache *cache, e *extent, previous int64) ([]byte, error) {
	defer e.misses.Store(0)
	if !cache.admits(e.class, e.size, previous) {
		return nil, nil
	}
	buf := extentBuffers.Get().(*[]byte)
	defer extentBuffers.Put(buf)
	*buf = slices.Grow((*buf)[:0], padded(int(e.length)))[:e.length]
	if err := c.file.readAt(*buf, e.offset); err != nil {
		return nil, err
	}
	data := make([]byte, e.size, e.size+compress.Slack)
	for i := range e.blocks {
		at := &c.blocks[e.first+i]
		if err := verifyAndExpand(data[at.cached:][:at.size], (*buf)[at.offset-e.offset:][:at.length]); err != nil {
			return nil, c.explain(err, at)
		}
	}
	cache.put(e, data)
	return data, nil
}

// verifyAndExpand fills dst with the expanded form of any stored block.
func verifyAndExpand(dst, stored []byte) error {
	switch err := verify(stored); {
	case err != nil:
		return err
	case isCompressed(stored):
		return expand(dst, stored)
	case len(dst) != len(stored):
		return fmt.Errorf("%w: block of %d bytes instead of %d", ErrDamaged, len(stored), len(dst))
	}
	copy(dst, stored)
	return nil
}

// explain adds the location of a block to an error, which may be nil.
func (c *storedColumn) explain(err error, at *blockPlace) error {
	if err != nil {
		return fmt.Errorf("%s at %d: %w", c.file.name, at.offset, err)
	}
	return nil
}

// preload offers all extents of the column to the cache.
func (c *storedColumn) preload(cache *cache) error {
	for i := range c.extents {
		if _, err := c.offer(cache, &c.extents[i], cache.clock()); err != nil {
			return err
		}
	}
	return nil
}

func (c *storedColumn) isCached() bool {
	for i := range c.extents {
		if c.extents[i].slot.Load() != nil {
			return true
		}
	}
	return false
}
