package scalar

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Column is a column while a statement is planned. Its identity is the pointer (ID is for people and for keys of
// maps); positions exist only in the physical plan. An operator that passes a column through passes the pointer, so
// that predicates move between operators without being rewritten.
type Column struct {
	ID   int
	Type *tipb.FieldType
	Name string // "t.a" or "Column#7", as EXPLAIN shows it
	// Exact is a column of the same rows with the digits that MySQL computes on with, where this one has those that are shown: of a
	// quotient or an average. nil: there are no more.
	Exact *Column
	// Coercion is the coercibility of a text's collation where it is weaker than that of a table's column: of a subquery's literal. 0: it is not.
	Coercion uint8
	// Explicit: the collation comes from a COLLATE clause, which is coercibility 0.
	Explicit bool
	// Yields is Expr.Yields of the expression that the column carries.
	Yields bool
	// Variable marks a column that carries a variable of a stored program.
	Variable bool
	// Sources are the expressions that the column carries, if it is text and as coercible as a literal; see lacksCharacters.
	Sources []*Expr
	// InUTC marks a second reading of a table's TIMESTAMP column, as the DATETIME that is stored.
	InUTC bool
	// Instant is the UTC column from which a projection computes this TIMESTAMP, or nil.
	Instant *Column
	// Truncated marks the times of a file, which have lost their digits after the microseconds; see Builder.TruncatedTime.
	Truncated bool
	// fullScale is Expr.fullScale of the expression that the column carries.
	fullScale bool
}

// InheritCoercion gives c the coercibility of e, and the digits with which it is printed.
func (c *Column) InheritCoercion(e *Expr) {
	c.Coercion, c.Yields, c.fullScale, c.Truncated = e.Coercion, e.Yields, e.fullScale, e.IsTruncated()
	c.Explicit = e.Coercion == 0 && EvalOf(e.Type) == EvalString
	if e.Coercion > 2 && EvalOf(e.Type) == EvalString {
		c.Sources = []*Expr{e}
	}
}

// MergeCoercions gives c the coercibility of a string that is made of the values in list.
func (c *Column) MergeCoercions(list ...*Expr) {
	c.Coercion, c.Yields = list[0].Coercion, true
	for _, e := range list {
		c.Coercion, c.Yields = min(c.Coercion, e.Coercion), c.Yields && (e.Yields || e.Coercion > 2)
	}
	c.fullScale, c.Truncated = slices.ContainsFunc(list, (*Expr).HasFullScale), slices.ContainsFunc(list, (*Expr).IsTruncated)
	c.Explicit, c.Sources = c.Coercion == 0 && EvalOf(c.Type) == EvalString, list
}

type exprKind uint8

const (
	KindConst exprKind = iota
	KindColumn
	KindFunc
)

// Expr is a typed scalar expression. Expressions are immutable and shared freely once built.
//
// A column that the operator's input does not have is an outer reference: of a correlated subquery to the row of an
// enclosing query, or to the result of a scalar subquery that is evaluated before the plan opens. Both become constants
// when the plan is opened (see opener.bind).
type Expr struct {
	Kind exprKind
	Type *tipb.FieldType
	val  datum.Datum // of a constant, see Value
	Col  *Column
	Sig  tipb.ScalarFuncSig
	Name string // MySQL's name of the function, for EXPLAIN and errors
	Args []*Expr
	// volatile: every evaluation may differ (RAND, UUID, SLEEP); neither folded nor duplicated nor pushed.
	volatile bool
	// mark is the val of the call in tipb, see Builder.EvaluateOnce.
	mark string
	// body is the expression of an inlined function, see Builder.InlinedCall. Rewrites do not enter it.
	body *tipb.Expr
	// Hex: a literal like 0x41, a string that is a number where one is wanted.
	Hex bool
	// Signed is set with Hex for a literal like b'1', which is signed in arithmetic.
	Signed bool
	// number replaces a string where a number is wanted, and padded a number where a string is. Both may be nil. See Builder.choice.
	number, padded *Expr
	// Exact is the same with the digits that MySQL computes on with, where that is not the call with a longer type (see ExactQuotient).
	Exact *Expr
	// param is what the value of a constant depends on that is not the same in each execution; nil: nothing.
	param *Parameter
	// Coercion is MySQL's coercibility of a string's collation: 0 explicit, 2 column, 4 literal, 5 number, 6 NULL, 7 none.
	Coercion uint8
	// Yields: in a conflict of collations that MySQL refuses, the other operand's collation applies. See AsVariable.
	Yields bool
	// openScale: MySQL declares 30 fraction digits for the number, so a quotient of it shows all computed digits. See WithOpenScale.
	openScale bool
	// fullScale: the number is also printed with them. It implies openScale. See ScaledLike.
	fullScale bool
	// storedResult is the result of IsStoredResult.
	storedResult bool
}

// Ref refers to a column.
func Ref(c *Column) *Expr {
	e := &Expr{Kind: KindColumn, Type: c.Type, Col: c, Coercion: max(c.Coercion, 2), Yields: c.Yields}
	e.openScale, e.fullScale = c.fullScale, c.fullScale
	if c.Explicit {
		e.Coercion = 0
	}
	if c.Exact != nil {
		e.Exact = Ref(c.Exact)
	}
	return e
}

// Const is a constant.
func Const(d datum.Datum, ft *tipb.FieldType) *Expr {
	e := &Expr{Kind: KindConst, Type: ft, val: d, Coercion: 4}
	switch {
	case d.IsNull():
		e.Coercion = 6
	case EvalOf(ft) != EvalString:
		e.Coercion = 5
	}
	return e
}

// IntConst is a constant integer.
func IntConst(v int64) *Expr {
	return Const(datum.NewInt64(v), ConstIntType(intLength(v)))
}

// NullConst is NULL.
func NullConst() *Expr { return Const(datum.Datum{}, nullType()) }

// IsConst, IsNull and IsCol tell constants, NULL and references to columns.
func (e *Expr) IsConst() bool { return e.Kind == KindConst }

// IsNull, see IsConst.
func (e *Expr) IsNull() bool { return e.Kind == KindConst && e.val.IsNull() }

// IsCol, see IsConst.
func (e *Expr) IsCol() bool { return e.Kind == KindColumn }

// walk visits e and what is below it; visit returns false to stay out of a sub-expression.
func (e *Expr) walk(visit func(*Expr) bool) {
	if !visit(e) {
		return
	}
	for _, a := range e.Args {
		a.walk(visit)
	}
}

// Rewrite replaces sub-expressions top down: what f changes is not entered again.
func (e *Expr) Rewrite(f func(*Expr) *Expr) *Expr {
	if r := f(e); r != e {
		return r
	}
	return e.mapArgs(func(a *Expr) *Expr { return a.Rewrite(f) })
}

// mapArgs applies f to the arguments. It returns e itself if f changes none.
func (e *Expr) mapArgs(f func(*Expr) *Expr) *Expr {
	var args []*Expr
	for i, a := range e.Args {
		r := f(a)
		if r != a && args == nil {
			args = append([]*Expr(nil), e.Args...)
		}
		if args != nil {
			args[i] = r
		}
	}
	if args == nil {
		return e
	}
	c := *e
	c.Args, c.Exact, c.number, c.padded = args, nil, nil, nil
	return &c
}

// IsVolatile reports whether every evaluation may differ.
func (e *Expr) IsVolatile() bool {
	v := false
	e.walk(func(x *Expr) bool { v = v || x.volatile; return !v })
	return v
}

// Touches reports whether e has a column of s. A predicate belongs to one side of a join if it does not touch the
// other: columns of neither side are outer references, constants as far as the join is concerned.
func (e *Expr) Touches(s ColumnSet) bool {
	hit := false
	e.walk(func(x *Expr) bool {
		if x.Kind == KindColumn && s[x.Col] {
			hit = true
		}
		return !hit
	})
	return hit
}

// Key is a text that two expressions share exactly if they are the same function of the same columns.
func (e *Expr) Key() string {
	var b strings.Builder
	e.appendKey(&b, false)
	return b.String()
}

// Identity is Key for those to whom it does not matter whether they find out that two parameters have the same value: each of them is
// itself alone.
func (e *Expr) Identity() string {
	var b strings.Builder
	e.appendKey(&b, true)
	return b.String()
}

// ConstKey is a comparable value that only equal constants share. It is never the zero value.
type ConstKey struct {
	isInt bool
	n     int64
	text  string
}

// ConstKey is Identity for a constant whose type does not matter. It builds no text for an integer.
func (e *Expr) ConstKey() ConstKey {
	if e.param == nil && e.val.Kind() == datum.Int64 {
		return ConstKey{isInt: true, n: e.val.Int64()}
	}
	return ConstKey{text: e.Identity()}
}

// keyValueBytesMax is the length above which a key has the hash of a constant. Its quoted text could be four times as long.
const keyValueBytesMax = 1 << 10

func (e *Expr) appendKey(b *strings.Builder, byParameter bool) {
	switch e.Kind {
	case KindColumn:
		b.WriteByte('#')
		b.WriteString(strconv.Itoa(e.Col.ID))
	case KindConst:
		if byParameter && e.param != nil {
			b.WriteByte('?')
			b.WriteString(strconv.Itoa(e.param.index))
			return
		}
		b.WriteByte('\'')
		b.WriteString(strconv.Itoa(int(e.Type.Tp)))
		b.WriteByte(':')
		b.WriteString(strconv.Itoa(int(e.val.Kind())))
		if d := e.Value(); (d.Kind() == datum.Bytes || d.Kind() == datum.JSON) && len(d.Bytes()) > keyValueBytesMax {
			fmt.Fprintf(b, "#%x", sha256.Sum256(d.Bytes()))
			return
		}
		b.WriteString(strconv.Quote(exactValue(e)))
	default:
		if byParameter && e.volatile { // two calls of RAND() are different values
			fmt.Fprintf(b, "%p", e)
		}
		b.WriteString(strconv.Itoa(int(e.Sig)))
		b.WriteByte('/')
		b.WriteString(strconv.Itoa(int(e.Type.Tp)))
		b.WriteByte('.')
		b.WriteString(strconv.Itoa(int(e.Type.Flen)))
		b.WriteByte('.')
		b.WriteString(strconv.Itoa(int(e.Type.Decimal)))
		b.WriteByte('.')
		b.WriteString(strconv.Itoa(int(e.Type.Collate)))
		b.WriteByte('(')
		for _, a := range e.Args {
			a.appendKey(b, byParameter)
			b.WriteByte(',')
		}
		b.WriteByte(')')
	}
}

// exactValue encodes a constant without loss. Its display text is ambiguous: a FLOAT prints six digits, a JSON date prints like a
// JSON string, and two ENUM values can have the same name.
func exactValue(e *Expr) string {
	switch d := e.Value(); {
	case d.Kind() == datum.Float64:
		return strconv.FormatFloat(d.Float64(), 'x', -1, 64)
	case d.Kind() == datum.Uint64 && IsEnumSet(e.Type):
		return strconv.FormatUint(d.Uint64(), 10) + ":" + ConstText(e)
	case !d.IsNull() && EvalOf(e.Type) == EvalJSON:
		return string(d.Bytes())
	}
	return ConstText(e)
}

// SameExpr reports whether two expressions are the same function of the same columns.
func SameExpr(a, b *Expr) bool { return a == b || a.Key() == b.Key() }

// ConstText is a constant as text.
func ConstText(e *Expr) string { return textOf(e.Value(), e.Type) }

func textOf(d datum.Datum, ft *tipb.FieldType) string {
	if d.IsNull() {
		return "NULL"
	}
	return string(d.AppendText(nil, ft))
}

// SplitAnd appends the conjuncts of e.
func SplitAnd(dst []*Expr, e *Expr) []*Expr {
	if e.Kind == KindFunc && e.Sig == tipb.ScalarFuncSig_LogicalAnd {
		return SplitAnd(SplitAnd(dst, e.Args[0]), e.Args[1])
	}
	return append(dst, e)
}

// IsOr reports whether e is a disjunction.
func IsOr(e *Expr) bool { return e.Kind == KindFunc && e.Sig == tipb.ScalarFuncSig_LogicalOr }

// SplitOr appends the disjuncts of e.
func SplitOr(dst []*Expr, e *Expr) []*Expr {
	if IsOr(e) {
		return SplitOr(SplitOr(dst, e.Args[0]), e.Args[1])
	}
	return append(dst, e)
}

// joinBy folds a list with AND or OR, balanced so that long lists stay shallow.
func joinBy(sig tipb.ScalarFuncSig, name string, list []*Expr) *Expr {
	switch len(list) {
	case 0:
		return nil
	case 1:
		return list[0]
	}
	mid := len(list) / 2
	l, r := joinBy(sig, name, list[:mid]), joinBy(sig, name, list[mid:])
	return &Expr{Kind: KindFunc, Type: joinedType, Sig: sig, Name: name, Args: []*Expr{l, r}, Coercion: 5}
}

// joinedType is shared by all results of joinBy.
var joinedType = BoolType()

// JoinAnd and JoinOr fold conditions; nil for none.
func JoinAnd(list []*Expr) *Expr { return joinBy(tipb.ScalarFuncSig_LogicalAnd, "and", list) }

// JoinOr, see JoinAnd.
func JoinOr(list []*Expr) *Expr { return joinBy(tipb.ScalarFuncSig_LogicalOr, "or", list) }

// Pb translates e to tipb over the given input columns. A column that is not among them is a bug of the planner, found
// by errOuter.
func (e *Expr) Pb(offsets map[*Column]int) (*tipb.Expr, error) {
	switch e.Kind {
	case KindColumn:
		off, ok := offsets[e.Col]
		if !ok {
			return nil, &sqlerr.Error{Code: 1105, Message: "planner: column " + e.Col.Name + " is not in its operator's input"}
		}
		return columnRef(off, e.Type), nil
	case KindConst:
		if e.param != nil {
			return nil, &sqlerr.Error{Code: 1105, Message: "planner: a parameter has no value yet"}
		}
		return constPB(e.val, e.Type), nil
	}
	out := &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: e.Sig, FieldType: e.callType(), Children: make([]*tipb.Expr, len(e.Args))}
	if e.mark != "" {
		out.Val = []byte(e.mark)
	}
	for i, a := range e.Args {
		c, err := a.Pb(offsets)
		if err != nil {
			return nil, err
		}
		out.Children[i] = c
	}
	if e.body != nil {
		out.Children = append(out.Children, e.body)
	}
	return out, nil
}

