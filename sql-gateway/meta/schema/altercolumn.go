package schema

import (
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// columnNamed returns the column that a clause refers to, or nil. While the clauses are applied, several columns may have one name.
// The one that had it before the statement is meant.
func (a *Alteration) columnNamed(name string) *Column {
	if was := a.old.Column(name); was != nil {
		if col := a.Table.ColumnByID(was.ID); col != nil && strings.EqualFold(col.Name, name) {
			return col
		}
	}
	return a.Table.Column(name)
}

func (a *Alteration) addColumns(spec *ast.AlterTableSpec) error {
	for _, def := range spec.NewColumns {
		if spec.IfNotExists && a.Table.Column(def.Name.Name.L) != nil {
			a.Warnings = append(a.Warnings, NoteOf(NewError(mysql.ErrDupFieldName, def.Name.Name.O)))
			continue
		}
		col, err := a.addColumn(def)
		if err != nil {
			return err
		}
		a.recordDefinition(col, def, spec.Position)
	}
	for _, c := range spec.NewConstraints {
		a.columnKeys = append(a.columnKeys, columnKey{Constraint: c})
	}
	return nil
}

// columnKey is an index or constraint within a column clause. col is nil unless it is an option of that column.
type columnKey struct {
	*ast.Constraint
	col *Column
}

// recordDefinition keeps the parts of a column clause that take effect once the columns are final.
func (a *Alteration) recordDefinition(col *Column, def *ast.ColumnDef, p *ast.ColumnPosition) {
	a.definitions[col.ID] = def
	for _, c := range columnConstraints([]*ast.ColumnDef{def}) {
		a.columnKeys = append(a.columnKeys, columnKey{c, col})
	}
	if p == nil || p.Tp == ast.ColumnPositionNone {
		return
	}
	m := columnMove{col: col, maxID: a.Table.MaxColumnID}
	if p.Tp == ast.ColumnPositionAfter {
		m.after = p.RelativeColumn.Name.O
		m.earlier = a.columnNamed(m.after)
	}
	a.moves = append(a.moves, m)
}

// addColumnKeys adds the indexes and constraints that are part of column clauses.
func (a *Alteration) addColumnKeys() error {
	for _, k := range a.columnKeys {
		if k.col != nil && k.Tp != ast.ConstraintCheck && k.Keys[0].Column.Name.O != k.col.Name { // a later clause has renamed it
			k.Name = a.freeIndexName(k.Keys[0].Column.Name.O)
			k.Keys[0].Column = &ast.ColumnName{Name: ast.NewCIStr(k.col.Name)}
		}
		if err := a.addKey(k.Constraint); err != nil {
			return err
		}
	}
	return nil
}

// fillOrigDefaults gives existing rows the values of the new columns. Later clauses may have changed their defaults.
func (a *Alteration) fillOrigDefaults() error {
	for _, col := range a.Table.Named() {
		if a.old.ColumnByID(col.ID) == nil {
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
	case c.DefaultExpr != "" || c.DefaultGenerated != "" || c.Generated != nil || c.LacksInitial():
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
	case column.TypeMySQLVector:
		return datum.NewBytes(make([]byte, 4*max(column.Dimensions(col.Type), 1))), nil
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
	if col == nil || col.Hidden {
		missing := NewError(mysql.ErrCantDropFieldOrKey, name)
		if spec.IfExists {
			a.Warnings = append(a.Warnings, NoteOf(missing))
			return nil
		}
		return missing
	}
	a.Table.Columns = slices.DeleteFunc(a.Table.Columns, func(c *Column) bool { return c == col })
	return a.dropChecksOf(name)
}

// modify applies MODIFY COLUMN or CHANGE COLUMN to the draft. Rewrites decides later whether the rows must be rewritten.
func (a *Alteration) modify(old string, spec *ast.AlterTableSpec) error {
	def := spec.NewColumns[0]
	col := a.columnNamed(old)
	if col == nil {
		return NewError(mysql.ErrBadField, old, a.Table.Name)
	}
	fresh, err := a.column(def)
	if err != nil {
		return err
	}
	fresh.ID, fresh.OrigDefault = col.ID, col.OrigDefault
	*col = *fresh
	a.recordDefinition(col, def, spec.Position)
	return nil
}

// columnMove is a FIRST or AFTER clause. It is resolved once all columns have their new names.
type columnMove struct {
	col   *Column
	after string // empty for FIRST
	// earlier is the column that had the name after at the clause, or nil. It is meant if no column has that name in the end.
	earlier *Column
	// maxID is the ID of the last column that was added up to the clause. AFTER cannot name a later one.
	maxID int64
}

// arrangeColumns validates the final list of columns and puts it in order. Stored rows identify columns by ID, so a move changes
// only the definition.
func (a *Alteration) arrangeColumns() error {
	t := a.Table
	if len(t.Named()) == 0 {
		return NewError(mysql.ErrCantRemoveAllFields)
	}
	if err := t.checkColumnNames(); err != nil {
		return err
	}
	for _, m := range a.moves {
		after := t.Column(m.after)
		if after == nil || after.ID > m.maxID {
			after = m.earlier
		}
		if m.after != "" && (after == nil || after.Hidden || after == m.col && a.old.ColumnByID(after.ID) == nil) {
			return NewError(mysql.ErrBadField, m.after, t.Name)
		}
		if after != m.col {
			t.Columns = slices.DeleteFunc(t.Columns, func(c *Column) bool { return c == m.col })
			t.Columns = slices.Insert(t.Columns, slices.Index(t.Columns, after)+1, m.col)
		}
	}
	for i, c := range t.Columns {
		c.Offset = i
	}
	return nil
}

func (a *Alteration) renameColumn(from, to string) error {
	col := a.columnNamed(from)
	if col == nil {
		return NewError(mysql.ErrBadField, from, a.Table.Name)
	}
	if err := CheckNameOr(to, mysql.ErrWrongColumnName); err != nil {
		return err
	}
	col.Name = to
	return nil
}

// alterInPlace implements ALTER COLUMN ... SET DEFAULT, DROP DEFAULT, SET VISIBLE and SET INVISIBLE.
func (a *Alteration) alterInPlace(def *ast.ColumnDef) error {
	col := a.columnNamed(def.Name.Name.L)
	if col == nil {
		return NewError(mysql.ErrBadField, def.Name.Name.O, a.Table.Name)
	}
	if len(def.Options) == 0 {
		col.dropDefault()
		return nil
	}
	if tp := def.Options[0].Tp; tp == dialect.ColumnOptionVisible || tp == dialect.ColumnOptionInvisible {
		col.Invisible = tp == dialect.ColumnOptionInvisible
		return nil
	}
	value := def.Options[0].Expr
	if literal := DefaultLiteral(value); literal != nil {
		value = literal // as in MySQL, parentheses do not make it an expression here
	}
	return a.setDefault(col, value)
}
