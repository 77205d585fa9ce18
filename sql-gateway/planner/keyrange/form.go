// Package keyrange converts predicates on one column into key ranges.
//
// It works in two steps. [Restrict] collects the predicates that a key can enforce into a [Restriction]: either point values (=,
// IN, IS NULL) or bounds (<, >, LIKE 'prefix%', IS NOT NULL). A [Form] then encodes those values as keys. The steps are separate
// because values such as parameters and outer references are known only at execution time.
//
//	x IN (1, 2)       points 1, 2           [key(1), next(key(1))), [key(2), next(key(2)))
//	x > 1 AND x <= 5  bounds x > 1, x <= 5  [next(key(1)), next(key(5)))
//
// A range always contains all matching keys. It is exact if it contains no others; only then may the predicate be dropped. Package
// access combines the restrictions of several columns into the ranges of an index, and package cost looks them up in histograms.
package keyrange

import (
	"bytes"
	"math"
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Form describes how the values of a column are encoded in a key.
type Form struct {
	Type *tipb.FieldType
	// Bare is set if the key is an integer without a datum flag byte, as in a record key with an integer handle.
	Bare bool
	// Desc is set if the key has the values in descending form: greater ones first, and NULL last.
	Desc bool
	// Suffix is set, beside Bare, for the integer handle at the end of an index key. Only AppendRanges supports it.
	Suffix bool
	// Prefix is the number of characters that a prefix index has of each value, or 0.
	Prefix int
	// Zone is the time zone of the values that are compared with a TIMESTAMP. nil means UTC.
	Zone *time.Location
}

// IsSearchable reports whether the keys of a value can be computed.
func (f Form) IsSearchable() bool {
	return f.Type.Tp != column.TypeSet && f.Type.Tp != column.TypeJSON && !column.IsGeometry(f.Type) &&
		(!f.IsLossy() || value.HasPrefixKeys(collatorOf(f.Type)))
}

// Supports reports whether r can be converted to key ranges.
func (f Form) Supports(r Restriction) bool {
	return f.IsSearchable() && !slices.ContainsFunc(r.Bounds, func(c *scalar.Expr) bool {
		unordered := f.Type.Tp == column.TypeEnum || f.IsLossy() && f.MayHaveSeveralKeys() && c.Sig != tipb.ScalarFuncSig_LikeSig
		return unordered && NotNull(c) == nil
	})
}

// Ordered reports whether the keys of a type have the same equality and order as comparisons of its values with constants.
func Ordered(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeJSON, column.TypeFloat:
		return false
	}
	return true
}

// Fit is the result of encoding a value for a key column.
type Fit uint8

const (
	Fits    Fit = iota // the value has a key
	Never              // no value of the column equals it
	Unknown            // the value may match, but has no key encoding or several; see AppendKeys
)

// AppendPoint appends the key encoding of the point value pt. A nil pt means IS NULL; a NULL constant matches no row.
func (f Form) AppendPoint(pre []byte, pt *scalar.Expr) ([]byte, Fit) {
	pre = pre[:len(pre):len(pre)]
	if pt == nil {
		if f.Bare {
			return nil, Never
		}
		if f.Desc {
			return append(pre, datum.FlagNullDesc), Fits
		}
		return append(pre, datum.FlagNull), Fits
	}
	if !pt.IsConst() || f.isForeignMember(pt) {
		return nil, Unknown
	}
	if pt.IsNull() || f.lacksCharacter(pt.Peek()) {
		return nil, Never
	}
	return f.AppendDatum(pre, pt.Peek())
}

// Encodes reports whether the keys of pt are known, and are those of no other value.
func (f Form) Encodes(pt *scalar.Expr) bool {
	if pt != nil && pt.IsConst() && pt.ValueKind() == datum.Int64 && scalar.EvalOf(f.Type) == scalar.EvalInt {
		return true
	}
	if f.IsLossy() {
		return false
	}
	var room [2][]byte
	_, ok := f.AppendKeys(room[:0], nil, pt)
	return ok
}

// AppendDatum appends the key encoding of a value that is not NULL.
func (f Form) AppendDatum(pre []byte, d datum.Datum) ([]byte, Fit) {
	switch keys, mapped := f.storedKeys(d); {
	case len(keys) == 1:
		return f.appendEncoded(pre, keys[0]), Fits
	case len(keys) > 1:
		return nil, Unknown
	case mapped:
		return nil, Never
	}
	d, fit := keyDatum(d, f.Type)
	if fit != Fits {
		return nil, fit
	}
	if f.Bare {
		return memcmp.AppendInt64(pre, d.Int64()), Fits
	}
	key, err := datum.AppendKey(pre, d, f.Type)
	if err != nil {
		return nil, Unknown
	}
	if f.Desc {
		if bytes.Equal(key[len(pre):], zeroKey) { // see LeastEqual
			copy(key[len(pre):], negativeZeroKey)
		}
		datum.Invert(key[len(pre):])
	}
	return key, Fits
}

