package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// ForeignKey is a foreign key constraint, stored in the child table. In each child row, the key either contains a NULL or matches a
// row of the parent table. A ForeignKey is immutable.
type ForeignKey struct {
	Name string `json:"name"` // unique among the foreign keys of the database
	// Columns are the ids of the child's columns.
	Columns []int64 `json:"columns"`
	// RefDB, RefTable and RefColumns identify the parent by name. It may not exist if the key was defined with foreign_key_checks
	// off.
	RefDB      string   `json:"ref_db"`
	RefTable   string   `json:"ref_table"`
	RefColumns []string `json:"ref_columns"`

	OnDelete ReferentialAction `json:"on_delete"`
	OnUpdate ReferentialAction `json:"on_update"`
}

// ReferentialAction defines what happens to child rows when their parent row is deleted or its key is updated.
type ReferentialAction string

// The values are stored and displayed. NoAction and Restrict are equivalent: both reject the change to the parent row.
const (
	NoAction ReferentialAction = "NO ACTION"
	Restrict ReferentialAction = "RESTRICT"
	Cascade  ReferentialAction = "CASCADE"
	SetNull  ReferentialAction = "SET NULL"
)

// TableName is a table name qualified by its database.
type TableName struct{ DB, Name string }

// Referrer is a foreign key as seen from its parent table.
type Referrer struct {
	Child TableName
	Key   *ForeignKey
}

func (n TableName) key() string { return strings.ToLower(n.DB + "\x00" + n.Name) }

// TableName returns the table's qualified name.
func (t *Table) TableName() TableName { return TableName{t.DB, t.Name} }

// Parent returns the name of the referenced table.
func (f *ForeignKey) Parent() TableName { return TableName{f.RefDB, f.RefTable} }

// RefersTo reports whether the key's parent is t.
func (f *ForeignKey) RefersTo(t *Table) bool { return f.Parent().key() == t.TableName().key() }

// InForeignKey reports whether the table is the child or parent of a foreign key, so that writes must check other rows.
func (t *Table) InForeignKey() bool { return len(t.ForeignKeys)+len(t.ReferencedBy) > 0 }

// ChangesChildren reports whether a change of a parent can delete or update its children.
func (f *ForeignKey) ChangesChildren() bool {
	return f.OnDelete == Cascade || f.OnDelete == SetNull || f.OnUpdate == Cascade || f.OnUpdate == SetNull
}

// IsCascadeTarget reports whether the change of a parent can change rows of the table.
func (t *Table) IsCascadeTarget() bool {
	return slices.ContainsFunc(t.ForeignKeys, (*ForeignKey).ChangesChildren)
}

// ForeignKey finds a foreign key by name.
func (t *Table) ForeignKey(name string) *ForeignKey {
	for _, f := range t.ForeignKeys {
		if strings.EqualFold(f.Name, name) {
			return f
		}
	}
	return nil
}

// ChildColumns returns the offsets of f's columns in t, the child table.
func (t *Table) ChildColumns(f *ForeignKey) []int {
	offsets := make([]int, len(f.Columns))
	for i, id := range f.Columns {
		offsets[i] = slices.IndexFunc(t.Columns, func(c *Column) bool { return c.ID == id })
	}
	return offsets
}

// ParentColumns returns the offsets of the columns that f references in t, the parent table. It returns nil if one is missing.
func (t *Table) ParentColumns(f *ForeignKey) []int {
	offsets := make([]int, len(f.RefColumns))
	for i, name := range f.RefColumns {
		col := t.Column(name)
		if col == nil {
			return nil
		}
		offsets[i] = col.Offset
	}
	return offsets
}

// KeyIndex returns an index whose leading columns are exactly columns, in order, or nil if there is none. It prefers a unique index
// on only those columns.
func (t *Table) KeyIndex(columns []int) *Index {
	var found *Index
	for _, ix := range t.Indexes {
		if len(columns) == 0 || !ix.beginsWith(columns) {
			continue
		}
		if ix.Unique && len(ix.Columns) == len(columns) {
			return ix
		}
		if found == nil {
			found = ix
		}
	}
	return found
}

func (ix *Index) beginsWith(columns []int) bool {
	if len(ix.Columns) < len(columns) {
		return false
	}
	for i, offset := range columns {
		if !ix.Columns[i].isWhole(offset) {
			return false
		}
	}
	return true
}

// Definition formats the constraint for SHOW CREATE TABLE. The parent is qualified only if it is in another database.
func (t *Table) Definition(f *ForeignKey) string {
	return t.definition(f, !strings.EqualFold(f.RefDB, t.DB))
}

func (t *Table) definition(f *ForeignKey, withDB bool) string {
	columns := make([]string, len(f.Columns))
	for i, offset := range t.ChildColumns(f) {
		columns[i] = sqlquote.Identifier(t.Columns[offset].Name)
	}
	refs := make([]string, len(f.RefColumns))
	for i, name := range f.RefColumns {
		refs[i] = sqlquote.Identifier(name)
	}
	parent := sqlquote.Identifier(f.RefTable)
	if withDB {
		parent = sqlquote.Identifier(f.RefDB) + "." + parent
	}
	text := fmt.Sprintf("CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s (%s)",
		sqlquote.Identifier(f.Name), strings.Join(columns, ", "), parent, strings.Join(refs, ", "))
	if f.OnDelete != NoAction {
		text += " ON DELETE " + string(f.OnDelete)
	}
	if f.OnUpdate != NoAction {
		text += " ON UPDATE " + string(f.OnUpdate)
	}
	return text
}

// foreignKeysByName returns the table's foreign keys in display order.
func (t *Table) foreignKeysByName() []*ForeignKey {
	return slices.SortedFunc(slices.Values(t.ForeignKeys), func(a, b *ForeignKey) int { return strings.Compare(a.Name, b.Name) })
}
