package catalog

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// CREATE TABLE ... SELECT writes its rows before the table becomes visible. It calls PrepareTable, then either PublishTable or
// AbandonTable.

// PrepareTable builds a table and reserves its ids without adding it to the schema. It returns error 1050 if the name is in use.
func (c *Catalog) PrepareTable(
	ctx context.Context, stmt *ast.CreateTableStmt, model schema.Model,
) (*schema.Table, []schema.Warning, error) {
	d, err := c.Current().RealDatabase(stmt.Table.Schema.O)
	if err != nil {
		return nil, nil, err
	}
	if _, err := c.Current().Table(d.Name, stmt.Table.Name.O); err == nil {
		return nil, nil, schema.NewError(mysql.ErrTableExists, stmt.Table.Name.O)
	}
	t, warnings, err := c.buildTable(ctx, d, stmt, model)
	if err != nil {
		return nil, nil, err
	}
	if len(t.ForeignKeys) > 0 {
		return nil, nil, schema.NotSupported("FOREIGN KEY in CREATE TABLE ... SELECT")
	}
	if err := c.Current().CheckNames(nil, t); err != nil {
		return nil, nil, err
	}
	if err := c.reserved.reserveTable(ctx, t); err != nil {
		return nil, nil, err
	}
	c.reserved.prepare(t)
	return t, append(warnings, c.split(ctx, t)...), nil
}

// PublishTable adds a prepared table to the schema after its rows have been written.
func (c *Catalog) PublishTable(ctx context.Context, t *schema.Table) error {
	err := c.change(ctx, nil, func(e *edit) error {
		if _, err := e.next.Database(t.DB); err != nil {
			return err
		}
		if _, err := e.next.Table(t.DB, t.Name); err == nil {
			return schema.NewError(mysql.ErrTableExists, t.Name)
		}
		key := metaKey(reservationPrefix, t.ID)
		if held, err := e.txn.Get(ctx, key); err != nil || held == nil {
			return reservationError(err)
		}
		if err := e.txn.Delete(key); err != nil {
			return err
		}
		t.Created = c.opts.Now().Unix()
		if err := e.logTable(t); err != nil {
			return err
		}
		return e.putTable(t)
	})
	if err == nil {
		c.reserved.remove(t.ID)
	}
	return err
}

// reservationError returns the error for a reservation that cannot be read or no longer exists. A missing reservation means that
// another gateway considered this one dead and removed it.
func reservationError(err error) error {
	if err == nil {
		return errSchemaChanged
	}
	return err
}

// AbandonTable deletes the rows of a prepared table, even if ctx is done. If that fails, they are deleted in the background.
func (c *Catalog) AbandonTable(ctx context.Context, t *schema.Table) {
	ctx, cancel := afterwards(ctx)
	defer cancel()
	c.ids.Forget(t.ID)
	c.dropStats(t.ID)
	if err := c.reserved.removeReserved(ctx, reservationPrefix, t.ID, idCount(t)); err != nil {
		c.reserved.remove(t.ID) // sweepAbandoned retries
		c.log.Warn("cannot delete rows after a failed CREATE TABLE ... SELECT; retrying",
			"table", t.DB+"."+t.Name, "id", t.ID, "err", err)
	}
}
