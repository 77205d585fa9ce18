package schema

import (
	"bytes"
	"container/list"
	"errors"
	"sync"
	"sync/atomic"
	"weak"

	"github.com/klauspost/compress/s2"

	"github.com/scree-db/scree/internal/invariants"
)

// A snapshot keeps the compressed record of each stored table, and decodes it on demand into a bounded cache. Unlike a fetch from
// the stores, that cannot fail, block, or find the record garbage collected: AddRecord has decoded the same bytes once.

// AddRecord adds the table with a stored record to the draft s, which must not have its id. The result is nil if the table's
// database does not exist, as for a guard record. Table.ReferencedBy is out of date until Publish.
func (s *Snapshot) AddRecord(record []byte) (*Entry, error) {
	t, err := decodeRecord(record)
	if err != nil {
		return nil, err
	}
	db := s.DatabaseByID(t.DBID)
	if db == nil {
		return nil, nil
	}
	t.DB = db.Name
	e := entryOf(t)
	e.pinned, e.stored = nil, s.definitions.newTable(record)
	s.setEntry(e)
	s.linkLater(e)
	return e, nil
}

// SetRecord notes in the draft s that a table has been stored as record, so that its definition need not stay in memory.
func (s *Snapshot) SetRecord(id int64, record []byte) error {
	old := s.byID.Get(id)
	if old == nil || IsTemporary(id) || bytes.Contains(record, []byte(`\ufffd`)) { // JSON has replaced bytes that are not UTF-8
		return nil
	}
	if _, err := decodeRecord(record); err != nil {
		return err
	}
	e := *old
	e.pinned, e.stored = nil, s.definitions.newTable(record)
	e.stored.last = weak.Make(old.Table())
	s.setEntry(&e)
	return nil
}

// HasRecord reports whether s has a table with exactly this id and stored record.
func (s *Snapshot) HasRecord(id int64, record []byte) bool {
	e := s.byID.Get(id)
	return e != nil && e.stored != nil && bytes.Equal(e.stored.record(), record)
}

// DecodedTables returns how many definitions s and the snapshots related to it by Clone have decoded on demand.
func (s *Snapshot) DecodedTables() int64 { return s.definitions.decoded.Load() }

func decodeRecord(record []byte) (*Table, error) {
	var r TableRecord
	if err := r.UnmarshalJSON(record); err != nil {
		return nil, err
	}
	if r.Table == nil {
		return nil, errors.New("the table record is null")
	}
	return r.Table, nil
}

// storedTable is the record of a table, and its decoded definition while that is in use. It is safe for concurrent use.
type storedTable struct {
	compressed []byte
	size       int // of the record
	cache      *definitionCache

	cached   atomic.Pointer[Table] // written under cache.mu
	used     atomic.Bool           // since the cache last considered evicting it
	position *list.Element         // in cache.queue, under cache.mu; nil exactly if cached is

	mu sync.Mutex // serializes decoding, and guards last
	// last finds an evicted definition that a plan or a transaction still has. They detect changes by comparing pointers.
	last weak.Pointer[Table]
}

func (st *storedTable) record() []byte {
	record, err := s2.Decode(nil, st.compressed)
	if err != nil {
		invariants.Failf("a table record in memory is corrupt: %v", err)
	}
	return record
}

// get returns the definition. e is the entry that st belongs to.
func (st *storedTable) get(e *Entry) *Table {
	if t := st.cached.Load(); t != nil {
		if !st.used.Load() { // a store would make all cores contend for the cache line
			st.used.Store(true)
		}
		return t
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	t := st.last.Value()
	if t == nil {
		var err error
		if t, err = decodeRecord(st.record()); err != nil {
			invariants.Failf("the record of table %d cannot be decoded again: %v", e.ID, err)
		}
		t.DB, t.ForeignKeys, t.ReferencedBy = e.DB, e.foreignKeys, e.referencedBy
		t.createMemos()
		st.last = weak.Make(t)
		st.cache.decoded.Add(1)
	}
	st.cache.admit(st, t)
	return t
}

// definitionCacheBytes bounds the total size of the records whose definitions are cached. That is room for about 14,000 tables of
// ten columns.
const definitionCacheBytes = 32 << 20

// definitionCache retains the recently used definitions of a series of snapshots. It evicts by the second-chance algorithm, so a
// hit takes no lock.
type definitionCache struct {
	limit   int
	decoded atomic.Int64

	mu    sync.Mutex
	size  int
	queue list.List // of *storedTable, oldest first
}

func (c *definitionCache) newTable(record []byte) *storedTable {
	return &storedTable{compressed: bytes.Clone(s2.Encode(nil, record)), size: len(record), cache: c}
}

func (c *definitionCache) admit(st *storedTable, t *Table) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if st.position != nil {
		return
	}
	st.cached.Store(t)
	st.position = c.queue.PushBack(st)
	c.size += st.size
	for chances := c.queue.Len(); c.size > c.limit; chances-- {
		if oldest := c.queue.Front().Value.(*storedTable); oldest.used.Swap(false) && chances > 0 {
			c.queue.MoveToBack(oldest.position)
		} else {
			c.remove(oldest)
		}
	}
}

// remove evicts a cached definition. The caller holds mu.
func (c *definitionCache) remove(st *storedTable) {
	st.cached.Store(nil)
	c.queue.Remove(st.position)
	st.position = nil
	c.size -= st.size
}

// evict removes the definition of a replaced or dropped table from the cache. e may be nil.
func (e *Entry) evict() {
	if e == nil || e.stored == nil {
		return
	}
	c := e.stored.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.stored.position != nil {
		c.remove(e.stored)
	}
}
