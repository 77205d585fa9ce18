package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/storage/kvclient"
)

// TableStats are what the planner knows of a table's contents.
type TableStats struct {
	TableID int64 `json:"table_id"`
	Rows    int64 `json:"rows"`
	// Changed counts the rows changed since the last ANALYZE.
	Changed  int64 `json:"changed"`
	Analyzed int64 `json:"analyzed,omitempty"` // unix seconds of the last ANALYZE
	// Values is what the last ANALYZE found out; nil before. It has a record of its own, and is never changed.
	Values *statistics.Table `json:"-"`
	// Evicted means that Values is only a statistics.Table.Summary. LoadHistograms reads the rest.
	Evicted bool `json:"-"`
}

func (s *TableStats) add(n rowCounts) {
	s.Rows = max(s.Rows+n.rows, 0)
	s.Changed += n.changed
}

// rowCounts are rows that came or went, and how many changes that were.
type rowCounts struct{ rows, changed int64 }

// statsCache has the statistics as they are in the cluster, with what this gateway has counted since on top.
//
// Every gateway adds what it has counted to the cluster's record, and reads those that others have changed. One of them, the
// first by its name, has tables analyzed whose statistics are stale.
type statsCache struct {
	store   Store
	gateway string // Options.ID
	now     func() time.Time
	schemas *schemaCache
	// cacheOf returns the cache that holds a table's statistics: that of its session for a temporary table, otherwise this one.
	cacheOf func(table int64) *statsCache

	// flushing is held from a read or write of the cluster's records until the cache has the result. Otherwise two flushes would add
	// counted twice, and an older record could replace a newer one, which is not read again.
	flushing *semaphore.Weighted

	mu      sync.Mutex
	tables  map[int64]*TableStats // their Values are summaries
	counted map[int64]rowCounts   // not in the cluster's records yet
	written map[int64]writes
	added   map[int64]int64 // rows that tables have gained through this gateway since TakeAdded
	follows bool            // another gateway has tables analyzed
	share   float64         // of the last call of Stale
	readTS  uint64          // at which the cluster's records were last read; 0: never
	// generation is that of the schema when all records were last read.
	generation int64

	histograms *histogramCache // under mu
}

// writes are when a table was written to since Stale has looked at it.
type writes struct{ first, last time.Time }

func newStatsCache(store Store, opts Options, schemas *schemaCache, cacheOf func(table int64) *statsCache) *statsCache {
	return &statsCache{
		store: store, gateway: opts.ID, now: opts.Now, schemas: schemas, cacheOf: cacheOf,
		flushing: semaphore.NewWeighted(1),
		tables:   make(map[int64]*TableStats),
		counted:  make(map[int64]rowCounts),
		written:  make(map[int64]writes),
		added:    make(map[int64]int64),

		histograms: newHistogramCache(max(opts.HistogramBytes, minHistogramBytes)),
	}
}

// statsOf is the record of a table, made if there is none. Called with the lock held.
func (s *statsCache) statsOf(id int64) *TableStats {
	t := s.tables[id]
	if t == nil {
		t = &TableStats{TableID: id}
		s.tables[id] = t
	}
	return t
}

// wrote notes that a statement has written rows to a table. After a load nobody waits for quiet: whoever loads a table queries it next. Called with
// the lock held.
func (s *statsCache) wrote(id, rows int64, now time.Time) {
	w, ok := s.written[id]
	if !ok {
		w = writes{first: now}
	}
	if w.last = now; rows >= loadRows {
		w.last = time.Time{}
	}
	s.written[id] = w
}

// AddRows counts rows that came or went, by table id.
func (s *statsCache) AddRows(delta map[int64]int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	for id, n := range delta {
		if own := s.cacheOf(id); own != s {
			own.AddRows(map[int64]int64{id: n})
			continue
		}
		one := rowCounts{n, max(n, -n)}
		s.statsOf(id).add(one)
		sum := s.counted[id]
		s.counted[id] = rowCounts{sum.rows + one.rows, sum.changed + one.changed}
		s.wrote(id, n, now)
		if n > 0 {
			s.added[id] += n
		}
	}
}

