package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// callOrAggregate builds a function call, which may be that of an aggregate function even if the parser does not know it.
func (c *clause) callOrAggregate(n ast.ExprNode) (*scalar.Expr, error) {
	modified, _ := n.(*dialect.AggregateCall)
	switch call, ok, err := c.b.aggregateCallOf(n); {
	case err != nil:
		return nil, err
	case modified != nil && modified.Over != nil:
		return c.windowFunc(call.F, modified.Over, func(c *clause) (*logical.WindowFunc, error) { return c.windowAggregate(call) })
	case ok:
		return c.aggregate(call)
	}
	return c.funcCall(n.(*ast.FuncCallExpr))
}

// specialFunctions are the names that funcCall does not leave to package scalar.
var specialFunctions = []string{
	ast.DateAdd, ast.AddDate, ast.DateSub, ast.SubDate, ast.Extract, ast.TimestampDiff, ast.TimestampAdd, ast.DateLiteral,
	ast.TimeLiteral, ast.TimestampLiteral, ast.Trim, ast.CharFunc, ast.AnyValue, ast.Grouping, vecDistance, ast.GetFormat,
}

// NeedsQualifier reports whether a built-in function hides a stored one of this name, which is in lower case.
func NeedsQualifier(name string) bool {
	return scalar.IsBuiltinName(name) || slices.Contains(specialFunctions, name) || strings.HasPrefix(name, schema.BuiltinPrefix)
}

// isTableColumn reports whether node names a column of a table in the FROM clause, and not one of a view or derived table.
func (c *clause) isTableColumn(node ast.ExprNode) (bool, error) {
	ref, ok := astutil.Unparen(node).(*ast.ColumnNameExpr)
	if !ok || c.where == "having clause" { // which reads the select list
		return false, nil
	}
	n, err := c.b.findColumn(c.scope, ref.Name, c.where, account.Select)
	return n != nil && (c.b.inDefinition || n.guard != nil && n.guard.Table.View == nil), err
}