// callType is the type of a call in tipb. Executors cut the result of a cast to the length of its type, so an estimate is left out.
func (e *Expr) callType() *tipb.FieldType {
	if e.Type.Tp != column.TypeVarString || e.Name != "cast" && e.Name != "convert" {
		return e.Type
	}
	ft := *e.Type
	ft.Flen = column.UnspecifiedLength
	return &ft
}

func columnRef(off int, ft *tipb.FieldType) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, int64(off)), FieldType: ft}
}

// OffsetsOf are the places of columns in a list.
func OffsetsOf(cols []*Column) map[*Column]int {
	m := make(map[*Column]int, len(cols))
	for i, c := range cols {
		if _, dup := m[c]; !dup {
			m[c] = i
		}
	}
	return m
}

// constPB writes a constant as tipb does.
func constPB(d datum.Datum, ft *tipb.FieldType) *tipb.Expr {
	e := &tipb.Expr{FieldType: ft}
	switch d.Kind() {
	case datum.Null:
		e.Tp = tipb.ExprType_Null
	case datum.Int64:
		e.Tp, e.Val = tipb.ExprType_Int64, memcmp.AppendInt64(nil, d.Int64())
	case datum.Uint64:
		e.Tp, e.Val = uintPB(d.Uint64(), ft)
	case datum.Float64:
		e.Tp, e.Val = tipb.ExprType_Float64, memcmp.AppendFloat64(nil, d.Float64())
	case datum.Decimal:
		p, s := decimalSize(d.Decimal())
		e.Tp, e.Val = tipb.ExprType_MysqlDecimal, value.AppendDecimalBinary(nil, d.Decimal(), p, s)
	case datum.Time:
		e.Tp, e.Val, e.FieldType = tipb.ExprType_MysqlTime, memcmp.AppendUint64(nil, uint64(d.Time())), wallClockType(ft)
	case datum.Duration:
		e.Tp, e.Val = tipb.ExprType_MysqlDuration, memcmp.AppendInt64(nil, int64(d.Duration()))
	case datum.JSON:
		e.Tp, e.Val = tipb.ExprType_MysqlJson, d.Bytes()
	default:
		e.Tp, e.Val = tipb.ExprType_String, d.Bytes()
	}
	return e
}

