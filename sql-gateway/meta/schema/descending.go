package schema

import (
	"context"
	"fmt"
	"slices"
)

// A secondary index with both ASC and DESC parts stores the latter in descending order (IndexColumn.StoredDesc), so that a scan
// returns its rows in the declared order. All other keys are stored in ascending order, whatever they declare:
//
//   - an index whose parts are all DESC, because a backward scan has its order;
//   - a primary key, and a multi-valued index;
//   - an index that was created by release 0.4.0 or earlier, or before cluster version 0.5.
//
// The stored order of an index never changes. To get the other one, the index is dropped and added again.

type descendingKey struct{}

// WithDescending returns a context under which new indexes get StoredDesc parts, if supported reports that the cluster version
// allows them. It is called only for indexes that would have such parts.
func WithDescending(ctx context.Context, supported func(context.Context) (bool, error)) context.Context {
	return context.WithValue(ctx, descendingKey{}, func() (bool, error) { return supported(ctx) })
}

// descendingOf returns the check that WithDescending has added to ctx, or nil.
func descendingOf(ctx context.Context) func() (bool, error) {
	supported, _ := ctx.Value(descendingKey{}).(func() (bool, error))
	return supported
}

// chooseStoredOrder sets StoredDesc for the parts of a new index.
func (b *tableBuilder) chooseStoredOrder(ix *Index) error {
	mixed := slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.Desc != ix.Columns[0].Desc })
	if !mixed || ix.Name == primaryKeyName || b.descending == nil {
		return nil
	}
	supported, err := b.descending()
	if err != nil {
		return err
	}
	if !supported {
		b.Warnings = append(b.Warnings, Warning{Note: true, Code: CodeNoEffect, Message: fmt.Sprintf(
			"Index '%s' is stored in ascending order, because the upgrade is not finalized: create it again afterwards",
			ix.Name)})
		return nil
	}
	for i := range ix.Columns {
		ix.Columns[i].StoredDesc = ix.Columns[i].Desc
	}
	return nil
}

// StoresDesc reports whether the index stores the column at offset in descending order. ix may be nil, for the record key.
func (ix *Index) StoresDesc(offset int) bool {
	return ix != nil && slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.StoredDesc && p.Offset == offset })
}

// HasDescendingIndex reports whether an index of the table, or one that its DDL job builds, has a StoredDesc part.
func (t *Table) HasDescendingIndex() bool {
	descends := func(ix *Index) bool {
		return slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.StoredDesc })
	}
	return slices.ContainsFunc(t.Indexes, descends) || slices.ContainsFunc(t.Deferred, descends) || t.JobID != 0 && t.JobDescending
}
