package catalog

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
)

// deleteQueue defers the deletion of data that DDL has made obsolete until the GC safe point has passed it. It covers dropped
// tables (recover.go) and replaced rows and indexes (this file). All its state is in the meta keys, so any gateway can purge.
type deleteQueue struct {
	store   Store
	schemas *schemaCache
}

// deleteRange is the record of data that a schema change has made obsolete: the rows of a rebuilt table or of removed partitions,
// and the entries of dropped indexes. Deleting a range removes all its MVCC versions at once, which would break historical reads
// such as backups. The deletion therefore waits until the GC safe point has passed TS.
type deleteRange struct {
	TS     uint64  `json:"ts"`
	Tables []int64 `json:"tables,omitempty"` // physical ids that no table uses any more
	// Indexes are the ids of dropped indexes, and IndexesOf the physical ids under which their entries are stored.
	IndexesOf []int64 `json:"indexes_of,omitempty"`
	Indexes   []int64 `json:"indexes,omitempty"`
}

// commitMax is an upper bound on the time between writing a deleteRange record and committing it. It is added to the record's
// timestamp.
const commitMax = time.Minute

// scheduleDelete writes the record g in txn, under an id from newID. It does nothing if g is empty.
func (q *deleteQueue) scheduleDelete(ctx context.Context, txn Txn, id int64, g deleteRange) error {
	if len(g.Tables)+len(g.Indexes) == 0 {
		return nil
	}
	now, err := q.store.TS(ctx)
	if err != nil {
		return err
	}
	g.TS = tso.Add(now, commitMax)
	return kvutil.SetJSON(txn, metaKey(garbagePrefix, id), g)
}

// purgeRanges deletes the data of the records that are older than safePoint, and then the records. It skips the rows under the
// physical ids in used.
func (q *deleteQueue) purgeRanges(ctx context.Context, safePoint uint64, used func(int64) bool) error {
	txn, err := q.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	return scanRecords(ctx, txn, garbagePrefix, func(key []byte, g *deleteRange) error {
		if g.TS >= safePoint {
			return nil
		}
		free := slices.DeleteFunc(g.Tables, used)
		ranges := append(tableRanges(free), indexRanges(g.IndexesOf, g.Indexes)...)
		if err := q.store.ResolvePrimariesIn(ctx, ranges); err != nil {
			return fmt.Errorf("resolve the transactions of obsolete table or index data: %w", err)
		}
		for _, r := range ranges {
			if err := q.store.DeleteRange(ctx, r); err != nil {
				return fmt.Errorf("delete obsolete table or index data: %w", err)
			}
		}
		return inTxn(ctx, q.store, func(txn Txn) error { return txn.Delete(key) })
	})
}
