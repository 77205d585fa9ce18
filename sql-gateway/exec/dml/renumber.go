package dml

import (
	"context"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// codeAutoIncrementConflict is MySQL's ER_AUTO_INCREMENT_CONFLICT.
const codeAutoIncrementConflict = 1869

// Where a row may be skipped or become an update, its AUTO_INCREMENT value depends on what the rows before it did. The keys of the
// chunk are then looked up with provisional values, and each row takes its value when it is written.

// numbersLate reports whether the rows of the chunk take their values in writeInTurn.
func (in *inserter) numbersLate() bool {
	tg := in.tg
	return tg.autoInc >= 0 && in.dup != dupError && in.sink == nil && tg.fields[tg.autoInc].AutoRandom == nil
}

// numberProvisionally gives the reserved values to the rows that ask for one, without using them up.
func (in *inserter) numberProvisionally(ctx context.Context) error {
	if in.unnumbered == 0 {
		return nil
	}
	tg, taken := in.tg, 0
	if err := tg.reserve(ctx, in.unnumbered); err != nil {
		return err
	}
	for i, r := range in.rows {
		if in.numbered[i] {
			r[tg.autoInc] = autoIncDatum(tg.fields[tg.autoInc], tg.numbers.at(taken))
			taken++
		}
	}
	return nil
}

// lacksKeys reports whether a row could not be encoded, because it has no partition.
func lacksKeys(e EncodedRow) bool { return e.Record.Key == nil }

// writeInTurn is writeRow for a row that gets its final value and partition first.
func (in *inserter) writeInTurn(ctx context.Context, known *lookup, i int, rowID int64) (err error) {
	tg, r := in.tg, in.rows[i]
	provisional := r[tg.autoInc]
	if in.numbered[i] {
		if _, err := in.takeNumber(ctx, r); err != nil {
			return err
		}
	}
	if !lacksKeys(in.encoded[i]) && sameDatum(tg.fields[tg.autoInc], provisional, r[tg.autoInc]) {
		return in.writeRow(ctx, known, i, tg.put)
	}
	if skips, err := tg.skipsUnroutable(r); skips || err != nil {
		in.copies++
		return err
	}
	if in.encoded[i], err = tg.encode(r, rowID+int64(i)); err != nil {
		return err
	}
	known.fresh = false // a later row may be given this value
	return in.writeRow(ctx, known, i, tg.putRenumbered)
}

// putRenumbered is put for a row whose keys were looked up with another AUTO_INCREMENT value. The stores check those that have
// changed, since a concurrent statement may have been given the value.
func (tg *target) putRenumbered(ctx context.Context, e *EncodedRow) error {
	return tg.write(ctx, e, func(x Entry, index int) error {
		if tg.hasNumber(index) {
			return tg.insertEntry(x, index, e.row)
		}
		return tg.env.Txn.Set(x.Key, x.Value)
	})
}

// hasNumber reports whether the AUTO_INCREMENT column is part of an index, or of the clustered key.
func (tg *target) hasNumber(index int) bool {
	if index == clustered {
		return slices.Contains(tg.handles, tg.autoInc)
	}
	if index < 0 || index >= len(tg.indexes) {
		return false
	}
	for _, part := range tg.indexes[index].Columns {
		if part.Offset == tg.autoInc {
			return true
		}
	}
	return false
}

// collides reports whether row i meets another row only because of its generated value. That is an error, and no reason to skip
// the row or to change the other one. As in MySQL, the value of insert_id counts as given, except in REPLACE.
func (in *inserter) collides(i int, c *conflict) bool {
	tg := in.tg
	return in.numbered[i] && tg.hasNumber(c.index) &&
		(in.dup == dupReplace || AutoIncrementValue(in.rows[i][tg.autoInc]) != tg.numbers.insertID)
}

// checkAssignedNumber refuses, as MySQL does, an update in place of the numbered row r that assigns a value reserved for
// another row.
func (tg *target) checkAssignedNumber(was, now, r []datum.Datum) error {
	v := tg.assignedNumber(was, now)
	if v != 0 && v >= tg.numbers.first && v <= tg.numbers.last && v != AutoIncrementValue(r[tg.autoInc]) {
		return value.Errorf(codeAutoIncrementConflict, "Auto-increment value in UPDATE conflicts with internally generated values")
	}
	return nil
}
