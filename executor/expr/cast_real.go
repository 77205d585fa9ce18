package expr

import "github.com/scree-db/scree/codec/column"

const (
	// exactRealBits and exactRealScale bound the coefficients and the powers of ten that decAsReal treats as exact doubles.
	exactRealBits  = 53
	exactRealScale = 15
)

// bindDecimalAsReal converts a column of 64-bit decimals in one loop. A batch with larger coefficients is converted row by row.
func bindDecimalAsReal(f *frame) (kernel, error) {
	slow, scale := eachRow(castDecimalAsReal), scaleOf(f.args[0])
	if f.expr.FieldType.Tp == column.TypeFloat || scale > exactRealScale {
		return slow, nil
	}
	divisor := float64(pow10(scale))
	return func(f *frame, rows rowset) error {
		a := f.a[0]
		if a.kind != column.Decimal64 || a.isConst() || rows.sparse() || len(a.i64) < rows.n {
			return slow(f, rows)
		}
		out, magnitudes := f.out.f64[:rows.n], uint64(0)
		for i, x := range a.i64[:rows.n] {
			out[i] = float64(x) / divisor
			magnitudes |= uint64(x ^ x>>63)
		}
		if magnitudes>>exactRealBits != 0 {
			return slow(f, rows)
		}
		return nil
	}, nil
}
