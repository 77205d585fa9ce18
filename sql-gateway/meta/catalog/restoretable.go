package catalog

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// This file restores individual tables of a backup into a running cluster. ReadBackup reads the schema of the backup, and
// PrepareRestored reserves ids for the rows of a table. PublishRestored adds the table once its rows are written. AbandonRestored
// deletes the rows after a failure.

// Backup is the schema of a backup.
type Backup struct {
	*schema.Snapshot
	meta records
}

// ReadBackup reads the schema of a backup from its meta records, which must be in key order.
func ReadBackup(ctx context.Context, meta []kvclient.Pair) (*Backup, error) {
	s, err := readFrom(ctx, records(meta), nil)
	return &Backup{s, meta}, err
}

// Visible returns the tables and indexes in the schema of the backup.
func (b *Backup) Visible() *Visible { return &Visible{schema: b.Snapshot} }

// RestoredTable is a table from a backup that has not been added to the schema yet.
type RestoredTable struct {
	*schema.Table
	// IDs maps the physical ids in the backup to the new ones.
	IDs      map[int64]int64
	name     string // name after the restore
	counters []kvclient.Pair
}

// As returns the name under which the table is restored.
func (r *RestoredTable) As() schema.TableName { return schema.TableName{DB: r.DB, Name: r.name} }

// PrepareRestored reserves ids for a table of a backup that is restored under the name as. Its foreign keys name their parents in
// this cluster.
func (c *Catalog) PrepareRestored(
	ctx context.Context, from *Backup, old *schema.Table, as schema.TableName,
) (*RestoredTable, error) {
	if old.LacksPartitionIDs() {
		return nil, schema.NotSupported("RESTORE of %s.%s, whose partitions have no ids; restore the whole cluster instead",
			old.DB, old.Name)
	}
	if err := c.requireFeatures(ctx, old.Needs()); err != nil {
		return nil, err
	}
	for _, name := range old.PolicyNames() {
		if err := c.restorePolicy(ctx, from, name); err != nil {
			return nil, err
		}
	}
	t := old.Clone()
	t.DB, t.ReferencedBy, t.Locks = as.DB, nil, nil
	t.SchemaTS, t.JobID, t.ChangeLog = 0, 0, 0
	t.Triggers = slices.Clone(t.Triggers)
	for i, tr := range t.Triggers {
		t.Triggers[i] = new(*tr)
		t.Triggers[i].Defaults = from.collationsOf(tr.Defaults)
	}
	if err := c.reserved.reserveTable(ctx, t); err != nil {
		return nil, err
	}
	r := &RestoredTable{Table: t, IDs: map[int64]int64{old.ID: t.ID}, name: as.Name}
	fresh := t.PhysicalIDs()
	for i, id := range old.PhysicalIDs() {
		r.IDs[id] = fresh[i]
	}
	for _, prefix := range []string{autoIncPrefix, rowIDPrefix} {
		val, err := from.meta.Get(ctx, metaKey(prefix, old.ID))
		if err != nil {
			return nil, err
		}
		if val != nil {
			r.counters = append(r.counters, kvclient.Pair{Key: metaKey(prefix, t.ID), Value: val})
		}
	}
	c.split(ctx, t)
	return r, nil
}

// PublishRestored adds a table to the schema after its rows have been restored. The parents of its foreign keys may be missing, as
// with foreign_key_checks = 0.
func (c *Catalog) PublishRestored(ctx context.Context, r *RestoredTable) (warnings []schema.Warning, err error) {
	related := func(s *schema.Snapshot) ([]*schema.Table, error) {
		return s.WithRelated([]*schema.Table{r.Table})[1:], nil
	}
	err = c.changeExclusive(schema.WithoutForeignKeyChecks(ctx), related, func(e *edit, _ []*schema.Table) error {
		d, err := e.next.RealDatabase(r.DB)
		if err != nil {
			return err
		}
		key := metaKey(reservationPrefix, r.ID)
		if held, err := e.txn.Get(ctx, key); err != nil || held == nil {
			return reservationError(err)
		}
		if err := e.txn.Delete(key); err != nil {
			return err
		}
		for _, p := range r.counters {
			if err := e.txn.Set(p.Key, p.Value); err != nil {
				return err
			}
		}
		t := r.Table.Clone()
		t.DBID, t.DB = d.ID, d.Name
		warnings = append(e.next.ComeBack(t, r.name), disableTTL(t)...)
		if err := e.addValidated(t); err != nil {
			return err
		}
		if err := e.logTable(t); err != nil {
			return err
		}
		e.logged.Statement.NoForeignKeyWork = true
		return nil
	})
	if err == nil {
		c.reserved.remove(r.ID)
	}
	return warnings, err
}

