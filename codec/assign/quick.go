package assign

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// ParseFast converts the texts that nearly all fields of a bulk load are: plain numbers that the column can hold as they are, dates, and
// short ASCII. It returns false, and has done nothing, for all others: Convert knows what becomes of those.
func (f *Target) ParseFast(dst *datum.Datum, s []byte) bool {
	switch f.ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		v, ok := f.quickInt(s)
		if ok && column.IsUnsigned(f.ft) {
			*dst = datum.NewUint64(uint64(v))
		} else if ok {
			*dst = datum.NewInt64(v)
		}
		return ok
	case column.TypeDecimal:
		coef, ok := f.quickDecimal(s)
		if ok {
			*dst = datum.NewDecimalInt64(coef, int8(column.Scale(f.ft)))
		}
		return ok
	case column.TypeDate, column.TypeDatetime:
		t, ok := f.quickTime(s)
		if ok {
			*dst = datum.NewTime(t)
		}
		return ok
	}
	s, ok := f.quickText(s)
	if ok {
		*dst = datum.NewBytes(s)
	}
	return ok
}

// AppendFast is ParseFast with a column of the target's type as the destination. It also returns false for wide decimals.
func (f *Target) AppendFast(out *column.Builder, s []byte) bool {
	switch f.ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		v, ok := f.quickInt(s)
		if ok && out.Kind == column.Uint64 {
			out.AppendUint64(uint64(v))
		} else if ok {
			out.AppendInt64(v)
		}
		return ok
	case column.TypeDecimal:
		coef, ok := f.quickDecimal(s)
		if ok = ok && out.Kind == column.Decimal64; ok {
			out.AppendInt64(coef)
		}
		return ok
	case column.TypeDate, column.TypeDatetime:
		t, ok := f.quickTime(s)
		if ok {
			out.AppendUint64(uint64(t))
		}
		return ok
	}
	s, ok := f.quickText(s)
	if ok {
		out.AppendBytes(s)
	}
	return ok
}

func (f *Target) quickTime(s []byte) (t value.Time, ok bool) {
	if f.ft.Tp == column.TypeDate {
		t, ok = value.ParsePlainDate(s)
	} else {
		t, ok = value.ParsePlainDatetime(s)
	}
	return t, ok && t.IsValid()
}

func (f *Target) quickInt(s []byte) (v int64, ok bool) {
	if v, ok = ParseInt(s); column.IsUnsigned(f.ft) {
		return v, ok && v >= 0 && uint64(v) <= f.uhi
	}
	return v, ok && v >= f.lo && v <= f.hi
}

// quickDecimal takes up to 18 digits of which no more stand behind the point than the column keeps. It returns the coefficient at
// the column's scale.
func (f *Target) quickDecimal(s []byte) (coef int64, ok bool) {
	precision, scale := column.Precision(f.ft), column.Scale(f.ft)
	coef, frac, ok := parseFixed(s)
	if !ok || frac > scale || scale-frac+len(s) > 18 || coef < 0 && column.IsUnsigned(f.ft) {
		return 0, false
	}
	for ; frac < scale; frac++ {
		coef *= 10
	}
	return coef, value.Int64FitsIn(coef, precision)
}

// parseFixed reads plain digits with or without a point among them; frac counts those behind it.
func parseFixed(s []byte) (coef int64, frac int, ok bool) {
	neg := len(s) > 0 && s[0] == '-'
	if neg {
		s = s[1:]
	}
	if len(s) > 18 {
		return 0, 0, false
	}
	point := -1
	for i, ch := range s {
		switch {
		case ch-'0' <= 9:
			coef = coef*10 + int64(ch-'0')
		case ch == '.' && point < 0:
			point = i
		default:
			return 0, 0, false
		}
	}
	digits := len(s)
	if point >= 0 {
		frac = len(s) - point - 1
		digits--
	}
	if neg {
		coef = -coef
	}
	return coef, frac, digits > 0
}

// quickText returns the value of a string column. ok is false for all other types.
func (f *Target) quickText(s []byte) (_ []byte, ok bool) {
	switch f.ft.Tp {
	case column.TypeVarchar, column.TypeVarString, column.TypeString, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob,
		column.TypeLongBlob:
	default:
		return nil, false
	}
	if f.ft.Flen >= 0 && (len(s) > int(f.ft.Flen) || f.mayGrowBeyondLimit(s)) || f.IsBinary() || !IsASCII(s) {
		return nil, false
	}
	if f.ft.Tp == column.TypeString {
		s = value.TrimSpaces(s)
	}
	return s, true
}
