package insight

import (
	"sync"
	"sync/atomic"
	"time"
)

// Index IDs of a UsageKey that are not those of an index.
const (
	// NoIndex is for full scans, row counts and lock waits.
	NoIndex = -1
	// PrimaryKey is for reads by the key of the rows themselves.
	PrimaryKey = -2
)

// UsageKey identifies an index of a table.
type UsageKey struct{ Table, Index int64 }

// RowCounts counts the rows of a table that were read and written. As in MySQL, a rollback does not undo the counts.
type RowCounts struct{ Fetched, Inserted, Updated, Deleted atomic.Uint64 }

// Usage has the counters of an index or table. It is safe for concurrent use.
type Usage struct {
	Searches atomic.Uint64 // by statements and foreign keys
	Rows     RowCounts     // only for NoIndex

	mu            sync.Mutex // guards the waits
	reads, writes Waits
}

// Waits summarizes waits for metadata locks and table locks.
type Waits struct {
	Count uint64
	Time  Spread
}

// AddWait records that a statement has waited in order to read or write the table.
func (u *Usage) AddWait(write bool, d time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	w := &u.reads
	if write {
		w = &u.writes
	}
	w.Time.add(d, w.Count == 0)
	w.Count++
}

// Waits returns the waits of statements that read the table, and of those that write it.
func (u *Usage) Waits() (reads, writes Waits) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.reads, u.writes
}

// TableUsage holds the Usage of all tables and indexes that a gateway has used. It is safe for concurrent use. Cached plans keep
// pointers to their counters, so an execution needs no lookup, and resets keep the counters in place.
type TableUsage struct {
	// Exists reports whether a table is in the schema. The counters of other tables are removed from time to time.
	Exists func(table int64) bool

	counters sync.Map   // UsageKey to *Usage
	mu       sync.Mutex // serializes additions and guards the fields below
	size     int
	pruneAt  int // the size at which counters of dropped tables are removed
}

// pruneSlack is the number of counters that may be added after a removal, beyond as many as it has left.
const pruneSlack = 1024

// Of returns the counters of an index, and creates them if necessary.
func (t *TableUsage) Of(key UsageKey) *Usage {
	if u := t.Find(key); u != nil {
		return u
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.size >= t.pruneAt {
		t.counters.Range(func(key, _ any) bool {
			if !t.Exists(key.(UsageKey).Table) {
				t.counters.Delete(key)
				t.size--
			}
			return true
		})
		t.pruneAt = 2*t.size + pruneSlack
	}
	u, loaded := t.counters.LoadOrStore(key, new(Usage))
	if !loaded {
		t.size++
	}
	return u.(*Usage)
}

// Rows returns the row counts of a table.
func (t *TableUsage) Rows(table int64) *RowCounts {
	return &t.Of(UsageKey{Table: table, Index: NoIndex}).Rows
}

// Find returns the counters of an index, or nil if it has never been used.
func (t *TableUsage) Find(key UsageKey) *Usage {
	u, _ := t.counters.Load(key)
	usage, _ := u.(*Usage)
	return usage
}

// ResetCounts sets the numbers of searches and rows to zero.
func (t *TableUsage) ResetCounts() {
	t.counters.Range(func(_, value any) bool {
		u := value.(*Usage)
		for _, n := range []*atomic.Uint64{&u.Searches, &u.Rows.Fetched, &u.Rows.Inserted, &u.Rows.Updated, &u.Rows.Deleted} {
			n.Store(0)
		}
		return true
	})
}

// ResetWaits discards the recorded waits.
func (t *TableUsage) ResetWaits() {
	t.counters.Range(func(_, value any) bool {
		u := value.(*Usage)
		u.mu.Lock()
		defer u.mu.Unlock()
		u.reads, u.writes = Waits{}, Waits{}
		return true
	})
}
