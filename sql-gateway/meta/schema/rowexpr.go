package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// TypeExpr infers the type of an expression in the definition of table t. The catalog receives it as a callback, because neither it
// nor this package knows the SQL functions.
type TypeExpr func(t *Table, text, collation string) (*tipb.FieldType, error)

// exprErrors holds MySQL's error codes and messages for one exprContext. The parser defines only some of them.
type exprErrors struct {
	function, named, variable uint16
	format                    string // message format for a disallowed function; takes the object's name
	clause                    string // clause name in error 1054 (unknown column)
}

var contextErrors = [...]exprErrors{
	inGenerated: {
		mysql.ErrGeneratedColumnFunctionIsNotAllowed, 3763, 3772,
		"Expression of generated column '%s' contains a disallowed function", "generated column function",
	},
	inDefault: {
		3769, 3770, 3772,
		"Default value expression of column '%s' contains a disallowed function", "default value expression",
	},
	inCheck: {
		3815, 3814, 3816,
		"An expression of a check constraint '%s' contains disallowed function", "",
	},
	inIndex: {
		mysql.ErrFunctionalIndexFunctionIsNotAllowed, mysql.ErrFunctionalIndexFunctionIsNotAllowed, 3772,
		"Expression of functional index '%s' contains a disallowed function", "functional index",
	},
}

// MySQL's error codes, name parts and limits for expressions in table definitions.
const (
	codeDependentByDefault  = 3766
	codeDefaultNonPrior     = 3767
	codeDefaultAutoInc      = 3768
	codeCheckNotBoolean     = 3812
	codeCheckOtherColumn    = 3813
	codeCheckAutoInc        = 3818
	codeCheckUnknownColumn  = 3820
	codeCheckNotFound       = 3821
	codeCheckDuplicate      = 3822
	codeForeignKeyVirtual   = 3733
	codeConstraintNotFound  = 3940
	codeDependentByCheck    = 3959
	codeDefaultOfGenerated  = mysql.ErrWrongUsage
	hiddenPrefix            = "!hidden!"
	functionalIndexName     = "functional_index"
	checkNameInfix          = "_chk_"
	maxDefinitionExprLength = 65535
)

// definitionText rejects an expression with constructs that are not allowed in its context, and otherwise returns its text for the
// table definition. name is the column, constraint or index, for error messages.
func definitionText(node ast.ExprNode, where exprContext, name string) (string, error) {
	e := contextErrors[where]
	switch bad := usesOf(node, where).disallowed; {
	case bad == useVariable && where == inCheck:
		return "", sqlerr.Errorf(e.variable, "An expression of a check constraint '%s' cannot refer to a user or system variable.", name)
	case bad == useVariable:
		return "", sqlerr.Errorf(e.variable, "Default value expression of column '%s' cannot refer user or system variables.", name)
	case bad == useArray:
		return "", errArrayCast()
	case bad == useSubquery || bad != "" && where == inIndex:
		return "", sqlerr.Errorf(e.function, e.format+".", name)
	case bad != "":
		return "", sqlerr.Errorf(e.named, e.format+": %s.", name, bad)
	}
	text, err := ExprText(node)
	if err == nil && len(text) > maxDefinitionExprLength {
		err = NotSupported("an expression of more than %d bytes in a table's definition", maxDefinitionExprLength)
	}
	return text, err
}

// setGenerated applies a GENERATED ALWAYS AS option to col.
func setGenerated(col *Column, o *ast.ColumnOption) error {
	text, err := definitionText(o.Expr, inGenerated, col.Name)
	col.Generated = &Generated{Expr: text, Stored: o.Stored, InRow: o.Stored || !castsAsStored(col.Type)}
	return err
}

// castsAsStored reports whether CAST yields the value that a column of this type would store. CAST does not pad BINARY, map ENUM
// elements to ordinals, expand a two-digit YEAR or check a geometry. Virtual columns of such types are therefore stored in the row.
func castsAsStored(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeString, column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeYear, column.TypeFloat, column.TypeTimestamp,
		column.TypeGeometry:
		return false
	}
	return true
}

// setDefaultExpr applies DEFAULT (expr) to col.
func setDefaultExpr(col *Column, node ast.ExprNode) (err error) {
	col.DefaultGenerated, err = definitionText(node, inDefault, col.Name)
	return err
}

