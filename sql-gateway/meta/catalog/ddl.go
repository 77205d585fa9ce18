package catalog

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// CreateDatabase runs CREATE DATABASE.
func (c *Catalog) CreateDatabase(ctx context.Context, stmt *ast.CreateDatabaseStmt) ([]schema.Warning, error) {
	if err := schema.CheckNameOr(stmt.Name.O, mysql.ErrWrongDBName); err != nil {
		return nil, err
	}
	cs, collate, err := databaseCharset(stmt.Options, schema.DefaultCharset, schema.DefaultCollate)
	if err != nil {
		return nil, err
	}
	exists := schema.NewError(mysql.ErrDBCreateExists, stmt.Name.O)
	err = c.change(ctx, nil, func(e *edit) error {
		if _, err := e.next.Database(stmt.Name.O); err == nil {
			return exists
		}
		id, err := e.newID()
		if err != nil {
			return err
		}
		placement := databasePolicy(stmt.Options, "")
		if err := e.next.CheckPolicy(placement); err != nil {
			return err
		}
		db := &schema.Database{ID: id, Name: stmt.Name.O, Charset: cs, Collate: collate, Placement: placement}
		e.replay().add(db.Name, "CREATE DATABASE "+optional("IF NOT EXISTS", stmt.IfNotExists)+schema.ReplicaDatabaseOptions(db))
		return e.putDatabase(db)
	})
	return tolerate(err, stmt.IfNotExists, exists)
}

// tolerate turns an error that IF [NOT] EXISTS allows into a note.
func tolerate(err error, allowed bool, which error) ([]schema.Warning, error) {
	if allowed && err != nil && errors.Is(err, which) {
		return []schema.Warning{schema.NoteOf(err)}, nil
	}
	return nil, err
}

func databaseCharset(opts []*ast.DatabaseOption, defCharset, defCollate string) (cs, collate string, err error) {
	for _, o := range opts {
		switch o.Tp {
		case ast.DatabaseOptionCharset:
			cs = o.Value
		case ast.DatabaseOptionCollate:
			collate = o.Value
		case ast.DatabaseOptionEncryption:
			if !strings.EqualFold(o.Value, "N") {
				return "", "", schema.NotSupported("ENCRYPTION")
			}
		case ast.DatabaseOptionPlacementPolicy: // see databasePolicy
		default:
			return "", "", schema.NotSupported("this option of a database")
		}
	}
	return schema.ResolveCharset(cs, collate, defCharset, defCollate)
}

// databasePolicy is the placement policy that the options name, or else the one that there was.
func databasePolicy(opts []*ast.DatabaseOption, old string) string {
	for _, o := range opts {
		if o.Tp == ast.DatabaseOptionPlacementPolicy {
			old = schema.PolicyOption(o.Value)
		}
	}
	return old
}

// AlterDatabase changes a database's default character set and collation.
func (c *Catalog) AlterDatabase(ctx context.Context, name string, stmt *ast.AlterDatabaseStmt) error {
	return c.change(ctx, nil, func(e *edit) error {
		old, err := e.next.RealDatabase(name)
		if err != nil {
			return err
		}
		db := *old
		if db.Charset, db.Collate, err = databaseCharset(stmt.Options, old.Charset, old.Collate); err != nil {
			return err
		}
		db.Placement = databasePolicy(stmt.Options, old.Placement)
		if err := e.next.CheckPolicy(db.Placement); err != nil {
			return err
		}
		e.replay().add(db.Name, "ALTER DATABASE "+schema.ReplicaDatabaseOptions(&db))
		return e.putDatabase(&db)
	})
}

// DropDatabase runs DROP DATABASE and returns how many tables went with it.
func (c *Catalog) DropDatabase(ctx context.Context, stmt *ast.DropDatabaseStmt) (int, []schema.Warning, error) {
	missing := schema.NewError(mysql.ErrDBDropExists, stmt.Name.O)
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		if _, err := s.Database(stmt.Name.O); err != nil {
			return nil, missing
		}
		db, err := s.RealDatabase(stmt.Name.O)
		if err != nil {
			return nil, err
		}
		tables := s.Tables(db.Name)
		return tables, schema.CheckUnreferenced(ctx, tables)
	}
	var dropped []*schema.Table
	err := c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		dropped = tables
		for _, t := range tables {
			if err := c.retireTable(e, t); err != nil {
				return err
			}
		}
		db, err := e.next.Database(stmt.Name.O)
		if err != nil {
			return err
		}
		if err := e.dropRoutines(e.next.Routines(db.Name)...); err != nil {
			return err
		}
		e.replay().add(db.Name, "DROP DATABASE "+optional("IF EXISTS", stmt.IfExists)+sqlquote.Identifier(db.Name))
		e.next.DropDatabase(db.Name)
		return e.txn.Delete(metaKey(databasePrefix, db.ID))
	})
	if err != nil {
		w, err := tolerate(err, stmt.IfExists, missing)
		return 0, w, err
	}
	return len(dropped), c.discard(ctx, dropped), nil
}

