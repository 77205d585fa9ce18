package schema

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// RealDatabase returns a database that DDL may modify. It rejects the system databases of virtual tables.
func (s *Snapshot) RealDatabase(name string) (*Database, error) {
	db, err := s.Database(name)
	if err != nil {
		return nil, err
	}
	if db.ID == 0 {
		return nil, NewError(mysql.ErrDBaccessDenied, "", "", db.Name)
	}
	return db, nil
}

// ToDrop resolves the names in DROP TABLE or DROP VIEW. With IF EXISTS, it returns a note for each missing table.
func (s *Snapshot) ToDrop(stmt *ast.DropTableStmt) (tables []*Table, notes []Warning, err error) {
	var missing []string
	var wrong error
	for _, name := range stmt.Tables {
		schema := name.Schema.O
		t, err := s.Table(schema, name.Name.O)
		switch {
		case err == nil && t.Virtual:
			return nil, nil, NewError(mysql.ErrDBaccessDenied, "", "", t.DB)
		case err == nil && slices.Contains(tables, t):
			return nil, nil, NewError(mysql.ErrNonuniqTable, name.Name.O)
		case err == nil && (t.View != nil) == stmt.IsView:
			tables = append(tables, t)
			continue
		case err == nil && stmt.IsView && !stmt.IfExists:
			wrong = NewError(mysql.ErrWrongObject, t.DB, t.Name, "VIEW")
			continue
		}
		missing = append(missing, schema+"."+name.Name.O)
		notes = append(notes, NoteOf(NewError(mysql.ErrBadTable, schema+"."+name.Name.O)))
	}
	if len(missing) > 0 && !stmt.IfExists {
		return nil, nil, NewError(mysql.ErrBadTable, strings.Join(missing, ","))
	}
	return tables, notes, wrong
}