// LeastEqual returns the smallest key whose value equals that of key, a result of AppendDatum. It differs from key only for a
// floating-point zero: -0 and 0 have adjacent keys, of which AppendDatum returns the greater.
func (f Form) LeastEqual(key []byte) []byte {
	least, greatest := negativeZeroKey, zeroKey
	if f.Desc {
		least, greatest = zeroKeyDesc, negativeZeroKeyDesc
	}
	if scalar.EvalOf(f.Type) != scalar.EvalReal || !bytes.HasSuffix(key, greatest) {
		return key
	}
	return slices.Concat(key[:len(key)-len(greatest)], least)
}

var (
	zeroKey                          = memcmp.AppendFloat64([]byte{datum.FlagFloat}, 0)
	negativeZeroKey                  = memcmp.AppendFloat64([]byte{datum.FlagFloat}, math.Copysign(0, -1))
	zeroKeyDesc, negativeZeroKeyDesc = appendInverted(nil, zeroKey), appendInverted(nil, negativeZeroKey)
)

// appendInverted returns a copy of pre, followed by the descending form of one datum or of its prefix.
func appendInverted(pre, one []byte) []byte {
	key := slices.Concat(pre, one)
	datum.Invert(key[len(pre):])
	return key
}

// keyDatum converts d to the datum kind of a key column of type ft.
func keyDatum(d datum.Datum, ft *tipb.FieldType) (datum.Datum, Fit) {
	switch scalar.EvalOf(ft) {
	case scalar.EvalInt:
		return keyInt(d, hasUnsignedKeys(ft))
	case scalar.EvalDecimal:
		if d.Kind() != datum.Decimal {
			return d, Unknown
		}
		scale := column.Scale(ft)
		up := d.Decimal().Rescale(scale)
		if up.Cmp(d.Decimal()) != 0 || !up.FitsIn(column.Precision(ft), scale) {
			return d, Never
		}
		return datum.NewDecimal(up), Fits
	case scalar.EvalReal:
		if d.Kind() != datum.Float64 || !scalar.IsFiniteFloat(d.Float64()) {
			return d, Unknown
		}
		if d.Float64() == 0 {
			return datum.NewFloat64(0), Fits // see LeastEqual
		}
	case scalar.EvalTime:
		if d.Kind() != datum.Time {
			return d, Unknown
		}
	case scalar.EvalDuration:
		if d.Kind() != datum.Duration {
			return d, Unknown
		}
	default:
		if d.Kind() != datum.Bytes && (d.Kind() != datum.Uint64 || ft.Tp != column.TypeEnum) {
			return d, Unknown
		}
	}
	return d, Fits
}

func hasUnsignedKeys(ft *tipb.FieldType) bool {
	return scalar.IsUnsigned(ft) || ft.Tp == column.TypeBit
}

func keyInt(d datum.Datum, unsigned bool) (datum.Datum, Fit) {
	switch d.Kind() {
	case datum.Int64:
		if !unsigned {
			return d, Fits
		}
		if d.Int64() < 0 {
			return d, Never
		}
		return datum.NewUint64(uint64(d.Int64())), Fits
	case datum.Uint64:
		if unsigned {
			return d, Fits
		}
		if d.Uint64() > math.MaxInt64 {
			return d, Never
		}
		return datum.NewInt64(int64(d.Uint64())), Fits
	case datum.Decimal:
		whole := d.Decimal().Rescale(0)
		if whole.Cmp(d.Decimal()) != 0 {
			return d, Never
		}
		if n, ok := whole.Int64(); ok {
			return keyInt(datum.NewInt64(n), unsigned)
		}
		if n, ok := whole.Uint64(); ok {
			return keyInt(datum.NewUint64(n), unsigned)
		}
		return d, Never
	}
	return d, Unknown
}

// Between returns the range of the keys that begin with pre and satisfy all bounds. The range excludes NULL. ok is false if it is
// empty, and exact is false if it may contain keys that fail a bound. Without a prefix, a nil End means unbounded.
func (f Form) Between(pre []byte, bounds []*scalar.Expr) (r kvclient.KeyRange, ok, exact bool) {
	r = kvclient.KeyRange{Start: pre, End: tablekey.PrefixNext(pre)}
	switch {
	case f.Desc:
		r.End = append(slices.Clip(pre), datum.FlagNullDesc)
	case !f.Bare:
		r.Start = append(pre[:len(pre):len(pre)], 1) // after NULL
	}
	exact = true
	for _, c := range bounds {
		lo, hi, boundExact := f.BoundKeys(pre, c)
		exact = exact && boundExact
		if lo != nil && bytes.Compare(lo, r.Start) > 0 {
			r.Start = lo
		}
		if hi != nil && (r.End == nil || bytes.Compare(hi, r.End) < 0) {
			r.End = hi
		}
	}
	return r, r.End == nil || bytes.Compare(r.Start, r.End) < 0, exact
}

