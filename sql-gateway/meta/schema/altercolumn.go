package schema

import (
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

func (a *Alteration) addColumns(spec *ast.AlterTableSpec) error {
	for _, def := range spec.NewColumns {
		if spec.IfNotExists && a.Table.Column(def.Name.Name.L) != nil {
			a.Warnings = append(a.Warnings, NoteOf(NewError(mysql.ErrDupFieldName, def.Name.Name.O)))
			continue
		}
		at, err := a.position(spec.Position, len(a.Table.Named()))
		if err != nil {
			return err
		}
		if err := a.addColumn(def, at); err != nil {
			return err
		}
	}
	for _, c := range append(columnConstraints(spec.NewColumns), spec.NewConstraints...) {
		if err := a.addKey(c); err != nil {
			return err
		}
	}
	return nil
}

// position returns the column offset that FIRST or AFTER specifies, or fallback if there is no such clause.
func (a *Alteration) position(p *ast.ColumnPosition, fallback int) (int, error) {
	if p == nil || p.Tp == ast.ColumnPositionNone {
		return fallback, nil
	}
	if p.Tp == ast.ColumnPositionFirst {
		return 0, nil
	}
	after := a.Table.Column(p.RelativeColumn.Name.L)
	if after == nil {
		return 0, NewError(mysql.ErrBadField, p.RelativeColumn.Name.O, a.Table.Name)
	}
	return after.Offset + 1, nil
}

// fillOrigDefaults gives existing rows the values of the new columns. Later clauses may have changed their defaults.
func (a *Alteration) fillOrigDefaults() error {
	for _, col := range a.Table.Named() {
		if a.old.columnWithID(col.ID) == nil {
			if err := fillOrigDefault(col); err != nil {
				return err
			}
		}
	}
	return nil
}

// fillOrigDefault sets OrigDefault, the value that existing rows read for a new column.
func fillOrigDefault(col *Column) error {
	if col.Type.Flag&column.FlagAutoIncr != 0 || col.DefaultExpr != "" || col.DefaultGenerated != "" || col.Generated != nil {
		return nil // the rows are rewritten, or the column is virtual
	}
	utc, err := col.InZone(time.UTC)
	if err != nil {
		return err
	}
	d, err := utc.Initial()
	if err != nil || d.IsNull() {
		return err
	}
	col.OrigDefault, err = datum.AppendValue(nil, d, col.Type)
	return err
}

// Initial returns the column's value in a row that does not specify it: the constant default, or the implicit default of a NOT NULL
// column. It returns NULL if the value is computed or there is none.
func (c *Column) Initial() (datum.Datum, error) {
	notNull := c.Type.Flag&column.FlagNotNull != 0
	switch {
	case c.DefaultExpr != "" || c.DefaultGenerated != "" || c.Generated != nil:
		return datum.Datum{}, nil
	case c.HasDefault && !c.DefaultNull:
		return ParseText(c.Type, c.Default)
	case notNull:
		return zeroValue(c.Type.Tp, c)
	default:
		return datum.Datum{}, nil
	}
}

// zeroValue returns MySQL's implicit default for a NOT NULL column.
func zeroValue(tp int32, col *Column) (datum.Datum, error) {
	switch tp {
	case column.TypeDate, column.TypeDatetime, column.TypeTimestamp:
		return datum.NewTime(0), nil
	case column.TypeDuration:
		return datum.NewDuration(0), nil
	case column.TypeEnum:
		return datum.NewUint64(1), nil
	case column.TypeSet:
		return datum.NewUint64(0), nil
	case column.TypeJSON:
		return ParseText(col.Type, "null")
	}
	if column.KindOf(col.Type) == column.Bytes {
		if tp == column.TypeString && col.Type.Charset == charset.CharsetBin {
			return datum.NewBytes(make([]byte, max(col.Type.Flen, 0))), nil
		}
		return datum.NewString(""), nil
	}
	return ParseText(col.Type, "0")
}

func (a *Alteration) dropColumn(spec *ast.AlterTableSpec) error {
	name := spec.OldColumnName.Name.O
	col := a.Table.Column(name)
	if col == nil {
		missing := NewError(mysql.ErrCantDropFieldOrKey, name)
		if spec.IfExists {
			a.Warnings = append(a.Warnings, NoteOf(missing))
			return nil
		}
		return missing
	}
	if len(a.Table.Columns) == 1 {
		return NewError(mysql.ErrCantRemoveAllFields)
	}
	if err := errors.Join(a.checkNotTTLColumn(col), a.dropChecksOf(name)); err != nil {
		return err
	}
	at := col.Offset
	for _, ix := range slices.Clone(a.Table.Indexes) {
		if !slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.Offset == at }) {
			continue
		}
		if err := a.dropFromIndex(ix, at); err != nil {
			return err
		}
	}
	if err := errors.Join(a.dropFromFulltext(at), a.adjustArrays(at, true)); err != nil {
		return err
	}
	a.Table.Columns = slices.Delete(a.Table.Columns, at, at+1)
	a.renumber(func(offset int) int {
		if offset > at {
			return offset - 1
		}
		return offset
	})
	return nil
}

