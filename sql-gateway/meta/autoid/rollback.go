package autoid

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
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
	least := max(min(greatest, math.MaxInt64)+1, t.AutoIncStart)
	return advance(ctx, txn, counterKey(AutoIncPrefix, t.ID), least, recoveries*autoIncGap*spareIDs(AutoIncPrefix, t))
}

// advance raises a counter to least, and then adds gap.
func advance(ctx context.Context, txn Txn, key []byte, least, gap uint64) error {
	old, err := txn.Get(ctx, key)
	if err != nil {
		return err
	}
	if old != nil {
		if len(old) != 8 {
			return fmt.Errorf("meta key %q: %d bytes", key, len(old))
		}
		least = max(least, binary.BigEndian.Uint64(old))
	}
	return txn.Set(key, binary.BigEndian.AppendUint64(nil, min(least, math.MaxInt64-gap)+gap))
}

// Reset discards all reserved ranges. It does not change the stored counters.
func (a *Allocator) Reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.ranges)
}
