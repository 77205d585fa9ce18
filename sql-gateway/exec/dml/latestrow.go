package dml

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/invariants"
)

// A statement reads its rows before it changes them. Nested statements must not write its tables (Triggers.Writes), but cascades
// can: its own, and those of its triggers and functions. So a row of a cascade's target is compared with the transaction's buffer
// before it is used, and again after any nested statement.

// latest returns the current version of a row that has been read, or nil if it has been deleted. changed is false if that is r.
func (tg *target) latest(r []datum.Datum, handle, key []byte) (now []datum.Datum, changed bool, err error) {
	if !tg.cascadeTarget && !invariants.Enabled {
		return r, false, nil
	}
	val, written := tg.env.Txn.Internal().Written(key)
	switch {
	case written && val == nil:
		if invariants.Enabled && !tg.cascadeTarget {
			panic("dml: a nested statement has deleted a row of " + tg.table.Name)
		}
		return nil, true, nil
	case !written || !tg.cascadeTarget:
		return r, false, nil
	}
	if now, err = tg.read(handle, val); err != nil || tg.sameRow(r, now) {
		return r, false, err
	}
	return now, true, nil
}

// latestRow is latest for a row whose key has not been encoded.
func (tg *target) latestRow(r []datum.Datum, rowID int64) (now []datum.Datum, changed bool, err error) {
	handle, err := tg.handleOf(r, rowID)
	if err != nil {
		return nil, false, err
	}
	return tg.latest(r, handle, tg.recordKey(handle))
}

// latestEncoded is latest for a row that is about to be deleted. It returns e if the row has not changed.
func (tg *target) latestEncoded(e *EncodedRow) (*EncodedRow, error) {
	r, changed, err := tg.latest(e.row, e.handle, e.Record.Key)
	switch {
	case err != nil || r == nil:
		return nil, err
	case !changed:
		return e, nil
	}
	now, err := tg.encodeOld(r, rowIDOf(tg, e.handle))
	return &now, err
}

// rebase makes c a change of the row's current version. The columns that are assigned, or that c changes, keep their new values.
// It returns false if the row has been deleted.
func (tg *target) rebase(c *change, assigned []bool) (exists bool, err error) {
	was, changed, err := tg.latestRow(c.was, c.rowID)
	if err != nil || was == nil || !changed {
		return was != nil, err
	}
	now, all := slices.Clone(was), make([]bool, len(was))
	for i, f := range tg.fields {
		if all[i] = true; assigned[i] || !sameDatum(f, c.was[i], c.now[i]) {
			now[i] = c.now[i]
		}
	}
	c.was, c.now = was, now
	return true, tg.recompute(now, all)
}

// stillMatches reports whether a row that a cascade has changed from was to now satisfies the statement's conditions.
func (tr *tableRows) stillMatches(was, now []datum.Datum) (bool, error) {
	now, err := tr.tg.inSessionZone(now)
	if err != nil {
		return false, err
	}
	differs := func(col int) bool { return !sameDatum(tr.tg.fields[col], was[col], now[col]) }
	for _, c := range tr.conditions {
		if !slices.ContainsFunc(c.Reads, differs) {
			continue
		}
		if holds, err := c.Holds(tr.tg.env.Plan.Expr, now); !holds {
			return false, err
		}
	}
	return true, nil
}