// checkGenerated rejects options that a generated column cannot have.
func checkGenerated(col *Column) error {
	switch {
	case col.Generated == nil:
		return nil
	case col.HasDefault || col.OnUpdateNow:
		return NewError(codeDefaultOfGenerated, "DEFAULT", "generated column")
	case col.Type.Flag&column.FlagAutoIncr != 0:
		return NewError(codeDefaultOfGenerated, "AUTO_INCREMENT", "generated column")
	}
	return nil
}

// columnChecks converts column-level CHECK options into table constraints.
func columnChecks(defs []*ast.ColumnDef) (out []*ast.Constraint) {
	for _, def := range defs {
		for _, o := range def.Options {
			if o.Tp == ast.ColumnOptionCheck {
				out = append(out, &ast.Constraint{Tp: ast.ConstraintCheck, Name: o.ConstraintName, Expr: o.Expr, Enforced: o.Enforced,
					InColumn: true, InColumnName: def.Name.Name.L})
			}
		}
	}
	return out
}

// addCheck adds a CHECK constraint.
func (b *tableBuilder) addCheck(c *ast.Constraint) error {
	name := c.Name
	if name == "" {
		name = b.freeCheckName()
	}
	if err := checkNameLength(name); err != nil {
		return err
	}
	if b.Table.checkIndex(name) >= 0 {
		return errDuplicateCheck(name)
	}
	text, err := definitionText(c.Expr, inCheck, name)
	if err != nil {
		return err
	}
	if c.InColumn &&
		slices.ContainsFunc(usesOf(c.Expr, inCheck).columns, func(n *ast.ColumnName) bool { return n.Name.L != c.InColumnName }) {
		return sqlerr.Errorf(codeCheckOtherColumn, "Column check constraint '%s' references other column.", name)
	}
	if !isCondition(c.Expr) {
		return sqlerr.Errorf(codeCheckNotBoolean, "An expression of non-boolean type specified to a check constraint '%s'.", name)
	}
	b.Table.Checks = append(b.Table.Checks, &Check{Name: name, Expr: text, Idle: !c.Enforced, InColumn: c.InColumn})
	return nil
}

// freeCheckName generates the name <table>_chk_<n> for an unnamed constraint. As in MySQL, CREATE TABLE counts from 1, and ALTER
// TABLE from the highest number that remains.
func (b *tableBuilder) freeCheckName() string {
	prefix, n := b.Table.Name+checkNameInfix, 1
	for _, c := range b.Table.Checks {
		digits, generated := strings.CutPrefix(c.Name, prefix)
		if number, err := strconv.Atoi(digits); b.old != nil && generated && err == nil {
			n = max(n, number+1)
		}
	}
	for b.Table.checkIndex(prefix+strconv.Itoa(n)) >= 0 {
		n++
	}
	return prefix + strconv.Itoa(n)
}

// isCondition reports whether an expression is boolean, as CHECK requires. It accepts all function calls, because this package does
// not know their result types.
func isCondition(node ast.ExprNode) bool {
	switch n := astutil.Unparen(node).(type) {
	case *ast.BinaryOperationExpr:
		return !arithmetic[n.Op.String()]
	case *ast.UnaryOperationExpr:
		return n.Op.String() == "not" || n.Op.String() == "!"
	case *driver.ValueExpr:
		return n.Type.GetFlag()&mysql.IsBooleanFlag != 0
	case *ast.ColumnNameExpr, *ast.FuncCastExpr, *ast.CaseExpr:
		return false
	}
	return true
}

var arithmetic = setOf("plus", "minus", "mul", "div", "mod", "intdiv", "bitand", "bitor", "bitxor", "leftshift", "rightshift")

// keyColumn returns the column of a key part. For an expression, it adds a hidden column.
func (b *tableBuilder) keyColumn(k *ast.IndexPartSpecification, index string, part int) (*Column, error) {
	if k.Expr != nil {
		k.Length = wholeColumn
		return b.exprKey(k.Expr, index, part)
	}
	col := b.Table.Column(k.Column.Name.L)
	if col == nil || col.Hidden {
		return nil, NewError(mysql.ErrKeyColumnDoesNotExits, k.Column.Name.O)
	}
	if index == primaryKeyName && col.Generated != nil && !col.Generated.Stored {
		return nil, errVirtualPrimaryKey()
	}
	return col, nil
}