// renumber updates all column offsets in the table after the columns were reordered. to maps an old offset to the new one.
func (a *Alteration) renumber(to func(int) int) {
	for i, c := range a.Table.Columns {
		c.Offset = i
	}
	for _, ix := range a.Table.Keys() {
		for i := range ix.Columns {
			ix.Columns[i].Offset = to(ix.Columns[i].Offset)
		}
	}
	for _, ix := range a.Table.Fulltext {
		for i := range ix.Columns {
			ix.Columns[i] = to(ix.Columns[i])
		}
	}
	if a.Table.IntHandle >= 0 {
		a.Table.IntHandle = to(a.Table.IntHandle)
	}
}

// modify applies MODIFY COLUMN or CHANGE COLUMN to the draft. Rewrites decides later whether the rows must be rewritten.
func (a *Alteration) modify(old string, spec *ast.AlterTableSpec) error {
	def := spec.NewColumns[0]
	col := a.Table.Column(old)
	if col == nil {
		return NewError(mysql.ErrBadField, old, a.Table.Name)
	}
	fresh, err := a.column(def)
	if err != nil {
		return err
	}
	if other := a.Table.Column(fresh.Name); other != nil && other != col {
		return NewError(mysql.ErrDupFieldName, fresh.Name)
	}
	if slices.ContainsFunc(a.Table.Indexes, func(ix *Index) bool { return ix.Primary && ix.Has(col.Offset) }) {
		if slices.ContainsFunc(def.Options, func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionNull }) {
			return NewError(mysql.ErrPrimaryCantHaveNull)
		}
		fresh.Type.Flag |= column.FlagNotNull
		fresh.dropNullDefault()
	}
	fresh.ID, fresh.Offset, fresh.OrigDefault = col.ID, col.Offset, col.OrigDefault
	a.Table.Columns[col.Offset] = fresh
	if err := a.adjustKeys(fresh); err != nil {
		return err
	}
	if err := a.move(fresh, spec.Position); err != nil {
		return err
	}
	for _, c := range columnConstraints(spec.NewColumns) {
		if err := a.addKey(c); err != nil {
			return err
		}
	}
	return nil
}

// move repositions a column as FIRST or AFTER specifies. Stored rows identify columns by ID, so only the definition changes.
func (a *Alteration) move(col *Column, p *ast.ColumnPosition) error {
	to, err := a.position(p, col.Offset)
	if err != nil || to == col.Offset {
		return err
	}
	before := slices.Clone(a.Table.Columns)
	if to > col.Offset {
		to--
	}
	a.Table.Columns = slices.Insert(slices.Delete(a.Table.Columns, col.Offset, col.Offset+1), to, col)
	newOffset := make(map[*Column]int, len(before))
	for i, c := range a.Table.Columns {
		newOffset[c] = i
	}
	a.renumber(func(offset int) int { return newOffset[before[offset]] })
	return nil
}

func (a *Alteration) renameColumn(from, to string) error {
	col := a.Table.Column(from)
	if col == nil {
		return NewError(mysql.ErrBadField, from, a.Table.Name)
	}
	if err := CheckNameOr(to, mysql.ErrWrongColumnName); err != nil {
		return err
	}
	if other := a.Table.Column(to); other != nil && other != col {
		return NewError(mysql.ErrDupFieldName, to)
	}
	col.Name = to
	return nil
}

// The parser does not support invisible columns, so package dialect rewrites the syntax. In a column definition, INVISIBLE becomes
// SECONDARY_ENGINE_ATTRIBUTE with the value InvisibleMark. In ALTER COLUMN ... SET, INVISIBLE and VISIBLE become calls of
// InvisibleFunction and VisibleFunction.
const (
	InvisibleMark     = "scree_invisible"
	InvisibleFunction = "scree_invisible"
	VisibleFunction   = "scree_visible"
)

// alterInPlace implements ALTER COLUMN ... SET DEFAULT, DROP DEFAULT, SET VISIBLE and SET INVISIBLE.
func (a *Alteration) alterInPlace(def *ast.ColumnDef) error {
	col := a.Table.Column(def.Name.Name.L)
	if col == nil {
		return NewError(mysql.ErrBadField, def.Name.Name.O, a.Table.Name)
	}
	if len(def.Options) == 0 {
		col.dropDefault()
		return nil
	}
	value := def.Options[0].Expr
	if fn, ok := value.(*ast.FuncCallExpr); ok && (fn.FnName.L == VisibleFunction || fn.FnName.L == InvisibleFunction) {
		col.Invisible = fn.FnName.L == InvisibleFunction
		return nil
	}
	return a.setDefault(col, value)
}
