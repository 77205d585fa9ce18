package simd

// TwoSum returns the rounded sum of a and b, and its exact rounding error (Knuth). The error is NaN after an overflow.
func TwoSum(a, b float64) (sum, err float64) {
	sum = a + b
	part := sum - a
	return sum, (a - (sum - part)) + (b - part)
}

const floatLanes = 8

// FloatParts is the number of results of SumFloats.
const FloatParts = 2 * floatLanes

// SumFloats adds values to parts, and reports whether the sum of parts has grown by exactly that of values. Otherwise parts is
// meaningless. Each of the first parts sums every eighth value, and each of the others the rounding errors of one of those.
func SumFloats(parts *[FloatParts]float64, values []float64) (exact bool) {
	exact, n := sumFloatsVector(parts, values)
	return exact && sumFloatsScalar(parts, values[n:])
}

func sumFloatsScalar(parts *[FloatParts]float64, values []float64) (exact bool) {
	for i, x := range values {
		var err float64
		lane := i % floatLanes
		parts[lane], err = TwoSum(parts[lane], x)
		if parts[floatLanes+lane], err = TwoSum(parts[floatLanes+lane], err); err != 0 {
			return false
		}
	}
	return true
}
