package scalar

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// CmpOp is a comparison; the tens of tipb's signatures follow this order.
type CmpOp int8

const (
	CmpLT CmpOp = iota
	CmpLE
	CmpGT
	CmpGE
	CmpEQ
	CmpNE
	CmpNullEQ
)

var (
	cmpNames   = [...]string{"lt", "le", "gt", "ge", "eq", "ne", "nulleq"}
	CmpSwapped = [...]CmpOp{CmpGT, CmpGE, CmpLT, CmpLE, CmpEQ, CmpNE, CmpNullEQ}
	cmpNegated = [...]CmpOp{CmpGE, CmpGT, CmpLE, CmpLT, CmpNE, CmpEQ, -1}
)

// OpcodeCmp has the comparisons by the parser's operators.
var OpcodeCmp = map[opcode.Op]CmpOp{
	opcode.LT: CmpLT, opcode.LE: CmpLE, opcode.GT: CmpGT, opcode.GE: CmpGE, opcode.EQ: CmpEQ, opcode.NE: CmpNE, opcode.NullEQ: CmpNullEQ,
}

// cmpOffset is the place of an evaluation class among a comparison's signatures.
var cmpOffset = [...]tipb.ScalarFuncSig{EvalInt: 0, EvalReal: 1, EvalDecimal: 2, EvalString: 3, EvalTime: 4, EvalDuration: 5, EvalJSON: 6}

// CmpSig is the signature of a comparison within a class.
func CmpSig(op CmpOp, et EvalType) tipb.ScalarFuncSig {
	return tipb.ScalarFuncSig_LTInt + tipb.ScalarFuncSig(op)*10 + cmpOffset[et]
}

type cmpInfo struct {
	Op      CmpOp
	Eval    EvalType
	negated CmpOp
}

// CmpOpOf takes a comparison's signature apart.
func CmpOpOf(sig tipb.ScalarFuncSig) (cmpInfo, bool) {
	if sig < tipb.ScalarFuncSig_LTInt || sig > tipb.ScalarFuncSig_NullEQJson {
		return cmpInfo{}, false
	}
	n := sig - tipb.ScalarFuncSig_LTInt
	if n%10 > 6 {
		return cmpInfo{}, false
	}
	op := CmpOp(n / 10)
	return cmpInfo{op, EvalType(n % 10), cmpNegated[op]}, true
}

// compareClass is the class in which two values are compared.
func compareClass(l, r *Expr) EvalType {
	a, b := EvalOf(l.Type), EvalOf(r.Type)
	switch {
	case l.Type.Tp == column.TypeNull:
		return b
	case r.Type.Tp == column.TypeNull:
		return a
	case isVector(l) || isVector(r):
		return EvalString
	case a == EvalJSON || b == EvalJSON:
		return EvalJSON
	case a == EvalString && b == EvalString:
		return EvalString
	case a == EvalTime || b == EvalTime:
		return temporalClass(l, r)
	case a == EvalDuration && (b == EvalDuration || b == EvalString), b == EvalDuration && a == EvalString:
		return EvalDuration
	case a == EvalInt && b == EvalInt:
		return EvalInt
	case a <= EvalDecimal && a != EvalReal && b <= EvalDecimal && b != EvalReal:
		return EvalDecimal
	case a == EvalDecimal && exactText(r), b == EvalDecimal && exactText(l), needsAllDigits(l, r), needsAllDigits(r, l):
		return EvalDecimal
	case a == EvalInt && wholeText(r), b == EvalInt && wholeText(l):
		return EvalInt
	}
	return EvalReal
}

func temporalClass(l, r *Expr) EvalType {
	a, b := EvalOf(l.Type), EvalOf(r.Type)
	if a == EvalTime && (b == EvalTime || b == EvalString || b == EvalDuration || isTimeNumber(r)) ||
		b == EvalTime && (a == EvalString || a == EvalDuration || isTimeNumber(l)) {
		return EvalTime
	}
	return EvalReal
}

