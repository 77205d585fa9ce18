package interpreter

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Footprint lists the tables that a statement may use through triggers, routines and foreign keys, before any of them runs.
//
// It starts from the tables and routines that the binder has resolved. The body of a program is bound only when it runs, so it
// counts with every name in its text, whatever that will denote: a CTE or temporary table is taken for the table of the same name,
// and a built-in function for the stored one. A footprint may therefore include too much, and must not decide on privileges.
// Objects that are missing or do not compile are left out, because they fail before they use anything.
type Footprint struct {
	Schema *schema.Snapshot
	Tables map[*schema.Table]Access // including views
	// Changes is set if a program changes a table. Assigned are the user variables that programs assign.
	Changes  bool
	Assigned []string
	// Locks is set if a program has a locking clause or calls GET_LOCK.
	Locks bool

	programs *Cache
	seen     map[any]bool // triggers and routines
}

// Access is a set of ways to use a table.
type Access uint8

// The elements of Access.
const (
	Read     Access = 1 << iota // named by a statement
	Written                     // the target of a statement
	Checked                     // searched by a foreign key
	Cascaded                    // changed by a referential action
)

// AnyEvent stands for INSERT, UPDATE and DELETE.
const AnyEvent = ""

// NewFootprint returns an empty footprint in a schema.
func NewFootprint(in *schema.Snapshot, programs *Cache) *Footprint {
	return &Footprint{Schema: in, Tables: map[*schema.Table]Access{}, programs: programs, seen: map[any]bool{}}
}

// WritesAny reports whether test holds for the target of a statement.
func (f *Footprint) WritesAny(test func(*schema.Table) bool) bool {
	for t, access := range f.Tables {
		if access&Written != 0 && test(t) {
			return true
		}
	}
	return false
}

// AddTable adds a table that the binder has resolved. It does not expand a view, whose tables the binder lists too. It returns the
// table unless the footprint already had it with that access.
func (f *Footprint) AddTable(db, name string, written bool) *schema.Table {
	t, err := f.Schema.Table(db, name)
	access := Read
	if written {
		access = Written
	}
	if err != nil || t.Virtual || !f.grow(t, access) {
		return nil
	}
	if written {
		f.AddChange(t, AnyEvent)
	}
	return t
}

// AddRoutine adds a procedure or function. r may be nil.
func (f *Footprint) AddRoutine(r *schema.Routine) {
	if r != nil {
		if p, err := f.programs.Routine(r); err == nil {
			f.addProgram(r, r.DB, p)
		}
	}
}

// AddCalls adds the functions that a statement calls by name, for its expressions that are bound only when it runs, such as VALUES
// and ON DUPLICATE KEY UPDATE. db is the current database.
func (f *Footprint) AddCalls(db string, stmt ast.Node) {
	f.addUses(db, &program.Uses{Functions: program.UsesOf(stmt).Functions}, false)
}

func (f *Footprint) addProgram(definition any, db string, p *program.Program) {
	if !f.seen[definition] {
		f.seen[definition] = true
		f.Changes, f.Assigned = f.Changes || len(p.Uses.Targets) > 0, append(f.Assigned, p.Uses.Assigned...)
		f.Locks = f.Locks || p.Uses.Locks
		f.addUses(db, &p.Uses, false)
	}
}

// addUses adds the names of a text whose current database is db. written makes all its tables targets.
func (f *Footprint) addUses(db string, uses *program.Uses, written bool) {
	for _, n := range uses.Tables {
		f.addNamed(cmp.Or(n.DB, db), n.Name, written)
	}
	for _, n := range uses.Targets {
		f.addNamed(cmp.Or(n.DB, db), n.Name, true)
	}
	for _, n := range uses.Functions {
		f.AddRoutine(f.Schema.Routine(schema.FunctionKind, cmp.Or(n.DB, db), n.Name))
	}
	for _, n := range uses.Procedures {
		f.AddRoutine(f.Schema.Routine(schema.ProcedureKind, cmp.Or(n.DB, db), n.Name))
	}
}

// addNamed adds a table or view that a program names. The query of such a view is not bound yet either.
func (f *Footprint) addNamed(db, name string, written bool) {
	if t := f.AddTable(db, name, written); t != nil && t.View != nil {
		if query, err := dialect.ParseStored(t.View.Select); err == nil {
			f.addUses(t.DB, program.UsesOf(query), written)
		}
	}
}

// grow adds an access to t, and reports whether it is new.
func (f *Footprint) grow(t *schema.Table, access Access) bool {
	was := f.Tables[t]
	f.Tables[t] |= access
	return f.Tables[t] != was
}

// AddChange adds a statement that changes t, with its triggers and cascades.
func (f *Footprint) AddChange(t *schema.Table, event string) {
	f.grow(t, Written)
	for _, tr := range t.Triggers {
		if event != AnyEvent && tr.Event != event {
			continue
		}
		if p, err := f.programs.Trigger(t, tr); err == nil {
			f.addProgram(tr, t.DB, p)
		}
	}
	f.addForeignKeys(t, event != schema.OnInsert)
}

// addForeignKeys adds the parents of a changed table, and its children if rows may be removed. Cascades run no triggers.
func (f *Footprint) addForeignKeys(t *schema.Table, removes bool) {
	for _, key := range t.ForeignKeys {
		if parent, err := f.Schema.Table(key.RefDB, key.RefTable); err == nil {
			f.grow(parent, Checked)
		}
	}
	for _, r := range t.ReferencedBy {
		switch child, err := f.Schema.Table(r.Child.DB, r.Child.Name); {
		case err != nil || !removes:
		case !r.Key.ChangesChildren():
			f.grow(child, Checked)
		case f.grow(child, Cascaded):
			f.addForeignKeys(child, true)
		}
	}
}
