package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/storage"
)

// Table is a complete SSTable in memory. Any engine of the same release can ingest it.
type Table []byte

// tableFiles pools *memoryFile buffers. Growing a new buffer for each table would add half to the cost of filling it.
var tableFiles = sync.Pool{New: func() any { return new(memoryFile) }}

// Recycle returns the memory of tables to a pool. The caller must not use them afterwards.
func Recycle(tables []Table) {
	for _, t := range tables {
		tableFiles.Put(&memoryFile{*bytes.NewBuffer(t[:0])})
	}
}

// TableWriter builds tables from sorted pairs. It builds one per column family, because a table with several families would overlap
// all other tables. It is not safe for concurrent use. Call Finish or Abort when done.
type TableWriter struct {
	e     *Engine
	byCF  []familyTable
	key   []byte
	bytes int64
}

type familyTable struct {
	cf   storage.CF
	w    *fittedWriter
	file *memoryFile
}

// NewTableWriter returns a writer of tables for Engine.IngestTables, on this store or another.
func (e *Engine) NewTableWriter() *TableWriter { return &TableWriter{e: e} }

// Put adds a pair. The keys of each column family must be in strictly ascending order. The caller may reuse the slices.
func (t *TableWriter) Put(cf storage.CF, key, value []byte) error {
	w := t.family(cf)
	t.key = familyKey(t.key[:0], cf, key)
	if err := w.Set(t.key, value); err != nil {
		return fmt.Errorf("write table: %w", err)
	}
	t.bytes += int64(len(key) + len(value))
	return nil
}

func (t *TableWriter) family(cf storage.CF) *fittedWriter {
	for i := range t.byCF {
		if t.byCF[i].cf == cf {
			return t.byCF[i].w
		}
	}
	file := tableFiles.Get().(*memoryFile)
	t.byCF = append(t.byCF, familyTable{cf, t.e.newTableWriter(file), file})
	return t.byCF[len(t.byCF)-1].w
}

// Bytes returns the total size of the pairs added so far.
func (t *TableWriter) Bytes() int64 { return t.bytes }

// Finish returns the tables.
func (t *TableWriter) Finish() (tables []Table, err error) {
	for _, f := range t.byCF {
		err = errors.Join(err, f.w.Close())
		tables = append(tables, f.file.Bytes())
	}
	t.byCF = nil
	if err != nil {
		return nil, fmt.Errorf("finish table: %w", err)
	}
	return tables, nil
}

// Abort discards the tables. It does nothing after Finish.
func (t *TableWriter) Abort() {
	for _, f := range t.byCF {
		_ = f.w.Close() // the table is discarded
	}
	t.byCF = nil
}

// IngestTables adds the contents of tables atomically, bypassing the memtable. They are newer than all earlier commits. They are
// durable on return even without a write-ahead log, in which case a crash may still lose earlier commits. The exceptions are
// committed as an ordinary unsynced batch: an ingestion that overlaps a damaged table, and those that overlapBackoff diverts.
func (e *Engine) IngestTables(tables []Table) error {
	if e.overlaps.diverts() {
		return e.putTables(tables)
	}
	var names []string
	var spans []span
	for _, t := range tables {
		s, err := e.spanOf(t)
		if err != nil {
			return errors.Join(err, e.removeFiles(names))
		}
		name := e.ingestName()
		names, spans = append(names, name), append(spans, s)
		if err := e.writeFile(name, t); err != nil {
			return errors.Join(fmt.Errorf("write table to ingest: %w", err), e.removeFiles(names))
		}
	}
	sublevels := e.Pressure().Sublevels
	if sublevels < batchedSublevelsMax {
		e.compactions.postpone(ingestionGap)
	} else {
		e.compactions.postpone(0)
	}
	locks := presenceChanges{missed: slices.ContainsFunc(spans, func(s span) bool { return storage.CF(s.lower[0]) == storage.CFLock })}
	e.presence.enter(&locks)
	err := e.withInvalidation(spans, func() error {
		stats, err := e.db.IngestWithStats(context.Background(), names)
		e.overlaps.note(stats.MemtableOverlappingFiles > 0 || e.Pressure().Sublevels > sublevels)
		return err
	})
	e.presence.settle(&locks)
	if IsDamaged(err) { // an existing table, which Pebble reads to choose the level of the new ones
		return errors.Join(e.putTables(tables), e.removeFiles(names))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("ingest: %w", err), e.removeFiles(names))
	}
	return e.views.committed()
}

// The SSTables of a large transaction arrive one after another, and neighbours overlap the same table of a lower level. Compactions
// therefore wait until none has come for ingestionGap, unless level 0 has batchedSublevelsMax sublevels. The gap must cover a busy
// store too: a compaction for each SSTable would slow the transaction down further.
const ingestionGap, batchedSublevelsMax = 5 * time.Second, 4

