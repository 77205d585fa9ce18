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

// applyRows is the number of changed rows that are brought up to date together.
const applyRows = 2048

// Apply implements catalog.Copier. What a row had in the new form, and has to have, follows from the row as it was at the one time and at the
// other. All keys that rows do not keep are deleted before others are written: a unique key may have gone from one row to another.
//
// One batch is one transaction. Several are not: the job cannot be resumed while they are under way.
func (c *Copier) Apply(ctx context.Context, segment int64, to uint64) error {
	changes := c.client.Snapshot(to).Scan(ctx, catalog.ChangeLogRange(c.job.OldID, segment), false)
	defer changes.Close()
	handles, err := c.nextHandles(changes)
	if err != nil {
		return err
	}
	if len(handles) < applyRows {
		return c.applyBatch(ctx, handles, to, true, true, func() { c.reached(to) })
	}
	changes.Close()
	if err := c.save(ctx, func() { c.job.Resumable = false }); err != nil {
		return err
	}
	for _, deletes := range []bool{true, false} {
		if err := c.pass(ctx, segment, to, deletes); err != nil {
			return err
		}
	}
	return c.save(ctx, func() { c.reached(to) })
}

// pass deletes or writes the keys of all rows that a segment names.
func (c *Copier) pass(ctx context.Context, segment int64, to uint64, deletes bool) error {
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

// reached notes that the copy is the table as of a timestamp.
func (c *Copier) reached(to uint64) {
	c.job.AsOf, c.job.Closed, c.job.ClosedAt, c.job.Resumable = to, 0, 0, true
}

func (c *Copier) save(ctx context.Context, change func()) error {
	return c.commit(ctx, true, func(*kvclient.Txn) error { change(); return nil })
}

// nextHandles reads up to applyRows handles of copied rows from a change log.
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
			return handles, nil // as are all that follow
		}
		handles = append(handles, bytes.Clone(k.Rest))
	}
	return handles, nil
}

// applyBatch brings rows up to date: it deletes the keys that they lose, writes those that they get, or both. then is called before the
// progress is saved; nil: it is not.
func (c *Copier) applyBatch(ctx context.Context, handles [][]byte, to uint64, deletes, writes bool, then func()) error {
	numbers, err := c.numbers(ctx, handles)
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
	return c.commit(ctx, then != nil, func(txn *kvclient.Txn) error {
		if then != nil {
			then()
		}
		if deletes {
			if err := c.deleteLost(txn, was, now); err != nil {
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
		return c.writeNew(txn, was, now)
	})
}

// deleteLost deletes the keys that rows have no more.
func (c *Copier) deleteLost(txn *kvclient.Txn, was, now [][]dml.Entry) error {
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

// writeNew writes the keys that rows have not had, or with other values.
func (c *Copier) writeNew(txn *kvclient.Txn, was, now [][]dml.Entry) error {
	for i := range now {
		for j, x := range now[i] {
			var err error
			old := c.rows.find(was[i], j, x.Key)
			switch {
			case old == nil:
				err = c.insert(txn, x)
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

// entriesAt makes the keys in the new form of rows as they are at a timestamp, nil for those that are not there. Rows without a number get
// one, which is added to numbers and added, where added is not nil.
func (c *Copier) entriesAt(ctx context.Context, handles [][]byte, ts uint64, numbers map[string]int64, added *[]dml.Entry) ([][]dml.Entry, error) {
	keys := make([][]byte, len(handles))
	for i, h := range handles {
		keys[i] = c.rows.old.RecordKey(h)
	}
	stored, err := c.client.Snapshot(ts).BatchGet(ctx, keys)
	if err != nil {
		return nil, err
	}
	var places []int
	for i, key := range keys {
		if val := stored[string(key)]; val != nil && c.reads(key) {
			if err := c.rows.reader.add(key, val); err != nil {
				return nil, err
			}
			places = append(places, i)
		}
	}
	rows, err := c.rows.reader.take()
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
	for i, at := range places {
		out[at] = entries[i]
	}
	return out, nil
}

// findNumber sets the number that a row has, or a new one if it needs one and added takes it.
func (c *Copier) findNumber(r *storedRow, numbers map[string]int64, added *[]dml.Entry) {
	needs, given := c.rows.needsNumber(*r)
	c.job.Number = max(c.job.Number, given)
	if r.number = numbers[string(r.name)]; r.number == 0 && needs && added != nil {
		c.job.Number++
		r.number = c.job.Number
		*added = append(*added, c.numberEntry(*r))
	}
}

var errNumber = errors.New("the number that a DDL job has given to a row is damaged")

// numbers are those that the job has given to rows; nil if it gives none.
func (c *Copier) numbers(ctx context.Context, handles [][]byte) (map[string]int64, error) {
	if !c.rows.numbersRows() {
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
			return nil, errNumber
		}
		out[string(h)] = n
	}
	return out, nil
}