// isTimeNumber reports whether e is a number that spells a date and time: 20240131 or 20240131235959.5.
// A YEAR stands for its first day.
func isTimeNumber(e *Expr) bool {
	if !e.IsConst() || e.Type.Tp == column.TypeYear {
		return e.Type.Tp == column.TypeYear
	}
	return e.Is(func(d datum.Datum) bool {
		var err error
		switch d.Kind() {
		case datum.Int64:
			_, err = value.TimeFromNumber(d.Int64(), value.TimeMode{})
		case datum.Decimal:
			_, err = value.TimeFromDecimal(d.Decimal(), MaxFsp, value.TimeMode{})
		default:
			return d.IsNull()
		}
		return err == nil
	})
}

// exactText reports whether e is a constant string that is a decimal number as a whole, without exponent.
func exactText(e *Expr) bool {
	return e.IsConst() && e.ValueKind() == datum.Bytes && e.Is(func(d datum.Datum) bool { return spellsDecimal(d.Bytes()) })
}

func spellsDecimal(text []byte) bool {
	if bytes.ContainsAny(text, "eE") {
		return false
	}
	_, whole, err := value.ParseDecimal(text)
	return err == nil && whole && len(text) > 0
}

// wholeText reports whether e is a constant string that is a small integer.
func wholeText(e *Expr) bool {
	return exactText(e) && e.Is(func(text datum.Datum) bool {
		d, _, _ := value.ParseDecimal(text.Bytes())
		return d.Scale == 0 && len(text.Bytes()) <= 18
	})
}

// doubleDigits is the number of decimal digits that a DOUBLE always holds.
const doubleDigits = 15

// exactNumberBeside converts a constant that is compared with an integer column to an exact number, so that the column is not
// converted and its indexes remain usable. JavaScript drivers bind all numbers as DOUBLEs.
func (b *Builder) exactNumberBeside(col, e *Expr) *Expr {
	if !col.IsCol() || EvalOf(col.Type) != EvalInt || !e.IsConst() || e.ValueKind() != datum.Float64 {
		return b.longNumberBeside(col, e)
	}
	if !e.Is(func(d datum.Datum) bool {
		return d.Float64() == math.Trunc(d.Float64()) && math.Abs(d.Float64()) < 1<<53
	}) {
		return e
	}
	return b.computed(e, func(_ *Builder, e *Expr) *Expr { return IntConst(int64(e.val.Float64())) })
}

// longNumberBeside converts text to an exact number if col is an integer column, and text is a constant string that spells a number
// which a DOUBLE may not hold. Like MySQL, this keeps id = '1234567890123456701' from matching the neighbouring values.
func (b *Builder) longNumberBeside(col, text *Expr) *Expr {
	if !col.IsCol() || EvalOf(col.Type) != EvalInt || text.Hex || !exactText(text) || wholeText(text) ||
		!text.Is(func(d datum.Datum) bool { return len(d.Bytes()) > doubleDigits }) {
		return text
	}
	number := b.computed(text, func(_ *Builder, text *Expr) *Expr {
		d, _, err := value.ParseDecimal(text.val.Bytes())
		if err != nil {
			return nil
		}
		if n, ok := d.Int64(); ok && value.DecimalFromInt64(n).Cmp(d) == 0 {
			return IntConst(n)
		}
		if n, ok := d.Uint64(); ok && value.DecimalFromUint64(n).Cmp(d) == 0 {
			return Const(datum.NewUint64(n), WithFlag(IntType(), column.FlagNotNull|column.FlagUnsigned, 0))
		}
		return DecimalConst(d)
	})
	return cmp.Or(number, text)
}

// Compare makes a comparison. Constants are brought to the type of what they are compared with here, so that no row pays
// for it and ranges can be cut from them.
func (b *Builder) Compare(op CmpOp, l, r *Expr) (*Expr, error) {
	l, r = nullOf(l), nullOf(r)
	if l.IsConst() && !r.IsConst() {
		l, r, op = r, l, CmpSwapped[op]
	}
	if r.Hex && IsNumeric(l.Type) {
		r = HexNumber(r)
	}
	if names := namesOfNumbers(op, l, r); names != nil {
		return b.InList(l, names)
	}
	if b.takesShortYears(l) {
		r = yearConst(r)
	}
	if r.IsConst() && isTimeText(r.Type) && EvalOf(l.Type) == EvalInt { // an index on l remains usable
		var err error
		if r, err = b.As(r, EvalDecimal); err != nil {
			return nil, err
		}
	}
	r = b.exactNumberBeside(l, r)
	et := compareClass(l, r)
	if et == EvalDecimal && EvalOf(l.Type) == EvalInt && r.IsConst() && !l.IsConst() {
		if e, ok := b.compareIntWithDecimal(op, l, r); ok {
			return e, nil
		}
	}
	return b.compareAs(op, l, r, et)
}

