package backfill

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// keepStoredValues skips the recomputation of stored generated columns whose expression and inputs do not change. Their values may
// depend on the session that wrote the row, and new index entries have to match them. If ignoresWidening is set, an input
// whose type only becomes wider does not count as changed. It returns which columns are new or may change.
func (c *rowCopier) keepStoredValues(ignoresWidening, strict bool) (changed []bool) {
	if !c.local.HasExpressions {
		return nil
	}
	changed = make([]bool, len(c.columns))
	for i, col := range c.columns {
		if col.from < 0 {
			changed[i] = true
			continue
		}
		was, f := c.old.Fields[col.from], c.new.Fields[i]
		sameExpr := f.Generated == nil ||
			was.Generated != nil && schema.SameExpr(c.old.Schema, was.Generated.Expr, c.new.Schema, f.Generated.Expr)
		before, after := c.old.Schema.Columns[col.from], c.new.Schema.Columns[i]
		same := col.same && !schema.ReadsDifferently(before, after) || ignoresWidening && schema.KeepsValues(before, after, strict)
		changed[i] = !same || col.numbered || !sameExpr || was.IsVirtual() != f.IsVirtual()
	}
	c.local.ExcludeGenerated(func(column int, reads []int) bool {
		changed[column] = changed[column] || slices.ContainsFunc(reads, func(col int) bool { return changed[col] })
		keeps := !c.new.Fields[column].IsVirtual() && (!changed[column] || !c.rewrites)
		c.columns[column].unused = c.columns[column].unused || !keeps // the former value need not fit the new type
		return keeps
	})
	return changed
}

// validateNewExpressions refuses the rows for which a new check, or a value that is newly stored or indexed, cannot be computed
// exactly. Other expressions only warn: their rows have been accepted before.
func (c *rowCopier) validateNewExpressions(changed []bool) {
	old, t := c.old.Schema, c.new.Schema
	c.local.Validate(func(i int) bool {
		if !t.Columns[i].IsVirtual() {
			return changed[i]
		}
		return t.IsKeyPart(i) && (changed[i] || !old.IsKeyPart(c.columns[i].from))
	}, func(i int) bool {
		return !slices.ContainsFunc(old.Checks, func(was *schema.Check) bool {
			return !was.Idle && schema.SameExpr(old, was.Expr, t, t.Checks[i].Expr)
		})
	})
}

// findVolatile sets volatile and volatileKeys.
func (c *rowCopier) findVolatile() error {
	columns, err := c.local.VolatileColumns()
	t := c.new.Schema
	c.volatile = len(columns) > 0
	c.volatileKeys = slices.ContainsFunc(columns, func(col int) bool {
		return t.IsKeyPart(col) || slices.Contains(c.new.HandleColumns, col) || slices.Contains(t.PartitionColumns(), col) ||
			slices.ContainsFunc(t.Fulltext, func(ix *schema.FulltextIndex) bool { return slices.Contains(ix.Columns, col) })
	})
	return err
}

// compute fills in computed columns and checks constraints in the statement's zone. TIMESTAMPs are in UTC before and after.
func (c *rowCopier) compute(rows [][]datum.Datum) error {
	if !c.local.HasExpressions {
		return nil
	}
	if err := c.convertTimestamps(rows, c.toLocal); err != nil {
		return err
	}
	if err := c.local.Compute(rows); err != nil {
		return err
	}
	if err := c.convertTimestamps(rows, c.toUTC); err != nil || !c.local.HasVirtualKey {
		return err
	}
	return c.new.ComputeVirtual(rows)
}

// convertTimestamps applies change to the stored TIMESTAMP values of rows, unless the statement's zone is UTC.
func (c *rowCopier) convertTimestamps(
	rows [][]datum.Datum, change func(*convert.Field, datum.Datum) (datum.Datum, error),
) (err error) {
	for _, i := range c.local.LocalTimestamps {
		for _, r := range rows {
			if r[i], err = change(c.local.Fields[i], r[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// toLocal is the inverse of toUTC for a TIMESTAMP column.
func (c *rowCopier) toLocal(_ *convert.Field, d datum.Datum) (datum.Datum, error) {
	if d.IsNull() {
		return d, nil
	}
	t, again, err := d.Time().Local(c.zone)
	return datum.NewLocalTime(t, again), err
}
