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
		return f.quickInt(dst, s)
	case column.TypeDecimal:
		return f.quickDecimal(dst, s)
	case column.TypeVarchar, column.TypeVarString, column.TypeString, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		return f.quickText(dst, s)
	case column.TypeDate:
		return quickTime(dst, s, value.ParsePlainDate)
	case column.TypeDatetime:
		return quickTime(dst, s, value.ParsePlainDatetime)
	}
	return false
}

func quickTime(dst *datum.Datum, s []byte, parse func([]byte) (value.Time, bool)) bool {
	t, ok := parse(s)
	if ok = ok && t.IsValid(); ok {
		*dst = datum.NewTime(t)
	}
	return ok
}

func (f *Target) quickInt(dst *datum.Datum, s []byte) bool {
	v, ok := ParseInt(s)
	switch {
	case !ok:
		return false
	case !column.IsUnsigned(f.ft):
		if v < f.lo || v > f.hi {
			return false
		}
		*dst = datum.NewInt64(v)
	case v < 0 || uint64(v) > f.uhi:
		return false
	default:
		*dst = datum.NewUint64(uint64(v))
	}
	return true
}

// quickDecimal takes up to 18 digits of which no more stand behind the point than the column keeps.
func (f *Target) quickDecimal(dst *datum.Datum, s []byte) bool {
	precision, scale := column.Precision(f.ft), column.Scale(f.ft)
	coef, frac, ok := parseFixed(s)
	if !ok || frac > scale || scale-frac+len(s) > 18 || coef < 0 && column.IsUnsigned(f.ft) {
		return false
	}
	for ; frac < scale; frac++ {
		coef *= 10
	}
	if !value.Int64FitsIn(coef, precision) {
		return false
	}
	*dst = datum.NewDecimalInt64(coef, int8(scale))
	return true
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

func (f *Target) quickText(dst *datum.Datum, s []byte) bool {
	if f.ft.Flen >= 0 && (len(s) > int(f.ft.Flen) || f.mayGrowBeyondLimit(s)) || f.IsBinary() || !IsASCII(s) {
		return false
	}
	if f.ft.Tp == column.TypeString {
		s = value.TrimSpaces(s)
	}
	*dst = datum.NewBytes(s)
	return true
}