// BesideColumn converts the other operand of a comparison operator. A literal date beside a TIME column is its time
// of day. Beside any other date, such as NOW(), the TIME is one of the current day. See also TimeBesideText.
func (b *Builder) BesideColumn(col, e *Expr) (*Expr, error) {
	if col.IsCol() && EvalOf(col.Type) == EvalDuration && e.IsConst() && EvalOf(e.Type) == EvalTime && !e.hasVariable() && !b.Frozen {
		return b.As(e, EvalDuration)
	}
	return b.TimeBesideText(e, col)
}

// TimeBesideText converts a TIME that is compared only with texts to text. A column beside a constant that spells a
// time remains a TIME.
func (b *Builder) TimeBesideText(e *Expr, others ...*Expr) (*Expr, error) {
	keepsTime := func(o *Expr) bool {
		return EvalOf(o.Type) != EvalString || o.Type.Tp == column.TypeNull || e.IsCol() && o.IsConst() && o.Is(spellsDuration)
	}
	if EvalOf(e.Type) != EvalDuration || b.Frozen || slices.ContainsFunc(others, keepsTime) {
		return e, nil
	}
	return b.AsText(e)
}

func spellsDuration(d datum.Datum) bool {
	_, err := value.ParseDuration(d.Bytes(), MaxFsp)
	return err == nil || d.IsNull()
}

// Between makes e BETWEEN lo AND hi. All three are compared alike: texts as numbers where one of them is a number, and as times where one is.
func (b *Builder) Between(e, lo, hi *Expr, not bool) (*Expr, error) {
	op1, op2, sig, word := CmpGE, CmpLE, tipb.ScalarFuncSig_LogicalAnd, "and"
	if not {
		op1, op2, sig, word = CmpLT, CmpGT, tipb.ScalarFuncSig_LogicalOr, "or"
	}
	texts := EvalString
	for _, x := range []*Expr{e, lo, hi} {
		switch et := EvalOf(x.Type); {
		case x.Type.Tp == column.TypeNull:
		case et == EvalTime || et == EvalJSON:
			texts = et
		case et <= EvalDecimal && texts == EvalString:
			texts = EvalReal
		}
	}
	hasTime := isTemporal(e.Type) || isTemporal(lo.Type) || isTemporal(hi.Type)
	hasNumber := hasTime && !b.Frozen && (isPlainNumber(e) || isPlainNumber(lo) || isPlainNumber(hi))
	compare := func(op CmpOp, bound *Expr) (*Expr, error) {
		if hasNumber && b.boundsTimeAsNumber(e, bound) {
			return b.compareAs(op, e, bound, EvalReal)
		}
		return b.compareBound(op, e, bound, texts)
	}
	l, err := compare(op1, lo)
	if err != nil {
		return nil, err
	}
	r, err := compare(op2, hi)
	if err != nil {
		return nil, err
	}
	return b.Logic(sig, word, l, r)
}

// isPlainNumber reports whether e is a number, other than a constant that spells a date.
func isPlainNumber(e *Expr) bool {
	return IsNumeric(e.Type) && e.Type.Tp != column.TypeNull && (e.Type.Tp == column.TypeYear || e.IsNull() || !isTimeNumber(e))
}

// boundsTimeAsNumber reports whether a BETWEEN that has a number compares e and a bound as numbers, although one is a time.
// It does so for a date beside a TIME, for a text e, and for a constant bound whose text is only a number.
func (b *Builder) boundsTimeAsNumber(e, bound *Expr) bool {
	if isTemporal(e.Type) && isTemporal(bound.Type) {
		return EvalOf(e.Type) != EvalOf(bound.Type)
	}
	if isTemporal(bound.Type) {
		return EvalOf(e.Type) == EvalString && e.Type.Tp != column.TypeNull
	}
	if !isTemporal(e.Type) || !exactText(bound) || b.Ctx.Expr == nil {
		return false
	}
	bound.fixParameters() // another text may be a time
	if EvalOf(e.Type) == EvalDuration {
		return spelledDuration(b, bound) == nil
	}
	return b.parseLoosely(bound) == nil
}