// BaseTable returns the named table. It rejects views and virtual tables.
func (s *Snapshot) BaseTable(db, name string) (*Table, error) {
	t, err := s.Table(db, name)
	if err != nil {
		return nil, err
	}
	if t.View != nil || t.Virtual {
		return nil, NewError(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE")
	}
	return t, nil
}

// RenameAll applies the renames of a RENAME TABLE to the draft s, and returns the previous definitions of the renamed tables.
func (s *Snapshot) RenameAll(pairs []*ast.TableToTable) ([]*Table, error) {
	var tables []*Table
	for _, p := range pairs {
		t, err := s.Rename(p.OldTable.Schema.O, p.OldTable.Name.O, p.NewTable.Schema.O, p.NewTable.Name.O)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(tables, func(other *Table) bool { return other.ID == t.ID }) {
			tables = append(tables, t)
		}
	}
	return tables, nil
}

// Rename renames a table in the draft s and returns its previous definition.
func (s *Snapshot) Rename(fromDB, from, toDB, to string) (*Table, error) {
	t, err := s.Table(fromDB, from)
	if err != nil {
		return nil, err
	}
	if _, err := s.RealDatabase(fromDB); err != nil {
		return nil, err
	}
	d, err := s.RealDatabase(toDB)
	if err != nil {
		return nil, err
	}
	if err := checkName(to); err != nil {
		return nil, err
	}
	if other, err := s.Table(toDB, to); err == nil && (other != t || t.Name == to) {
		return nil, NewError(mysql.ErrTableExists, to)
	}
	if len(t.Triggers) > 0 && d.ID != t.DBID {
		return nil, NewError(mysql.ErrTrgInWrongSchema)
	}
	fresh := t.Clone()
	fresh.DBID, fresh.DB, fresh.Name = d.ID, d.Name, to
	fresh.renameGeneratedKeys(t.Name)
	fresh.renameChecks(t.Name)
	s.DropTable(t)
	s.PutTable(fresh)
	s.renameParent(t.TableName(), fresh.TableName())
	if err := s.checkKeyNames(fresh, fresh.ForeignKeys); err != nil {
		return t, err
	}
	return t, s.CheckNames(t, fresh)
}

// ComeBack prepares a recovered or restored table for insertion into s under the given name. Other tables may have taken its
// constraint and trigger names in the meantime. Conflicting constraints are renamed, and conflicting triggers are removed with a
// warning.
func (s *Snapshot) ComeBack(t *Table, name string) (warnings []Warning) {
	old := t.TableName()
	t.Name = name
	t.renameGeneratedKeys(old.Name)
	t.renameChecks(old.Name)
	for i, f := range t.ForeignKeys {
		back := *f
		if back.Parent().key() == old.key() {
			back.RefTable = name
		}
		for n := len(t.ForeignKeys); s.checkKeyNames(t, []*ForeignKey{&back}) != nil; n++ {
			back.Name = t.Name + generatedKeyInfix + strconv.Itoa(n)
		}
		t.ForeignKeys[i] = &back
	}
	for i, c := range t.Checks {
		back := *c
		for n := len(t.Checks); s.CheckNames(nil, &Table{DB: t.DB, ID: t.ID, Checks: []*Check{&back}}) != nil; n++ {
			back.Name = t.Name + checkNameInfix + strconv.Itoa(n)
		}
		t.Checks[i] = &back
	}
	t.Triggers = slices.DeleteFunc(t.Triggers, func(tr *Trigger) bool {
		other, _ := s.Trigger(t.DB, tr.Name)
		if other != nil {
			warnings = append(warnings, Warning{
				Code:    mysql.ErrTrgAlreadyExists,
				Message: "Trigger '" + tr.Name + "' was skipped: table '" + other.Name + "' has a trigger with the same name",
			})
		}
		return other != nil
	})
	return warnings
}

// Detach makes t, which comes back as a copy with the given name, independent of the live tables. copyOf returns the copy of a
// parent, and redirect the body with which a trigger changes only copies. Foreign keys and triggers without one are left out.
func (t *Table) Detach(
	name string, copyOf func(TableName) (TableName, bool), redirect func(*Trigger) (body string, ok bool),
) (warnings []Warning) {
	leaveOut := func(kind, object, reason string) {
		warnings = append(warnings, Warning{
			Code: mysql.ErrUnknown, Message: kind + " '" + object + "' is left out of the copy '" + name + "': " + reason,
		})
	}
	keys, triggers := t.ForeignKeys, t.Triggers
	t.ForeignKeys, t.Triggers = nil, nil
	for _, f := range keys {
		if parent, ok := copyOf(f.Parent()); ok {
			key := *f
			key.RefDB, key.RefTable = parent.DB, parent.Name
			t.ForeignKeys = append(t.ForeignKeys, &key)
		} else {
			leaveOut("Foreign key", f.Name, "it refers to the live table "+f.RefDB+"."+f.RefTable)
		}
	}
	for _, tr := range triggers {
		if body, ok := redirect(tr); ok {
			trigger := *tr
			trigger.Body = body
			t.Triggers = append(t.Triggers, &trigger)
		} else {
			leaveOut("Trigger", tr.Name, "it could change live tables")
		}
	}
	return warnings
}

// DatabaseOf returns the database of a table name, or current if the name is unqualified.
func DatabaseOf(name *ast.TableName, current string) string { return cmp.Or(name.Schema.O, current) }

// LikeTable builds the table for CREATE TABLE ... LIKE. The caller assigns its ID.
func LikeTable(s *Snapshot, d *Database, stmt *ast.CreateTableStmt) (*Table, error) {
	old, err := s.Table(stmt.ReferTable.Schema.O, stmt.ReferTable.Name.O)
	if err != nil {
		return nil, err
	}
	if old.View != nil || old.Virtual {
		return nil, NewError(mysql.ErrWrongObject, old.DB, old.Name, "BASE TABLE")
	}
	t := old.Clone()
	t.DBID, t.DB, t.Name, t.AutoIncStart, t.SchemaTS = d.ID, d.Name, stmt.Table.Name.O, 1, 0
	t.ForeignKeys, t.ReferencedBy, t.Triggers = nil, nil, nil
	t.JobID, t.ChangeLog, t.Locks = 0, 0, nil
	t.numberChecks()
	t.forgetRows()
	return t, checkName(t.Name)
}

// copyOf is LikeTable for a source table that is already resolved.
func copyOf(like *Table, d *Database, stmt *ast.CreateTableStmt) (*Table, error) {
	s := NewSnapshot()
	s.PutDatabase(&Database{ID: like.DBID, Name: like.DB})
	s.PutTable(like)
	named := *stmt
	named.ReferTable = &ast.TableName{Schema: ast.NewCIStr(like.DB), Name: ast.NewCIStr(like.Name)}
	return LikeTable(s, d, &named)
}
