package schema

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

const (
	maxNameLength  = 64
	maxColumns     = 1017
	maxIndexes     = 64
	maxKeyParts    = 16
	maxIndexBytes  = 3072
	primaryKeyName = "PRIMARY"
)

// tableBuilder makes a Table from a CREATE TABLE or edits one for ALTER TABLE.
type tableBuilder struct {
	Table    *Table
	old      *Table   // of ALTER TABLE: the table before
	typeOf   TypeExpr // of expressions in the definition
	session  Session
	Warnings []Warning
	ttl      ttlOptions
	// supersedes is set if new columns of utf8mb4_0900_ai_ci get the superseded collation.
	supersedes bool
}

// BuildTable makes the table that stmt describes, without an id.
func BuildTable(ctx context.Context, db *Database, stmt *ast.CreateTableStmt, typeOf TypeExpr) (*Table, []Warning, error) {
	if err := refuseTable(stmt); err != nil {
		return nil, nil, err
	}
	b := &tableBuilder{typeOf: typeOf, session: sessionOf(ctx), Table: &Table{DBID: db.ID, DB: db.Name, Name: stmt.Table.Name.O, IntHandle: -1, AutoIncStart: 1}}
	if err := checkName(b.Table.Name); err != nil {
		return nil, nil, err
	}
	b.Table.takeRules(ctx)
	b.supersedes = rulesOf(ctx) < CurrentRules
	b.Table.Charset, b.Table.Collate, b.Table.Placement = db.Charset, db.Collate, db.Placement
	if err := b.options(stmt.Options); err != nil {
		return nil, nil, err
	}
	for _, def := range stmt.Cols {
		if _, err := b.addColumn(def); err != nil {
			return nil, nil, err
		}
	}
	if err := b.Table.checkColumnNames(); err != nil {
		return nil, nil, err
	}
	constraints := append(columnConstraints(stmt.Cols), stmt.Constraints...)
	if err := b.addConstraints(constraints); err != nil {
		return nil, nil, err
	}
	if stmt.Partition != nil {
		if err := b.partitionBy(stmt.Partition); err != nil {
			return nil, nil, err
		}
	}
	finished := b.finish() // may add warnings
	return b.Table, b.Warnings, finished
}

func refuseTable(stmt *ast.CreateTableStmt) error {
	switch {
	case stmt.TemporaryKeyword != ast.TemporaryNone:
		return NotSupported("temporary tables")
	case stmt.Select != nil:
		return NotSupported("CREATE TABLE ... SELECT")
	case len(stmt.SplitIndex) > 0:
		return NotSupported("CREATE TABLE ... SPLIT")
	case len(stmt.Cols) == 0:
		return NewError(mysql.ErrTableMustHaveColumns)
	case len(stmt.Cols) > maxColumns:
		return NewError(mysql.ErrTooManyFields)
	}
	return nil
}

func checkName(name string) error { return CheckNameOr(name, mysql.ErrWrongTableName) }

// CheckNameOr checks a name; wrong is the code for one that is empty or ends with a space.
func CheckNameOr(name string, wrong uint16) error {
	if name == "" || strings.HasSuffix(name, " ") {
		return NewError(wrong, name)
	}
	return checkNameLength(name)
}

// IsValidColumnName reports whether a column of a table may have a name.
func IsValidColumnName(name string) bool { return CheckNameOr(name, mysql.ErrWrongColumnName) == nil }

// ExpressionName returns MySQL's name for the nth column of a view, if the text of its expression is not a valid name.
func ExpressionName(n int) string { return "Name_exp_" + strconv.Itoa(n) }

func checkNameLength(name string) error {
	if len([]rune(name)) > maxNameLength {
		return NewError(mysql.ErrTooLongIdent, name)
	}
	return nil
}

