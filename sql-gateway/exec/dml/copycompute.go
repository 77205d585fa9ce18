package dml

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
)

// keepStoredValues removes the rules of stored generated columns whose expression and inputs do not change. Their values may
// depend on the session that wrote the row, and new index entries have to match them.
func (c *rowCopier) keepStoredValues() {
	ru := c.local.rules
	if ru == nil {
		return
	}
	changed := make([]bool, len(c.columns))
	for i, col := range c.columns {
		if col.from < 0 {
			changed[i] = true
			continue
		}
		was, f := c.old.fields[col.from], c.new.fields[i]
		sameExpr := f.Generated == nil || was.Generated != nil && was.Generated.Expr == f.Generated.Expr
		changed[i] = !col.same || col.numbered || !sameExpr || was.ft.Collate != f.ft.Collate || was.IsVirtual() != f.IsVirtual()
	}
	var needed []*rule
	for _, r := range ru.computed {
		if f := c.new.fields[r.column]; f.Generated != nil {
			changed[r.column] = changed[r.column] || slices.ContainsFunc(r.Reads, func(col int) bool { return changed[col] })
			if !f.IsVirtual() && (!changed[r.column] || !c.rewrites) {
				continue
			}
		}
		needed = append(needed, r)
	}
	ru.computed = needed
}

// compute fills in computed columns and checks constraints in the statement's zone. TIMESTAMPs are in UTC before and after.
func (c *rowCopier) compute(rows [][]datum.Datum) error {
	ru := c.local.rules
	if ru == nil {
		return nil
	}
	if err := c.convertTimestamps(rows, c.toLocal); err != nil {
		return err
	}
	if err := ru.complete(rows, newConverter(c.local.env, c.local.env.Strict), nil); err != nil {
		return err
	}
	if _, err := ru.broken(rows); err != nil {
		return err
	}
	if err := c.convertTimestamps(rows, c.toUTC); err != nil || !ru.indexed {
		return err
	}
	return c.new.readVirtual(rows...)
}

// convertTimestamps applies convert to the stored TIMESTAMP values of rows, unless the statement's zone is UTC.
func (c *rowCopier) convertTimestamps(rows [][]datum.Datum, convert func(*field, datum.Datum) (datum.Datum, error)) (err error) {
	for i, f := range c.local.fields {
		if !f.toUTC || f.IsVirtual() {
			continue
		}
		for _, r := range rows {
			if r[i], err = convert(f, r[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// toLocal is the inverse of toUTC for a TIMESTAMP column.
func (c *rowCopier) toLocal(_ *field, d datum.Datum) (datum.Datum, error) {
	if d.IsNull() {
		return d, nil
	}
	t, again, err := d.Time().Local(c.zone)
	return datum.NewLocalTime(t, again), err
}
