package expr

import (
	"math"

	"github.com/scree-db/scree/codec/column"
)

// bindReal binds floating-point arithmetic. The fast path is a vectorized loop without error handling, and is valid if all results
// are finite. Otherwise the batch is evaluated again with row, which handles overflow and division by zero.
func bindReal(symbol byte, row rowFn) func(*frame) (kernel, error) {
	return func(*frame) (kernel, error) {
		slow := eachRow(row)
		var repeated [2]*vec
		return func(f *frame, rows rowset) error {
			a, b := repeatReal(f.a[0], rows, &repeated[0]), repeatReal(f.a[1], rows, &repeated[1])
			if tryRealArith(symbol, a, b, f.out.f64, rows) {
				return nil
			}
			return slow(f, rows)
		}, nil
	}
}

// bindUnaryReal is bindReal for a function of one argument. fn must return an infinity or NaN wherever row fails or returns NULL.
//
//go:noinline
func bindUnaryReal(fn func(float64) float64, row rowFn) func(*frame) (kernel, error) {
	return func(*frame) (kernel, error) {
		slow := eachRow(row)
		return func(f *frame, rows rowset) error {
			a, out := f.a[0], f.out.f64
			for k := range rows.len() {
				i := rows.at(k)
				if out[i] = fn(a.real(i)); !isFinite(out[i]) {
					return slow(f, rows)
				}
			}
			return nil
		}, nil
	}
}

// repeatMinRows is the batch size from which repeating a constant pays off.
const repeatMinRows = 16

// repeatReal expands a constant to a column in *scratch, if the batch is dense enough for denseRealArith. It returns other vectors
// unchanged.
func repeatReal(v *vec, rows rowset, scratch **vec) *vec {
	if !v.isConst() || rows.n < repeatMinRows || rows.sparse() {
		return v
	}
	if *scratch == nil {
		*scratch = new(vec)
	}
	out, x := *scratch, v.f64[0]
	out.reset(column.Float64, rows.n)
	for i := range out.f64 {
		out.f64[i] = x
	}
	return out
}

// tryRealArith computes the operation for all rows into out, and reports whether every result is finite.
func tryRealArith(symbol byte, a, b *vec, out []float64, rows rowset) bool {
	if !rows.sparse() && a.mask&b.mask == -1 && len(a.f64) >= rows.n && len(b.f64) >= rows.n {
		if denseRealArith(symbol, a.f64, b.f64, out[:rows.n]) {
			return true
		}
	}
	finite := true
	for k := range rows.len() {
		i := rows.at(k)
		x, y := a.real(i), b.real(i)
		switch symbol {
		case '+':
			x += y
		case '-':
			x -= y
		case '*':
			x *= y
		default:
			x /= y
		}
		out[i], finite = x, finite && isFinite(x)
	}
	return finite
}

// denseRealArith is tryRealArith for all rows of two columns, selected or not.
func denseRealArith(symbol byte, a, b, out []float64) bool {
	a, b = a[:len(out)], b[:len(out)]
	switch symbol {
	case '+':
		for i := range out {
			out[i] = a[i] + b[i]
		}
	case '-':
		for i := range out {
			out[i] = a[i] - b[i]
		}
	case '*':
		for i := range out {
			out[i] = a[i] * b[i]
		}
	default:
		for i := range out {
			out[i] = a[i] / b[i]
		}
	}
	var carries uint64 // only the exponent of infinities and NaNs carries into the sign bit
	for _, x := range out {
		carries |= math.Float64bits(x)&^(1<<63) + 1<<52
	}
	return carries>>63 == 0
}

func isFinite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }

func realRow(op string, fn func(a, b float64) float64) rowFn {
	return func(f *frame, i int) error {
		a, b := f.a[0].real(i), f.a[1].real(i)
		if !f.putReal(i, fn(a, b)) {
			return outOfRange("DOUBLE", "(%g %s %g)", a, op, b)
		}
		return nil
	}
}

// putReal stores a result, and reports whether it is finite.
func (f *frame) putReal(i int, x float64) bool {
	f.out.f64[i] = x
	return isFinite(x)
}

func divideReal(f *frame, i int) error {
	a, b := f.a[0].real(i), f.a[1].real(i)
	if b == 0 {
		return f.divByZero(i)
	}
	if !f.putReal(i, a/b) {
		return outOfRange("DOUBLE", "(%g / %g)", a, b)
	}
	return nil
}

func modReal(f *frame, i int) error {
	a, b := f.a[0].real(i), f.a[1].real(i)
	if b == 0 {
		return f.divByZero(i)
	}
	f.out.f64[i] = math.Mod(a, b)
	return nil
}
