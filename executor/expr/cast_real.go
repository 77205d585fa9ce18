package expr

import "github.com/scree-db/scree/codec/column"

const (
	// exactRealBits and exactRealScale bound the coefficients and the powers of ten that decAsReal treats as exact doubles.
	exactRealBits  = 53
	exactRealScale = 15
)

// bindIntAsReal converts a column of signed integers to DOUBLE in one loop.
func bindIntAsReal(f *frame) (kernel, error) {
	slow, single := eachRow(castIntAsReal), f.expr.FieldType.Tp == column.TypeFloat
	return func(f *frame, rows rowset) error {
		a := f.a[0]
		if single || a.kind == column.Uint64 || a.isConst() || rows.sparse() || a.rows() < rows.n {
			return slow(f, rows)
		}
		out := f.out.f64[:rows.n]
		for i, x := range a.i64[:rows.n] {
			out[i] = float64(x)
		}
		return nil
	}, nil
}

// bindDecimalAsReal converts a column of decimals of up to 128 bits in one loop. A batch with larger coefficients is converted
// row by row.
func bindDecimalAsReal(f *frame) (kernel, error) {
	slow, scale := eachRow(castDecimalAsReal), scaleOf(f.args[0])
	if f.expr.FieldType.Tp == column.TypeFloat || scale > exactRealScale {
		return slow, nil
	}
	divisor := float64(pow10(scale))
	return func(f *frame, rows rowset) error {
		a := f.a[0]
		if a.kind == column.Decimal256 || a.isConst() || rows.sparse() || a.rows() < rows.n {
			return slow(f, rows)
		}
		out, magnitudes := f.out.f64[:rows.n], uint64(0)
		if a.kind == column.Decimal64 {
			for i, x := range a.i64[:rows.n] {
				out[i] = float64(x) / divisor
				magnitudes |= uint64(x ^ x>>63)
			}
		} else {
			for i, wide := range a.d128[:rows.n] {
				x := int64(wide.LowBits())
				out[i] = float64(x) / divisor
				magnitudes |= uint64(x^x>>63) | uint64(b2i(!small(wide)))<<exactRealBits
			}
		}
		if magnitudes>>exactRealBits != 0 {
			return slow(f, rows)
		}
		return nil
	}, nil
}
