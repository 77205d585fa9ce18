package catalog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// idBatch is how many values one transaction reserves at most. What is reserved and not used is lost when the gateway dies, and where
	// another one has reserved more.
	idBatch    = 30_000
	idAttempts = 20
)

// idCache holds the reserved ranges of every table's two counters.
type idCache struct {
	mu     sync.Mutex
	ranges map[idKey]*idRange
}

type idKey struct {
	prefix string
	table  int64
}

// idRange is [next, end), reserved and not given out. Its one user at a time keeps it while more is reserved, so that one transaction
// serves all who wait.
type idRange struct {
	use       *semaphore.Weighted
	next, end uint64
	era       int64 // Table.AutoIncEra of the range
}

// enter forgets what was reserved before ALTER TABLE set the counter anew.
func (r *idRange) enter(era int64) {
	if r.era != era {
		r.next, r.end, r.era = 0, 0, era
	}
}

func (c *idCache) init() { c.ranges = make(map[idKey]*idRange) }

func (c *idCache) get(prefix string, table int64) *idRange {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := idKey{prefix, table}
	r := c.ranges[key]
	if r == nil {
		r = &idRange{use: semaphore.NewWeighted(1)}
		c.ranges[key] = r
	}
	return r
}

func (c *idCache) drop(table int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.ranges, idKey{autoIncPrefix, table})
	delete(c.ranges, idKey{rowIDPrefix, table})
}

// NextAutoInc returns the first of n consecutive AUTO_INCREMENT values of t.
func (c *Catalog) NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error) {
	c = c.of(t.ID)
	return c.nextIDs(ctx, autoIncPrefix, t, n, max(t.AutoIncStart, 1))
}

// NextRowID returns the first of n consecutive hidden row ids of t.
func (c *Catalog) NextRowID(ctx context.Context, t *schema.Table, n uint64) (int64, error) {
	c = c.of(t.ID)
	id, err := c.nextIDs(ctx, rowIDPrefix, t, n, 1)
	return int64(id), err
}

// BumpAutoInc makes the AUTO_INCREMENT values of t that are yet to come greater than v.
func (c *Catalog) BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error {
	c = c.of(t.ID)
	r := c.ids.get(autoIncPrefix, t.ID)
	if err := r.use.Acquire(ctx, 1); err != nil {
		return err
	}
	defer r.use.Release(1)
	r.enter(t.AutoIncEra)
	switch {
	case v < r.next:
		return nil
	case v < r.end:
		r.next = v + 1
		return nil
	}
	// After the greatest value nothing can follow: the next allocation says so.
	least := min(v, math.MaxInt64-1) + 1
	return c.reserve(ctx, r, autoIncPrefix, t, 0, max(least, t.AutoIncStart))
}

func (c *Catalog) nextIDs(ctx context.Context, prefix string, t *schema.Table, n, start uint64) (uint64, error) {
	if n == 0 || n > math.MaxInt32 {
		return 0, fmt.Errorf("%d ids at once", n)
	}
	r := c.ids.get(prefix, t.ID)
	if err := r.use.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer r.use.Release(1)
	if prefix == autoIncPrefix {
		r.enter(t.AutoIncEra)
	}
	r.next = max(r.next, min(start, r.end)) // ALTER TABLE may have raised it since the range was reserved
	if r.end-r.next < n {
		if err := c.reserve(ctx, r, prefix, t, n, start); err != nil {
			return 0, err
		}
	}
	first := r.next
	r.next += n
	return first, nil
}

// spareIDs is how many values are reserved beyond those that are needed: less of a column that has few, so that they last although gateways
// come and go.
func spareIDs(prefix string, t *schema.Table) uint64 {
	col := t.AutoColumn()
	if prefix != autoIncPrefix || col == nil {
		return idBatch
	}
	switch col.Type.Tp {
	case column.TypeTiny:
		return 0
	case column.TypeShort:
		return 1 << 3
	case column.TypeInt24:
		return 1 << 11
	default:
		return idBatch
	}
}

// reserve persists a new range of n values and some more, none of them less than least.
func (c *Catalog) reserve(ctx context.Context, r *idRange, prefix string, t *schema.Table, n, least uint64) error {
	for attempt := 1; ; attempt++ {
		err := c.tryReserve(ctx, r, prefix, t, n, least)
		var conflict *kvclient.WriteConflictError
		if err == nil || attempt == idAttempts || !errors.As(err, &conflict) {
			return err
		}
	}
}