func errVirtualPrimaryKey() error {
	return NewError(mysql.ErrUnsupportedOnGeneratedColumn, "Defining a virtual generated column as primary key")
}

// exprKey adds and returns the hidden generated column for a key part of an expression index.
func (b *tableBuilder) exprKey(node ast.ExprNode, index string, part int) (*Column, error) {
	if b.typeOf == nil {
		return nil, NotSupported("expression indexes")
	}
	if index == primaryKeyName {
		return nil, NewError(mysql.ErrFunctionalIndexPrimaryKey)
	}
	node = astutil.Unparen(node)
	if _, ok := node.(*ast.ColumnNameExpr); ok {
		return nil, NewError(mysql.ErrFunctionalIndexOnField)
	}
	text, err := definitionText(node, inIndex, index)
	if err != nil {
		return nil, err
	}
	col := &Column{Name: fmt.Sprint(hiddenPrefix, index, "!", part), Hidden: true, Generated: &Generated{Expr: text}}
	if err := b.checkColumns(usesOf(node, inIndex), inIndex, col, index); err != nil {
		return nil, err
	}
	if col.Type, err = b.typeOf(b.Table, text, b.session.Collation); err != nil {
		return nil, err
	}
	col.Type = new(*col.Type)
	col.Type.Collate = b.ownCollation(col.Type.Collate)
	if cast := arrayCast(node); cast != nil {
		col.Elements, err = elementType(cast)
	} else {
		err = toColumnType(col)
	}
	if err != nil {
		return nil, err
	}
	b.Table.MaxColumnID++
	col.ID, col.Offset = b.Table.MaxColumnID, len(b.Table.Columns)
	b.Table.Columns = append(b.Table.Columns, col)
	return col, nil
}

// toColumnType converts col.Type from an expression's result type into a column type. It rejects types that cannot be indexed.
func toColumnType(col *Column) error {
	ft := *col.Type
	ft.Flag &= column.FlagUnsigned | column.FlagBinary
	switch ft.Tp {
	case column.TypeJSON, column.TypeGeometry:
		return NewError(mysql.ErrFunctionalIndexOnJsonOrGeometryFunction)
	case column.TypeVarString, column.TypeString:
		ft.Tp = column.TypeVarchar
	}
	if ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob ||
		ft.Tp == column.TypeVarchar && (ft.Flen < 0 || ft.Flen > maxVarcharBytes/4) {
		return NewError(mysql.ErrFunctionalIndexOnLob)
	}
	col.Type = &ft
	return nil
}

// dropHidden removes the hidden columns that no index uses any longer.
func (b *tableBuilder) dropHidden() {
	for i := len(b.Table.Columns) - 1; i >= 0 && b.Table.Columns[i].Hidden; i-- {
		if b.Table.IsKeyPart(i) {
			continue
		}
		b.Table.Columns = slices.Delete(b.Table.Columns, i, i+1)
		for at, c := range b.Table.Columns[i:] {
			c.Offset = i + at
		}
		for _, ix := range b.Table.Keys() {
			for k := range ix.Columns {
				if ix.Columns[k].Offset > i {
					ix.Columns[k].Offset--
				}
			}
		}
	}
}

// checkForeignKeys rejects foreign keys on VIRTUAL columns, and referential actions that would modify a generated column.
func (b *tableBuilder) checkForeignKeys() error {
	for _, f := range b.Table.ForeignKeys {
		for _, col := range b.Table.Columns {
			switch {
			case col.Generated == nil || !slices.Contains(f.Columns, col.ID):
			case !col.Generated.Stored:
				return sqlerr.Errorf(codeForeignKeyVirtual,
					"Foreign key '%s' uses virtual column '%s' which is not supported.", f.Name, col.Name)
			case f.OnDelete == SetNull:
				return NewError(mysql.ErrWrongFKOptionForGeneratedColumn, "ON DELETE SET NULL")
			case f.OnUpdate == SetNull || f.OnUpdate == Cascade:
				return NewError(mysql.ErrWrongFKOptionForGeneratedColumn, "ON UPDATE "+string(f.OnUpdate))
			}
		}
	}
	return nil
}