// compareBound compares two texts in the class of texts, and all else as Compare does.
func (b *Builder) compareBound(op CmpOp, e, bound *Expr, texts EvalType) (*Expr, error) {
	if texts == EvalString || e.Type.Tp == column.TypeNull || bound.Type.Tp == column.TypeNull || compareClass(e, bound) != EvalString {
		return b.Compare(op, e, bound)
	}
	return b.compareAs(op, e, bound, texts)
}

// compareAs compares in a class.
func (b *Builder) compareAs(op CmpOp, l, r *Expr, et EvalType) (*Expr, error) {
	l, r, err := b.comparePair(l, r, et)
	if err != nil {
		return nil, err
	}
	ft := BoolType()
	if op == CmpNullEQ || NotNull(l.Type) && NotNull(r.Type) {
		ft = WithFlag(ft, column.FlagNotNull, 0)
	}
	if et == EvalString {
		ft.Collate, ft.Charset = l.Type.Collate, l.Type.Charset
	}
	return b.Call(CmpSig(op, et), cmpNames[op], ft, l, r)
}

// nullOf is NULL for what is never anything else, and so has no type to compare in. The declared type of a variable would only
// convert the other operand.
func nullOf(e *Expr) *Expr {
	if e.Type.Tp == column.TypeNull || e.IsNull() && e.param != nil {
		return NullConst()
	}
	return e
}

// yearConst is what a constant means beside a YEAR: one of two digits stands for a year from 1970 to 2069, as where it is stored.
func yearConst(e *Expr) *Expr {
	var n int64
	switch {
	case !e.IsConst():
		return e
	case e.ValueKind() == datum.Int64:
		if n = e.Value().Int64(); n == 0 { // the year 0000, while the text '0' is 2000
			return e
		}
	case e.ValueKind() == datum.Float64:
		if n = int64(e.Value().Float64()); n == 0 || float64(n) != e.Value().Float64() {
			return e
		}
	case wholeText(e):
		d, _, _ := value.ParseDecimal(e.Value().Bytes())
		n, _ = d.Int64()
		if len(e.Value().Bytes()) > 2 {
			return e
		}
	default:
		return e
	}
	if n >= 0 && n < 100 {
		return IntConst(value.FullYear(n))
	}
	return e
}

// comparePair converts both sides to the class of the comparison.
func (b *Builder) comparePair(l, r *Expr, et EvalType) (*Expr, *Expr, error) {
	if isVector(l) || isVector(r) {
		pair, err := b.asVectors([]*Expr{l, r}, "=")
		if err != nil {
			return nil, nil, err
		}
		return pair[0], pair[1], nil
	}
	var err error
	switch et {
	case EvalString:
		if l, err = b.namesBeside(l, r); err != nil {
			return nil, nil, err
		}
		if r, err = b.namesBeside(r, l); err != nil {
			return nil, nil, err
		}
		return b.SameCollation(l, r, "=")
	case EvalDecimal:
		return b.decimalPair(l, r)
	case EvalJSON:
		if l, err = b.JSONValue(l); err == nil {
			r, err = b.JSONValue(r)
		}
		return l, r, err
	case EvalTime, EvalDuration:
		if l, err = b.comparedTime(l, r, et); err == nil {
			r, err = b.comparedTime(r, l, et)
		}
		return l, r, err
	}
	if l, err = b.As(l, et); err == nil {
		r, err = b.As(r, et)
	}
	return l, r, err
}

// AsComparedWith is e as the value that is compared with other.
func (b *Builder) AsComparedWith(e, other *Expr) (*Expr, error) {
	et := compareClass(e, other)
	if et == EvalOf(e.Type) && et != EvalString {
		return e, nil
	}
	e, _, err := b.comparePair(e, other, et)
	if err != nil {
		return nil, err
	}
	return WithCollation(e), nil
}

