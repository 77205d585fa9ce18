package autoid

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// BatchSize is how many spare values one transaction reserves at most. Those of a range are lost when the gateway stops.
	BatchSize  = autoinc.BulkSpareMax
	idAttempts = 20
)

type idKey struct {
	prefix string
	table  int64
}

// idRange is [next, end), reserved and not given out. It is below the stored counter, which is committed before the first value is
// returned. Its one user at a time keeps it while more is reserved, so that one transaction serves all who wait.
type idRange struct {
	use       *semaphore.Weighted
	next, end uint64
	era       int64 // Table.AutoIncEra of the range
}

func (a *Allocator) get(prefix string, table int64) *idRange {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := idKey{prefix, table}
	r := a.ranges[key]
	if r == nil {
		r = &idRange{use: semaphore.NewWeighted(1)}
		a.ranges[key] = r
	}
	return r
}

// fromRange skips the values of a counter below least, and then returns the first of n.
func (a *Allocator) fromRange(ctx context.Context, prefix string, t *schema.Table, least, n uint64) (uint64, error) {
	r := a.get(prefix, t.ID)
	if err := acquire(ctx, r.use); err != nil {
		return 0, err
	}
	defer r.use.Release(1)
	if prefix == AutoIncPrefix && r.era != t.AutoIncEra { // ALTER TABLE has reset the counter
		r.next, r.end, r.era = 0, 0, t.AutoIncEra
	}
	for attempt := 1; max(r.next, least)+n > r.end; attempt++ {
		err := a.reserve(ctx, r, counterKey(prefix, t.ID), least, n, spareIDs(prefix, t))
		if err != nil && (attempt == idAttempts || !errors.As(err, new(*kvclient.WriteConflictError))) {
			return 0, err
		}
	}
	first := max(r.next, least)
	r.next = first + n
	return first, nil
}

// reserve persists a new range of n values and some spare ones, none of them less than least.
func (a *Allocator) reserve(ctx context.Context, r *idRange, key []byte, least, n, spare uint64) error {
	txn, err := a.begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	stored, err := readCounter(ctx, txn, key)
	if err != nil {
		return err
	}
	first := max(stored, least)
	if first > autoinc.Limit-n {
		return schema.NewError(mysql.ErrAutoincReadFailed)
	}
	end := min(first+n+spare, autoinc.Limit)
	if err := txn.Set(key, autoinc.EncodeCounter(end)); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		if unknown, ok := errors.AsType[*kvclient.UndeterminedError](err); ok {
			return fmt.Errorf("reserve ids: %w", unknown.Cause) // at worst a batch is lost: the statement itself has not written anything
		}
		return err
	}
	if r.end != first { // the rest of the old range is used only if the new one continues it
		r.next = first
	}
	r.end = end
	return nil
}

// copyRanges returns this gateway's ranges of the AUTO_INCREMENT counters of some tables.
func (a *Allocator) copyRanges(ctx context.Context, ids []int64) (map[int64]idRange, error) {
	copies := make(map[int64]idRange)
	for _, id := range ids {
		a.mu.Lock()
		r := a.ranges[idKey{AutoIncPrefix, id}]
		a.mu.Unlock()
		if r == nil {
			continue
		}
		if err := acquire(ctx, r.use); err != nil {
			return nil, err
		}
		copies[id] = *r
		r.use.Release(1)
	}
	return copies, nil
}

// acquire takes a semaphore. Unless it has to wait, it does not ask for ctx.Done, which costs a statement its reusable context.
func acquire(ctx context.Context, s *semaphore.Weighted) error {
	if ctx.Err() == nil && s.TryAcquire(1) {
		return nil
	}
	return s.Acquire(ctx, 1)
}
