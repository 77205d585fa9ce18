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

	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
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
	flushing *semaphore.Weighted // held while counted goes to the cluster's records: two at a time would add it twice

	mu      sync.Mutex
	tables  map[int64]*TableStats
	counted map[int64]rowCounts // not in the cluster's records yet
	written map[int64]writes
	follows bool // another gateway has tables analyzed
}

// writes are when a table was written to since Stale has looked at it.
type writes struct {
	first, last time.Time
	// fresh is the share of changed rows by which Stale has found the table's statistics to be good; 0: it has not looked.
	fresh float64
}

func (s *statsCache) init() {
	s.flushing = semaphore.NewWeighted(1)
	s.tables = make(map[int64]*TableStats)
	s.counted = make(map[int64]rowCounts)
	s.written = make(map[int64]writes)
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
	if !ok || w.fresh > 0 {
		w = writes{first: now}
	}
	if w.last = now; rows >= loadRows {
		w.last = time.Time{}
	}
	s.written[id] = w
}

// AddRows counts rows that came or went, by table id.
func (c *Catalog) AddRows(delta map[int64]int64) {
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	now := c.opts.Now()
	for id, n := range delta {
		if own := c.of(id); own != c {
			own.AddRows(map[int64]int64{id: n})
			continue
		}
		one := rowCounts{n, max(n, -n)}
		c.stats.statsOf(id).add(one)
		sum := c.stats.counted[id]
		c.stats.counted[id] = rowCounts{sum.rows + one.rows, sum.changed + one.changed}
		c.stats.wrote(id, n, now)
	}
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
func (c *Catalog) Stale(quiet time.Duration, share float64) []*schema.Table {
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	if len(c.stats.written) == 0 || c.stats.follows {
		return nil
	}
	now, s := c.opts.Now(), c.Current()
	var out []*schema.Table
	for id, w := range c.stats.written {
		if w.fresh == share || w.fresh == 0 && now.Sub(w.last) < quiet && now.Sub(w.first) < busyMax {
			continue
		}
		delete(c.stats.written, id)
		st, t := c.stats.tables[id], s.ByID(id)
		switch {
		case st == nil || t == nil || t.ID != id:
		case st.Changed < staleChanges || float64(st.Changed) < share*float64(st.Rows):
			c.stats.written[id] = writes{fresh: share}
		default:
			out = append(out, t)
		}
	}
	slices.SortFunc(out, func(a, b *schema.Table) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Stats returns a copy of a table's statistics; ok is false if nothing is known.
func (c *Catalog) Stats(table int64) (_ TableStats, ok bool) {
	c = c.of(table)
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	t := c.stats.tables[table]
	if t == nil {
		return TableStats{}, false
	}
	return *t, true
}

// RowCount is the estimated number of rows of t, -1 if unknown.
func (c *Catalog) RowCount(t *schema.Table) float64 {
	if st, ok := c.Stats(t.ID); ok {
		return float64(st.Rows)
	}
	return -1
}

func (c *Catalog) dropStats(table int64) {
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	delete(c.stats.tables, table)
	delete(c.stats.counted, table)
	delete(c.stats.written, table)
}

// statsInterval is how often counted rows are added to the cluster's records. A crash loses at most that much of them; ANALYZE
// counts anew.
const statsInterval = 3 * time.Second

// Run keeps the statistics in step with the cluster, and the schema with other gateways, and goes on with DDL jobs that have lost theirs,
// until ctx ends.
func (c *Catalog) Run(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()
	if c.members != nil {
		background.Go(func() { c.keepLease(ctx) })
	}
	tick := time.NewTicker(statsInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if err := errors.Join(c.FlushStats(ctx), c.followStats(ctx), c.sweepReserved(ctx)); err != nil && ctx.Err() == nil {
				c.log.Warn("cannot save table statistics; retrying", "err", err)
			}
			if err := c.followJobs(ctx, &background); err != nil && ctx.Err() == nil {
				c.log.Warn("cannot read the DDL jobs; retrying", "err", err)
			}
			c.followKeys(ctx, &background)
		}
	}
}

// Close saves what this gateway alone knows. No statement may run any more.
func (c *Catalog) Close(ctx context.Context) error {
	return errors.Join(c.FlushStats(ctx), c.returnIDs(ctx))
}

// FlushStats adds what was counted since the last time to the cluster's records.
func (c *Catalog) FlushStats(ctx context.Context) error {
	if err := c.stats.flushing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer c.stats.flushing.Release(1)
	c.stats.mu.Lock()
	batch := maps.Clone(c.stats.counted)
	c.stats.mu.Unlock()
	if len(batch) == 0 {
		return nil
	}
	records := make(map[int64]*TableStats, len(batch))
	err := c.inTxn(ctx, func(txn Txn) error {
		for id, n := range batch {
			if c.Current().ByID(id) == nil {
				continue // dropped meanwhile
			}
			st, err := readStats(ctx, txn, id)
			if err != nil {
				return err
			}
			st.add(n)
			if err := setJSON(txn, metaKey(statsPrefix, id), st); err != nil {
				return err
			}
			records[id] = st
		}
		return nil
	})
	switch {
	case isRace(err):
		return nil // another gateway counts too; the next time will do
	case err != nil:
		return err
	}
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	for id, n := range batch {
		now := c.stats.counted[id]
		if now = (rowCounts{now.rows - n.rows, now.changed - n.changed}); now == (rowCounts{}) {
			delete(c.stats.counted, id)
		} else {
			c.stats.counted[id] = now
		}
	}
	for _, st := range records {
		c.stats.put(st)
	}
	return nil
}

// put makes a record of the cluster the one that is known, with what was counted here since on top. Called with the lock held.
func (s *statsCache) put(st *TableStats) {
	if old := s.tables[st.TableID]; old != nil && st.Values == nil {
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
func (c *Catalog) BeginAnalyze(ctx context.Context, t *schema.Table) (before TableStats, err error) {
	c = c.of(t.ID)
	if err := c.FlushStats(ctx); err != nil {
		return before, err
	}
	err = c.inTxn(ctx, func(txn Txn) error {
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
func (c *Catalog) SetStats(ctx context.Context, before TableStats, found *statistics.Table) error {
	c = c.of(before.TableID)
	var st *TableStats
	for {
		err := c.inTxn(ctx, func(txn Txn) error {
			now, err := readStats(ctx, txn, before.TableID)
			if err != nil {
				return err
			}
			st = &TableStats{
				TableID: before.TableID, Rows: max(found.Rows+now.Rows-before.Rows, 0), Changed: max(now.Changed-before.Changed, 0),
				Analyzed: c.opts.Now().Unix(), Values: found,
			}
			return errors.Join(setJSON(txn, metaKey(statsPrefix, st.TableID), st), setJSON(txn, metaKey(valuesPrefix, st.TableID), found))
		})
		if err == nil {
			break
		}
		if !isRace(err) {
			return err
		}
	}
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	c.stats.put(st)
	return nil
}

// loadStats reads all statistics.
func (c *Catalog) loadStats(ctx context.Context) error {
	c.stats.mu.Lock()
	clear(c.stats.tables)
	c.stats.mu.Unlock()
	return c.readStats(ctx)
}

// followStats reads what other gateways have changed, if there are any.
func (c *Catalog) followStats(ctx context.Context) error {
	if c.members == nil {
		return nil
	}
	now, err := c.store.TS(ctx)
	if err != nil {
		return err
	}
	first, others := c.members.id, false
	err = c.inTxn(ctx, func(txn Txn) error {
		members, err := membersOf(ctx, txn)
		for id, m := range members {
			if id != c.members.id && m.Expires > now {
				first, others = min(first, id), true
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	c.stats.mu.Lock()
	c.stats.follows = first != c.members.id
	c.stats.mu.Unlock()
	if !others {
		return nil
	}
	return c.readStats(ctx)
}

// readStats reads the cluster's records, and the values of tables that were analyzed since they were last read.
func (c *Catalog) readStats(ctx context.Context) error {
	return c.inTxn(ctx, func(txn Txn) error {
		var records []*TableStats
		err := scanJSON(ctx, txn, statsPrefix, func(st *TableStats) { records = append(records, st) })
		if err != nil {
			return err
		}
		for _, st := range records {
			if err := c.learn(ctx, txn, st); err != nil {
				return err
			}
		}
		return nil
	})
}

// learn takes in a record.
func (c *Catalog) learn(ctx context.Context, txn Txn, st *TableStats) error {
	old, known := c.Stats(st.TableID)
	if st.Analyzed != 0 && (st.Analyzed != old.Analyzed || old.Values == nil) {
		var err error
		if st.Values, err = readValues(ctx, txn, st.TableID); err != nil {
			return err
		}
		if st.Values == nil { // analyzed by a version that did not look at values
			st.Analyzed, st.Changed = 0, max(st.Changed, st.Rows)
		}
	}
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	c.stats.put(st)
	switch {
	case !known:
		c.stats.written[st.TableID] = writes{} // perhaps stale since long
	case c.stats.tables[st.TableID].Changed > old.Changed:
		c.stats.wrote(st.TableID, 0, c.opts.Now())
	}
	return nil
}

func readValues(ctx context.Context, txn Txn, id int64) (*statistics.Table, error) {
	b, err := txn.Get(ctx, metaKey(valuesPrefix, id))
	if err != nil || b == nil {
		return nil, err
	}
	v := new(statistics.Table)
	if err := json.Unmarshal(b, v); err != nil {
		return nil, fmt.Errorf("values of table %d: %w", id, err)
	}
	return v, nil
}
