// Package keyrange says which keys the conditions on a column leave.
package keyrange

import (
	"bytes"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Form is how a column's values stand in a key.
type Form struct {
	Type *tipb.FieldType
	// Bare: the key is the integer alone, without the flag of a datum, as in the record keys of most tables.
	Bare bool
}

// Ordered reports whether the keys of a type are equal, and ordered, as its values compare with constants.
func Ordered(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeJSON, column.TypeFloat:
		return false
	}
	return true
}

// Fit says how a value relates to a key column.
type Fit uint8

const (
	Fits    Fit = iota
	Never       // no value of the column equals it
	Unknown     // it cannot be said in key form
)

// AppendPoint appends the key form of a value that a column equals; pt nil is NULL itself.
func (f Form) AppendPoint(pre []byte, pt *scalar.Expr) ([]byte, Fit) {
	pre = pre[:len(pre):len(pre)]
	if pt == nil {
		if f.Bare {
			return nil, Never
		}
		return append(pre, 0), Fits
	}
	if !pt.IsConst() {
		return nil, Unknown
	}
	if pt.IsNull() {
		return nil, Never
	}
	return f.AppendDatum(pre, pt.Peek())
}

// AppendDatum appends the key form of a value that is not NULL.
func (f Form) AppendDatum(pre []byte, d datum.Datum) ([]byte, Fit) {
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
	return key, Fits
}

// LeastEqual returns the least key that equals one that AppendDatum has just returned. It differs only for a floating-point
// zero: -0 has a key of its own, directly before that of 0.
func (f Form) LeastEqual(key []byte) []byte {
	if scalar.EvalOf(f.Type) != scalar.EvalReal || !bytes.HasSuffix(key, zeroKey) {
		return key
	}
	return memcmp.AppendFloat64(slices.Clip(key[:len(key)-len(zeroKey)+1]), math.Copysign(0, -1))
}

var zeroKey = memcmp.AppendFloat64([]byte{datum.FlagFloat}, 0)

// keyDatum brings a value to the kind that a column's keys have.
func keyDatum(d datum.Datum, ft *tipb.FieldType) (datum.Datum, Fit) {
	switch scalar.EvalOf(ft) {
	case scalar.EvalInt:
		return keyInt(d, scalar.IsUnsigned(ft))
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
		if d.Kind() != datum.Bytes {
			return d, Unknown
		}
	}
	return d, Fits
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
	}
	return d, Unknown
}

// Between cuts the range that bounds leave behind a prefix; ok is false for an empty one. Without a prefix, a nil end is no bound.
func (f Form) Between(pre []byte, bounds []*scalar.Expr) (r kvclient.KeyRange, ok, exact bool) {
	r = kvclient.KeyRange{Start: pre, End: tablekey.PrefixNext(pre)}
	if !f.Bare {
		r.Start = append(pre[:len(pre):len(pre)], 1) // behind NULL
	}
	exact = true
	for _, c := range bounds {
		lo, hi, sharp := f.BoundKeys(pre, c)
		exact = exact && sharp
		if lo != nil && bytes.Compare(lo, r.Start) > 0 {
			r.Start = lo
		}
		if hi != nil && (r.End == nil || bytes.Compare(hi, r.End) < 0) {
			r.End = hi
		}
	}
	return r, r.End == nil || bytes.Compare(r.Start, r.End) < 0, exact
}

// BoundKeys are the keys between which a comparison holds; nil where it says nothing. Handles of unsigned columns are
// ordered as signed numbers, so that their bounds say nothing either.
func (f Form) BoundKeys(pre []byte, c *scalar.Expr) (lo, hi []byte, exact bool) {
	if f.Bare && scalar.IsUnsigned(f.Type) {
		return nil, nil, false
	}
	if NotNull(c) != nil { // no range of bounds has NULLs, see Between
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
		if d, always, nothing = clampInt(d, op, scalar.IsUnsigned(f.Type)); always {
			return nil, nil, true
		} else if nothing {
			return nil, []byte{}, true
		}
	}
	key, fit := f.AppendDatum(pre[:len(pre):len(pre)], d)
	if fit != Fits {
		return nil, nil, false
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

// clampInt brings a bound into the column's domain, or finds that it always or never holds.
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
	prefix := LikePrefix(c)
	lo, fit := f.AppendDatum(pre[:len(pre):len(pre)], datum.NewString(prefix))
	if fit != Fits {
		return nil, nil, false
	}
	if next := tablekey.PrefixNext([]byte(prefix)); next != nil {
		if next[len(next)-1] == ' ' { // keys drop trailing spaces, which would put the end before the start
			next = append(next, 0)
		}
		if hi, fit = f.AppendDatum(pre[:len(pre):len(pre)], datum.NewBytes(next)); fit != Fits {
			hi = nil
		}
	}
	return lo, hi, false
}
