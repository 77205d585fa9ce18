package read

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// A query sees the rows that its transaction has written, and the snapshot's version of all others. The buffered index writes of a
// pessimistic transaction, however, are the difference to the latest rows. Where those differ from the snapshot, a read of an index
// needs corrections. They are never written: the index is right once the transaction commits.
//
// That view has two rows with one unique key if the transaction has reused a value that was freed after its snapshot. A scan in
// InnoDB returns both too, but a lookup returns only one, and so does a join that uses the key. With range locks, those two fail
// with an error that applications retry.

// indexCorrections returns the entries, by key, that make the transaction's view of the index ranges of req agree with its view of
// the records. A nil value hides an entry.
func (r *Reader) indexCorrections(
	ctx context.Context, txn *transaction.Transaction, req *exec.ReadRequest,
) (map[string][]byte, error) {
	if !txn.WritesAhead() {
		return nil, nil
	}
	def := r.Catalog.ByID(req.Table.ID) // req.Table may stand for a FULLTEXT or multi-valued index
	if def == nil || !writesRecords(txn, def) {
		return nil, nil
	}
	if txn.DeclaresWrites() && req.Joined && !req.LookedUp {
		if err := r.checkUniqueKeys(ctx, txn, def); err != nil {
			return nil, err
		}
	}
	if req.Index == nil || req.Index.Clustered {
		return nil, nil
	}
	c, err := r.correctIndex(ctx, txn, def, req.Index, req.Ranges)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(c.duplicates, c.isLookedUp); i >= 0 && txn.DeclaresWrites() {
		return nil, &kvclient.SerializationError{Key: c.duplicates[i]}
	}
	return c.entries, nil
}

// checkUniqueKeys fails if the transaction sees two rows of def with the same unique key.
func (r *Reader) checkUniqueKeys(ctx context.Context, txn *transaction.Transaction, def *schema.Table) error {
	for _, ix := range def.Indexes {
		if !ix.Unique || ix.Clustered {
			continue
		}
		ids := append(slices.Clone(def.PhysicalIDs()), def.ID)
		slices.Sort(ids)
		var ranges []kvclient.KeyRange
		for _, id := range slices.Compact(ids) {
			ranges = append(ranges, kvclient.KeyRange(tablekey.IndexRange(id, ix.ID)))
		}
		c, err := r.correctIndex(ctx, txn, def, ix, ranges)
		if err != nil {
			return err
		}
		if len(c.duplicates) > 0 {
			return &kvclient.SerializationError{Key: c.duplicates[0]}
		}
	}
	return nil
}

// correctIndex collects the corrections of ascending ranges of an index of def.
func (r *Reader) correctIndex(
	ctx context.Context, txn *transaction.Transaction, def *schema.Table, ix *schema.Index, ranges []kvclient.KeyRange,
) (*indexCorrector, error) {
	c := &indexCorrector{txn: txn.Txn, table: def, ranges: ranges}
	rows, err := r.State.OvertakenRows(ctx, def)
	if err != nil || len(rows) == 0 && !ix.Unique {
		return c, err
	}
	if c.codec, err = dml.NewIndexCodec(&dml.Env{Plan: r.PlanContext(), Runtime: r, Txn: txn.Txn}, def, ix.ID); err != nil {
		return nil, err
	}
	c.entries = make(map[string][]byte)
	if err := c.replaceEntries(rows); err != nil || !ix.Unique {
		return c, err
	}
	own, all := c.firstWrites(expr.Threshold(r.Exec.Expr, directEntriesMax, 0))
	if !all {
		displaced := func(key, val []byte) bool { return c.unwrittenRow(key, val) != nil }
		keys, err := r.State.DisplacedKeys(ctx, def, ix.ID, displaced)
		if err != nil {
			return nil, err
		}
		own = c.writesOf(keys)
	}
	return c, c.restoreDisplaced(ctx, own)
}

// directEntriesMax is the number of written entries in its ranges up to which a read of a unique index looks all of them up in the
// snapshot. With more, the transaction keeps track of the whole index.
const directEntriesMax = 64

// writesRecords reports whether the transaction has written rows of def.
func writesRecords(txn *transaction.Transaction, def *schema.Table) bool {
	return slices.ContainsFunc(def.PhysicalIDs(), func(id int64) bool {
		return txn.HasWrites(kvclient.KeyRange(tablekey.RecordRange(id)))
	})
}

