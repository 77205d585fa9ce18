package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// In MySQL, a computed value has no declaration but its class and its length. These decide the type that a client is told, and
// that of a new table's column. This file applies that rule to the result of a query.

// declareResult completes the fields of a statement's result.
func (b *builder) declareResult(r *rel) {
	for i := range r.fields {
		f, source, buffered := &r.fields[i], fromColumn, true
		if q := r.selected; q != nil {
			it := q.list.items[i]
			source = q.sourceOf(it)
			buffered = q.s.Distinct || q.hasWindows() || q.s.GroupBy != nil && source == fromColumn || it.name != nil && it.name.buffered
		}
		f.FullScale = scalar.Ref(r.cols[i]).HasFullScale()
		switch {
		case f.Origin != nil && f.Origin.View == nil:
		case b.ctx.DeclaresColumns:
			// A union of VARCHAR columns remains one.
			if source != fromColumn || f.Type.Flen >= scalar.ParameterLength {
				f.Type = newColumnType(f.Type, source)
			}
		default:
			f.WireType = wireType(f.Type, source, buffered)
		}
	}
}

// isBuffered reports whether MySQL writes r to a temporary table if it is a derived table.
func (r *rel) isBuffered() bool { return r.stored || r.selected == nil || r.selected.s.From == nil }

// valueSource decides the type of a select item.
type valueSource uint8

const (
	fromColumn          valueSource = iota // also a stored function, or a function of several rows that returns its argument
	fromExpression                         // also a parameter or a user variable
	fromChoiceOfBlob                       // a function such as COALESCE that may return a TEXT or BLOB column
	fromGroupConcat                        // GROUP_CONCAT itself
	fromRoutineVariable                    // also NEW and OLD
	fromIntegerSubquery                    // a scalar subquery that returns an integer, YEAR or BIT
	fromNullVariable                       // a user variable that has held only the literal NULL
	fromUnknownValue                       // a user variable that was never set, or a parameter that is NULL
)

func (q *selectBuilder) sourceOf(it *selectItem) valueSource {
	if it.node == nil {
		return fromColumn
	}
	e, ctx := it.expr, q.b.ctx
	switch n := astutil.Unparen(it.node).(type) {
	case *ast.AggregateFuncExpr:
		if ast.NewCIStr(n.F).L == ast.AggFuncGroupConcat {
			return fromGroupConcat
		}
	case *ast.SubqueryExpr:
		if scalar.EvalOf(e.Type) == scalar.EvalInt && e.Type.Tp != column.TypeNull {
			return fromIntegerSubquery
		}
	case *ast.VariableExpr:
		if !n.IsSystem && n.Value == nil && e.IsNull() {
			if _, ft := ctx.Vars.UserVar(varName(n)); ft == nil {
				return fromUnknownValue
			} else if ft.Tp == column.TypeNull {
				return fromNullVariable
			}
		}
	}
	_, isMarker := e.MarkerNumber()
	switch {
	case e.Type.Tp == column.TypeNull && ctx.isUntyped(it.node):
		return fromUnknownValue
	case isMarker && ctx.Markers == scalar.VariableMarkers:
		return fromRoutineVariable
	case e.IsCol() || e.IsStoredResult():
		return fromColumn
	case choosesBlob(e):
		return fromChoiceOfBlob
	}
	return fromExpression
}

var choosingFuncs = []string{ast.If, ast.Ifnull, ast.Nullif, ast.Coalesce, ast.Case, ast.Greatest, ast.Least}

func choosesBlob(e *scalar.Expr) bool {
	return e.IsCol() && isBlobType(e.Type) || slices.Contains(choosingFuncs, e.Name) && slices.ContainsFunc(e.Args, choosesBlob)
}

func isBlobType(ft *tipb.FieldType) bool {
	return ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob
}

func isPlainString(ft *tipb.FieldType) bool {
	return scalar.EvalOf(ft) == scalar.EvalString && ft.Tp != column.TypeNull && !column.IsVector(ft) && !column.IsGeometry(ft)
}

// blobFor returns the smallest of BLOB, MEDIUMBLOB and LONGBLOB that holds the strings of a type.
func blobFor(ft *tipb.FieldType) byte {
	size := scalar.DisplayLen(ft)
	if set := charset.Find(ft.Charset); set != nil {
		size *= set.MaxLen
	}
	switch {
	case size < 1<<16:
		return column.TypeBlob
	case size < 1<<24:
		return column.TypeMedBlob
	}
	return column.TypeLongBlob
}

// wireType returns logical.Field.WireType. buffered is set if MySQL sends the rows from a temporary table.
func wireType(ft *tipb.FieldType, source valueSource, buffered bool) byte {
	blob := blobFor(ft)
	switch {
	case source == fromUnknownValue:
		return column.TypeVarString
	case source == fromNullVariable:
		blob = column.TypeMedBlob
	case !isPlainString(ft) || source == fromRoutineVariable || source == fromColumn && ft.Tp != column.TypeVarString:
		return 0
	case source == fromChoiceOfBlob:
		return column.TypeBlob
	case source == fromGroupConcat && ft.Flen > maxComputedVarchar:
		blob = column.TypeLongBlob
	case blob == column.TypeBlob:
		return 0
	}
	if buffered {
		return column.TypeBlob
	}
	return blob
}

// newColumnType returns the type of the column that CREATE TABLE ... SELECT makes of a value.
func newColumnType(from *tipb.FieldType, source valueSource) *tipb.FieldType {
	switch source {
	case fromNullVariable:
		from = scalar.BinaryType(column.UnspecifiedLength)
	case fromExpression:
		if from.Tp == column.TypeTiny || from.Tp == column.TypeShort || from.Tp == column.TypeInt24 {
			from = undeclaredNumber(from)
		}
	case fromRoutineVariable, fromIntegerSubquery:
		from = undeclaredNumber(from)
	}
	if !isPlainString(from) || source == fromGroupConcat || source == fromColumn && from.Tp != column.TypeVarString {
		return from
	}
	ft := scalar.WithFlag(scalar.StringType(scalar.DisplayLen(from), from), from.Flag&column.FlagNotNull, 0)
	switch {
	case source == fromChoiceOfBlob:
		ft.Tp, ft.Flen = column.TypeLongBlob, column.UnspecifiedLength
	case ft.Flen > maxComputedVarchar:
		ft.Tp, ft.Flen = int32(blobFor(ft)), column.UnspecifiedLength
	}
	return ft
}

// undeclaredNumber reduces the type of a number to its class, sign and length. Other types are unchanged.
func undeclaredNumber(ft *tipb.FieldType) *tipb.FieldType {
	if scalar.EvalOf(ft) != scalar.EvalInt {
		return scalar.PlainNumberType(ft)
	}
	length, sign := scalar.DisplayLen(ft), ft.Flag&column.FlagUnsigned
	if ft.Tp == column.TypeBit || ft.Tp == column.TypeYear {
		length, sign = int(ft.Flen), column.FlagUnsigned
	}
	return scalar.WithFlag(scalar.ConstIntType(length), sign, 0)
}
