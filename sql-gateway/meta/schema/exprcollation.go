package schema

import (
	"cmp"
	"slices"
)

// recordCollations records the collation of the literals in each new expression of the draft. An expression whose text is unchanged
// keeps its collation, because rows and index entries were computed with it.
func (b *tableBuilder) recordCollations() error {
	old := b.old
	if old == nil {
		old = new(Table)
	}
	for _, col := range b.Table.Columns {
		if err := b.recordColumnCollations(col, cmp.Or(old.ColumnByID(col.ID), new(Column))); err != nil {
			return err
		}
	}
	for _, check := range b.Table.Checks {
		unchanged := func(c *Check) bool { return c.Expr == check.Expr && c.Collation == "" }
		if check.Collation != "" || slices.ContainsFunc(old.Checks, unchanged) {
			continue
		}
		var err error
		if check.Expr, check.Collation, err = b.storedExpr(check.Expr); err != nil {
			return err
		}
	}
	return nil
}

func (b *tableBuilder) recordColumnCollations(col, was *Column) (err error) {
	if col.DefaultGenerated == was.DefaultGenerated {
		col.DefaultCollation = was.DefaultCollation
	} else if col.DefaultGenerated, col.DefaultCollation, err = b.storedExpr(col.DefaultGenerated); err != nil {
		return err
	}
	if col.Generated == nil {
		return nil
	}
	g := *col.Generated
	if was.Generated != nil && SameExpr(b.old, was.Generated.Expr, b.Table, g.Expr) {
		g.Collation, g.Outdated = was.Generated.Collation, was.Generated.Outdated
	} else if g.Expr, g.Collation, err = b.storedExpr(g.Expr); err != nil {
		return err
	}
	if g != *col.Generated {
		col.Generated = &g
	}
	return nil
}

func (b *tableBuilder) storedExpr(text string) (stored, collation string, err error) {
	if text == "" || b.session.StoredExpr == nil {
		return text, "", nil
	}
	return b.session.StoredExpr(b.Table, text)
}