// AbandonRestored deletes the rows of a table that was not published, even if ctx is done. If that fails, they are deleted in the
// background.
func (c *Catalog) AbandonRestored(ctx context.Context, r *RestoredTable) {
	ctx, cancel := afterwards(ctx)
	defer cancel()
	if err := c.reserved.removeReserved(ctx, reservationPrefix, r.ID, idCount(r.Table)); err != nil {
		c.reserved.remove(r.ID) // sweepAbandoned retries
		c.log.Warn("cannot delete rows after a failed table restore; retrying", "table", r.DB+"."+r.name, "id", r.ID, "err", err)
	}
}

// restorePolicy adds a placement policy from a backup, unless one with that name exists.
func (c *Catalog) restorePolicy(ctx context.Context, from *Backup, name string) error {
	p := from.Policy(name)
	if p == nil || c.Current().Policy(name) != nil {
		return nil
	}
	_, err := c.CreatePolicy(ctx, p, false, true)
	return err
}

// RestoreDatabase adds a database from a backup under the given name, unless one with that name exists.
func (c *Catalog) RestoreDatabase(ctx context.Context, from *Backup, old *schema.Database, name string) (made bool, err error) {
	if _, err := c.Current().RealDatabase(name); err == nil {
		return false, nil
	}
	if err := c.restorePolicy(ctx, from, old.Placement); err != nil {
		return false, err
	}
	err = c.change(ctx, nil, func(e *edit) (err error) {
		if _, err := e.next.Database(name); err == nil {
			return schema.NewError(mysql.ErrDBCreateExists, name)
		}
		db := *old
		db.Name = name
		if db.ID, err = e.newID(); err != nil {
			return err
		}
		e.logStatement(name, schema.CreateDatabaseText(&db, false, schema.ForCopies))
		e.replay().add(name, "CREATE DATABASE "+schema.ReplicaDatabaseOptions(&db))
		return e.putDatabase(&db)
	})
	return err == nil, err
}

// logStatement sets the statement that the change writes to the binary log.
func (e *edit) logStatement(db, text string) {
	e.logged = &changes.SchemaChange{Statement: &changes.Statement{DB: db, Text: text, TimeZone: "+00:00"}}
}

// RestoreView adds a view from a backup. If that goes to another database, so do its references to its own, and to those in copies,
// which maps lower-case names to new ones.
func (c *Catalog) RestoreView(
	ctx context.Context, from *Backup, old *schema.Table, as schema.TableName, copies map[string]string,
) error {
	def := *old.View
	def.Defaults = from.collationsOf(def.Defaults)
	if !strings.EqualFold(old.DB, as.DB) {
		names := map[string]string{strings.ToLower(old.DB): as.DB}
		maps.Copy(names, copies)
		var err error
		if def.Select, err = replaceDatabases(def.Select, names); err != nil {
			return err
		}
	}
	return c.change(ctx, nil, func(e *edit) error {
		d, err := e.next.RealDatabase(as.DB)
		if err != nil {
			return err
		}
		v := old.Clone()
		v.DBID, v.DB, v.Name, v.View = d.ID, d.Name, as.Name, &def
		if v.ID, err = e.newID(); err != nil {
			return err
		}
		e.logStatement(d.Name, CreateViewText(v, "", nil))
		e.replay().createView(e.next, v, nil, false)
		return e.addValidated(v)
	})
}