// discard removes what this gateway has of tables that are no longer in the schema, and the rows of those that cannot be brought back.
// Failing leaves garbage under ids that nobody will use again, which is a warning.
func (c *Catalog) discard(ctx context.Context, tables []*schema.Table) []schema.Warning {
	var warnings []schema.Warning
	for _, t := range tables {
		c.ids.Forget(t.ID)
		c.dropStats(t.ID)
		if t.View != nil || c.retainsRows(t) {
			continue
		}
		warnings = append(warnings, c.discardRows(ctx, t, t.PhysicalIDs())...)
	}
	return warnings
}

// discardRows removes all keys under physical ids that a table has no more.
func (c *Catalog) discardRows(ctx context.Context, t *schema.Table, ids []int64) (warnings []schema.Warning) {
	for _, r := range tableRanges(ids) {
		if err := c.store.DeleteRange(ctx, r); err != nil {
			c.log.Warn("cannot delete the rows of a dropped table", "table", t.DB+"."+t.Name, "id", t.ID, "err", err)
			warnings = append(warnings, schema.Warnf(mysql.ErrUnknown, "Rows of %s.%s were not removed: %v", t.DB, t.Name, err))
		}
	}
	return warnings
}

// CreateTable runs CREATE TABLE.
func (c *Catalog) CreateTable(ctx context.Context, stmt *ast.CreateTableStmt) ([]schema.Warning, error) {
	dbName := stmt.Table.Schema.O
	exists := schema.NewError(mysql.ErrTableExists, stmt.Table.Name.O)
	var table *schema.Table
	var warnings []schema.Warning
	parents := func(s *schema.Snapshot) ([]*schema.Table, error) { return s.NewParents(dbName, stmt.Constraints), nil }
	err := c.changeExclusive(ctx, parents, func(e *edit, _ []*schema.Table) error {
		d, err := e.next.RealDatabase(dbName)
		if err != nil {
			return err
		}
		if e.next.Entry(dbName, stmt.Table.Name.O) != nil {
			return exists
		}
		if stmt.ReferTable != nil {
			table, err = schema.LikeTable(e.next, d, stmt)
		} else {
			table, warnings, err = c.buildTable(ctx, d, stmt, schema.Model{})
		}
		if err != nil {
			return err
		}
		if err := e.assignIDs(table); err != nil {
			return err
		}
		e.next.SpellParents(table, table.ForeignKeys)
		if err := e.next.CheckForeignKeys(table, schema.ChecksForeignKeys(ctx)); err != nil {
			return err
		}
		if err := e.next.CheckNames(nil, table); err != nil {
			return err
		}
		table.Created = c.opts.Now().Unix()
		return errors.Join(e.replay().createTable(e.next, table, stmt.IfNotExists), e.putTable(table))
	})
	if err != nil {
		return tolerate(err, stmt.IfNotExists, exists)
	}
	return append(warnings, c.split(ctx, table)...), nil
}

// buildTable makes the table that a statement describes, without an id.
func (c *Catalog) buildTable(ctx context.Context, d *schema.Database, stmt *ast.CreateTableStmt, model schema.Model) (*schema.Table, []schema.Warning, error) {
	t, warnings, err := model.Build(c.withRules(ctx), d, stmt, c.opts.TypeExpr)
	if err != nil || model.Like != nil {
		return t, warnings, err
	}
	repeated, err := schema.CheckElements(ctx, nil, t)
	return t, append(warnings, repeated...), err
}

// ownRegionTablesMax is the size of a schema beyond which new tables share regions. Each region costs heartbeats and scheduling,
// and this many already spread the tables over all stores.
const ownRegionTablesMax = 2000

