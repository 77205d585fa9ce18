package dml

import (
	"context"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// resolveAmbiguousTimes disambiguates the TIMESTAMPs in a row from a plan. Plans return TIMESTAMPs as wall-clock times in the
// session's zone, and a wall-clock time occurs twice when the clocks are set back. The stored row determines which instant is
// meant.
func (tg *target) resolveAmbiguousTimes(ctx context.Context, r []datum.Datum, rowID int64) error {
	if !tg.hasAmbiguousTime(r) {
		return nil
	}
	keys, err := tg.candidateKeys(r, rowID)
	if err != nil {
		return err
	}
	found, err := tg.readRecords(ctx, keys)
	if err != nil || len(found) == 0 {
		return err
	}
	if len(found) > 1 {
		if found = slices.DeleteFunc(found, func(f matchedRow) bool { return !tg.equalByWallClock(f.row, r) }); len(found) != 1 {
			return schema.NotSupported(
				"changing rows that differ only in a TIMESTAMP that is ambiguous in this time zone; SET time_zone = '+00:00'")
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

// candidateKeys returns the record keys that r may have. There are several if its primary key contains an ambiguous wall-clock
// time.
func (tg *target) candidateKeys(r []datum.Datum, rowID int64) ([][]byte, error) {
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

// equalByWallClock reports whether a stored row equals a row from a plan, comparing TIMESTAMPs by their wall-clock time only.
func (tg *target) equalByWallClock(stored, r []datum.Datum) bool {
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

// hasAmbiguousTime reports whether a TIMESTAMP in r may denote two instants.
func (tg *target) hasAmbiguousTime(r []datum.Datum) bool {
	for i, f := range tg.fields {
		if f.toUTC && !r[i].IsNull() && r[i].Time().ComesTwice(tg.env.Location()) {
			return true
		}
	}
	return false
}
