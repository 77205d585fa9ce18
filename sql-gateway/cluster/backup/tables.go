package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// Renamed maps a table in a backup to its name after the restore. If the table name is empty, it maps a database.
type Renamed struct{ From, To schema.TableName }

// TablesOptions configures RestoreTables.
type TablesOptions struct {
	From     objectstore.Store
	Catalog  *catalog.Catalog
	Dispatch Dispatch
	// Names lists the tables and databases to restore. Nil selects all databases except mysql.
	Names []Renamed
	// At and Spill are as in RestoreOptions.
	At    uint64
	Spill *spill.Dir
	Warn  func(schema.Warning)
}

// RestoredTables summarizes a RestoreTables call.
type RestoredTables struct {
	Restored
	// BackupTS is the timestamp that was restored. ClusterTS is the commit timestamp of the restored rows in this cluster.
	BackupTS, ClusterTS uint64
}

// tablesRestore holds the state of one RestoreTables call. It is the selection of the chosen tables.
type tablesRestore struct {
	*TablesOptions
	c       *kvclient.Client
	replay  *replay
	backup  *catalog.Backup
	visible *catalog.Visible
	chosen  []chosenTable
	names   map[schema.TableName]schema.TableName // lower-case table name in the backup -> new name
	tables  []*catalog.RestoredTable              // tables not yet published
	ids     map[int64]int64                       // physical ID in the backup -> new physical ID
	rows    map[int64]int64                       // row counts by new physical ID

	added  additions
	result RestoredTables
}

type chosenTable struct {
	*schema.Table
	as schema.TableName
}

// RestoreTables restores tables from a backup into a running cluster, in which they must not exist yet. Each table becomes visible
// atomically with all its rows.
func RestoreTables(ctx context.Context, c *kvclient.Client, o TablesOptions) (*RestoredTables, error) {
	if ok, err := c.CanIngest(ctx); !ok || err != nil {
		return nil, errors.Join(errors.New("some stores are unavailable"), err)
	}
	contents, err := Inspect(ctx, o.From)
	if err != nil {
		return nil, err
	}
	s, err := contents.sourceOfTables(ctx, &o)
	if err != nil {
		return nil, err
	}
	for _, text := range s.Warnings {
		o.Warn(schema.Warning{Code: mysql.ErrUnknown, Message: text})
	}
	source, err := s.replayInto(ctx, c, o.Spill)
	if err != nil {
		return nil, err
	}
	r := &tablesRestore{
		TablesOptions: &o, c: c, replay: source, added: additions{catalog: o.Catalog},
		ids: make(map[int64]int64), rows: make(map[int64]int64),
		names: make(map[schema.TableName]schema.TableName),
	}
	r.result.Time, r.result.BackupTS = s.Time(), s.At
	err = r.write(ctx)
	if err = errors.Join(err, source.close()); err == nil {
		err = r.publish(ctx)
	}
	for _, t := range r.tables {
		r.Catalog.AbandonRestored(ctx, t)
	}
	if err != nil {
		return nil, errors.Join(err, r.added.undo(ctx))
	}
	return &r.result, nil
}

// write reads the schema, and then ingests the data of the chosen tables.
func (r *tablesRestore) write(ctx context.Context) (err error) {
	if r.backup, err = r.replay.schema(ctx); err != nil {
		return err
	}
	if err := r.prepare(ctx); err != nil {
		return err
	}
	all, starts, err := r.replay.imports(ctx, r, r.result.ClusterTS)
	if err != nil {
		return err
	}
	var sum totals
	d := &dispatcher{Dispatch: r.Dispatch, c: r.c, location: r.replay.filesLocation(), progress: sum.add}
	if err := d.importAll(ctx, all, starts); err != nil {
		return err
	}
	r.result.Pairs, r.result.Bytes = sum.pairs.Load(), sum.bytes.Load()
	for _, a := range all {
		for id, n := range a.result.Counters {
			r.rows[id] += n
		}
	}
	return nil
}

// prepare selects the tables, creates missing databases and reserves new table IDs.
func (r *tablesRestore) prepare(ctx context.Context) error {
	r.visible = r.backup.Visible()
	names := r.Names
	if names == nil {
		for _, db := range r.backup.Databases() {
			if !strings.EqualFold(db.Name, "mysql") {
				names = append(names, Renamed{schema.TableName{DB: db.Name}, schema.TableName{DB: db.Name}})
			}
		}
	}
	r.Names = names
	for _, n := range names {
		if err := r.choose(n); err != nil {
			return err
		}
	}
	r.chosen = inDependencyOrder(r.chosen)
	for _, n := range names {
		db, err := r.backup.RealDatabase(n.From.DB)
		if err != nil {
			return err
		}
		made, err := r.Catalog.RestoreDatabase(ctx, r.backup, db, n.To.DB)
		if err != nil {
			return err
		}
		if made {
			r.added.add("DATABASE", schema.TableName{DB: n.To.DB}, 0)
		}
	}
	ts, err := r.c.TS(ctx)
	if err != nil {
		return err
	}
	r.result.ClusterTS = ts
	for _, t := range r.chosen {
		if t.View != nil {
			continue
		}
		made, err := r.Catalog.PrepareRestored(ctx, r.backup, r.detached(t.Table), t.as)
		if err != nil {
			return err
		}
		r.tables = append(r.tables, made)
		for _, id := range t.PhysicalIDs() {
			r.ids[id] = made.IDs[id]
		}
	}
	return nil
}

