package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// replay builds the changes.Replay of a schema change: statements that are generated from definitions, not from the client's text.
// Each one has the database of its object as the current database, so replication filters treat it like the object's rows.
type replay struct {
	changes.Replay
	session changes.Statement // the settings of the client's session
}

// newReplay returns an empty replay for c, and a copy of c that has it. If c is not logged, the copy is nil.
func newReplay(c *changes.SchemaChange) (*replay, *changes.SchemaChange) {
	if c == nil || c.Statement == nil {
		return new(replay), nil
	}
	r, logged := &replay{session: *c.Statement}, *c
	logged.Replay = &r.Replay
	return r, &logged
}

// replay starts the replay of the edit.
func (e *edit) replay() (r *replay) {
	r, e.logged = newReplay(e.logged)
	return r
}

// valueModes are the SQL modes that generated statements keep. The others change the meaning of the text, or reject definitions
// that a table already has.
var valueModes = []string{
	"STRICT_TRANS_TABLES", "STRICT_ALL_TABLES", "ERROR_FOR_DIVISION_BY_ZERO", "NO_UNSIGNED_SUBTRACTION", "NO_AUTO_VALUE_ON_ZERO",
}

// add appends a statement, and returns it.
func (r *replay) add(db, text string) *changes.Statement {
	s := r.session
	modes := slices.DeleteFunc(strings.Split(s.SQLMode, ","), func(m string) bool { return !slices.Contains(valueModes, m) })
	modes = append(modes, "ALLOW_INVALID_DATES") // else a replica that copies a table resets the invalid dates in it
	s.DB, s.Text, s.SQLMode, s.TimeZone, s.Collation = db, text, strings.Join(modes, ","), "+00:00", schema.DefaultCollate
	r.Statements = append(r.Statements, &s)
	return &s
}

// addProgram appends a statement with the source text of a stored program, and returns it.
func (r *replay) addProgram(db, text string, o *schema.Origin) *changes.Statement {
	s := r.add(db, text)
	s.SQLMode, s.Collation, s.UTF8MB4Collation = o.SQLMode, o.Collate, cmp.Or(o.Defaults.UTF8MB4, s.UTF8MB4Collation)
	return s
}

// optional returns clause if the client's statement has it. Such a clause tolerates a replica that was prepared by hand.
func optional(clause string, present bool) string {
	if present {
		return clause + " "
	}
	return ""
}

// nameFrom returns the name of a table as a statement in the database db refers to it.
func nameFrom(db string, n schema.TableName) string {
	if n.DB == db {
		return sqlquote.Identifier(n.Name)
	}
	return sqlquote.Identifier(n.DB) + "." + sqlquote.Identifier(n.Name)
}

// createTable creates a table of s together with its triggers.
func (r *replay) createTable(s *schema.Snapshot, t *schema.Table, ifNotExists bool) error {
	text, err := s.ReplicaCreateTable(t)
	if err != nil {
		return err
	}
	r.add(t.DB, strings.Replace(text, "TABLE ", "TABLE "+optional("IF NOT EXISTS", ifNotExists), 1))
	for _, tr := range t.Triggers {
		r.createTrigger(t, tr, schema.TriggerOrder{})
	}
	return nil
}

// dropTables drops tables or views, with one statement for each database.
func (r *replay) dropTables(tables []*schema.Table, ifExists bool) {
	tables = slices.Clone(tables)
	for several := false; len(tables) > 0; several = true {
		db, kind := tables[0].DB, "TABLE"
		if tables[0].View != nil {
			kind = "VIEW"
		}
		var names []string
		for _, t := range tables {
			if t.DB == db {
				names = append(names, sqlquote.Identifier(t.Name))
			}
		}
		tables = slices.DeleteFunc(tables, func(t *schema.Table) bool { return t.DB == db })
		s := r.add(db, "DROP "+kind+" "+optional("IF EXISTS", ifExists)+strings.Join(names, ", "))
		s.NoForeignKeyWork = s.NoForeignKeyWork || several || len(tables)+len(names) > 1 // a parent may precede its child
	}
}

func (r *replay) truncate(t *schema.Table) *changes.Statement {
	return r.add(t.DB, "TRUNCATE TABLE "+sqlquote.Identifier(t.Name))
}

// reload empties a table, whose rows follow the last statement. name is its name by then.
func (r *replay) reload(t *schema.Table, name schema.TableName, hasRows bool) {
	s := r.truncate(t)
	if s.NoForeignKeyWork = true; hasRows {
		s.Text += changes.ReloadMark
	}
	r.Filled = append(r.Filled, name)
}

// renameTables renames tables of s, which it does not change.
func (r *replay) renameTables(s *schema.Snapshot, pairs []*ast.TableToTable) error {
	s = s.Clone()
	var list []string
	first := ""
	for _, p := range pairs {
		toDB, to := p.NewTable.Schema.O, p.NewTable.Name.O
		old, err := s.Rename(p.OldTable.Schema.O, p.OldTable.Name.O, toDB, to)
		if err != nil {
			return err
		}
		first = cmp.Or(first, old.DB)
		list = append(list, nameFrom(first, old.TableName())+" TO "+nameFrom(first, s.ByID(old.ID).TableName()))
	}
	r.add(first, "RENAME TABLE "+strings.Join(list, ", "))
	return nil
}

