package scalar

import (
	"math"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// CastToYear builds CAST(e AS YEAR). As in MySQL, the result prints and compares as a plain integer.
func (b *Builder) CastToYear(e *Expr) (_ *Expr, err error) {
	sig := tipb.ScalarFuncSig_CastStringAsInt
	if EvalOf(e.Type) != EvalString || IsEnumSet(e.Type) {
		sig = tipb.ScalarFuncSig_CastDecimalAsInt
		if isTemporal(e.Type) {
			e, err = b.Function("year", []*Expr{e})
		} else {
			e, err = b.As(e, EvalInt)
		}
		if err == nil {
			e, err = b.Cast(e, DecimalType(IntLen, 0))
		}
		if err != nil {
			return nil, err
		}
	}
	year, err := b.Call(sig, "cast", WithFlag(IntType(), column.FlagCastToYear, 0), e)
	if err != nil {
		return nil, err
	}
	// The flag must not reach types that are derived from the result.
	return b.Call(tipb.ScalarFuncSig_CastIntAsInt, "cast", ConstIntType(len("2155")), year)
}

// yearToDate converts a YEAR to January 1 of that year, and the year 0000 to the zero date.
func (b *Builder) yearToDate(year *Expr, ft *tipb.FieldType) (*Expr, error) {
	date, err := b.addOrMultiply(opcode.Mul, year, IntConst(1_00_00))
	if err == nil {
		date, err = b.addOrMultiply(opcode.Plus, date, IntConst(1_01))
	}
	if err == nil {
		date, err = b.Function("if", []*Expr{year, date, year})
	}
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_CastIntAsTime, "cast", Nullable(ft), date)
}

// factorOfYear makes a constant unsigned if other is a YEAR and their signed product may overflow. MySQL's YEAR is always unsigned,
// which would make a negative result fail.
func (b *Builder) factorOfYear(e, other *Expr) *Expr {
	const lastYear = 2155
	if other.Type.Tp != column.TypeYear || !e.IsConst() || e.ValueKind() != datum.Int64 || b.Frozen ||
		!e.Is(func(d datum.Datum) bool { return d.Int64() > math.MaxInt64/lastYear }) {
		return e
	}
	return WithNotNull(Const(datum.NewUint64(uint64(e.Value().Int64())), UintType()))
}

// takesShortYears reports whether a two-digit constant that is compared with e is a year. In MySQL, it is only beside a column.
func (b *Builder) takesShortYears(e *Expr) bool {
	return e.Type.Tp == column.TypeYear && (e.IsCol() && !e.Col.Variable || b.Frozen)
}
