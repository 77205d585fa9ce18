package autoid

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/autoinc"
)

const (
	rowIDGap = 1 << 40
	// autoIncGap is in batches, and so smaller for narrow columns. It covers values whose rows are lost but still referenced.
	autoIncGap = 32
)

// SkipLost advances the counters of t past the values that were allocated in a history that the given number of unsafe recoveries
// have lost. greatest is the largest AUTO_INCREMENT value in the table. Every Allocator must be Reset after txn commits.
func SkipLost(ctx context.Context, txn Txn, t *schema.Table, greatest, recoveries uint64) error {
	if t.HandleColumns() == nil {
		if err := advance(ctx, txn, counterKey(RowIDPrefix, t.ID), 1, recoveries*rowIDGap); err != nil {
			return err
		}
	}
	if t.AutoColumn() == nil {
		return nil
	}
	least := max(min(greatest, autoinc.Limit)+1, t.AutoIncStart)
	return advance(ctx, txn, counterKey(AutoIncPrefix, t.ID), least, recoveries*autoIncGap*spareIDs(AutoIncPrefix, t))
}

// advance raises a counter to least, and then adds gap.
func advance(ctx context.Context, txn Txn, key []byte, least, gap uint64) error {
	stored, err := readCounter(ctx, txn, key)
	if err != nil {
		return err
	}
	return txn.Set(key, autoinc.EncodeCounter(min(max(least, stored), autoinc.Limit-gap)+gap))
}

// UndoReset prepares the return of a table's rows to the snapshot of past, if its AUTO_INCREMENT counter has been reset since. It
// raises the counter to the one of that time, and by at least 1, so that the owner drops its spare values.
func UndoReset(ctx context.Context, txn, past Txn, table int64) error {
	then, err := readCounter(ctx, past, autoinc.Key(table))
	if err != nil {
		return err
	}
	return advance(ctx, txn, autoinc.Key(table), max(then, 1)-1, 1)
}

// Reset discards all reserved ranges. It does not change the stored counters.
func (a *Allocator) Reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.ranges)
}
