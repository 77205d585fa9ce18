package dml

import (
	"bytes"
	"context"
	"errors"
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// EncodedRow is a row ready to be written: its record, and an entry for each of the target's indexes.
type EncodedRow struct {
	row     []datum.Datum
	handle  []byte
	Record  Entry
	Indexes []Entry
	// Postings are the entries in FULLTEXT and multi-valued indexes.
	Postings []Entry
}

// clustered stands for a row's record where other numbers are positions in encoded.indexes.
const clustered = -1

// posting stands for an entry in encoded.postings.
const posting = -2

// entryAt is the row's record, or its entry of an index.
func (e *EncodedRow) entryAt(index int) Entry {
	if index == clustered {
		return e.Record
	}
	return e.Indexes[index]
}

// encode makes all keys and values of a row.
func (tg *target) encode(r []datum.Datum, rowID int64) (e EncodedRow, err error) {
	if e, err = tg.encodeOld(r, rowID); err == nil {
		e.Record.Value, err = tg.record(r)
	}
	return e, err
}

// encodeOld is encode without the record's value, for a row that is about to be replaced or deleted.
func (tg *target) encodeOld(r []datum.Datum, rowID int64) (e EncodedRow, err error) {
	e.row = r
	if e.handle, err = tg.handleOf(r, rowID); err != nil {
		return e, err
	}
	e.Record.Key = tg.recordKey(e.handle)
	e.Record.Unique = len(tg.handles) > 0 // hidden row ids are new by themselves
	if tg.inverted != nil || tg.arrays != nil {
		if e.Postings, err = tg.appendInverted(r, e.handle); err != nil {
			return e, err
		}
	}
	if len(tg.indexes) == 0 {
		return e, nil
	}
	e.Indexes = tg.work.entries.alloc(len(tg.indexes))
	for i, ix := range tg.indexes {
		if e.Indexes[i], err = tg.indexEntry(ix, r, e.handle); err != nil {
			return e, err
		}
	}
	return e, nil
}

// insert writes a new row. The store is asked to check, at COMMIT, that distinct keys are free; one that this
// transaction wrote itself is found here.
func (tg *target) insert(ctx context.Context, e *EncodedRow) error {
	return tg.write(ctx, e, func(x Entry, index int) error { return tg.insertEntry(x, index, e.row) })
}

// put writes a new row whose distinct keys are known to be free.
func (tg *target) put(ctx context.Context, e *EncodedRow) error {
	return tg.write(ctx, e, func(x Entry, _ int) error { return tg.env.Txn.Set(x.Key, x.Value) })
}

// write writes a new row, each of its entries with set.
func (tg *target) write(ctx context.Context, e *EncodedRow, set func(x Entry, index int) error) error {
	if err := tg.unchecked.waive(nil, e.row); err != nil {
		return err
	}
	for _, x := range e.Postings {
		if err := set(x, posting); err != nil {
			return err
		}
	}
	for _, i := range tg.order {
		if err := tg.keys.checkNew(ctx, i, e, nil); err != nil {
			return err
		}
		if err := set(e.entryAt(i), i); err != nil || tg.keys.endsAt(i) {
			return err
		}
	}
	tg.partitions.addDelta(e.Record.Key, 1)
	tg.counts.Inserted.Add(1)
	return tg.rowWritten(e.Record.Key)
}

func (tg *target) insertEntry(x Entry, index int, r []datum.Datum) error {
	if !x.Unique {
		return tg.env.Txn.Set(x.Key, x.Value)
	}
	err := tg.env.Txn.Insert(x.Key, x.Value)
	if _, exists := errors.AsType[*kvclient.KeyExistsError](err); exists {
		if index == posting {
			index = tg.arrayAt(x.Key)
		}
		return tg.duplicate(index, r)
	}
	return err
}

// remove deletes a row and its entries.
func (tg *target) remove(ctx context.Context, e *EncodedRow) error {
	if err := tg.unchecked.waive(e.row, nil); err != nil {
		return err
	}
	if err := tg.deletePostings(e.Postings); err != nil {
		return err
	}
	defer tg.keys.pushStep(true)()
	for _, i := range tg.order {
		if err := tg.env.Txn.Delete(e.entryAt(i).Key); err != nil {
			return err
		}
		if err := tg.keys.applyToChildren(ctx, i, e, nil); err != nil {
			return err
		}
	}
	tg.partitions.addDelta(e.Record.Key, -1)
	tg.counts.Deleted.Add(1)
	return tg.rowWritten(e.Record.Key)
}

// replace changes a row: keys that stay are overwritten where the value differs, others deleted and written anew. cause is the foreign key
// whose parent has changed, if that is why.
func (tg *target) replace(ctx context.Context, old, now *EncodedRow, cause *schema.ForeignKey) error {
	if err := tg.unchecked.waive(old.row, now.row); err != nil {
		return err
	}
	if err := tg.replacePostings(old.Postings, now.Postings); err != nil {
		return err
	}
	defer tg.keys.pushStep(false)()
	for _, i := range tg.order {
		if err := tg.replaceEntry(ctx, i, old, now, cause); err != nil || tg.keys.endsAt(i) {
			return err
		}
	}
	if err := tg.noteUpdated(ctx, old.row, now.row); err != nil {
		return err
	}
	if cause != nil { // a trigger may insert into the table of a cascade next
		if err := tg.raiseCounter(ctx); err != nil {
			return err
		}
	}
	tg.counts.Updated.Add(1)
	if err := tg.rowWritten(old.Record.Key); err != nil || bytes.Equal(old.Record.Key, now.Record.Key) {
		return err
	}
	tg.partitions.addDelta(old.Record.Key, -1)
	tg.partitions.addDelta(now.Record.Key, 1)
	return tg.logChange(now.Record.Key)
}

func (tg *target) replaceEntry(ctx context.Context, index int, old, now *EncodedRow, cause *schema.ForeignKey) error {
	was, is := old.entryAt(index), now.entryAt(index)
	moved := !bytes.Equal(was.Key, is.Key)
	if moved {
		if err := tg.env.Txn.Delete(was.Key); err != nil {
			return err
		}
	}
	if err := tg.keys.applyToChildren(ctx, index, old, now); err != nil { // texts may differ where their keys do not
		return err
	}
	var err error
	if moved {
		err = tg.keys.checkNew(ctx, index, now, cause)
	} else if tg.keys != nil && tg.movesImplicitKey(old, now) {
		err = tg.keys.checkParents(ctx, index, now.row, cause)
	}
	if err != nil || !moved && bytes.Equal(was.Value, is.Value) {
		return err
	}
	return tg.env.Txn.Set(is.Key, is.Value)
}

// movesImplicitKey reports whether a change affects the implicitKey. InnoDB then writes all index entries again, and so checks
// all foreign keys of the row.
func (tg *target) movesImplicitKey(old, now *EncodedRow) bool {
	index, ok := tg.implicitKey()
	return ok && !bytes.Equal(old.entryAt(index).Key, now.entryAt(index).Key)
}

// implicitKey returns the unique key that InnoDB takes for the primary key of a table without one.
func (tg *target) implicitKey() (index int, ok bool) {
	if len(tg.handles) > 0 || len(tg.order) < 2 {
		return 0, false
	}
	return tg.order[1], tg.rank(tg.indexes[tg.order[1]]) <= 0
}

// sameRow compares two rows value by value; text by bytes, so that a change of case is a change. Virtual columns are
// skipped: they follow from the others, and are computed only when they are needed.
func (tg *target) sameRow(a, b []datum.Datum) bool {
	for i, f := range tg.fields {
		if !f.IsVirtual() && !sameDatum(f, a[i], b[i]) {
			return false
		}
	}
	return true
}

func sameDatum(f *field, a, b datum.Datum) bool {
	if a.IsNull() || b.IsNull() {
		return a.IsNull() && b.IsNull()
	}
	switch a.Kind() {
	case datum.Bytes, datum.JSON:
		return bytes.Equal(a.Bytes(), b.Bytes())
	case datum.Decimal:
		return a.Decimal().Cmp(b.Decimal()) == 0
	case datum.Float64:
		return math.Float64bits(a.Float64()) == math.Float64bits(b.Float64()) // a change from 0 to -0 is stored
	default:
		return a.Uint64() == b.Uint64() && a.ComesAgain() == b.ComesAgain()
	}
}