func (c *clause) funcCall(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	name := n.FnName.L
	if n.Schema.L != "" {
		return c.storedCall(n, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", n.Schema.O+"."+n.FnName.O))
	}
	switch name {
	case ast.DateAdd, ast.AddDate:
		return c.dateArith(n, true)
	case ast.DateSub, ast.SubDate:
		return c.dateArith(n, false)
	case ast.Extract:
		return c.extract(n)
	case ast.TimestampDiff, ast.TimestampAdd:
		return c.timestampArith(n)
	case ast.DateLiteral, ast.TimeLiteral, ast.TimestampLiteral:
		return c.temporalLiteral(n)
	case ast.Trim:
		return c.trim(n)
	case ast.CharFunc:
		return c.char(n)
	case ast.AnyValue:
		if c.group != nil && len(n.Args) == 1 {
			first, err := c.aggregate(aggregateCall{AggregateFuncExpr: &ast.AggregateFuncExpr{F: ast.AggFuncFirstRow, Args: n.Args}})
			if err != nil {
				return nil, err
			}
			return c.b.Function(name, []*scalar.Expr{first})
		}
	case ast.Grouping:
		return c.grouping(n.Args)
	case vecDistance:
		return c.vecDistance(n)
	case ast.GetFormat:
		return c.getFormat(n)
	case dateTrunc, schema.BuiltinPrefix + dateTrunc:
		if c.b.callsBuiltin(n, false) {
			return c.dateTrunc(n)
		}
	}
	if !scalar.IsBuiltin(name, len(n.Args)) { // before the arguments are built, which an aggregate does below its aggregation
		if r, err := c.b.ctx.wasmFunc(n); err != nil {
			return nil, err
		} else if r != nil {
			return c.wasmCall(n, r)
		}
	}
	args, err := c.buildArguments(n)
	if err != nil {
		return nil, err
	}
	if name == ast.LastInsertId && len(args) == 0 && c.where == "field list" && c.b.vars != nil && c.b.vars.isAssigned(insertIDVar) {
		return c.b.SessionCall(name, nil)
	}
	if definer := c.b.ctx.definer(); name == ast.CurrentUser && len(args) == 0 && definer != "" {
		return c.b.SystemText(definer), nil
	}
	if e, ok, err := c.b.Session(name, args); ok || err != nil {
		return e, err
	}
	if name == ast.ConvertTz && len(args) == 3 && isSessionZone(n.Args[1]) {
		if utc := c.b.SecondPassInUTC(args[0]); utc != nil {
			args[0], args[1] = utc, c.b.TextConst("+00:00")
			return c.b.Function(name, args)
		}
	}
	if name == ast.FindInSet && len(args) == 2 && args[1].Type.Tp == column.TypeSet && !c.b.Frozen {
		if direct, err := c.isTableColumn(n.Args[1]); err != nil {
			return nil, err
		} else if direct {
			return c.b.MemberNumber(args[0], args[1])
		}
	}
	e, err := c.b.Function(name, args)
	switch {
	case errorCode(err) == mysql.ErrSpDoesNotExist: // no built-in function has the name
		return c.storedCall(n, err)
	case err != nil:
		return nil, err
	case name == ast.WeightString && !args[0].IsNull() && !scalar.HasWeight(args[0].Type):
		c.b.warn(mysql.ErrUnknown, "WEIGHT_STRING of a value that is not a string is NULL")
	case e.Sig == tipb.ScalarFuncSig_Elt && name == ast.Elt && scalar.AnyEffect(e.Args[1:]):
		return c.b.ShortCircuitElt(e)
	case e.Sig == tipb.ScalarFuncSig_ConvertTz && name == ast.ConvertTz && isSessionZone(n.Args[1]):
		c.b.sessionZones = append(c.b.sessionZones, e.Args[1])
	case name == ast.UnixTimestamp:
		if utc := c.b.SecondPassInUTC(args[0]); utc != nil {
			return c.b.sinceEpoch(utc, e.Type)
		}
	}
	return e, nil
}

// jsonValue builds JSON_VALUE with clauses.
func (c *clause) jsonValue(n *dialect.JSONValue) (*scalar.Expr, error) {
	var returning ast.ExprNode = ast.NewValueExpr(nil, "", "")
	if n.Returning != nil {
		returning = n.Returning
	}
	a, err := c.buildAll([]ast.ExprNode{n.Doc, n.Path, returning, n.Defaults[0], n.Defaults[1]})
	if err != nil {
		return nil, err
	}
	onEmpty, onError := c.b.TextConst(n.Actions[0]), c.b.TextConst(n.Actions[1])
	return c.b.Function("json_value", []*scalar.Expr{a[0], a[1], a[2], onEmpty, a[3], onError, a[4]})
}

// char is CHAR(n, ... [USING charset]); the parser puts the character set last, NULL where there is none.
func (c *clause) char(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	args, err := c.buildAll(n.Args)
	if err != nil {
		return nil, err
	}
	if len(args) < 2 {
		return nil, sqlerr.New(mysql.ErrWrongParamcountToNativeFct, n.FnName.L)
	}
	codes, using := args[:len(args)-1], args[len(args)-1]
	for i := range codes {
		if codes[i], err = c.b.As(codes[i], scalar.EvalInt); err != nil {
			return nil, err
		}
	}
	if !using.IsNull() {
		return c.charUsing(codes, strings.ToLower(scalar.ConstText(using)))
	}
	return c.charCodes(codes)
}

func (c *clause) charCodes(codes []*scalar.Expr) (*scalar.Expr, error) {
	return c.b.Call(tipb.ScalarFuncSig_Char, "char", scalar.BinaryType(4*len(codes)), codes...)
}

// charUsing is CHAR(n, ... USING charset). Where characters have more bytes than one, each number is one of its own.
func (c *clause) charUsing(codes []*scalar.Expr, name string) (*scalar.Expr, error) {
	groups := [][]*scalar.Expr{codes}
	if set := charset.Find(name); set != nil && set.MinLen() > 1 {
		groups = slices.Collect(slices.Chunk(codes, 1))
	}
	chars := make([]*scalar.Expr, len(groups))
	for i, group := range groups {
		bytes, err := c.charCodes(group)
		if err == nil {
			chars[i], err = c.b.ConvertUsing(scalar.FromIntroducer, bytes, name)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(chars) == 1 {
		return chars[0], nil
	}
	return c.b.Function("concat", chars)
}

// getFormat is GET_FORMAT(DATE|DATETIME|TIME, name).
func (c *clause) getFormat(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	kind, ok := n.Args[0].(*ast.GetFormatSelectorExpr)
	if !ok || len(n.Args) != 2 {
		return nil, sqlerr.New(mysql.ErrWrongArguments, n.FnName.L)
	}
	words := map[ast.GetFormatSelectorType]string{
		ast.GetFormatSelectorDate: "DATE", ast.GetFormatSelectorDatetime: "DATETIME", ast.GetFormatSelectorTime: "TIME",
	}
	name, err := c.build(n.Args[1])
	if err != nil {
		return nil, err
	}
	return c.b.Function(n.FnName.L, []*scalar.Expr{c.b.TextConst(words[kind.Selector]), name})
}

func (c *clause) trim(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	args := n.Args
	direction := ast.TrimBothDefault
	if len(args) == 3 {
		d, ok := args[2].(*ast.TrimDirectionExpr)
		if !ok {
			return nil, sqlerr.New(mysql.ErrWrongArguments, "trim")
		}
		direction, args = d.Direction, args[:2]
	}
	list, err := c.buildAll(args)
	if err != nil {
		return nil, err
	}
	for i := range list {
		if list[i], err = c.b.As(c.b.MarkerAsText(list[i]), scalar.EvalString); err != nil {
			return nil, err
		}
	}
	if err := c.b.OneCharset(list); err != nil {
		return nil, err
	}
	ft := scalar.StringType(scalar.DisplayLen(list[0].Type), list[0].Type)
	switch len(n.Args) {
	case 1:
		return c.b.Call(tipb.ScalarFuncSig_Trim1Arg, "trim", ft, list...)
	case 2:
		return c.b.Call(tipb.ScalarFuncSig_Trim2Args, "trim", ft, list...)
	}
	return c.b.Call(tipb.ScalarFuncSig_Trim3Args, "trim", ft, list[0], list[1], scalar.IntConst(int64(direction)))
}

func (c *clause) funcCast(n *ast.FuncCastExpr) (*scalar.Expr, error) {
	if n.Tp.IsArray() {
		return nil, sqlerr.NotSupported("Use of CAST( .. AS .. ARRAY) outside of functional index in CREATE(non-SELECT)/ALTER TABLE or in general expressions")
	}
	ft, collation := c.b.Named(scalar.FromParserType(n.Tp, c.b.ConnType)), scalar.TextCollation{Coercion: 2}
	if scalar.IsNumeric(ft) && ft.Tp != column.TypeYear {
		c.b.ctx.place(n.Expr, scalar.ClassType(scalar.EvalOf(ft)))
	}
	e, err := c.build(n.Expr)
	if err != nil {
		return nil, err
	}
	if n.Tp.GetType() == mysql.TypeTiDBVectorFloat32 || column.IsVector(e.Type) {
		return c.vectorCast(e, n.Tp, ft)
	}
	if n.FunctionType == ast.CastBinaryOperator {
		if e, err = c.b.As(e, scalar.EvalString); err != nil {
			return nil, err
		}
		ft = scalar.BinaryType(scalar.ByteLen(e.Type))
	}
	if to := scalar.EvalOf(ft); e.Hex && to <= scalar.EvalDecimal {
		e = scalar.HexNumber(e)
	} else if to <= scalar.EvalDecimal && (to != scalar.EvalInt || e.IsCol()) { // in MySQL, AS SIGNED reads the text of an IF
		e = e.Numeric()
	}
	if e, err = c.b.castOperand(e, ft); err != nil {
		return nil, err
	}
	switch scalar.EvalOf(ft) {
	case scalar.EvalDecimal:
		if ft.Flen < 0 {
			ft.Flen, ft.Decimal = scalar.DefaultPrec, 0
		}
		if ft.Decimal > ft.Flen && ft.Flen > 0 {
			return nil, sqlerr.New(mysql.ErrMBiggerThanD, "")
		}
		if ft.Decimal > column.MaxScale || ft.Flen > column.MaxPrecision {
			return nil, &sqlerr.Error{Code: mysql.ErrTooBigPrecision, Message: "Too-big precision specified for 'CAST'. Maximum is 65."}
		}
	case scalar.EvalTime, scalar.EvalDuration:
		ft.Decimal = max(ft.Decimal, 0)
		if ft.Decimal > scalar.MaxFsp {
			return nil, sqlerr.New(mysql.ErrTooBigPrecision, ft.Decimal, "CAST", scalar.MaxFsp)
		}
	case scalar.EvalJSON:
		ft.Flag |= column.FlagParseToJSON
		if scalar.IsEnumSet(e.Type) { // its names are strings
			ft.Flag &^= column.FlagParseToJSON
		} else if scalar.IsBinaryString(e.Type) && !e.IsNull() && !column.IsGeometry(e.Type) {
			c.b.warn(mysql.ErrUnknown, "CAST(... AS JSON) parses a binary string, whereas MySQL makes an opaque value of it; "+
				"CONVERT(... USING utf8mb4) makes both parse it")
		}
	case scalar.EvalInt:
		if ft.Tp == column.TypeYear {
			return c.castToYear(e, ft)
		}
		if scalar.IsUnsigned(ft) && scalar.EvalOf(e.Type) == scalar.EvalDecimal {
			return c.b.CastDecimalToUnsigned(e)
		}
		ft.Tp = column.TypeLongLong
		ft.Flen = scalar.IntLen
	case scalar.EvalString:
		if n.ExplicitCharSet && !scalar.IsBinaryString(ft) {
			named, err := scalar.CollationOf(scalar.FromConversion, ft.Charset, c.b.TextSettings())
			if err != nil {
				return nil, err
			}
			if !named.Inherits { // otherwise the cast keeps the parser's binary collation
				ft.Collate, collation = named.Type.Collate, named
			}
		}
		if ft.Flen < 0 {
			ft.Flen = int32(scalar.LenAs(e.Type, ft))
		} else if n.FunctionType != ast.CastBinaryOperator {
			ft = scalar.Declared(ft)
		}
		if !scalar.IsBinaryString(ft) {
			if e, err = c.b.FromBytes(e, ft); err != nil {
				return nil, err
			}
		}
	}
	if to := scalar.EvalOf(ft); to == scalar.EvalReal || to == scalar.EvalDecimal { // MySQL casts the plain text to an integer
		ft = scalar.NumberType(e, ft)
	}
	if e.IsNull() {
		return c.b.CastTo(e, ft)
	}
	if e, err = c.b.Cast(e, scalar.Nullable(ft)); err != nil {
		return nil, err
	}
	return collation.Apply(e), nil
}

// castOperand returns the form of a parameter or variable that a cast to ft reads.
func (b *builder) castOperand(e *scalar.Expr, ft *tipb.FieldType) (*scalar.Expr, error) {
	switch scalar.EvalOf(ft) {
	case scalar.EvalString:
		return b.WithDeclaredDigits(e)
	case scalar.EvalDuration:
		return b.MarkerAsClock(e), nil
	}
	return e, nil
}

func (c *clause) castToYear(e *scalar.Expr, ft *tipb.FieldType) (*scalar.Expr, error) {
	if e.IsNull() { // keeps the type, which JSON_VALUE reads from a NULL
		return c.b.CastTo(e, ft)
	}
	return c.b.CastToYear(e)
}