// choose selects one table, or all tables of a database. It fails if a target name already exists.
func (r *tablesRestore) choose(n Renamed) error {
	tables := r.backup.Tables(n.From.DB)
	if _, err := r.backup.RealDatabase(n.From.DB); err != nil {
		return err
	}
	if n.From.Name != "" {
		t, err := r.backup.Table(n.From.DB, n.From.Name)
		if err != nil {
			return err
		}
		tables = []*schema.Table{t}
	}
	for _, t := range tables {
		as := schema.TableName{DB: n.To.DB, Name: t.Name}
		if n.From.Name != "" {
			as.Name = n.To.Name
		}
		if _, err := r.Catalog.Current().Table(as.DB, as.Name); err == nil {
			return schema.NewError(mysql.ErrTableExists, as.DB+"."+as.Name)
		}
		if _, twice := r.names[lower(t.TableName())]; twice {
			return schema.NewError(mysql.ErrNonuniqTable, t.Name)
		}
		r.names[lower(t.TableName())] = as
		r.chosen = append(r.chosen, chosenTable{t, as})
	}
	return nil
}

func lower(n schema.TableName) schema.TableName {
	return schema.TableName{DB: strings.ToLower(n.DB), Name: strings.ToLower(n.Name)}
}

func (r *tablesRestore) needsFile(keys kvclient.KeyRange) bool {
	for id := range r.ids {
		if overlaps(keys, kvclient.KeyRange(tablekey.TableRange(id))) {
			return true
		}
	}
	return false
}

// needsChange reports whether key is a row or an index entry of a chosen table.
func (r *tablesRestore) needsChange(key []byte) bool {
	d, _, ok := catalog.DataOf(key)
	_, chosen := r.ids[d[0]]
	return ok && chosen && r.visible.Has(key)
}

func (r *tablesRestore) regionStart(first []byte) []byte {
	if !r.needsChange(first) {
		return nil
	}
	return append(tablekey.AppendTablePrefix(nil, r.ids[tablekey.TableID(first)]), first[tablekey.TablePrefixLen:]...)
}

// rule moves rows and index entries to their new table ID, and counts the rows. It skips all other keys.
func (r *tablesRestore) rule(key, _ []byte) (backuptask.Rule, error) {
	switch {
	case key[0] < 't':
		return backuptask.Rule{End: []byte("t"), Skip: true}, nil
	case key[0] > 't':
		return backuptask.Rule{Skip: true}, nil
	}
	rule := r.replay.dataRule(key)
	if rule.Skip = !r.needsChange(key); rule.Skip {
		return rule, nil
	}
	d, _, _ := catalog.DataOf(key)
	if rule.Prefix = tablekey.AppendTablePrefix(nil, r.ids[d[0]]); d[1] == 0 {
		rule.Counter = r.ids[d[0]]
	}
	return rule, nil
}

// publish adds the tables to the schema, followed by the routines, views and events. Replicas create them in this order, and
// need the functions that a view calls.
func (r *tablesRestore) publish(ctx context.Context) error {
	for len(r.tables) > 0 {
		t := r.tables[0]
		warnings, err := r.Catalog.PublishRestored(ctx, t)
		if kvutil.IsUndetermined(err) {
			r.tables = r.tables[1:] // may be published; if not, its rows are swept with this gateway's reservations
		}
		if err != nil {
			return err
		}
		r.tables = r.tables[1:]
		r.added.add("TABLE", t.As(), t.ID)
		for _, w := range warnings {
			r.Warn(w)
		}
		r.updateRowCounts(t)
	}
	if err := r.publishRoutines(ctx, false); err != nil {
		return err
	}
	for _, t := range r.chosen {
		if t.View == nil {
			continue
		}
		if err := r.Catalog.RestoreView(ctx, r.backup, t.Table, t.as, r.copiedDatabases()); err != nil {
			return fmt.Errorf("restore view %s.%s: %w", t.as.DB, t.as.Name, err)
		}
		r.added.add("VIEW", t.as, 0)
	}
	return r.publishRoutines(ctx, true)
}

// publishRoutines adds either the events, or the procedures and functions, of the restored databases.
func (r *tablesRestore) publishRoutines(ctx context.Context, events bool) error {
	for _, n := range r.Names {
		if n.From.Name != "" {
			continue
		}
		for _, p := range r.backup.Routines(n.From.DB) {
			if (p.Kind == schema.EventKind) != events {
				continue
			}
			if p = r.detachedRoutine(p, n.To.DB); p == nil {
				continue
			}
			if err := r.Catalog.RestoreRoutine(ctx, r.backup, p, n.To.DB); err != nil {
				return err
			}
			r.added.add(p.Kind, schema.TableName{DB: n.To.DB, Name: p.Name}, 0)
		}
	}
	return nil
}

// updateRowCounts adds the restored row counts of t to the table statistics.
func (r *tablesRestore) updateRowCounts(t *catalog.RestoredTable) {
	delta := make(map[int64]int64)
	for _, id := range t.PhysicalIDs() {
		delta[id] = r.rows[id]
		if id != t.ID {
			delta[t.ID] += r.rows[id]
		}
	}
	r.Catalog.AddRows(delta)
}
