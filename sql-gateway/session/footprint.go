package session

import (
	"cmp"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// footprint lists the objects that a statement or program may use, directly or through views, triggers, routines and foreign keys.
// It is derived from definitions alone, so it may include more than an execution uses. Objects that are missing or do not compile
// are left out, because they fail before they use anything.
type footprint struct {
	s      *Session
	schema *schema.Snapshot
	tables map[*schema.Table]tableAccess // including views
	seen   map[any]bool                  // triggers and routines
	// changes is set if a stored program changes a table. assigned are the user variables that stored programs assign.
	changes  bool
	assigned []string
}

// tableAccess is a set of ways to use a table.
type tableAccess uint8

const (
	tableRead     tableAccess = 1 << iota // named by a statement
	tableWritten                          // the target of a statement
	tableChecked                          // searched by a foreign key
	tableCascaded                         // changed by a referential action
)

// anyEvent stands for INSERT, UPDATE and DELETE.
const anyEvent = ""

func (s *Session) newFootprint() *footprint {
	return &footprint{
		s: s, schema: s.srv.catalog.Current(), tables: map[*schema.Table]tableAccess{}, seen: map[any]bool{},
	}
}

// footprint returns the footprint of the statement, for the binder, which needs it before it has resolved all tables.
func (e *execution) footprint() *footprint {
	if e.reach == nil {
		if e.reach = e.s.newFootprint(); e.node != nil {
			e.reach.addUses(e.s.db, program.UsesOf(e.syntax()), false)
		}
	}
	return e.reach
}

// functionsUseTables reports whether a stored function that the statement calls may use a table.
func (e *execution) functionsUseTables() bool {
	f := e.s.newFootprint()
	f.addUses(e.s.db, &program.Uses{Functions: program.UsesOf(e.node).Functions}, false)
	return len(f.tables) > 0
}

// writesAny reports whether test holds for the target of a statement.
func (f *footprint) writesAny(test func(*schema.Table) bool) bool {
	for t, access := range f.tables {
		if access&tableWritten != 0 && test(t) {
			return true
		}
	}
	return false
}

// addUses adds the names of a text whose current database is db. written makes all its tables targets.
func (f *footprint) addUses(db string, uses *program.Uses, written bool) {
	for _, n := range uses.Tables {
		f.addTable(cmp.Or(n.DB, db), n.Name, written)
	}
	for _, n := range uses.Targets {
		f.addTable(cmp.Or(n.DB, db), n.Name, true)
	}
	for _, n := range uses.Functions {
		f.addRoutine(schema.FunctionKind, cmp.Or(n.DB, db), n.Name)
	}
	for _, n := range uses.Procedures {
		f.addRoutine(schema.ProcedureKind, cmp.Or(n.DB, db), n.Name)
	}
}

func (f *footprint) addTable(db, name string, written bool) {
	t, err := f.schema.Table(db, name)
	access := tableRead
	if written {
		access = tableWritten
	}
	switch {
	case err != nil || t.Virtual || !f.grow(t, access):
	case t.View != nil:
		if query, err := dialect.ParseStored(t.View.Select); err == nil {
			f.addUses(t.DB, program.UsesOf(query), written)
		}
	case written:
		f.addChange(t, anyEvent)
	}
}

// grow adds an access to t, and reports whether it is new.
func (f *footprint) grow(t *schema.Table, access tableAccess) bool {
	was := f.tables[t]
	f.tables[t] |= access
	return f.tables[t] != was
}

// addChange adds a statement that changes t, with its triggers and cascades.
func (f *footprint) addChange(t *schema.Table, event string) {
	f.grow(t, tableWritten)
	for _, tr := range t.Triggers {
		if event != anyEvent && tr.Event != event {
			continue
		}
		if p, err := f.s.compiledTrigger(t, tr); err == nil {
			f.addProgram(tr, t.DB, p)
		}
	}
	f.addForeignKeys(t, event != schema.OnInsert)
}

// addForeignKeys adds the parents of a changed table, and its children if rows may be removed. Cascades run no triggers.
func (f *footprint) addForeignKeys(t *schema.Table, removes bool) {
	for _, key := range t.ForeignKeys {
		if parent, err := f.schema.Table(key.RefDB, key.RefTable); err == nil {
			f.grow(parent, tableChecked)
		}
	}
	for _, r := range t.ReferencedBy {
		switch child, err := f.schema.Table(r.Child.DB, r.Child.Name); {
		case err != nil || !removes:
		case !r.Key.ChangesChildren():
			f.grow(child, tableChecked)
		case f.grow(child, tableCascaded):
			f.addForeignKeys(child, true)
		}
	}
}

func (f *footprint) addRoutine(kind, db, name string) {
	if r := f.schema.Routine(kind, db, name); r != nil {
		if p, err := f.s.compiledRoutine(r); err == nil {
			f.addProgram(r, r.DB, p)
		}
	}
}

func (f *footprint) addProgram(definition any, db string, p *program.Program) {
	if !f.seen[definition] {
		f.seen[definition] = true
		f.changes, f.assigned = f.changes || len(p.Uses.Targets) > 0, append(f.assigned, p.Uses.Assigned...)
		f.addUses(db, &p.Uses, false)
	}
}