// BoundKeys returns the range [lo, hi) of the keys that satisfy the comparison c. A nil lo or hi is unbounded. The form must not
// be that of an unsigned handle; see AppendRanges.
func (f Form) BoundKeys(pre []byte, c *scalar.Expr) (lo, hi []byte, exact bool) {
	if f.Desc {
		return f.descendingBoundKeys(pre, c)
	}
	if NotNull(c) != nil { // Between already excludes NULL
		return nil, nil, true
	}
	if c.Sig == tipb.ScalarFuncSig_LikeSig {
		return f.likeKeys(pre, c)
	}
	info, _ := scalar.CmpOpOf(c.Sig)
	v := c.Args[1]
	if !v.IsConst() {
		return nil, nil, false
	}
	if v.IsNull() {
		return nil, []byte{}, true
	}
	d, op := v.Peek(), info.Op
	if scalar.EvalOf(f.Type) == scalar.EvalInt {
		var always, nothing bool
		if d, always, nothing = clampInt(d, op, hasUnsignedKeys(f.Type)); always {
			return nil, nil, true
		} else if nothing {
			return nil, []byte{}, true
		}
	}
	key, fit := f.AppendDatum(pre[:len(pre):len(pre)], d)
	if fit != Fits || f.IsLossy() {
		switch first, last, ok := f.enclosingKeys(d); {
		case !ok:
		case op == scalar.CmpLT || op == scalar.CmpLE:
			hi = tablekey.PrefixNext(slices.Concat(pre, last))
		default:
			lo = slices.Concat(pre, first)
		}
		return lo, hi, false
	}
	switch op {
	case scalar.CmpLT:
		return nil, f.LeastEqual(key), true
	case scalar.CmpLE:
		return nil, tablekey.PrefixNext(key), true
	case scalar.CmpGT:
		return tablekey.PrefixNext(key), nil, true
	}
	return f.LeastEqual(key), nil, true
}

// descendingBoundKeys mirrors the bounds of the ascending form. A datum is at least a bound b exactly if its descending form begins
// with that of b or is less, because no datum is a proper prefix of a bound.
func (f Form) descendingBoundKeys(pre []byte, c *scalar.Expr) (lo, hi []byte, exact bool) {
	f.Desc = false
	from, to, exact := f.BoundKeys(nil, c)
	if to != nil && len(to) == 0 { // no value
		return nil, to, exact
	}
	if to != nil {
		lo = tablekey.PrefixNext(appendInverted(pre, to))
	}
	if from != nil {
		hi = tablekey.PrefixNext(appendInverted(pre, from))
	}
	return lo, hi, exact
}

// clampInt checks a bound whose signedness differs from the column's. It reports whether the comparison holds for all values or for
// none, because the bound is outside the column's range.
func clampInt(d datum.Datum, op scalar.CmpOp, unsigned bool) (_ datum.Datum, always, nothing bool) {
	upper := op == scalar.CmpLT || op == scalar.CmpLE
	switch {
	case unsigned && d.Kind() == datum.Int64 && d.Int64() < 0:
		return d, !upper, upper
	case !unsigned && d.Kind() == datum.Uint64 && d.Uint64() > math.MaxInt64:
		return d, upper, !upper
	}
	return d, false, false
}

func (f Form) likeKeys(pre []byte, c *scalar.Expr) (lo, hi []byte, exact bool) {
	if scalar.EvalOf(f.Type) == scalar.EvalString {
		lo, hi = f.BeginningWith(pre, []byte(LikePrefix(c)))
	}
	return lo, hi, false
}

// BeginningWith returns an ascending range with the keys of all strings that begin with s. A nil hi is unbounded.
func (f Form) BeginningWith(pre, s []byte) (lo, hi []byte) {
	least, prefix := value.LikeKeys(collatorOf(f.Type), f.truncate(s))
	if next := tablekey.PrefixNext(prefix); next != nil {
		hi = slices.Concat(pre, textKey(next))
	}
	return slices.Concat(pre, textKey(least)), hi
}

// PinExactness restricts a cached plan to those parameters in args, the operands of a predicate, whose ranges are as exact as now.
func (f Form) PinExactness(args []*scalar.Expr) {
	for _, a := range args {
		switch class := scalar.EvalOf(a.Type); {
		case !a.IsConst():
		case class == scalar.EvalDecimal || class == scalar.EvalReal: // it depends on the digits
			a.Value()
		case f.convertsZone():
			a.Is(func(d datum.Datum) bool { _, fit := f.AppendDatum(nil, d); return fit == Fits })
		}
	}
}
