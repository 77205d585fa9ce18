package catalog

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/tso"
)

// deleteRanges defers the deletion of data that DDL has made obsolete until the GC safe point has passed it. It covers dropped tables
// (recover.go) and replaced rows and indexes (this file). All its state is in the meta keys, so any gateway can purge.
type deleteRanges struct {
	store   Store
	schemas *schemaCache
}

// garbage is what a change of a table has left in the stores: the rows of its old form, or of partitions, and the entries of indexes. All of it
// goes at once, whatever its versions, so that who reads as of before, as a backup does, would find less than there was. It stays until garbage
// collection has passed the change.
type garbage struct {
	TS     uint64  `json:"ts"`
	Tables []int64 `json:"tables,omitempty"` // physical ids that no table has any more
	// Indexes are those of the tables with the physical ids IndexesOf.
	IndexesOf []int64 `json:"indexes_of,omitempty"`
	Indexes   []int64 `json:"indexes,omitempty"`
}

// commitMax is more than a change takes from its garbage's timestamp to its commit.
const commitMax = time.Minute

// leave notes garbage under an id from newID.
func (dr *deleteRanges) leave(ctx context.Context, txn Txn, id int64, g garbage) error {
	if len(g.Tables)+len(g.Indexes) == 0 {
		return nil
	}
	now, err := dr.store.TS(ctx)
	if err != nil {
		return err
	}
	g.TS = tso.Add(now, commitMax)
	return setJSON(txn, metaKey(garbagePrefix, id), g)
}

// purgeGarbage removes what was left before a safe point. used are the physical ids of the schema.
func (dr *deleteRanges) purgeGarbage(ctx context.Context, safePoint uint64, used map[int64]bool) error {
	txn, err := dr.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	return scanRecords(ctx, txn, garbagePrefix, func(key []byte, g *garbage) error {
		if g.TS >= safePoint {
			return nil
		}
		free := slices.DeleteFunc(g.Tables, func(id int64) bool { return used[id] })
		for _, r := range append(tableRanges(free), indexRanges(g.IndexesOf, g.Indexes)...) {
			if err := dr.store.DeleteRange(ctx, r); err != nil {
				return fmt.Errorf("remove what a change of a table has left: %w", err)
			}
		}
		return inTxn(ctx, dr.store, func(txn Txn) error { return txn.Delete(key) })
	})
}