func (c *Catalog) tryReserve(ctx context.Context, r *idRange, prefix string, t *schema.Table, n, least uint64) error {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	key := metaKey(prefix, t.ID)
	old, err := txn.Get(ctx, key)
	if err != nil {
		return err
	}
	first := least
	if old != nil {
		if len(old) != 8 {
			return fmt.Errorf("meta key %q: %d bytes", key, len(old))
		}
		first = max(first, binary.BigEndian.Uint64(old))
	}
	if first > math.MaxInt64-n {
		return schema.NewError(mysql.ErrAutoincReadFailed)
	}
	end := min(first+n+spareIDs(prefix, t), math.MaxInt64)
	if err := txn.Set(key, binary.BigEndian.AppendUint64(nil, end)); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		var unknown *kvclient.UndeterminedError
		if errors.As(err, &unknown) {
			return fmt.Errorf("reserve ids: %w", unknown.Cause) // at worst a batch is lost: the statement itself has not written anything
		}
		return err
	}
	// What is left of the old range is used up first only if the new one continues it.
	if r.end != first || r.next == r.end {
		r.next = first
	}
	r.next, r.end = max(r.next, least), end
	return nil
}

// returnIDs gives back the AUTO_INCREMENT values that were reserved last and not used, when no statement runs any more.
func (c *Catalog) returnIDs(ctx context.Context) error {
	c.ids.mu.Lock()
	defer c.ids.mu.Unlock()
	for attempt := 1; ; attempt++ {
		err := c.inTxn(ctx, func(txn Txn) error {
			for key, r := range c.ids.ranges {
				if key.prefix != autoIncPrefix || r.next == r.end {
					continue
				}
				record := metaKey(key.prefix, key.table)
				stored, err := txn.Get(ctx, record)
				if err != nil {
					return err
				}
				if len(stored) != 8 || binary.BigEndian.Uint64(stored) != r.end {
					continue // others have gone on, or the table is gone
				}
				if err := txn.Set(record, binary.BigEndian.AppendUint64(nil, r.next)); err != nil {
					return err
				}
			}
			return nil
		})
		if err == nil || !isRace(err) || attempt == idAttempts {
			clear(c.ids.ranges)
			return err
		}
	}
}

// PeekAutoIncs is PeekAutoInc for all tables that outlive their session, which have such a column. What other gateways have reserved counts
// as given out.
func (c *Catalog) PeekAutoIncs(ctx context.Context) (next func(*schema.Table) uint64, err error) {
	stored, err := c.storedAutoIncs(ctx)
	if err != nil {
		return nil, err
	}
	own := make(map[int64]idRange)
	c.ids.mu.Lock()
	ranges := maps.Clone(c.ids.ranges)
	c.ids.mu.Unlock()
	for key, r := range ranges {
		if key.prefix != autoIncPrefix {
			continue
		}
		if err := r.use.Acquire(ctx, 1); err != nil {
			return nil, err
		}
		own[key.table] = idRange{next: r.next, end: r.end, era: r.era}
		r.use.Release(1)
	}
	return func(t *schema.Table) uint64 {
		if r := own[t.ID]; r.next < r.end && r.era == t.AutoIncEra {
			return max(r.next, t.AutoIncStart)
		}
		return max(stored[t.ID], t.AutoIncStart)
	}, nil
}

// storedAutoIncs are the counters of all tables.
func (c *Catalog) storedAutoIncs(ctx context.Context) (map[int64]uint64, error) {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	counters := make(map[int64]uint64)
	it := txn.Scan(ctx, keysOf(autoIncPrefix), false)
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return counters, err
		}
		id, _, err := memcmp.DecodeInt64(key[len(autoIncPrefix):])
		if err != nil || len(val) != 8 {
			return nil, fmt.Errorf("meta key %q: not a counter of a table", key)
		}
		counters[id] = binary.BigEndian.Uint64(val)
	}
}

// PeekAutoInc is the next AUTO_INCREMENT value as SHOW CREATE TABLE shows it, or 0 for a table without such a column.
func (c *Catalog) PeekAutoInc(ctx context.Context, t *schema.Table) (uint64, error) {
	c = c.of(t.ID)
	if t.AutoColumn() == nil {
		return 0, nil
	}
	r := c.ids.get(autoIncPrefix, t.ID)
	if err := r.use.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer r.use.Release(1)
	r.enter(t.AutoIncEra)
	if r.next < r.end {
		return max(r.next, t.AutoIncStart), nil
	}
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer txn.Rollback()
	b, err := txn.Get(ctx, metaKey(autoIncPrefix, t.ID))
	if err != nil || len(b) != 8 {
		return t.AutoIncStart, err
	}
	return max(binary.BigEndian.Uint64(b), t.AutoIncStart), nil
}
