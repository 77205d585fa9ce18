package schema

import (
	"context"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

type uncheckedKeysKey struct{}

// WithoutForeignKeyChecks returns a context for DDL that runs with foreign_key_checks off, where parent tables may be missing.
func WithoutForeignKeyChecks(ctx context.Context) context.Context {
	return context.WithValue(ctx, uncheckedKeysKey{}, true)
}

// ChecksForeignKeys reports whether foreign_key_checks is on for the statement of ctx.
func ChecksForeignKeys(ctx context.Context) bool { return ctx.Value(uncheckedKeysKey{}) == nil }

// addForeignKey adds a foreign key and validates the child side. If no index supports the key, it creates one and returns it.
// Snapshot.CheckForeignKey validates the parent side.
func (b *tableBuilder) addForeignKey(c *ast.Constraint) (*Index, error) {
	given, name := c.Name, dialect.IndexName(c)
	f := &ForeignKey{Name: given, RefDB: DatabaseOf(c.Refer.Table, b.Table.DB), RefTable: c.Refer.Table.Name.O}
	if c.Refer.Match == ast.MatchFull || c.Refer.Match == ast.MatchPartial {
		b.Warnings = append(b.Warnings, Warnf(mysql.ErrNotSupportedYet,
			"MATCH is ignored, as in MySQL: a key that contains NULL references no row"))
	}
	var err error
	if f.OnDelete, f.OnUpdate, err = referentialActions(c.Refer); err != nil {
		return nil, err
	}
	if f.Name == "" {
		f.Name = b.freeForeignKeyName()
	}
	if err := CheckNameOr(f.Name, mysql.ErrWrongNameForIndex); err != nil {
		return nil, err
	}
	if b.Table.ForeignKey(f.Name) != nil {
		return nil, NewError(mysql.ErrFkDupName, f.Name)
	}
	parts, err := b.keyParts("", c.Keys)
	if err != nil {
		return nil, err
	}
	if len(c.Refer.IndexPartSpecifications) != len(parts) {
		return nil, NewError(mysql.ErrWrongFkDef, nameOrNone(name), "Key reference and table reference don't match")
	}
	offsets := make([]int, len(parts))
	for i, part := range parts {
		col := b.Table.Columns[part.Offset]
		if part.Length != wholeColumn {
			return nil, NewError(mysql.ErrCannotAddForeign)
		}
		if col.Type.Flag&column.FlagNotNull != 0 && (f.OnDelete == SetNull || f.OnUpdate == SetNull) {
			return nil, NewError(mysql.ErrForeignKeyColumnNotNull, col.Name, f.Name)
		}
		offsets[i], f.Columns = part.Offset, append(f.Columns, col.ID)
		f.RefColumns = append(f.RefColumns, c.Refer.IndexPartSpecifications[i].Column.Name.O)
	}
	b.Table.ForeignKeys = append(b.Table.ForeignKeys, f)
	if ix := b.Table.KeyIndex(offsets); ix != nil {
		if ix.Implicit && len(ix.Columns) == len(offsets) && name != "" && !b.Table.hasIndexNamed(name) {
			ix.Name = name // MySQL replaces the index with a new one of this name
		}
		return nil, nil
	}
	if given != "" && b.Table.Index(name) != nil {
		name = "" // addIndex names it after its first column
	}
	ix, err := b.addIndex(name, c.Keys, nil, false)
	if err == nil {
		ix.Implicit = true
	}
	return ix, err
}

// nameOrNone returns the name of a foreign key for an error message, or MySQL's placeholder if it has none.
func nameOrNone(name string) string {
	if name == "" {
		return "foreign key without name"
	}
	return name
}

func referentialActions(ref *ast.ReferenceDef) (onDelete, onUpdate ReferentialAction, err error) {
	onDelete, onUpdate = NoAction, NoAction
	if ref.OnDelete != nil {
		if onDelete, err = referentialAction(ref.OnDelete.ReferOpt); err != nil {
			return "", "", err
		}
	}
	if ref.OnUpdate != nil {
		onUpdate, err = referentialAction(ref.OnUpdate.ReferOpt)
	}
	return onDelete, onUpdate, err
}

func referentialAction(o ast.ReferOptionType) (ReferentialAction, error) {
	switch o {
	case ast.ReferOptionRestrict:
		return Restrict, nil
	case ast.ReferOptionCascade:
		return Cascade, nil
	case ast.ReferOptionSetNull:
		return SetNull, nil
	case ast.ReferOptionSetDefault: // InnoDB rejects it too
		return "", NewError(mysql.ErrCannotAddForeign)
	default:
		return NoAction, nil
	}
}

// generatedKeyInfix separates the table name from the number in the generated name of an unnamed foreign key.
const generatedKeyInfix = "_ibfk_"

// freeForeignKeyName generates a name as MySQL and MariaDB do. They count on from the highest number that the table had before the
// statement, in a name that is spelled exactly like a generated one. A name that the statement has already given is skipped.
func (b *tableBuilder) freeForeignKeyName() string {
	name := func(n int) string { return b.Table.Name + generatedKeyInfix + strconv.Itoa(n) }
	next := 1
	if b.old != nil {
		for _, f := range b.old.ForeignKeys {
			if n, ok := f.generatedNumber(b.Table.Name); ok && (f.Name == name(n) || f.Name == strings.ToLower(name(n))) {
				next = max(next, n+1)
			}
		}
	}
	for b.Table.ForeignKey(name(next)) != nil {
		next++
	}
	return name(next)
}

// generatedNumber returns the number in f's name, if the name has the form generated for table.
func (f *ForeignKey) generatedNumber(table string) (int, bool) {
	prefix := table + generatedKeyInfix
	if len(f.Name) <= len(prefix) || !strings.EqualFold(f.Name[:len(prefix)], prefix) {
		return 0, false
	}
	n, err := strconv.Atoi(f.Name[len(prefix):])
	return n, err == nil
}

// CheckForeignKeys validates the foreign keys of a new table, and existing keys that reference its name. If checked is false,
// parent tables may be missing.
func (s *Snapshot) CheckForeignKeys(t *Table, checked bool) error {
	if err := s.checkKeyNames(t, t.ForeignKeys); err != nil {
		return err
	}
	for _, f := range t.ForeignKeys {
		if err := s.CheckForeignKey(t, f, checked, true); err != nil {
			return err
		}
	}
	return s.checkChildren(t, true)
}

// SpellParents gives the names in new foreign keys of t the spelling that they have in the parents, as far as these exist. Clients
// look the names up, and other servers distinguish the case of table names.
func (s *Snapshot) SpellParents(t *Table, keys []*ForeignKey) {
	for _, f := range keys {
		parent := s.parentOf(t, f)
		if parent == nil {
			continue
		}
		f.RefDB, f.RefTable = parent.DB, parent.Name
		for i, offset := range parent.ParentColumns(f) {
			f.RefColumns[i] = parent.Columns[offset].Name
		}
	}
}

// checkKeyNames checks that no other table in the database has a foreign key with the same name as one of keys.
func (s *Snapshot) checkKeyNames(t *Table, keys []*ForeignKey) error {
	for _, f := range keys {
		for _, other := range s.ownersOf(t.DB, f.Name) {
			if other.ID != t.ID && other.ForeignKey(f.Name) != nil {
				return NewError(mysql.ErrFkDupName, f.Name)
			}
		}
	}
	return nil
}

// CheckForeignKey validates the parent of t's foreign key f. A missing parent is an error only if needed is true. If collations is
// true, string columns must have equal collations.
func (s *Snapshot) CheckForeignKey(t *Table, f *ForeignKey, needed, collations bool) error {
	if f.RefersTo(t) {
		return checkParent(t, t, f, collations)
	}
	parent, err := s.BaseTable(f.RefDB, f.RefTable)
	switch {
	case err == nil:
		return checkParent(t, parent, f, collations)
	case needed:
		return NewError(mysql.ErrForeignKeyCannotOpenParent, f.RefTable)
	default:
		return nil
	}
}

// checkChildren checks that t, a new or changed table, is a valid parent for the foreign keys that reference it.
func (s *Snapshot) checkChildren(t *Table, collations bool) error {
	for _, id := range s.referrers.Get(t.TableName().key()) {
		child := s.ByID(id)
		if id == t.ID {
			child = t
		}
		for _, f := range child.ForeignKeys {
			if !f.RefersTo(t) {
				continue
			}
			if err := checkParent(child, t, f, collations); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkParent checks that parent may be referenced, has columns compatible with f, and has an index on them.
func checkParent(child, parent *Table, f *ForeignKey, collations bool) error {
	if parent.Partitioning != nil {
		return errPartitionedForeignKey()
	}
	if parent.TTL != nil {
		return sqlerr.Errorf(codeReferencedTTL, messageReferredTTL)
	}
	for i, offset := range child.ChildColumns(f) {
		col, ref := child.Columns[offset], parent.Column(f.RefColumns[i])
		if ref == nil {
			return errMissingParentColumn(f.RefColumns[i], f.Name, parent.Name)
		}
		if !comparableKeys(col.Type, ref.Type, collations) {
			return errIncompatibleColumns(col.Name, ref.Name, f.Name)
		}
	}
	if parent.KeyIndex(parent.ParentColumns(f)) == nil {
		return NewError(mysql.ErrForeignKeyNoIndexInParent, f.Name, parent.Name)
	}
	return nil
}

// comparableKeys reports whether a and b are compatible as the types of a child and a parent column. If collations is false,
// strings may differ in collation, provided that both or neither are binary.
func comparableKeys(a, b *tipb.FieldType, collations bool) bool {
	if isText(a) && isText(b) {
		return !collations && (a.Charset == "binary") == (b.Charset == "binary") || value.PublicID(a.Collate) == value.PublicID(b.Collate)
	}
	if a.Tp != b.Tp || (a.Flag^b.Flag)&column.FlagUnsigned != 0 {
		return false
	}
	switch a.Tp {
	case column.TypeDecimal, column.TypeBit:
		return a.Flen == b.Flen && a.Decimal == b.Decimal
	case column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		return a.Decimal == b.Decimal
	}
	return true
}

func isText(ft *tipb.FieldType) bool {
	return column.KindOf(ft) == column.Bytes && ft.Tp != column.TypeJSON && !column.IsGeometry(ft)
}

// errMissingParentColumn is MySQL's ER_FK_NO_COLUMN_PARENT.
func errMissingParentColumn(col, key, table string) error {
	return sqlerr.Errorf(3734,
		"Failed to add the foreign key constraint. Missing column '%s' for constraint '%s' in the referenced table '%s'",
		col, key, table)
}

// errIncompatibleColumns is MySQL's ER_FK_INCOMPATIBLE_COLUMNS.
func errIncompatibleColumns(child, parent, key string) error {
	return sqlerr.Errorf(3780,
		"Referencing column '%s' and referenced column '%s' in foreign key constraint '%s' are incompatible.", child, parent, key)
}