// namesBeside makes text of an ENUM or SET beside a value that other numbers stand for.
func (b *Builder) namesBeside(e, other *Expr) (*Expr, error) {
	if !IsEnumSet(e.Type) {
		return e, nil
	}
	sameNumbers := other.IsConst() || e.Type.Tp == other.Type.Tp && slices.Equal(e.Type.Elems, other.Type.Elems)
	if sameNumbers && !mayMatchSeveralNumbers(e.Type, other) {
		return e, nil
	}
	return b.Cast(e, StringType(DisplayLen(e.Type), e.Type))
}

// comparedTime makes e what other, a time or TIME, is compared with. A constant at midnight is a DATE beside one.
func (b *Builder) comparedTime(e, other *Expr, et EvalType) (*Expr, error) {
	if EvalOf(e.Type) == et {
		return e, nil
	}
	if other.IsTruncated() {
		e = b.TruncatedTime(e)
	}
	c, err := b.looseTime(e, et)
	switch {
	case err != nil || c.IsNull():
		return c, err
	case c.IsConst() && other.Type.Tp == column.TypeDate && et == EvalTime && c.Is(func(d datum.Datum) bool { return isMidnight(d.Time()) }):
		date := *c
		date.Type = TimeType(column.TypeDate, 0)
		return &date, nil
	case c.IsConst() || EvalOf(e.Type) != EvalString:
		return c, nil
	}
	return b.zeroUnless(c, e)
}

// looseTime converts e to be compared with times. Of constants it takes dates that sql_mode forbids to store, as MySQL does:
// how else would one find the rows that have them?
func (b *Builder) looseTime(e *Expr, et EvalType) (*Expr, error) {
	if e.IsConst() && et == EvalTime && b.Ctx.Expr != nil {
		if c := b.computed(e, (*Builder).parseLoosely); c != nil {
			return c, nil
		}
	}
	return b.As(e, et)
}

// parseLoosely gives nil for a constant that is no time.
func (b *Builder) parseLoosely(e *Expr) *Expr {
	loose := value.TimeMode{AllowInvalidDates: true}
	var t value.Time
	var err error
	switch {
	case e.val.Kind() == datum.Bytes && !e.Hex:
		t, err = value.ParseTime(e.val.Bytes(), byte(column.TypeDatetime), b.FspFor(e), b.Ctx.Expr.Location, loose)
	case e.val.Kind() == datum.Int64 && e.Type.Tp != column.TypeYear:
		t, err = value.TimeFromNumber(e.val.Int64(), loose)
	default:
		return nil
	}
	if err != nil {
		return nil
	}
	return WithNotNull(Const(datum.NewTime(t), TimeType(column.TypeDatetime, b.FspFor(e))))
}

// zeroUnless is time, the conversion of a text, but zero where the text is none: so MySQL compares what is no date, with a
// warning, and does not take it for NULL.
func (b *Builder) zeroUnless(time, text *Expr) (*Expr, error) {
	zero := Const(datum.NewTime(0), time.Type)
	if EvalOf(time.Type) == EvalDuration {
		zero = Const(datum.NewDuration(0), time.Type)
	}
	return b.timeOr(time, text, zero)
}

// timeOr is time, the conversion of a text, or fallback if the text is neither NULL nor a time.
func (b *Builder) timeOr(time, text, fallback *Expr) (*Expr, error) {
	other, err := b.nullIfNull(text, fallback)
	if err != nil {
		return nil, err
	}
	return b.Call(ifNullSigs[EvalOf(time.Type)], "ifnull", Nullable(time.Type), time, other)
}

func isMidnight(t value.Time) bool { return uint64(t)&(1<<41-1) == 0 }

// decimalPair gives a constant the scale of the column it is compared with, where that changes nothing: the comparison is
// then one of plain integers.
func (b *Builder) decimalPair(l, r *Expr) (_, _ *Expr, err error) {
	left := l
	if l, err = b.comparedDecimal(l, r); err != nil {
		return nil, nil, err
	}
	if r, err = b.comparedDecimal(r, left); err != nil {
		return nil, nil, err
	}
	if r.IsConst() && !r.IsNull() && !l.IsConst() {
		precision, scale := column.Precision(l.Type), column.Scale(l.Type)
		scaled := b.computed(r, func(_ *Builder, r *Expr) *Expr {
			d := r.val.Decimal()
			if up := d.Rescale(scale); int(d.Scale) <= scale && up.FitsIn(precision, scale) {
				return Const(datum.NewDecimal(up), DecimalType(precision, scale))
			}
			return nil
		})
		if scaled != nil {
			r = scaled
		}
	}
	return l, r, nil
}