// withAlteration returns the context under which an ALTER TABLE is logged. It adds a warning
// to a if replicas compute values of existing rows themselves.
func (c *Catalog) withAlteration(
	ctx context.Context, stmt *ast.AlterTableStmt, old *schema.Table, a *schema.Alteration, now int64,
) (context.Context, error) {
	r, logged := newReplay(changes.ChangeOf(ctx))
	if logged == nil || !slices.ContainsFunc(stmt.Specs, func(s *ast.AlterTableSpec) bool {
		return !s.NoWriteToBinlog && !schema.IsIdle(s)
	}) {
		return changes.WithChange(ctx, nil), nil
	}
	s := c.Current()
	next, err := c.PeekAutoInc(ctx, old)
	if err != nil {
		return nil, err
	}
	change, err := a.ForReplica(s, old, time.UnixMicro(now), rebasesAutoInc(old, a.Table, stmt.Specs), next)
	if err != nil {
		return nil, err
	}
	filled := false
	if len(change.Computed) > 0 || change.Reloads {
		if filled, err = hasRows(ctx, c.store, old); err != nil {
			return nil, err
		}
	}
	if len(change.Computed) > 0 && filled {
		a.Warnings = append(a.Warnings, schema.ComputedWarning(old, change.Computed))
	}
	name := old.TableName()
	if a.Renames(old) {
		to, err := s.RealDatabase(a.Rename.Schema.O)
		if err != nil {
			return nil, err
		}
		name = schema.TableName{DB: to.Name, Name: a.Rename.Name.O}
	}
	if change.Reloads {
		r.reload(old, name, filled)
	}
	for _, st := range change.Statements {
		r.add(st.DB, st.Text).NoForeignKeyWork = true // the source has checked new keys, and accepts the orphan rows of old ones
	}
	if name != old.TableName() {
		r.add(old.DB, "RENAME TABLE "+sqlquote.Identifier(old.Name)+" TO "+nameFrom(old.DB, name))
	}
	r.Removed = change.Removed
	return changes.WithChange(ctx, logged), nil
}

// exchangePartition exchanges the rows of other and of partition at of t.
func (r *replay) exchangePartition(t, other *schema.Table, at int) {
	if t.HasOwnPlacement() {
		r.reload(t, t.TableName(), true)
		r.reload(other, other.TableName(), true)
		return
	}
	r.add(t.DB, fmt.Sprintf("ALTER TABLE %s EXCHANGE PARTITION %s WITH TABLE %s /*!50705 WITHOUT VALIDATION */",
		sqlquote.Identifier(t.Name), sqlquote.Identifier(t.Partitioning.Partitions[at].Name), nameFrom(t.DB, other.TableName())))
}

// createView creates a view of s, in place of the views in replaced.
func (r *replay) createView(s *schema.Snapshot, v *schema.Table, replaced []*schema.Table, orReplace bool) {
	if len(replaced) > 0 && replaced[0].Name != v.Name {
		r.dropTables(replaced, false)
	}
	def := *v.View
	if !needsStandIn(s, v) {
		def.Select = s.ReplicaSelect(def.Select)
	}
	v = v.Clone()
	v.View = &def
	text := strings.Replace(PortableViewText(s, v, v.DB, nil), "CREATE ", "CREATE "+optional("OR REPLACE", orReplace), 1)
	r.add(v.DB, text).Collation = def.Collate
}

func (r *replay) createTrigger(t *schema.Table, tr *schema.Trigger, order schema.TriggerOrder) {
	placed := *tr
	if order.Other != "" {
		where := map[bool]string{true: "PRECEDES ", false: "FOLLOWS "}[order.Precedes]
		placed.Body = where + sqlquote.Identifier(t.Triggers[t.TriggerIndex(order.Other)].Name) + " " + tr.Body
	}
	r.addProgram(t.DB, schema.PortableTrigger(schema.CreateTriggerText(t, &placed), t, tr), &tr.Origin)
}

func (r *replay) createRoutine(p *schema.Routine) {
	if p.Schedule != nil {
		text, zone := replicaEvent(p)
		r.addProgram(p.DB, text, &p.Origin).TimeZone = zone
		return
	}
	r.addProgram(p.DB, replicaRoutine(p), &p.Origin)
}

func replicaRoutine(p *schema.Routine) string {
	return schema.PortableRoutine(p, func(r *schema.Routine) string { return schema.CreateRoutineText(r, schema.ForCopies) })
}

// replicaEvent returns the statement that creates an event on a replica, and its time zone. That is the offset of the event's zone
// at its start, because a replica need not know named zones. A comment has the name for replicas that are Scree.
func replicaEvent(p *schema.Routine) (text, zone string) {
	start := time.UnixMicro(cmp.Or(p.Schedule.At, p.Schedule.Starts)).In(sysvar.ZoneOrUTC(p.Schedule.TimeZone))
	_, offset := start.Zone()
	create := func(r *schema.Routine) string {
		return schema.CreateEventText(r, time.FixedZone("", offset), schema.ForCopies)
	}
	text, zone = schema.PortableRoutine(p, create), start.Format("-07:00")
	if zone != p.Schedule.TimeZone {
		text = schema.WithEventZone(text, p.Schedule.TimeZone)
	}
	return text, zone
}

// dropRoutine has IF EXISTS, because a replica does not create an event whose time has passed.
func (r *replay) dropRoutine(p *schema.Routine) {
	r.add(p.DB, "DROP "+p.Kind+" IF EXISTS "+sqlquote.Identifier(p.Name))
}

func (r *replay) alterRoutine(old, p *schema.Routine) {
	if p.Schedule != nil {
		r.dropRoutine(old)
		r.createRoutine(p)
		return
	}
	r.add(p.DB, fmt.Sprintf("ALTER %s %s %s SQL SECURITY %s COMMENT %s",
		p.Kind, sqlquote.Identifier(p.Name), p.Access, cmp.Or(p.Security, "DEFINER"), schema.QuoteText(p.Comment)))
}
