package backfill

import (
	"bytes"
	"context"
	"errors"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// applyRows is the number of changed rows that are applied in one batch.
const applyRows = 2048

// Apply implements catalog.Copier. It encodes each changed row as of the old and the new timestamp, and writes the difference. All
// deletions precede all writes, because a unique key may have moved from one row to another.
//
// A single batch is applied in one transaction. Several batches are not atomic, so the job is marked as not resumable until they
// are all applied.
func (c *Copier) Apply(ctx context.Context, segment int64, to uint64) error {
	if err := c.applySegment(ctx, segment, to); err != nil {
		return err
	}
	return c.check.compareChanges(ctx)
}

func (c *Copier) applySegment(ctx context.Context, segment int64, to uint64) error {
	changes := c.client.Snapshot(to).Scan(ctx, catalog.ChangeLogRange(c.job.OldID, segment), false)
	defer changes.Close()
	handles, err := c.nextHandles(changes)
	if err != nil {
		return err
	}
	if len(handles) < applyRows {
		return c.applyBatch(ctx, handles, to, true, true, func() { c.markApplied(to) })
	}
	changes.Close()
	if err := c.save(ctx, func() { c.job.Resumable = false }); err != nil {
		return err
	}
	for _, deletes := range []bool{true, false} {
		if err := c.applyPass(ctx, segment, to, deletes); err != nil {
			return err
		}
	}
	return c.save(ctx, func() { c.markApplied(to) })
}

// applyPass either deletes the obsolete keys or writes the new keys of all rows in a change log segment.
func (c *Copier) applyPass(ctx context.Context, segment int64, to uint64, deletes bool) error {
	changes := c.client.Snapshot(to).Scan(ctx, catalog.ChangeLogRange(c.job.OldID, segment), false)
	defer changes.Close()
	for {
		handles, err := c.nextHandles(changes)
		if err != nil || len(handles) == 0 {
			return err
		}
		if err := c.applyBatch(ctx, handles, to, deletes, !deletes, nil); err != nil {
			return err
		}
	}
}

// markApplied records that the copy reflects the table as of the timestamp to.
func (c *Copier) markApplied(to uint64) {
	c.job.AsOf, c.job.Closed, c.job.ClosedAt, c.job.Resumable = to, 0, 0, true
}

func (c *Copier) save(ctx context.Context, change func()) error {
	return c.commit(ctx, true, func(*kvclient.Txn) error { change(); return nil })
}

// nextHandles reads up to applyRows row names from a change log. It stops at the first row that has not been copied yet.
func (c *Copier) nextHandles(it kvclient.Iterator) (handles [][]byte, err error) {
	for len(handles) < applyRows {
		key, _, ok, err := it.Next()
		if err != nil || !ok {
			return handles, err
		}
		k, err := tablekey.Decode(key)
		if err != nil {
			return nil, err
		}
		if !c.job.Copied && bytes.Compare(c.rows.old.RecordKey(k.Rest), c.job.Position) >= 0 {
			return handles, nil // the remaining rows have not been copied either
		}
		handles = append(handles, bytes.Clone(k.Rest))
	}
	return handles, nil
}

// applyBatch applies the changes of some rows in one transaction: it deletes their obsolete keys, writes their new keys, or both.
// If updateJob is not nil, it is called and the job is saved in the same transaction.
func (c *Copier) applyBatch(ctx context.Context, handles [][]byte, to uint64, deletes, writes bool, updateJob func()) error {
	numbers, err := c.readNumbers(ctx, handles)
	if err != nil {
		return err
	}
	was, err := c.entriesAt(ctx, handles, c.job.AsOf, numbers, nil)
	if err != nil {
		return err
	}
	var added *[]dml.Entry
	if writes {
		added = new([]dml.Entry)
	}
	now, err := c.entriesAt(ctx, handles, to, numbers, added)
	if err != nil {
		return err
	}
	return c.commit(ctx, updateJob != nil, func(txn *kvclient.Txn) error {
		if updateJob != nil {
			updateJob()
		}
		if deletes {
			if err := c.deleteObsolete(txn, was, now); err != nil {
				return err
			}
		}
		if !writes {
			return nil
		}
		for _, x := range *added {
			if err := txn.Set(x.Key, x.Value); err != nil {
				return err
			}
		}
		return c.writeNew(ctx, txn, was, now)
	})
}

// deleteObsolete deletes the keys that are in was but not in now.
func (c *Copier) deleteObsolete(txn *kvclient.Txn, was, now [][]dml.Entry) error {
	for i := range was {
		for j, x := range was[i] {
			if c.rows.find(now[i], j, x.Key) != nil {
				continue
			}
			if err := txn.Delete(x.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeNew writes the keys in now that are missing from was or have another value there.
func (c *Copier) writeNew(ctx context.Context, txn *kvclient.Txn, was, now [][]dml.Entry) error {
	for i := range now {
		for j, x := range now[i] {
			var err error
			old := c.rows.find(was[i], j, x.Key)
			switch {
			case old == nil:
				err = c.insert(ctx, txn, x)
			case !bytes.Equal(old.Value, x.Value):
				err = txn.Set(x.Key, x.Value)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// entriesAt returns the new keys of each row as of ts, or nil for a row that does not exist then. numbers holds the numbers
// assigned so far. If added is not nil, rows that need a number and have none get one, and its entry is appended to added.
func (c *Copier) entriesAt(
	ctx context.Context, handles [][]byte, ts uint64, numbers map[string]int64, added *[]dml.Entry,
) ([][]dml.Entry, error) {
	keys := make([][]byte, len(handles))
	for i, h := range handles {
		keys[i] = c.rows.old.RecordKey(h)
	}
	stored, err := c.client.Snapshot(ts).BatchGet(ctx, keys)
	if err != nil {
		return nil, err
	}
	var positions []int
	for i, key := range keys {
		if val := stored[string(key)]; val != nil && c.inSource(key) {
			if err := c.rows.reader.add(key, val); err != nil {
				return nil, err
			}
			positions = append(positions, i)
		}
	}
	rows, err := c.rows.reader.finishBatch()
	if err != nil {
		return nil, err
	}
	if numbers != nil {
		for i := range rows {
			c.findNumber(&rows[i], numbers, added)
		}
	}
	entries, err := c.rows.entries(rows)
	if err != nil {
		return nil, err
	}
	out := make([][]dml.Entry, len(handles))
	for i, at := range positions {
		out[at] = entries[i]
	}
	return out, nil
}

// findNumber sets r.number to the number assigned earlier. If there is none, r needs one and added is not nil, it assigns the next
// one.
func (c *Copier) findNumber(r *storedRow, numbers map[string]int64, added *[]dml.Entry) {
	needs, existing := c.rows.needsNumber(*r)
	c.job.Number = max(c.job.Number, existing)
	if r.number = numbers[string(r.name)]; r.number == 0 && needs && added != nil {
		c.job.Number++
		r.number = c.job.Number
		*added = append(*added, c.numberEntry(*r))
	}
}

var errCorruptNumber = errors.New("corrupt row number in DDL job data")

// readNumbers returns the numbers that the job has assigned to the given rows, or nil if the job assigns no numbers.
func (c *Copier) readNumbers(ctx context.Context, handles [][]byte) (map[string]int64, error) {
	if !c.rows.assignsNumbers() {
		return nil, nil
	}
	keys := make([][]byte, len(handles))
	for i, h := range handles {
		keys[i] = c.numberKey(h)
	}
	ts, err := c.client.TS(ctx)
	if err != nil {
		return nil, err
	}
	found, err := c.client.Snapshot(ts).BatchGet(ctx, keys)
	if err != nil {
		return nil, err
	}
	out := make(map[string]int64, len(found))
	for i, h := range handles {
		val := found[string(keys[i])]
		if val == nil {
			continue
		}
		n, rest, err := memcmp.DecodeInt64(val)
		if err != nil || len(rest) > 0 {
			return nil, errCorruptNumber
		}
		out[string(h)] = n
	}
	return out, nil
}
