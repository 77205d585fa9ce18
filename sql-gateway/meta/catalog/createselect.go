package catalog

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// A CREATE TABLE ... SELECT writes its rows before others see the table: PrepareTable, then either PublishTable or AbandonTable.

// PrepareTable makes a table that is in no schema yet. Its id is reserved. The error is that of an existing table, too: 1050.
func (c *Catalog) PrepareTable(ctx context.Context, db string, stmt *ast.CreateTableStmt, model schema.Model) (*schema.Table, []schema.Warning, error) {
	d, err := c.Current().RealDatabase(schema.DatabaseOf(stmt.Table, db))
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
	t.ID, err = c.reserved.reserveIDs(ctx, 1, func(txn Txn) (int64, error) { return (&edit{ctx: ctx, txn: txn}).newID() })
	if err != nil {
		return nil, nil, err
	}
	c.reserved.prepare(t)
	return t, append(warnings, c.split(ctx, t)...), nil
}

// PublishTable puts a prepared table with its rows into the schema.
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
			return orChanged(err)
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

// orChanged is the error of a reservation that cannot be read or is gone: others believe that this gateway is.
func orChanged(err error) error {
	if err == nil {
		return errSchemaChanged
	}
	return err
}

// AbandonTable removes the rows of a prepared table, also if ctx has ended. If that fails they are removed later.
func (c *Catalog) AbandonTable(ctx context.Context, t *schema.Table) {
	ctx, cancel := afterwards(ctx)
	defer cancel()
	c.ids.Forget(t.ID)
	c.dropStats(t.ID)
	if err := c.reserved.removeReserved(ctx, reservationPrefix, t.ID, 1); err != nil {
		c.reserved.remove(t.ID) // left to sweepReserved
		c.log.Warn("cannot remove the rows of a table that was not created; retrying", "table", t.DB+"."+t.Name, "id", t.ID, "err", err)
	}
}