func uintPB(v uint64, ft *tipb.FieldType) (tipb.ExprType, []byte) {
	switch ft.Tp {
	case column.TypeEnum:
		return tipb.ExprType_MysqlEnum, memcmp.AppendUint64(nil, v)
	case column.TypeSet:
		return tipb.ExprType_MysqlSet, memcmp.AppendUint64(nil, v)
	}
	return tipb.ExprType_Uint64, memcmp.AppendUint64(nil, v)
}

// decimalSize is the least precision and scale that hold d as it is.
func decimalSize(d value.Decimal) (precision, scale int) {
	digits := len(strings.TrimLeft(strings.ReplaceAll(strings.TrimPrefix(d.String(), "-"), ".", ""), "0"))
	scale = int(d.Scale)
	return min(max(digits, scale, 1), column.MaxPrecision), scale
}

// IsFiniteFloat reports whether f is a number.
func IsFiniteFloat(f float64) bool { return !math.IsInf(f, 0) && !math.IsNaN(f) }

// AnyVolatile reports whether one of the expressions is volatile.
func AnyVolatile(list []*Expr) bool {
	return slices.ContainsFunc(list, (*Expr).IsVolatile)
}

// CountConst is the value of a constant that counts rows.
func CountConst(e *Expr) (n uint64, ok bool) {
	switch {
	case !e.IsConst():
		return 0, false
	case e.val.Kind() == datum.Uint64 && EvalOf(e.Type) == EvalInt:
		return e.Value().Uint64(), true
	case e.val.Kind() == datum.Int64 && e.Value().Int64() >= 0:
		return uint64(e.val.Int64()), true
	}
	return 0, false
}
