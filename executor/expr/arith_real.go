package expr

import "math"

// bindReal binds floating-point arithmetic. The fast path is a vectorized loop without error handling, and is valid if all results
// are finite. Otherwise the batch is evaluated again with realRow, which handles overflow and division by zero.
func bindReal(symbol byte) func(*frame) (kernel, error) {
	return func(*frame) (kernel, error) {
		slow := eachRow(realRow(symbol))
		var repeated [2][]float64
		return func(f *frame, rows rowset) error {
			if tryRealArith(symbol, f.a[0], f.a[1], f.out.f64, rows, &repeated) {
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

// tryRealArith computes the operation for all rows into out, and reports whether every result is finite. repeated is the memory
// for expanding constants to columns.
func tryRealArith(symbol byte, a, b *vec, out []float64, rows rowset, repeated *[2][]float64) bool {
	if n := rows.n; !rows.sparse() && (n >= repeatMinRows || !a.isConst() && !b.isConst()) {
		if denseRealArith(symbol, allCells(a, a.f64, n, &repeated[0]), allCells(b, b.f64, n, &repeated[1]), out[:n]) {
			return true
		}
	}
	finite := true
	for k := range rows.len() {
		i := rows.at(k)
		x := realArith(symbol, a.real(i), b.real(i))
		out[i], finite = x, finite && isFinite(x)
	}
	return finite
}

func realArith(symbol byte, x, y float64) float64 {
	switch symbol {
	case '+':
		return x + y
	case '-':
		return x - y
	case '*':
		return x * y
	default:
		return x / y
	}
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

func realRow(symbol byte) rowFn {
	return func(f *frame, i int) error {
		a, b := f.a[0].real(i), f.a[1].real(i)
		if symbol == '/' && b == 0 {
			return f.divByZero(i)
		}
		if !f.putReal(i, realArith(symbol, a, b)) {
			return outOfRange("DOUBLE", "(%g %c %g)", a, symbol, b)
		}
		return nil
	}
}

// putReal stores a result, and reports whether it is finite.
func (f *frame) putReal(i int, x float64) bool {
	f.out.f64[i] = x
	return isFinite(x)
}

func modReal(f *frame, i int) error {
	a, b := f.a[0].real(i), f.a[1].real(i)
	if b == 0 {
		return f.divByZero(i)
	}
	f.out.f64[i] = math.Mod(a, b)
	return nil
}