func (b *tableBuilder) options(opts []*ast.TableOption) error {
	var cs, collate string
	for _, o := range opts {
		switch o.Tp {
		case ast.TableOptionCharset:
			cs = o.StrValue
		case ast.TableOptionCollate:
			collate = o.StrValue
		case ast.TableOptionEngine:
			if b.Table.Engine = strings.ToLower(o.StrValue); b.Table.Engine == "innodb" {
				b.Table.Engine = ""
			}
		case ast.TableOptionComment:
			b.Table.Comment = o.StrValue
		case ast.TableOptionAutoIncrement, ast.TableOptionAutoRandomBase:
			b.Table.AutoIncStart = max(o.UintValue, 1)
		default:
			if err := b.otherOption(o); err != nil {
				return err
			}
		}
	}
	var err error
	b.Table.Charset, b.Table.Collate, err = ResolveCharset(cs, collate, b.Table.Charset, b.Table.Collate)
	return err
}

// addColumn appends a column to those that statements can name. Its key options are left to addConstraints.
func (b *tableBuilder) addColumn(def *ast.ColumnDef) (*Column, error) {
	col, err := b.column(def)
	if err != nil {
		return nil, err
	}
	if len(b.Table.Columns) >= maxColumns {
		return nil, NewError(mysql.ErrTooManyFields)
	}
	b.Table.MaxColumnID++
	col.ID, col.Offset = b.Table.MaxColumnID, len(b.Table.Named())
	b.Table.Columns = slices.Insert(b.Table.Columns, col.Offset, col)
	return col, nil
}

// checkColumnNames rejects two columns with the same name.
func (t *Table) checkColumnNames() error {
	for _, c := range t.Named() {
		if t.Column(c.Name) != c {
			return NewError(mysql.ErrDupFieldName, c.Name)
		}
	}
	return nil
}

// column makes a column from its definition.
func (b *tableBuilder) column(def *ast.ColumnDef) (*Column, error) {
	name := def.Name.Name.O
	if err := CheckNameOr(name, mysql.ErrWrongColumnName); err != nil {
		return nil, err
	}
	ft := def.Tp.Clone()
	for _, o := range def.Options {
		if o.Tp == ast.ColumnOptionCollate {
			ft.SetCollate(o.StrValue)
		}
	}
	typ, err := DeclaredType(name, ft, b.Table.Charset, b.Table.Collate)
	if err != nil {
		return nil, err
	}
	typ.Collate = b.ownCollation(typ.Collate)
	col := &Column{Name: name, Type: typ}
	return col, b.columnOptions(col, def.Options)
}

// columnOptions applies the options; DEFAULT last, as it depends on NOT NULL.
func (b *tableBuilder) columnOptions(col *Column, opts []*ast.ColumnOption) error {
	var def ast.ExprNode
	for _, o := range opts {
		switch o.Tp {
		case ast.ColumnOptionNotNull:
			col.Type.Flag |= column.FlagNotNull
		case ast.ColumnOptionNull:
			col.Type.Flag &^= column.FlagNotNull
		case ast.ColumnOptionAutoIncrement:
			col.Type.Flag |= column.FlagAutoIncr | column.FlagNotNull
		case ast.ColumnOptionAutoRandom:
			if err := b.autoRandom(col, o.AutoRandOpt); err != nil {
				return err
			}
		case ast.ColumnOptionDefaultValue:
			def = o.Expr
		case ast.ColumnOptionGenerated:
			if err := setGenerated(col, o); err != nil {
				return err
			}
		case ast.ColumnOptionComment:
			lit, err := literalOf(o.Expr)
			if err != nil {
				return err
			}
			col.Comment = lit.text
		case ast.ColumnOptionOnUpdate:
			if err := setOnUpdate(col, o.Expr); err != nil {
				return err
			}
		default:
			if err := b.rareOption(col, o); err != nil {
				return err
			}
		}
	}
	if def == nil {
		return checkGenerated(col)
	}
	if col.Type.Flag&column.FlagAutoIncr != 0 {
		return NewError(mysql.ErrInvalidDefault, col.Name)
	}
	if err := b.setDefault(col, def); err != nil {
		return err
	}
	return checkGenerated(col)
}

func (b *tableBuilder) rareOption(col *Column, o *ast.ColumnOption) error {
	switch o.Tp {
	case ast.ColumnOptionFulltext:
		return NotSupported("FULLTEXT as an option of a column")
	case dialect.ColumnOptionInvisible:
		col.Invisible = true
	case dialect.ColumnOptionSRID:
		return setSRID(col, o.StrValue)
	case ast.ColumnOptionReference:
		b.Warnings = append(b.Warnings, Warnf(mysql.ErrNotSupportedYet, "REFERENCES behind a column is ignored, as by MySQL 8: use FOREIGN KEY"))
	}
	return nil
}