// checkExprs validates all expressions in the draft. Each referenced column must exist, and must be computed before the column that
// references it.
func (b *tableBuilder) checkExprs() error {
	if err := b.checkForeignKeys(); err != nil {
		return err
	}
	for _, check := range b.Table.Checks {
		if _, err := b.checkExpr(check.Expr, inCheck, nil, check.Name); err != nil {
			return err
		}
	}
	for _, col := range b.Table.Columns {
		text, where, name := col.expression()
		if text == "" {
			continue
		}
		ft, err := b.checkExpr(text, where, col, name)
		if err != nil {
			return err
		}
		if ft != nil && col.IsVirtual() && isTime(col.Type) && !isTime(ft) {
			kept := *col.Generated
			kept.InRow = true // CAST returns NULL for an invalid date, whereas the column may store a zero date
			col.Generated = &kept
		}
	}
	return nil
}

// expression returns the expression that generates the column or its default, or "". name is the column or index, for errors.
func (c *Column) expression() (text string, where exprContext, name string) {
	switch {
	case c.Hidden:
		return c.Generated.Expr, inIndex, strings.SplitN(strings.TrimPrefix(c.Name, hiddenPrefix), "!", 2)[0]
	case c.Generated != nil:
		return c.Generated.Expr, inGenerated, c.Name
	default:
		return c.DefaultGenerated, inDefault, c.Name
	}
}

func (b *tableBuilder) checkExpr(text string, where exprContext, col *Column, name string) (*tipb.FieldType, error) {
	node, err := ParseExpr(text)
	if err != nil {
		return nil, err
	}
	if err := b.checkColumns(usesOf(node, where), where, col, name); err != nil || b.typeOf == nil {
		return nil, err
	}
	return b.typeOf(b.Table, text, b.session.Collation)
}

func isTime(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeDate, column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		return true
	}
	return false
}

// checkColumns validates the column references of an expression. col is the column that the expression computes, or nil for a
// constraint.
func (b *tableBuilder) checkColumns(u *exprUse, where exprContext, col *Column, name string) error {
	for _, ref := range u.columns {
		to := b.Table.Column(ref.Name.L)
		switch {
		case to == nil || to.Hidden:
			return b.errMissingColumn(ref.Name.O, where, name)
		case to.Type.Flag&column.FlagAutoIncr != 0:
			return errAutoIncReference(where, name)
		case where == inCheck || where == inIndex || to.Generated == nil && to.DefaultGenerated == "" || to.Offset < col.Offset:
			continue
		case where == inGenerated:
			if to.Generated == nil {
				continue
			}
			return NewError(mysql.ErrGeneratedColumnNonPrior)
		default:
			return sqlerr.Errorf(codeDefaultNonPrior, "Default value expression of column '%s' cannot refer to a column "+
				"defined after it if that column is a generated column or has an expression as default value.", name)
		}
	}
	return nil
}

func errAutoIncReference(where exprContext, name string) error {
	switch where {
	case inGenerated:
		return NewError(mysql.ErrGeneratedColumnRefAutoInc, name)
	case inDefault:
		return sqlerr.Errorf(codeDefaultAutoInc,
			"Default value expression of column '%s' cannot refer to an auto-increment column.", name)
	case inCheck:
		return sqlerr.Errorf(codeCheckAutoInc, "Check constraint '%s' cannot refer to an auto-increment column.", name)
	default:
		return NewError(mysql.ErrFunctionalIndexRefAutoIncrement, name)
	}
}

// errMissingColumn returns the error for a reference to a column that never existed, or that the ALTER TABLE drops or renames.
func (b *tableBuilder) errMissingColumn(column string, where exprContext, name string) error {
	if b.old == nil || b.old.Column(column) == nil {
		switch {
		case where != inCheck:
			return NewError(mysql.ErrBadField, column, contextErrors[where].clause)
		case b.old != nil:
			return NewError(mysql.ErrBadField, column, fmt.Sprintf("check constraint %s expression", name))
		}
		return sqlerr.Errorf(codeCheckUnknownColumn, "Check constraint '%s' refers to non-existing column '%s'.", name, column)
	}
	switch where {
	case inGenerated:
		return NewError(mysql.ErrDependentByGeneratedColumn, column)
	case inDefault:
		return sqlerr.Errorf(codeDependentByDefault,
			"Column '%s' of table '%s' has a default value expression dependency and cannot be dropped or renamed.",
			column, b.Table.Name)
	case inCheck:
		return sqlerr.Errorf(codeDependentByCheck,
			"Check constraint '%s' uses column '%s', hence column cannot be dropped or renamed.", name, column)
	default:
		return NewError(mysql.ErrDependentByFunctionalIndex, column)
	}
}

