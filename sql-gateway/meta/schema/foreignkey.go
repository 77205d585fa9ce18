package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// ForeignKey is a constraint of the table that has it, the child: its columns are NULL or those of a row of the parent. Immutable.
type ForeignKey struct {
	Name string `json:"name"` // unique among the foreign keys of the database
	// Columns are the ids of the child's columns.
	Columns []int64 `json:"columns"`
	// The parent is known by name. It need not exist, if the key was defined without foreign_key_checks.
	RefDB      string   `json:"ref_db"`
	RefTable   string   `json:"ref_table"`
	RefColumns []string `json:"ref_columns"`

	OnDelete ReferentialAction `json:"on_delete"`
	OnUpdate ReferentialAction `json:"on_update"`
}

// ReferentialAction is what becomes of the children of a parent that is deleted or gets another key.
type ReferentialAction string

// The actions are stored and shown by these names. NoAction and Restrict mean the same: the parent has to stay as it is.
const (
	NoAction ReferentialAction = "NO ACTION"
	Restrict ReferentialAction = "RESTRICT"
	Cascade  ReferentialAction = "CASCADE"
	SetNull  ReferentialAction = "SET NULL"
)

// TableName names a table of a database.
type TableName struct{ DB, Name string }

// Referrer is a foreign key from the side of its parent.
type Referrer struct {
	Child TableName
	Key   *ForeignKey
}

func (n TableName) key() string { return strings.ToLower(n.DB + "\x00" + n.Name) }

// TableName is the name of the table.
func (t *Table) TableName() TableName { return TableName{t.DB, t.Name} }

// Parent is the table that the key refers to.
func (f *ForeignKey) Parent() TableName { return TableName{f.RefDB, f.RefTable} }

// RefersTo reports whether the key's parent is t.
func (f *ForeignKey) RefersTo(t *Table) bool { return f.Parent().key() == t.TableName().key() }

// InForeignKey reports whether writes to the table have to look at other rows: it has foreign keys, or others refer to it.
func (t *Table) InForeignKey() bool { return len(t.ForeignKeys)+len(t.ReferencedBy) > 0 }

// ForeignKey finds a foreign key by name.
func (t *Table) ForeignKey(name string) *ForeignKey {
	for _, f := range t.ForeignKeys {
		if strings.EqualFold(f.Name, name) {
			return f
		}
	}
	return nil
}

// ChildColumns are the offsets of a foreign key's columns in its own table.
func (t *Table) ChildColumns(f *ForeignKey) []int {
	offsets := make([]int, len(f.Columns))
	for i, id := range f.Columns {
		offsets[i] = slices.IndexFunc(t.Columns, func(c *Column) bool { return c.ID == id })
	}
	return offsets
}

// ParentColumns are the offsets of the columns of t, the parent, that a key refers to; nil if one is missing.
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

// KeyIndex finds an index that begins with columns in their order, preferably one in which they are unique; nil if there is none.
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

// Definition is the constraint as SHOW CREATE TABLE has it. The parent's database is named where it is not the child's.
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
	text := fmt.Sprintf("CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s (%s)", sqlquote.Identifier(f.Name), strings.Join(columns, ", "), parent, strings.Join(refs, ", "))
	if f.OnDelete != NoAction {
		text += " ON DELETE " + string(f.OnDelete)
	}
	if f.OnUpdate != NoAction {
		text += " ON UPDATE " + string(f.OnUpdate)
	}
	return text
}

// foreignKeysByName are the table's foreign keys in the order in which they are shown.
func (t *Table) foreignKeysByName() []*ForeignKey {
	return slices.SortedFunc(slices.Values(t.ForeignKeys), func(a, b *ForeignKey) int { return strings.Compare(a.Name, b.Name) })
}