// overlapBackoff keeps ingestions from causing a flush or a compaction each. One that overlaps the memtable waits until that is
// flushed, and one that overlaps level 0 adds a sublevel. If either happens repeatedly, others are writing among its keys. The next
// tables then go through the memtable, which collects many of them in one sublevel. It is safe for concurrent use.
type overlapBackoff struct {
	streak   atomic.Int32 // consecutive ingestions that overlapped
	diverted atomic.Int32 // how many are still to be diverted, if positive
}

const overlapStreakMax, overlapDiversions = 3, 16

func (o *overlapBackoff) note(overlapped bool) {
	if !overlapped {
		o.streak.Store(0)
	} else if o.streak.Add(1) >= overlapStreakMax {
		o.diverted.Store(overlapDiversions)
	}
}

func (o *overlapBackoff) diverts() bool { return o.diverted.Load() > 0 && o.diverted.Add(-1) >= 0 }

// putTables writes the contents of tables through the memtable.
func (e *Engine) putTables(tables []Table) error {
	b := e.NewBatch()
	for _, t := range tables {
		err := e.EachPair(t, func(cf storage.CF, key, value []byte) error { b.Put(cf, key, value); return nil })
		if err != nil {
			return errors.Join(err, b.Close())
		}
	}
	return errors.Join(b.Commit(false), b.Close())
}

// EachPair calls fn for each pair of a table, in key order. The slices are valid only during the call.
func (e *Engine) EachPair(t Table, fn func(cf storage.CF, key, value []byte) error) error {
	return e.readTable(t, func(it sstable.Iterator) (err error) {
		for kv := it.First(); kv != nil && err == nil; kv = it.Next() {
			var value []byte
			if value, _, err = kv.Value(nil); err == nil {
				err = fn(storage.CF(kv.K.UserKey[0]), kv.K.UserKey[1:], value)
			}
		}
		return err
	})
}

// TableBounds returns the smallest range that has all keys of the tables, in whichever column family.
func (e *Engine) TableBounds(tables []Table) (lower, upper []byte, err error) {
	for _, t := range tables {
		s, err := e.spanOf(t)
		if err != nil {
			return nil, nil, err
		}
		if len(s.lower) == 0 {
			continue
		}
		if first := s.lower[1:]; upper == nil || bytes.Compare(first, lower) < 0 {
			lower = first
		}
		upper = storage.MaxKey(upper, append(s.upper[1:], 0))
	}
	return lower, upper, nil
}

// spanOf returns the span from the first to the last key of a table.
func (e *Engine) spanOf(t Table) (s span, err error) {
	err = e.readTable(t, func(it sstable.Iterator) error {
		if kv := it.First(); kv != nil {
			s.lower = bytes.Clone(kv.K.UserKey)
		}
		if kv := it.Last(); kv != nil {
			s.upper = bytes.Clone(kv.K.UserKey)
		}
		return nil
	})
	return s, err
}

func (e *Engine) readTable(t Table, read func(sstable.Iterator) error) error {
	o := e.options.Clone()
	o.EnsureDefaults() // for the key format
	r, err := sstable.NewMemReader(t, o.MakeReaderOptions())
	if err != nil {
		return fmt.Errorf("read table: %w", err)
	}
	it, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return errors.Join(fmt.Errorf("read table: %w", err), r.Close())
	}
	return errors.Join(read(it), it.Error(), it.Close(), r.Close())
}

// writeBytes is the size of each write to a file. Each is a copy, because vfs.File.Write may modify its argument.
const writeBytes = 256 << 10

// writeFile writes and syncs a file. It does not modify content.
func (e *Engine) writeFile(name string, content []byte) error {
	f, err := e.fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	buf := make([]byte, 0, min(len(content), writeBytes))
	for part := range slices.Chunk(content, writeBytes) {
		if _, err := f.Write(append(buf, part...)); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return errors.Join(f.Sync(), f.Close())
}

func (e *Engine) removeFiles(names []string) (err error) {
	for _, n := range names {
		err = errors.Join(err, ignoreMissing(e.fs.Remove(n)))
	}
	return err
}

// Last returns the last key of a column family in [from, to], or nil if there is none.
func (e *Engine) Last(cf storage.CF, from, to []byte) (key []byte, err error) {
	it, err := e.NewIterator(storage.IterOptions{CF: cf, Lower: from, Upper: append(to[:len(to):len(to)], 0), NoFillCache: true})
	if err != nil {
		return nil, err
	}
	if it.Last() {
		key = bytes.Clone(it.Key())
	}
	return key, errors.Join(it.Error(), it.Close())
}

// memoryFile is the buffer of a table that is being written.
type memoryFile struct{ bytes.Buffer }

var _ objstorage.Writable = (*memoryFile)(nil)

// Write implements objstorage.Writable.
func (f *memoryFile) Write(p []byte) error {
	_, err := f.Buffer.Write(p)
	return err
}

// Finish implements objstorage.Writable.
func (f *memoryFile) Finish() error { return nil }

// Abort implements objstorage.Writable.
func (f *memoryFile) Abort() { f.Reset() }