// dropChecksOf removes the CHECK constraints that reference only the dropped column.
func (b *tableBuilder) dropChecksOf(name string) error {
	var err error
	b.Table.Checks = slices.DeleteFunc(b.Table.Checks, func(c *Check) bool {
		node, parseErr := ParseExpr(c.Expr)
		if parseErr != nil {
			err = parseErr
			return false
		}
		columns := usesOf(node, inCheck).columns
		return len(columns) > 0 &&
			!slices.ContainsFunc(columns, func(n *ast.ColumnName) bool { return !strings.EqualFold(n.Name.O, name) })
	})
	return err
}

// checkIndex returns the index in Checks of the named constraint, or -1.
func (t *Table) checkIndex(name string) int {
	return slices.IndexFunc(t.Checks, func(c *Check) bool { return strings.EqualFold(c.Name, name) })
}

// dropConstraint implements ALTER TABLE ... DROP CONSTRAINT and DROP CHECK, which the parser does not distinguish.
func (a *Alteration) dropConstraint(name string) error {
	if i := a.Table.checkIndex(name); i >= 0 {
		a.Table.Checks = slices.Delete(a.Table.Checks, i, i+1)
		return nil
	}
	if a.Table.ForeignKey(name) != nil {
		return a.dropForeignKey(name)
	}
	if a.Table.Key(name) != nil {
		return a.dropIndex(name, false)
	}
	return sqlerr.Errorf(codeConstraintNotFound, "Constraint '%s' does not exist.", name)
}

// enforceCheck implements ALTER TABLE ... ALTER CHECK name [NOT] ENFORCED.
func (a *Alteration) enforceCheck(name string, enforced bool) error {
	i := a.Table.checkIndex(name)
	if i < 0 {
		return sqlerr.Errorf(codeCheckNotFound, "Check constraint '%s' is not found in the table.", name)
	}
	if a.Table.Checks[i].Idle == enforced {
		check := *a.Table.Checks[i]
		check.Idle = !enforced
		a.Table.Checks[i] = &check
	}
	return nil
}

// NewChecks reports whether the ALTER TABLE adds or starts to enforce CHECK constraints, so that existing rows must be validated.
func (a *Alteration) NewChecks() bool {
	return slices.ContainsFunc(a.Table.Checks, func(c *Check) bool { return !c.Idle && !slices.Contains(a.old.Checks, c) })
}

// sameGeneration reports whether the column was of old and the column c of altered are generated and stored in the same way, so
// that existing rows and index entries remain valid. The columns that they read may have been renamed.
func sameGeneration(old *Table, was *Column, altered *Table, c *Column) bool {
	o, g := was.Generated, c.Generated
	if o == nil || g == nil {
		return o == g
	}
	return o.InRow == g.InRow && SameExpr(old, o.Expr, altered, g.Expr)
}

// renameChecks updates the generated CHECK constraint names after the table was renamed from old.
func (t *Table) renameChecks(old string) {
	for i, c := range t.Checks {
		if number, ok := strings.CutPrefix(c.Name, old+checkNameInfix); ok {
			check := *c
			check.Name = t.Name + checkNameInfix + number
			t.Checks[i] = &check
		}
	}
}

// numberChecks renames the CHECK constraints of a copied table to <table>_chk_<n>, numbered in the order of their old names.
func (t *Table) numberChecks() {
	slices.SortFunc(t.Checks, func(a, b *Check) int { return strings.Compare(a.Name, b.Name) })
	for i, c := range t.Checks {
		check := *c
		check.Name = fmt.Sprint(t.Name, checkNameInfix, i+1)
		t.Checks[i] = &check
	}
}
