package autoid

import (
	"context"
	"fmt"
	"math"
	"sync"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/autoinc"
)

// Allocator provides the generated values of one gateway. It is safe for concurrent use.
//
// mu guards the maps. Each range has its own lock, so a slow reservation blocks only the users of one counter.
type Allocator struct {
	begin   func(context.Context) (Txn, error)
	owner   Owner
	version func() int64

	mu     sync.Mutex
	ranges map[idKey]*idRange
	floors floors
}

// New returns an Allocator that reads and writes the counters in transactions started by begin. version returns the gateway's schema
// version. owner is nil if no other Allocator uses the same counters.
func New(begin func(context.Context) (Txn, error), owner Owner, version func() int64) *Allocator {
	return &Allocator{begin: begin, owner: owner, version: version, ranges: make(map[idKey]*idRange)}
}

// Forget discards the reserved ranges of a table that no longer exists. It does not change the stored counters.
func (a *Allocator) Forget(table int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.ranges, idKey{AutoIncPrefix, table})
	delete(a.ranges, idKey{RowIDPrefix, table})
}

// NextAutoInc returns the first of n consecutive AUTO_INCREMENT values of t.
func (a *Allocator) NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error) {
	if err := checkCount(n); err != nil {
		return 0, err
	}
	return a.advanceAutoInc(ctx, t, 1, n)
}

// BumpAutoInc makes the AUTO_INCREMENT values of t that are yet to come greater than v.
func (a *Allocator) BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error {
	// After the greatest value nothing can follow: the next allocation says so.
	_, err := a.advanceAutoInc(ctx, t, min(v, autoinc.Limit-1)+1, 0)
	return err
}

// advanceAutoInc raises the counter of t to least, and then returns the first of n values.
func (a *Allocator) advanceAutoInc(ctx context.Context, t *schema.Table, least, n uint64) (uint64, error) {
	least = min(max(least, t.AutoIncStart), autoinc.Limit)
	if a.hasOwner(t) {
		return a.fromOwner(ctx, t, least, n)
	}
	return a.fromRange(ctx, AutoIncPrefix, t, least, n)
}

// NextRowID returns the first of n consecutive hidden row ids of t.
func (a *Allocator) NextRowID(ctx context.Context, t *schema.Table, n uint64) (int64, error) {
	if err := checkCount(n); err != nil {
		return 0, err
	}
	id, err := a.fromRange(ctx, RowIDPrefix, t, 1, n)
	return int64(id), err
}

func checkCount(n uint64) error {
	if n == 0 || n > math.MaxInt32 {
		return fmt.Errorf("%d ids at once", n)
	}
	return nil
}

// spareIDs is how many values may be reserved beyond those that are needed: fewer for a narrow column, so that they last although
// processes crash.
func spareIDs(prefix string, t *schema.Table) uint64 {
	col := t.AutoColumn()
	if prefix != AutoIncPrefix || col == nil {
		return BatchSize
	}
	switch col.Type.Tp {
	case column.TypeTiny:
		return 0
	case column.TypeShort:
		return 1 << 3
	case column.TypeInt24:
		return 1 << 11
	default:
		return BatchSize
	}
}

// PeekAutoInc is the next AUTO_INCREMENT value as SHOW CREATE TABLE shows it, or 0 for a table without such a column.
func (a *Allocator) PeekAutoInc(ctx context.Context, t *schema.Table) (uint64, error) {
	if t.AutoColumn() == nil {
		return 0, nil
	}
	next, err := a.PeekAutoIncs(ctx, []int64{t.ID})
	if err != nil {
		return 0, err
	}
	return next(t), nil
}

// PeekAutoIncs is PeekAutoInc for the tables with some ids, which have such a column.
func (a *Allocator) PeekAutoIncs(ctx context.Context, ids []int64) (next func(*schema.Table) uint64, err error) {
	unused, err := a.firstUnused(ctx, ids)
	if err != nil {
		return nil, err
	}
	reserved, err := a.copyRanges(ctx, ids)
	if err != nil {
		return nil, err
	}
	return func(t *schema.Table) uint64 {
		if r := reserved[t.ID]; r.next < r.end && r.era == t.AutoIncEra && !a.hasOwner(t) {
			return max(r.next, t.AutoIncStart)
		}
		return max(unused[t.ID], t.AutoIncStart)
	}, nil
}
