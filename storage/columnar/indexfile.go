package columnar

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"sync"

	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

// A vector index belongs to a stored column, so all segments that share a base share it. It is optional: it can be added, replaced
// and removed at any time, and a search reads the blocks that lack it like any scan. Its file is, little-endian:
//
//	u32  CRC-32C of all bytes behind
//	u32  rows of the base
//	     for each row, a location: u32 offset of the vector in its block, u32 CRC-32C of the vector
//	     the index, see package vectorindex
//
// With its location, one vector can be read and verified without its block.
const (
	indexHeaderBytes = 8
	locationBytes    = 8
	// Offsets that no vector has.
	locationNull    = 0
	locationUnknown = 1 // the block is not in encodingStrings, or is compressed
)

// VectorIndex identifies the vector index of a column.
type VectorIndex struct {
	Column ColumnKey
	Metric vectorindex.Metric
}

// storedIndex is the file of a vector index. The file of its column holds one reference to it.
type storedIndex struct {
	file    *segmentFile
	stale   bool       // see vectorindex.Index.IsStale
	loading sync.Mutex // held while the file is read
}

// loadedIndex is the verified content of an index file.
type loadedIndex struct {
	*vectorindex.Index
	locations []byte
}

// decodeIndex decodes an index file whose checksum has been verified.
func decodeIndex(data []byte, rows int64) (loadedIndex, error) {
	end := indexHeaderBytes + rows*locationBytes
	if int64(len(data)) < end || int64(binary.LittleEndian.Uint32(data[4:])) != rows {
		return loadedIndex{}, errors.New("the vector index has other rows than its segment")
	}
	index, err := vectorindex.Decode(data[end:])
	if err == nil && int64(index.Rows()) != rows {
		err = vectorindex.ErrMalformed
	}
	return loadedIndex{index, data[indexHeaderBytes:end]}, err
}

// indexes returns the vector indexes of the file's columns.
func (f *segmentFile) indexes() iter.Seq2[VectorIndex, *storedIndex] {
	return func(yield func(VectorIndex, *storedIndex) bool) {
		for _, c := range f.columns {
			for metric := range vectorindex.Metrics {
				if x := c.indexes[metric].Load(); x != nil && !yield(VectorIndex{c.key, metric}, x) {
					return
				}
			}
		}
	}
}

// setIndex replaces an index of a column by x, which may be nil. The caller holds s.mu, and keeps the column's file open.
func (s *Store) setIndex(c *storedColumn, metric vectorindex.Metric, x *storedIndex) {
	var grown int64
	if x != nil {
		x.file.refs++
		grown = x.file.bytes
	}
	if old := c.indexes[metric].Swap(x); old != nil {
		grown -= old.file.bytes
		s.release(old.file)
	}
	if c.file.indexBytes += grown; c.file.owners > 0 {
		s.disk += grown
		s.list.changes++
	}
}

// DropIndex removes a vector index from the segments that overlap [start, end).
func (s *Store) DropIndex(start, end []byte, index VectorIndex) {
	r := newKeyRange(start, end)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.between(r.lower, r.upper) {
		if c := g.columns[index.Column]; c != nil {
			s.setIndex(c, index.Metric, nil)
		}
	}
}

// loadIndex returns an index of a column of the view; ok is false if there is none. If the cache does not admit it, reserve must
// grant its memory. A damaged index is removed, so that it is built again.
func (v *view) loadIndex(col int, metric vectorindex.Metric, reserve func(bytes int64) bool) (_ loadedIndex, ok bool) {
	s, c := v.s, v.columns[col]
	x := c.indexes[metric].Load()
	if x == nil {
		return loadedIndex{}, false
	}
	data, err := s.cache.get(&x.file.whole[0].slot), error(nil)
	if data == nil {
		if data, err = s.readIndex(x, reserve); data == nil && err == nil {
			return loadedIndex{}, false
		}
	}
	if err == nil {
		var index loadedIndex
		if index, err = decodeIndex(data, v.g.blocks.total); err == nil {
			return index, true
		}
	}
	s.log.Error("vector index dropped", "file", x.file.name, "err", err)
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.indexes[metric].Load() == x {
		s.setIndex(c, metric, nil)
	}
	return loadedIndex{}, false
}

// readIndex reads and verifies an index file. It returns nil if the index has been removed, or if there is no memory for it.
func (s *Store) readIndex(x *storedIndex, reserve func(bytes int64) bool) ([]byte, error) {
	f, e := x.file, &x.file.whole[0]
	s.mu.Lock()
	if f.refs == 0 {
		s.mu.Unlock()
		return nil, nil
	}
	f.refs++
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.release(f)
	}()
	x.loading.Lock()
	defer x.loading.Unlock()
	if entry := e.slot.Load(); entry != nil {
		return entry.data, nil
	}
	admitted := s.cache.admits(e.class, f.bytes, e.missed.Swap(s.cache.clock()))
	if !admitted && !reserve(f.bytes) {
		return nil, nil
	}
	data := make([]byte, f.bytes)
	if err := f.readAt(data, 0); err != nil {
		return nil, err
	}
	if len(data) < indexHeaderBytes || crc32.Checksum(data[4:], castagnoli) != binary.LittleEndian.Uint32(data) {
		return nil, errors.New("checksum does not match")
	}
	if admitted {
		s.cache.put(e, data)
	}
	return data, nil
}

// listedIndex is a vector index in the segment list.
type listedIndex struct {
	Index VectorIndex
	File  listedFile
	Stale bool
}

func (s *Store) listIndexes(g *segment) (list []listedIndex) {
	for _, f := range g.files {
		for index, x := range f.indexes() {
			list = append(list, listedIndex{index, listedFile{Name: s.opts.FS.PathBase(x.file.name), Bytes: x.file.bytes}, x.stale})
		}
	}
	return list
}

// openIndexes adds the listed indexes to a restored segment. They are verified when they are read.
func (r *restorer) openIndexes(g *segment, list []listedIndex) {
	for _, l := range list {
		c := g.columns[l.Index.Column]
		if c == nil || l.Index.Metric >= vectorindex.Metrics || r.files[l.File.Name] != nil {
			continue
		}
		f := &segmentFile{name: r.s.path(l.File.Name), bytes: l.File.Bytes, whole: make([]extent, 1)}
		if err := f.openWhole(r.s); err != nil {
			r.s.log.Info("cannot restore a vector index; dropped it", "err", err)
			continue
		}
		r.files[l.File.Name] = f
		r.s.setIndex(c, l.Index.Metric, &storedIndex{file: f, stale: l.Stale})
	}
}

func (f *segmentFile) openWhole(s *Store) error {
	info, err := s.opts.FS.Stat(f.name)
	if err != nil {
		return err
	}
	if f.bytes < 0 || info.Size() < f.bytes {
		return fmt.Errorf("%s has %d bytes instead of %d", f.name, info.Size(), f.bytes)
	}
	f.file, err = s.opts.FS.Open(f.name)
	return err
}

// IndexInfo describes a vector index of a segment.
type IndexInfo struct {
	VectorIndex
	// Stale means that BuildIndex would make searches faster.
	Stale bool
}

func (g *segment) indexInfos() (list []IndexInfo) {
	for _, f := range g.files {
		for index, x := range f.indexes() {
			if c := g.columns[index.Column]; c != nil && c.file == f {
				list = append(list, IndexInfo{index, x.stale})
			}
		}
	}
	return list
}
