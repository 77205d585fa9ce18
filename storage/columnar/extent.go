package columnar

import (
	"fmt"
	"slices"
	"sync/atomic"
)

// extent is a run of adjacent blocks of a column, and the unit of caching. Compared with single blocks, extents need fewer reads,
// give the garbage collector fewer objects, and lose less memory to the allocator's size classes.
type extent struct {
	offset, length int64
	first, blocks  int32
	slot           slot
	misses         atomic.Int32 // blocks read from the file since the extent was last offered to the cache
}

const (
	// extentBytes is the size at which an extent ends, unless the cache is too small for minExtents of them.
	extentBytes = writeBytes
	minExtents  = 64
)

// divide groups the blocks of the file's columns into extents for a cache of the given size.
func (f *segmentFile) divide(cacheMax int64) {
	limit := min(extentBytes, cacheMax/minExtents)
	for _, c := range f.columns {
		var last *extent
		for i := range c.blocks {
			b := &c.blocks[i]
			if last == nil || last.length >= limit || last.offset+last.length != b.offset || last.length%8 != 0 {
				c.extents = append(c.extents, extent{offset: b.offset, first: int32(i)})
				last = &c.extents[len(c.extents)-1]
			}
			last.length += int64(b.length)
			last.blocks++
			b.extent = int32(len(c.extents) - 1)
		}
	}
}

// load returns a verified block. If it is not cached, it is read into scratch, or into new memory if scratch is nil.
//
// If fill is set, an extent is offered to the cache once more blocks have been read from it than it has. A single scan therefore
// leaves the cache alone and allocates nothing, and the operating system's page cache serves it.
func (c *storedColumn) load(cache *cache, block int, fill bool, scratch *[]byte) ([]byte, error) {
	at := &c.blocks[block]
	e := &c.extents[at.extent]
	data := cache.get(&e.slot)
	if data == nil && fill && e.misses.Add(1) == e.blocks+1 {
		var err error
		if data, err = c.offer(cache, e); err != nil {
			return nil, err
		}
	}
	if data != nil {
		return e.block(data, at), nil
	}
	if scratch == nil {
		scratch = new([]byte)
	}
	*scratch = slices.Grow((*scratch)[:0], padded(int(at.length)))[:at.length]
	if err := c.file.readAt(*scratch, at.offset); err != nil {
		return nil, err
	}
	return *scratch, c.verify(*scratch, at)
}

// block returns a block within the extent's data.
func (e *extent) block(data []byte, at *blockPlace) []byte {
	return data[at.offset-e.offset:][:at.length:at.length]
}

// offer reads and caches an extent, and returns its data. It returns nil if the cache does not admit the extent.
func (c *storedColumn) offer(cache *cache, e *extent) ([]byte, error) {
	defer e.misses.Store(0)
	if !cache.admits(e.length) {
		return nil, nil
	}
	data := make([]byte, e.length)
	if err := c.file.readAt(data, e.offset); err != nil {
		return nil, err
	}
	for i := range e.blocks {
		at := &c.blocks[e.first+i]
		if err := c.verify(e.block(data, at), at); err != nil {
			return nil, err
		}
	}
	cache.put(&e.slot, data)
	return data, nil
}

func (c *storedColumn) verify(raw []byte, at *blockPlace) error {
	if err := verify(raw); err != nil {
		return fmt.Errorf("%s at %d: %w", c.file.name, at.offset, err)
	}
	return nil
}

// preload offers all extents of the column to the cache.
func (c *storedColumn) preload(cache *cache) error {
	for i := range c.extents {
		if _, err := c.offer(cache, &c.extents[i]); err != nil {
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