// compareIntWithDecimal turns i < 4.5 to i < 5 and the like, so that an integer column stays an integer column.
func (b *Builder) compareIntWithDecimal(op CmpOp, l, r *Expr) (*Expr, bool) {
	if EvalOf(r.Type) != EvalDecimal || r.IsNull() || op == CmpNullEQ {
		return nil, false
	}
	d := r.Value().Decimal()
	n, ok := d.Int64()
	exact := ok && value.DecimalFromInt64(n).Cmp(d) == 0
	switch {
	case !ok:
		return nil, false
	case exact:
	case op == CmpEQ || op == CmpNE:
		return nil, false
	default:
		above := value.DecimalFromInt64(n).Cmp(d) > 0
		if op, ok = roundedOp(op, above); !ok {
			return nil, false
		}
	}
	e, err := b.Compare(op, l, IntConst(n))
	return e, err == nil
}

// roundedOp is the comparison with an integer that says the same as op with a number just below (the integer is above)
// or just above it.
func roundedOp(op CmpOp, above bool) (CmpOp, bool) {
	switch op {
	case CmpLT, CmpLE:
		if above {
			return CmpLT, true
		}
		return CmpLE, true
	case CmpGT, CmpGE:
		if above {
			return CmpGE, true
		}
		return CmpGT, true
	}
	return op, false
}