// split gives a new table a region of its own, for it to be on a store of its own. On few stores, tables share regions until
// these are large or hot: a transaction on several tables then commits in one phase.
// The table works without, so failing is a warning.
func (c *Catalog) split(ctx context.Context, t *schema.Table) []schema.Warning {
	if c.Current().TableCount() > ownRegionTablesMax || c.opts.Spread != nil && !c.opts.Spread(ctx) {
		return nil
	}
	key := tablekey.AppendTablePrefix(nil, slices.Min(t.PhysicalIDs()))
	if err := c.store.Split(ctx, [][]byte{key}); err != nil {
		c.log.Warn("cannot split off a region for a new table", "table", t.DB+"."+t.Name, "id", t.ID, "err", err)
		return []schema.Warning{schema.Warnf(mysql.ErrUnknown, "%s.%s got no region of its own: %v", t.DB, t.Name, err)}
	}
	return nil
}

// DropTables runs DROP TABLE and DROP VIEW: for all of the names or, if one is not there, for none.
func (c *Catalog) DropTables(ctx context.Context, stmt *ast.DropTableStmt) ([]schema.Warning, error) {
	if stmt.TemporaryKeyword != ast.TemporaryNone {
		return nil, schema.NotSupported("temporary tables")
	}
	var notes []schema.Warning
	find := func(s *schema.Snapshot) (tables []*schema.Table, err error) {
		if tables, notes, err = s.ToDrop(stmt); err == nil {
			err = schema.CheckUnreferenced(ctx, tables)
		}
		return tables, err
	}
	if tables, err := find(c.Current()); err != nil || len(tables) == 0 {
		return notes, err
	}
	var dropped []*schema.Table
	err := c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		dropped = tables
		e.replay().dropTables(tables, stmt.IfExists)
		for _, t := range tables {
			if err := c.retireTable(e, t); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return append(notes, c.discard(ctx, dropped)...), nil
}

// Truncate gives a table a new id. The old one is dropped.
func (c *Catalog) Truncate(ctx context.Context, name *ast.TableName) ([]schema.Warning, error) {
	var old, fresh *schema.Table
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		t, err := s.BaseTable(name.Schema.O, name.Name.O)
		if err == nil {
			err = schema.CheckTruncate(ctx, t)
		}
		return []*schema.Table{t}, err
	}
	err := c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) (err error) {
		old = tables[0]
		fresh = old.Clone()
		e.replay().truncate(old)
		if err := c.retireTable(e, old); err != nil {
			return err
		}
		if err := e.assignIDs(fresh); err != nil {
			return err
		}
		fresh.SchemaTS, fresh.AutoIncStart = 0, 1
		return e.putTable(fresh)
	})
	if err != nil {
		return nil, err
	}
	return append(c.discard(ctx, []*schema.Table{old}), c.split(ctx, fresh)...), nil
}

// lockTable finds the table of ALTER TABLE and takes it exclusively, with others that the statement may change; what it returns is the table
// as of then.
func (c *Catalog) lockTable(ctx context.Context, stmt *ast.AlterTableStmt) (*schema.Table, *exclusive, error) {
	dbName := stmt.Table.Schema.O
	scope := func() (*schema.Table, []*schema.Table, error) {
		s := c.Current()
		t, err := s.BaseTable(dbName, stmt.Table.Name.O)
		if err != nil {
			return nil, nil, err
		}
		return t, s.AlterScope(t, stmt.Specs), nil
	}
	for {
		_, tables, err := scope()
		if err != nil {
			return nil, nil, err
		}
		held, err := c.excludeIdle(ctx, schema.IDsOf(tables)...)
		if err != nil {
			return nil, nil, err
		}
		if t, now, err := scope(); err == nil && slices.Equal(now, tables) {
			return t, held, nil
		}
		held.release(ctx)
	}
}

// RenameTables runs RENAME TABLE: the pairs of names in their order, as one change.
func (c *Catalog) RenameTables(ctx context.Context, pairs []*ast.TableToTable) error {
	queued, err := c.queueRename(ctx, pairs)
	if err == nil {
		err = c.renameTables(ctx, pairs)
	}
	if err != nil && queued {
		c.leaveQueue(ctx)
	}
	return err
}

func (c *Catalog) renameTables(ctx context.Context, pairs []*ast.TableToTable) error {
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		tables, err := s.Clone().RenameAll(pairs)
		return s.WithRelated(tables), err
	}
	return c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		if err := e.replay().renameTables(e.next, pairs); err != nil {
			return err
		}
		if _, err := e.next.RenameAll(pairs); err != nil {
			return err
		}
		for _, t := range tables {
			if err := e.putTable(e.next.ByID(t.ID)); err != nil {
				return err
			}
		}
		return e.unlockTables(pendingLocks(ctx))
	})
}