// replaceDatabases renames databases in the text of a stored SELECT. The keys of names are in lower case.
func replaceDatabases(text string, names map[string]string) (string, error) {
	stmt, err := dialect.ParseStored(text)
	if err != nil {
		return "", err
	}
	replace := func(db *ast.CIStr) {
		if now, ok := names[db.L]; ok {
			*db = ast.NewCIStr(now)
		}
	}
	astutil.Each(stmt, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.TableName:
			replace(&n.Schema)
		case *ast.ColumnName:
			replace(&n.Schema)
		case *ast.FuncCallExpr:
			replace(&n.Schema)
		}
	})
	return dialect.PrintQuery(stmt, "")
}

// RestoreRoutine adds a procedure, function or event from a backup to a database.
func (c *Catalog) RestoreRoutine(ctx context.Context, from *Backup, old *schema.Routine, db string) (err error) {
	var module []byte
	if old.Module != "" {
		if module, err = readModule(ctx, from.meta, old.Module); err != nil {
			return err
		}
	}
	return c.change(ctx, nil, func(e *edit) error {
		d, err := e.next.RealDatabase(db)
		if err != nil {
			return err
		}
		if e.next.Routine(old.Kind, db, old.Name) != nil {
			return schema.NewError(mysql.ErrSpAlreadyExists, old.Kind, old.Name)
		}
		r := *old
		r.DBID, r.DB, r.Defaults = d.ID, d.Name, from.collationsOf(r.Defaults)
		if r.ID, err = e.newID(); err != nil {
			return err
		}
		if err := e.putModule(&r, module); err != nil {
			return err
		}
		text, zone := replicaRoutine(r.WithModule(module)), "+00:00"
		if r.Schedule != nil {
			text, zone = replicaEvent(&r)
		}
		e.logStatement(d.Name, text)
		e.logged.Statement.SQLMode, e.logged.Statement.TimeZone = r.SQLMode, zone
		e.replay().createRoutine(r.WithModule(module))
		e.next.PutRoutine(&r)
		return kvutil.SetJSON(e.txn, metaKey(routinePrefix, r.ID), &r)
	})
}

// PartRanges returns the key ranges of a partial backup at ts: the subset of BackupRanges that belongs to the named tables, without
// accounts. A name with an empty table part selects a whole database.
func PartRanges(ctx context.Context, store Store, ts uint64, names []schema.TableName) ([]kvclient.KeyRange, error) {
	s, err := ReadAt(ctx, store, ts)
	if err != nil {
		return nil, err
	}
	p := partRanges{keysOf(policyPrefix)}
	p.add(versionKey, globalIDKey, collateKey, compatibilityKey, oldCollationsKey)
	for _, name := range names {
		db, err := s.RealDatabase(name.DB)
		if err != nil {
			return nil, err
		}
		p.add(metaKey(databasePrefix, db.ID))
		if name.Name != "" {
			t, err := s.Table(name.DB, name.Name)
			if err != nil {
				return nil, err
			}
			p.addTable(t)
			continue
		}
		for _, t := range s.Tables(db.Name) {
			p.addTable(t)
		}
		for _, r := range s.Routines(db.Name) {
			p.add(metaKey(routinePrefix, r.ID))
			if r.Module != "" {
				p.add(moduleKey(r.Module))
			}
		}
	}
	slices.SortFunc(p, func(a, b kvclient.KeyRange) int { return strings.Compare(string(a.Start), string(b.Start)) })
	return slices.CompactFunc(p, func(a, b kvclient.KeyRange) bool { return string(a.Start) == string(b.Start) }), nil
}

type partRanges []kvclient.KeyRange

func (p *partRanges) add(keys ...[]byte) {
	for _, key := range keys {
		*p = append(*p, singleKey(key))
	}
}

func (p *partRanges) addTable(t *schema.Table) {
	for _, prefix := range []string{tablePrefix, autoIncPrefix, rowIDPrefix, statsPrefix, valuesPrefix} {
		p.add(metaKey(prefix, t.ID))
	}
	if t.View == nil {
		*p = append(*p, tableRanges(t.PhysicalIDs())...)
	}
}
