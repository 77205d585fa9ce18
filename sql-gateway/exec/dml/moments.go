package dml

import (
	"context"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// restoreMoments completes a row of a plan. Columns have TIMESTAMPs as wall clocks of the session's zone, of which some come twice, when clocks
// are set back: the stored row tells which one it is.
func (tg *target) restoreMoments(ctx context.Context, r []datum.Datum, rowID int64) error {
	if !tg.comesTwice(r) {
		return nil
	}
	keys, err := tg.keysOfMoments(r, rowID)
	if err != nil {
		return err
	}
	found, err := tg.readRecords(ctx, keys)
	if err != nil || len(found) == 0 {
		return err
	}
	if len(found) > 1 {
		if found = slices.DeleteFunc(found, func(f foundRow) bool { return !tg.looksSame(f.row, r) }); len(found) != 1 {
			return schema.NotSupported("changing rows that differ only in a TIMESTAMP that this time zone shows alike; SET time_zone = '+00:00'")
		}
	}
	stored := found[0].row
	for i, f := range tg.fields {
		if f.toUTC && !f.IsVirtual() && stored[i].Uint64() == r[i].Uint64() {
			r[i] = stored[i]
		}
	}
	return nil
}

// keysOfMoments are the keys that the record of r may have: more than one where the primary key has a wall clock that comes twice.
func (tg *target) keysOfMoments(r []datum.Datum, rowID int64) ([][]byte, error) {
	rows := [][]datum.Datum{r}
	for _, c := range tg.handles {
		if !tg.fields[c].toUTC || !r[c].Time().ComesTwice(tg.env.Location()) {
			continue
		}
		for _, first := range rows {
			second := slices.Clone(first)
			second[c] = datum.NewLocalTime(r[c].Time(), true)
			rows = append(rows, second)
		}
	}
	keys := make([][]byte, len(rows))
	for i, row := range rows {
		handle, err := tg.handleOf(row, rowID)
		if err != nil {
			return nil, err
		}
		keys[i] = tg.recordKey(handle)
	}
	return keys, nil
}

// looksSame reports whether a stored row has the values of a plan's row, whichever moments its wall clocks are.
func (tg *target) looksSame(stored, r []datum.Datum) bool {
	for i, f := range tg.fields {
		d := stored[i]
		if d.ComesAgain() {
			d = datum.NewTime(d.Time())
		}
		if !f.IsVirtual() && !sameDatum(f, d, r[i]) {
			return false
		}
	}
	return true
}

// comesTwice reports whether a TIMESTAMP of r may be one of two moments.
func (tg *target) comesTwice(r []datum.Datum) bool {
	for i, f := range tg.fields {
		if f.toUTC && !r[i].IsNull() && r[i].Time().ComesTwice(tg.env.Location()) {
			return true
		}
	}
	return false
}