// SameCollation settles by coercibility which collation two strings are compared in and gives it to both.
func (b *Builder) SameCollation(l, r *Expr, op string) (*Expr, *Expr, error) {
	ft, err := b.mergeCollation(op, l, r)
	if err == nil {
		if l, err = b.inCharset(l, ft); err == nil {
			r, err = b.inCharset(r, ft)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	return recollate(l, ft), recollate(r, ft), nil
}

// OneCollation gives all operands of an operator the collation that it compares in.
func (b *Builder) OneCollation(op string, operands ...*Expr) ([]*Expr, error) {
	ft, err := b.mergeCollation(op, operands...)
	if err != nil {
		return nil, err
	}
	out := make([]*Expr, len(operands))
	for i, e := range operands {
		if e, err = b.inCharset(e, ft); err != nil {
			return nil, err
		}
		out[i] = WithCoercion(recollate(e, ft), 0)
	}
	return out, nil
}

// mergeCollation is the collation of strings together.
func (b *Builder) mergeCollation(op string, list ...*Expr) (*tipb.FieldType, error) {
	best, err := leadingString(op, list)
	if best == nil {
		return b.ConnType, err
	}
	b.BeyondMySQL = b.BeyondMySQL || mixesBeyondMySQL(best, list, op)
	if !b.Frozen && lacksCharacters(best, list) {
		b.BeyondMySQL = true
		return b.TextSettings().holdingAll(best.Type)
	}
	return best.Type, nil
}

// leadingString returns the string in list whose collation applies to all, or nil if there are no strings.
func leadingString(op string, list []*Expr) (best *Expr, _ error) {
	for _, e := range list {
		if EvalOf(e.Type) != EvalString {
			continue
		}
		switch {
		case best == nil || strength(e) < strength(best):
			best = e
		case strength(e) > strength(best) || SameCollate(e.Type, best.Type):
		case IsBinaryString(e.Type):
			best = e
		case IsBinaryString(best.Type):
		case areTwins(e.Type, best.Type):
			if best.Yields && !e.Yields || best.Yields == e.Yields && e.Type.Collate == value.Current0900 {
				best = e
			}
		case e.Coercion == 0:
			return nil, errMixedCollations(op, "EXPLICIT", best, e, len(list))
		case breadth(e.Type) != breadth(best.Type):
			if breadth(e.Type) > breadth(best.Type) {
				best = e
			}
		case IsBinCollation(e.Type):
			best = e
		case IsBinCollation(best.Type) || e.Coercion >= 3 || e.Yields:
		case best.Yields:
			best = e
		default:
			return nil, errMixedCollations(op, "IMPLICIT", best, e, len(list))
		}
	}
	return best, nil
}

// errMixedCollations is the error of two collations, of equal coercibility, among the operands of op.
func errMixedCollations(op, coercibility string, a, b *Expr, operands int) error {
	if operands > 2 { // MySQL has an error of its own for three, which names them all; TiDB has not
		return sqlerr.New(mysql.ErrCantAggregateNcollations, op)
	}
	return sqlerr.New(mysql.ErrCantAggregate2collations, collationName(a.Type.Collate), coercibility, collationName(b.Type.Collate), coercibility, op)
}

// IsBinCollation reports whether strings are compared by their code points.
func IsBinCollation(ft *tipb.FieldType) bool {
	return !IsBinaryString(ft) && value.IsBinary(ft.Collate)
}

// breadth orders character sets by what they hold: strings of two of them are compared in the greater one.
func breadth(ft *tipb.FieldType) int {
	switch ft.Charset {
	case "utf8mb4":
		return 3
	case "utf8", "ucs2", "utf16", "utf16le", "utf32":
		return 2
	case "ascii":
		return 0
	}
	return 1
}

// recollate gives a string the collation of ft. Only constants and calls change; what a column says of itself is how it
// is stored.
func recollate(e *Expr, ft *tipb.FieldType) *Expr {
	if EvalOf(e.Type) != EvalString || e.Type.Collate == ft.Collate {
		return e
	}
	t := *e.Type
	t.Collate, t.Charset = ft.Collate, ft.Charset
	c := *e
	c.Type = &t
	return &c
}

// WithCoercion is e with another coercibility of its collation: that of a cast is a column's.
func WithCoercion(e *Expr, coercion uint8) *Expr {
	if EvalOf(e.Type) != EvalString || e.IsNull() {
		return e
	}
	out := *e
	out.Coercion = coercion
	return &out
}

// HasOwnCollation reports whether a column is compared in the collation that it is stored with, which is the order of its keys. Other
// expressions, and what is no text, always are.
func (e *Expr) HasOwnCollation() bool {
	return !e.IsCol() || EvalOf(e.Type) != EvalString || SameCollate(e.Type, e.Col.Type)
}

// WithCollation is e outside of its comparison, as a join's key or a group's. A column that was compared in a collation other than its
// own takes that along as a cast.
func WithCollation(e *Expr) *Expr {
	if e.HasOwnCollation() {
		return e
	}
	ft := *e.Type
	ft.Tp = column.TypeVarString // neither cut nor padded
	return &Expr{Kind: KindFunc, Sig: tipb.ScalarFuncSig_CastStringAsString, Name: "cast", Args: []*Expr{Ref(e.Col)}, Type: &ft, Coercion: e.Coercion}
}

// CompareRows expands a comparison of rows: equalities column by column, orders from the first difference on.
func (b *Builder) CompareRows(op CmpOp, l, r []*Expr) (*Expr, error) {
	switch op {
	case CmpEQ, CmpNullEQ:
		return b.eachEqual(op, l, r)
	case CmpNE:
		e, err := b.eachEqual(CmpEQ, l, r)
		if err != nil {
			return nil, err
		}
		return b.Not(e)
	}
	last := len(l) - 1
	out, err := b.Compare(op, l[last], r[last])
	strict := map[CmpOp]CmpOp{CmpLE: CmpLT, CmpLT: CmpLT, CmpGE: CmpGT, CmpGT: CmpGT}[op]
	for i := last - 1; i >= 0 && err == nil; i-- {
		var less, eq *Expr
		if less, err = b.Compare(strict, l[i], r[i]); err != nil {
			break
		}
		if eq, err = b.Compare(CmpEQ, l[i], r[i]); err != nil {
			break
		}
		if out, err = b.Logic(tipb.ScalarFuncSig_LogicalAnd, "and", eq, out); err != nil {
			break
		}
		out, err = b.Logic(tipb.ScalarFuncSig_LogicalOr, "or", less, out)
	}
	return out, err
}

func (b *Builder) eachEqual(op CmpOp, l, r []*Expr) (*Expr, error) {
	parts := make([]*Expr, len(l))
	for i := range l {
		var err error
		if parts[i], err = b.Compare(op, l[i], r[i]); err != nil {
			return nil, err
		}
	}
	return JoinAnd(parts), nil
}