// indexCorrector collects the corrections for one read of an index.
type indexCorrector struct {
	txn     *kvclient.Txn
	table   *schema.Table
	codec   *dml.IndexCodec
	ranges  []kvclient.KeyRange // in key order
	entries map[string][]byte
	// duplicates are the unique keys in the ranges under which two rows are visible.
	duplicates [][]byte
}

// isLookedUp reports whether one of the ranges has only the given unique key.
func (c *indexCorrector) isLookedUp(key []byte) bool {
	return slices.ContainsFunc(c.ranges, func(r kvclient.KeyRange) bool {
		return bytes.Equal(r.Start, key) && bytes.Compare(r.End, tablekey.PrefixNext(key)) <= 0
	})
}

// set records a correction if its key is in the ranges.
func (c *indexCorrector) set(key, val []byte) {
	if inRanges(c.ranges, string(key)) {
		c.entries[string(key)] = val
	}
}

// replaceEntries hides the entries of rows, which are values in the snapshot by record key, and adds those of the written versions.
func (c *indexCorrector) replaceEntries(rows map[string][]byte) error {
	var current []dml.Entry
	for key, before := range rows {
		now, written := c.txn.Internal().Written([]byte(key))
		if !written {
			continue
		}
		stale, err := c.entriesOf([]byte(key), before)
		if err != nil {
			return err
		}
		for _, e := range stale {
			if own, _ := c.txn.Internal().Written(e.Key); own == nil { // else the unique key belongs to a written row now
				c.set(e.Key, nil)
			}
		}
		fresh, err := c.entriesOf([]byte(key), now)
		if err != nil {
			return err
		}
		current = append(current, fresh...)
	}
	for _, e := range current {
		c.set(e.Key, e.Value)
	}
	return nil
}

func (c *indexCorrector) entriesOf(key, val []byte) ([]dml.Entry, error) {
	if val == nil {
		return nil, nil
	}
	return c.codec.Entries(key, val)
}

// firstWrites returns the writes in the ranges. all is false if there are more than limit.
func (c *indexCorrector) firstWrites(limit int) (own map[string][]byte, all bool) {
	own = make(map[string][]byte)
	for _, r := range c.ranges {
		for key, val := range c.txn.Internal().Writes(r) {
			if len(own) == limit {
				return nil, false
			}
			own[string(key)] = val
		}
	}
	return own, true
}

// writesOf returns the writes of those keys that lie in the ranges.
func (c *indexCorrector) writesOf(keys []string) map[string][]byte {
	own := make(map[string][]byte)
	for _, key := range keys {
		if val, written := c.txn.Internal().Written([]byte(key)); written && inRanges(c.ranges, key) {
			own[key] = val
		}
	}
	return own
}

// unwrittenRow returns the record key of a unique entry, or nil if the entry is not unique or the transaction has written its row.
func (c *indexCorrector) unwrittenRow(key, val []byte) []byte {
	record, unique := c.codec.RecordKey(key, val)
	if _, written := c.txn.Internal().Written(record); !unique || written {
		return nil
	}
	return record
}

// restoreDisplaced brings back the snapshot's unique entries of unwritten rows whose keys the transaction has used for other rows.
// If both rows are visible, the older entry gets its handle appended, like an entry that is not unique. own has the writes in the
// ranges for which that may be so.
func (c *indexCorrector) restoreDisplaced(ctx context.Context, own map[string][]byte) error {
	maps.Copy(own, c.entries)
	if len(own) == 0 {
		return nil
	}
	keys := make([][]byte, 0, len(own))
	for key := range own {
		keys = append(keys, []byte(key))
	}
	displaced, err := c.txn.Snapshot().BatchGet(ctx, keys)
	if err != nil {
		return err
	}
	for key, val := range displaced {
		record := c.unwrittenRow([]byte(key), val)
		if record == nil {
			continue
		}
		if own[key] == nil {
			c.set([]byte(key), val)
			continue
		}
		handle, err := tablekey.RecordHandle(record)
		if err != nil {
			return err
		}
		if !c.table.CommonHandle {
			handle = append([]byte{datum.FlagInt}, handle...)
		}
		c.set(append([]byte(key), handle...), val)
		c.duplicates = append(c.duplicates, []byte(key))
	}
	return nil
}