func setOnUpdate(col *Column, expr ast.ExprNode) error {
	fn, ok := expr.(*ast.FuncCallExpr)
	if !ok {
		return NewError(mysql.ErrInvalidOnUpdate, col.Name)
	}
	fsp, ok := nowFsp(fn)
	if !ok || fsp != int(col.Type.Decimal) || col.Type.Tp != column.TypeTimestamp && col.Type.Tp != column.TypeDatetime {
		return NewError(mysql.ErrInvalidOnUpdate, col.Name)
	}
	col.OnUpdateNow = true
	col.Type.Flag |= uint32(mysql.OnUpdateNowFlag)
	return nil
}

// columnConstraints turns PRIMARY KEY and UNIQUE behind columns into constraints of the table.
func columnConstraints(defs []*ast.ColumnDef) []*ast.Constraint {
	var out []*ast.Constraint
	for _, def := range defs {
		keys := []*ast.IndexPartSpecification{{Column: def.Name, Length: wholeColumn}}
		for _, o := range def.Options {
			switch o.Tp {
			case ast.ColumnOptionPrimaryKey:
				opt := &ast.IndexOption{PrimaryKeyTp: o.PrimaryKeyTp}
				out = append(out, &ast.Constraint{Tp: ast.ConstraintPrimaryKey, Keys: keys, Option: opt})
			case ast.ColumnOptionUniqKey:
				out = append(out, &ast.Constraint{Tp: ast.ConstraintUniq, Keys: keys})
			}
		}
	}
	return append(out, columnChecks(defs)...)
}

// wholeColumn is the prefix length that says there is none.
const wholeColumn = -1

