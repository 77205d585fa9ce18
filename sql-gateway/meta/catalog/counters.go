package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// These methods route each request to the right autoid.Allocator: the counters of a temporary table are in its session's catalog.

// NextAutoInc allocates n consecutive AUTO_INCREMENT values of t and returns the first.
func (c *Catalog) NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error) {
	return c.of(t.ID).ids.NextAutoInc(ctx, t, n)
}

// NextRowID allocates n consecutive hidden row ids of t and returns the first.
func (c *Catalog) NextRowID(ctx context.Context, t *schema.Table, n uint64) (int64, error) {
	return c.of(t.ID).ids.NextRowID(ctx, t, n)
}

// BumpAutoInc makes all AUTO_INCREMENT values that are generated for t from now on greater than v.
func (c *Catalog) BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error {
	return c.of(t.ID).ids.BumpAutoInc(ctx, t, v)
}

// PeekAutoInc returns the next AUTO_INCREMENT value of t without allocating it, or 0 if t has no such column.
func (c *Catalog) PeekAutoInc(ctx context.Context, t *schema.Table) (uint64, error) {
	return c.of(t.ID).ids.PeekAutoInc(ctx, t)
}

// PeekAutoIncs is like PeekAutoInc, but reads the counters of many tables at once. It does not cover temporary tables.
func (c *Catalog) PeekAutoIncs(ctx context.Context, ids []int64) (next func(*schema.Table) uint64, err error) {
	return c.ids.PeekAutoIncs(ctx, ids)
}