// TakeAdded returns the rows that tables and partitions have gained through this gateway since the last call, by ID. Temporary
// tables are not included.
func (s *statsCache) TakeAdded() map[int64]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.added) == 0 {
		return nil
	}
	added := s.added
	s.added = make(map[int64]int64)
	return added
}

const (
	// staleChanges is how many rows have to change before a table is analyzed again.
	staleChanges = 100
	// busyMax is how long a table may go on being written to before it is analyzed all the same.
	busyMax = time.Minute
	// loadRows is how many rows of one statement are a load.
	loadRows = 100_000
)

// Stale lists tables whose statistics want a new ANALYZE, if that is up to this gateway: tables that nobody has written to for
// quiet, or that are written to all the time, or that have been loaded. share is the part of the rows that has to have changed. A table is
// not looked at again before the next write to it, or until share is another.
func (s *statsCache) Stale(quiet time.Duration, share float64) []*schema.Table {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.follows {
		return nil
	}
	if share != s.share {
		s.share = share
		for id := range s.tables {
			if _, ok := s.written[id]; !ok {
				s.written[id] = writes{}
			}
		}
	}
	now, current := s.now(), s.schemas.Current()
	var out []*schema.Table
	written := s.written
	s.written = make(map[int64]writes) // iterating over a map costs its greatest size, which is that of the schema at the start
	for id, w := range written {
		if now.Sub(w.last) < quiet && now.Sub(w.first) < busyMax {
			s.written[id] = w
			continue
		}
		st, t := s.tables[id], current.EntryByID(id)
		if st != nil && t != nil && t.ID == id && st.Changed >= staleChanges && float64(st.Changed) >= share*float64(st.Rows) {
			out = append(out, t.Table())
		}
	}
	slices.SortFunc(out, func(a, b *schema.Table) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Stats returns a copy of a table's statistics; ok is false if nothing is known.
func (s *statsCache) Stats(table int64) (_ TableStats, ok bool) {
	s = s.cacheOf(table)
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tables[table]
	if t == nil {
		return TableStats{}, false
	}
	st := *t
	if st.Values != nil {
		complete := s.histograms.get(table)
		st.Values, st.Evicted = cmp.Or(complete, st.Values), complete == nil
	}
	return st, true
}

// RowCount is the estimated number of rows of t, -1 if unknown.
func (s *statsCache) RowCount(t *schema.Table) float64 {
	if st, ok := s.Stats(t.ID); ok {
		return float64(st.Rows)
	}
	return -1
}

func (s *statsCache) dropStats(table int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tables, table)
	s.histograms.remove(table)
	delete(s.counted, table)
	delete(s.written, table)
	delete(s.added, table)
}

// statsInterval is how often counted rows are added to the cluster's records. A crash loses at most that much of them; ANALYZE
// counts anew.
const statsInterval = 3 * time.Second

// FlushStats adds what was counted since the last time to the cluster's records.
func (s *statsCache) FlushStats(ctx context.Context) error {
	if err := s.flushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.flushing.Release(1)
	s.mu.Lock()
	batch := maps.Clone(s.counted)
	s.mu.Unlock()
	if len(batch) == 0 {
		return nil
	}
	records := make(map[int64]*TableStats, len(batch))
	err := inTxn(ctx, s.store, func(txn Txn) error {
		for id, n := range batch {
			if s.schemas.Current().EntryByID(id) == nil {
				continue // dropped meanwhile
			}
			st, err := readStats(ctx, txn, id)
			if err != nil {
				return err
			}
			st.add(n)
			if err := kvutil.SetJSON(txn, metaKey(statsPrefix, id), st); err != nil {
				return err
			}
			records[id] = st
		}
		return nil
	})
	switch {
	case kvutil.IsRace(err):
		return nil // another gateway counts too; the next time will do
	case err != nil:
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, n := range batch {
		now := s.counted[id]
		if now = (rowCounts{now.rows - n.rows, now.changed - n.changed}); now == (rowCounts{}) {
			delete(s.counted, id)
		} else {
			s.counted[id] = now
		}
	}
	for _, st := range records {
		if old := s.tables[st.TableID]; old != nil && old.Values != nil {
			st.Analyzed = old.Analyzed // so that learn notices an ANALYZE of another gateway, whose values were not read here
		}
		s.put(st)
	}
	return nil
}

// put makes a record of the cluster the one that is known, with what was counted here since on top. Called with the lock held.
func (s *statsCache) put(st *TableStats) {
	if st.Values != nil {
		s.histograms.put(st.TableID, st.Values)
		st.Values = st.Values.Summary()
	} else if old := s.tables[st.TableID]; old != nil {
		st.Values = old.Values
	}
	st.add(s.counted[st.TableID])
	s.tables[st.TableID] = st
}

func readStats(ctx context.Context, txn Txn, id int64) (*TableStats, error) {
	st := &TableStats{TableID: id}
	b, err := txn.Get(ctx, metaKey(statsPrefix, id))
	if err != nil || b == nil {
		return st, err
	}
	if err := json.Unmarshal(b, st); err != nil {
		return nil, fmt.Errorf("statistics of table %d: %w", id, err)
	}
	return st, nil
}

// BeginAnalyze is called before ANALYZE reads a table, and gives what SetStats wants to know.
func (s *statsCache) BeginAnalyze(ctx context.Context, t *schema.Table) (before TableStats, err error) {
	s = s.cacheOf(t.ID)
	if err := s.FlushStats(ctx); err != nil {
		return before, err
	}
	err = inTxn(ctx, s.store, func(txn Txn) error {
		st, err := readStats(ctx, txn, t.ID)
		if err == nil {
			before = *st
		}
		return err
	})
	return before, err
}

// SetStats replaces a table's statistics with what ANALYZE found. Rows that were counted since BeginAnalyze, by any gateway, are
// counted on top.
func (s *statsCache) SetStats(ctx context.Context, before TableStats, found *statistics.Table) error {
	s = s.cacheOf(before.TableID)
	if err := s.flushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.flushing.Release(1)
	var st *TableStats
	for {
		err := inTxn(ctx, s.store, func(txn Txn) error {
			now, err := readStats(ctx, txn, before.TableID)
			if err != nil {
				return err
			}
			st = &TableStats{
				TableID: before.TableID, Rows: max(found.Rows+now.Rows-before.Rows, 0), Changed: max(now.Changed-before.Changed, 0),
				Analyzed: s.now().Unix(), Values: found,
			}
			return errors.Join(kvutil.SetJSON(txn, metaKey(statsPrefix, st.TableID), st),
				kvutil.SetJSON(txn, metaKey(valuesPrefix, st.TableID), found))
		})
		if err == nil {
			break
		}
		if !kvutil.IsRace(err) {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(st)
	return nil
}

// loadStats reads all statistics.
func (s *statsCache) loadStats(ctx context.Context) error {
	if err := s.flushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.flushing.Release(1)
	s.mu.Lock()
	clear(s.tables)
	s.histograms = newHistogramCache(s.histograms.limit)
	s.readTS, s.generation = 0, generation(s.schemas.Current().Version)
	s.mu.Unlock()
	return s.readStats(ctx)
}

// followStats reads what other gateways have changed, if there are any. It reads everything after a restore or a repair.
func (s *statsCache) followStats(ctx context.Context) error {
	s.mu.Lock()
	replaced := s.generation != generation(s.schemas.Current().Version)
	s.mu.Unlock()
	if replaced {
		return s.loadStats(ctx)
	}
	if s.gateway == "" {
		return nil
	}
	now, err := s.store.TS(ctx)
	if err != nil {
		return err
	}
	first, others := s.gateway, false
	err = inTxn(ctx, s.store, func(txn Txn) error {
		members, err := membersOf(ctx, txn)
		for id, m := range members {
			if id != s.gateway && m.Expires > now {
				first, others = min(first, id), true
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.follows = first != s.gateway
	unread := s.readTS == 0 // loadStats has failed
	s.mu.Unlock()
	if !others && !unread {
		return nil
	}
	if err := s.flushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.flushing.Release(1)
	return s.readStats(ctx)
}

// readStats reads the cluster's records that have changed since its last call. The caller holds flushing.
func (s *statsCache) readStats(ctx context.Context) error {
	ts, err := s.store.TS(ctx)
	if err != nil {
		return err
	}
	txn := s.store.BeginAt(ts)
	defer txn.Rollback()
	s.mu.Lock()
	since := s.readTS
	s.mu.Unlock()
	var records []*TableStats
	if keys, ok := s.changedStats(ctx, since, ts); ok {
		records, err = s.readChanged(ctx, txn, keys.sorted())
	} else {
		err = scanJSON(ctx, txn, statsPrefix, func(st *TableStats) { records = append(records, st) })
	}
	if err != nil {
		return err
	}
	for part := range slices.Chunk(records, batchRecords) {
		if err := s.learn(ctx, txn, part); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readTS = ts
	return nil
}

// changeReader is a Store that can read the changes between two timestamps, as kvclient.Client does.
type changeReader interface {
	Changes(ctx context.Context, ranges []kvclient.KeyRange, from, to uint64, fn func([]*cdcpb.Event_Row) error) error
}

var _ changeReader = clientStore{}

// changedStats returns the keys of the records that were written in (from, to]. The stores know them, so gateways of all releases
// are covered. ok is false if they are not available, as after garbage collection has passed from.
func (s *statsCache) changedStats(ctx context.Context, from, to uint64) (keys keySet, ok bool) {
	reader, ok := s.store.(changeReader)
	if !ok || from == 0 || from >= to {
		return nil, false
	}
	keys = make(keySet)
	err := reader.Changes(ctx, []kvclient.KeyRange{keysOf(statsPrefix)}, from, to, func(rows []*cdcpb.Event_Row) error {
		for _, row := range rows {
			keys.add(row.Key)
		}
		return nil
	})
	return keys, err == nil
}

// readChanged returns the records with some keys, and forgets the statistics of those that have been deleted.
func (s *statsCache) readChanged(ctx context.Context, txn Txn, keys [][]byte) ([]*TableStats, error) {
	records, err := getRecords[TableStats](ctx, txn, keys)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, st := range records {
		if st == nil {
			id := idOfKey(statsPrefix, keys[i])
			delete(s.tables, id)
			s.histograms.remove(id)
			delete(s.written, id)
		}
	}
	return slices.DeleteFunc(records, func(st *TableStats) bool { return st == nil }), err
}

// learn takes in records, with the values of the tables that were analyzed since they were last read.
func (s *statsCache) learn(ctx context.Context, txn Txn, records []*TableStats) error {
	var (
		analyzed []*TableStats
		keys     [][]byte
	)
	for _, st := range records {
		if old, _ := s.Stats(st.TableID); st.Analyzed != 0 && (st.Analyzed != old.Analyzed || old.Values == nil) {
			analyzed, keys = append(analyzed, st), append(keys, metaKey(valuesPrefix, st.TableID))
		}
	}
	values, err := getRecords[statistics.Table](ctx, txn, keys)
	if err != nil {
		return err
	}
	for i, st := range analyzed {
		if st.Values = values[i]; st.Values == nil { // analyzed by a version that did not look at values
			st.Analyzed, st.Changed = 0, max(st.Changed, st.Rows)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range records {
		old := s.tables[st.TableID]
		s.put(st)
		switch {
		case old == nil:
			s.written[st.TableID] = writes{} // perhaps stale since long
		case st.Changed > old.Changed:
			s.wrote(st.TableID, 0, s.now())
		}
	}
	return nil
}

// ReadLargeTables reads the tables that have at least the given number of rows, for a caller that has no Catalog.
func ReadLargeTables(ctx context.Context, store Store, rows int64) (tables []*schema.Table, err error) {
	err = inTxn(ctx, store, func(txn Txn) error {
		s, err := readFrom(ctx, txn, nil)
		if err != nil {
			return err
		}
		tables = nil
		return scanJSON(ctx, txn, statsPrefix, func(st *TableStats) {
			if t := s.EntryByID(st.TableID); t != nil && t.ID == st.TableID && st.Rows >= rows {
				tables = append(tables, t.Table())
			}
		})
	})
	return tables, err
}