// addConstraints adds the primary key first, whatever its place, because it decides about the handle, and foreign keys last: they make an index
// only where no other serves them.
func (b *tableBuilder) addConstraints(list []*ast.Constraint) error {
	for _, c := range list {
		if c.Tp == ast.ConstraintPrimaryKey {
			if err := b.addPrimaryKey(c); err != nil {
				return err
			}
		}
	}
	for _, keys := range []bool{false, true} {
		for _, c := range list {
			if c.Tp == ast.ConstraintPrimaryKey || (c.Tp == ast.ConstraintForeignKey) != keys {
				continue
			}
			if _, err := b.addConstraint(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// addConstraint adds an index, or accepts what is not enforced. It returns the new index if there is one.
func (b *tableBuilder) addConstraint(c *ast.Constraint) (*Index, error) {
	switch c.Tp {
	case ast.ConstraintKey, ast.ConstraintIndex:
		return b.addIndex(c.Name, c.Keys, c.Option, false)
	case ast.ConstraintUniq, ast.ConstraintUniqKey, ast.ConstraintUniqIndex:
		return b.addIndex(c.Name, c.Keys, c.Option, true)
	case ast.ConstraintForeignKey:
		return b.addForeignKey(c)
	case ast.ConstraintCheck:
		return nil, b.addCheck(c)
	case ast.ConstraintFulltext:
		return nil, b.addFulltext(c)
	case dialect.ConstraintSpatial:
		return b.addSpatialIndex(c)
	case ast.ConstraintVector:
		return nil, b.addVectorIndex(c)
	default:
		return nil, NotSupported("this kind of constraint")
	}
}

func (b *tableBuilder) addPrimaryKey(c *ast.Constraint) error {
	if b.Table.Index(primaryKeyName) != nil {
		return NewError(mysql.ErrMultiplePriKey)
	}
	for _, k := range c.Keys {
		if k.Column == nil {
			continue
		}
		if col := b.Table.Column(k.Column.Name.L); col != nil {
			if col.HasDefault && col.DefaultNull {
				return NewError(mysql.ErrPrimaryCantHaveNull)
			}
			col.Type.Flag |= column.FlagNotNull
		}
	}
	ix, err := b.addIndex(primaryKeyName, c.Keys, c.Option, true)
	if err != nil {
		return err
	}
	ix.Primary = true
	b.chooseHandle(ix, c.Option)
	return nil
}

// chooseHandle makes the primary key the handle of rows: an integer by itself, other columns in their key form. Not
// where the statement says NONCLUSTERED or where only a prefix of a column is in the key.
func (b *tableBuilder) chooseHandle(ix *Index, opt *ast.IndexOption) {
	if opt != nil && opt.PrimaryKeyTp == ast.PrimaryKeyTypeNonClustered {
		return
	}
	for _, c := range ix.Columns {
		if c.Length != wholeColumn {
			return
		}
	}
	ix.Clustered = true
	if len(ix.Columns) == 1 && mysql.IsIntegerType(byte(b.Table.Columns[ix.Columns[0].Offset].Type.Tp)) {
		b.Table.IntHandle = ix.Columns[0].Offset
		return
	}
	b.Table.CommonHandle = true
}

// addIndex adds an index. It returns nil for a multi-valued one.
func (b *tableBuilder) addIndex(name string, keys []*ast.IndexPartSpecification, opt *ast.IndexOption, unique bool) (*Index, error) {
	if opt != nil && opt.Condition != nil {
		return nil, NotSupported("partial indexes")
	}
	if opt != nil && opt.Tp == ast.IndexTypeHypo {
		return nil, NotSupported("hypothetical indexes")
	}
	if len(b.Table.Keys()) >= maxIndexes {
		return nil, NewError(mysql.ErrTooManyKeys, maxIndexes)
	}
	if name == "" && keys[0].Expr != nil {
		name = b.freeIndexName(functionalIndexName)
	}
	parts, err := b.keyParts(name, keys)
	if err != nil {
		return nil, err
	}
	if name == "" {
		name = b.freeIndexName(b.Table.Columns[parts[0].Offset].Name)
	}
	if err := CheckNameOr(name, mysql.ErrWrongNameForIndex); err != nil {
		return nil, err
	}
	if b.Table.hasIndexNamed(name) {
		return nil, NewError(mysql.ErrDupKeyName, name)
	}
	b.Table.MaxIndexID++
	ix := &Index{ID: b.Table.MaxIndexID, Name: name, Unique: unique, Columns: parts}
	if opt != nil {
		ix.Comment, ix.Invisible = opt.Comment, opt.Visibility == ast.IndexVisibilityInvisible
		if ix.Invisible && name == primaryKeyName {
			return nil, errPrimaryInvisible()
		}
	}
	if err := b.Table.checkSpatialOption(ix, opt); err != nil {
		return nil, err
	}
	if array, err := b.addArray(ix); array {
		return nil, err
	}
	b.Table.Indexes = append(b.Table.Indexes, ix)
	chooseStoredOrder(ix)
	return ix, nil
}

func (b *tableBuilder) freeIndexName(base string) string {
	name := base
	if strings.EqualFold(name, primaryKeyName) {
		name = base + "_2"
	}
	for i := 2; b.Table.hasIndexNamed(name); i++ {
		name = fmt.Sprintf("%s_%d", base, i)
	}
	return name
}

func (b *tableBuilder) keyParts(index string, keys []*ast.IndexPartSpecification) ([]IndexColumn, error) {
	if len(keys) > maxKeyParts {
		return nil, NewError(mysql.ErrTooManyKeyParts, maxKeyParts)
	}
	parts, total := make([]IndexColumn, 0, len(keys)), 0
	for i, k := range keys {
		col, err := b.keyColumn(k, index, i)
		if err != nil {
			return nil, err
		}
		part, size, err := keyPart(col, k.Length)
		if err != nil {
			return nil, err
		}
		part.Desc = k.Desc
		if slices.ContainsFunc(parts, func(p IndexColumn) bool { return p.Offset == part.Offset }) {
			return nil, NewError(mysql.ErrDupFieldName, col.Name)
		}
		if total += size; total > maxIndexBytes {
			return nil, NewError(mysql.ErrTooLongKey, total, maxIndexBytes)
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// keyPart checks one column of an index and sizes it in bytes.
func keyPart(col *Column, length int) (IndexColumn, int, error) {
	ft := col.keyType()
	part := IndexColumn{Offset: col.Offset, Length: wholeColumn}
	if ft.Tp == column.TypeJSON {
		return part, 0, NewError(mysql.ErrJSONUsedAsKey, col.Name)
	}
	if column.IsVector(ft) {
		return part, 0, errVectorKey(col.Name)
	}
	if column.IsGeometry(ft) {
		return spatialKeyPart(col, length)
	}
	blob := ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob
	text := blob || ft.Tp == column.TypeVarchar || ft.Tp == column.TypeString || ft.Tp == column.TypeVarString
	switch {
	case length == 0:
		return part, 0, NewError(mysql.ErrKeyPart0, col.Name)
	case length > 0 && (!text || !blob && length > int(ft.Flen)):
		return part, 0, NewError(mysql.ErrWrongSubKey)
	case length < 0 && blob:
		return part, 0, NewError(mysql.ErrBlobKeyWithoutLength, col.Name)
	case !text:
		return part, 8, nil
	}
	if length > 0 && length != int(ft.Flen) {
		part.Length = length
	} else {
		length = int(ft.Flen)
	}
	return part, length * charBytes(ft), nil
}

func charBytes(ft *tipb.FieldType) int {
	switch ft.Charset {
	case "binary", "ascii", "latin1":
		return 1
	case "utf8":
		return 3
	default:
		return 4
	}
}

// finish checks what only shows in the whole table, and sets the key flags of columns.
func (b *tableBuilder) finish() error {
	if err := errors.Join(b.finishTTL(), b.finishAutoRandom()); err != nil {
		return err
	}
	if len(b.Table.Listed()) == 0 {
		return errNothingVisible()
	}
	markKeys(b.Table)
	if err := b.checkExprs(); err != nil {
		return err
	}
	if err := b.recordCollations(); err != nil {
		return err
	}
	if err := b.checkUniqueZones(); err != nil {
		return err
	}
	auto := 0
	for _, c := range b.Table.Columns {
		if c.Type.Flag&column.FlagAutoIncr == 0 {
			continue
		}
		auto++
		if !mysql.IsIntegerType(byte(c.Type.Tp)) && column.KindOf(c.Type) != column.Float64 {
			return NewError(mysql.ErrWrongFieldSpec, c.Name)
		}
		if auto > 1 || !leadsIndex(b.Table, c.Offset) {
			return NewError(mysql.ErrWrongAutoKey)
		}
	}
	if err := b.Table.checkFulltext(); err != nil {
		return err
	}
	if err := b.Table.checkVectorIndexes(); err != nil {
		return err
	}
	if err := b.Table.checkSpatial(); err != nil {
		return err
	}
	return b.Table.checkPartitioning()
}

func leadsIndex(t *Table, offset int) bool {
	return slices.ContainsFunc(t.Indexes, func(ix *Index) bool { return ix.Columns[0].Offset == offset })
}

// shownPrimary is the index that clients see as the primary key: without one the first that is as good, as in MySQL.
func (t *Table) shownPrimary() *Index {
	if ix := t.Index(primaryKeyName); ix != nil {
		return ix
	}
	for _, ix := range t.Indexes {
		if ix.Unique && !slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool {
			return p.Length != wholeColumn || t.Columns[p.Offset].Type.Flag&column.FlagNotNull == 0
		}) {
			return ix
		}
	}
	return nil
}

// markKeys sets the primary, unique and multiple key flags that clients see.
func markKeys(t *Table) {
	for _, c := range t.Columns {
		c.Type.Flag &^= column.FlagPrimaryKey | column.FlagUniqueKey | uint32(mysql.MultipleKeyFlag)
	}
	primary := t.shownPrimary()
	for _, ix := range t.Indexes {
		for i, part := range ix.Columns {
			ft := t.Columns[part.Offset].Type
			switch {
			case ix == primary:
				ft.Flag |= column.FlagPrimaryKey
			case ix.Unique && len(ix.Columns) == 1:
				ft.Flag |= column.FlagUniqueKey
			case i == 0:
				ft.Flag |= uint32(mysql.MultipleKeyFlag)
			}
		}
	}
	for _, ix := range t.Fulltext {
		if ft := t.Columns[ix.Columns[0]].Type; ft.Flag&(column.FlagPrimaryKey|column.FlagUniqueKey) == 0 {
			ft.Flag |= uint32(mysql.MultipleKeyFlag)
		}
	}
}
