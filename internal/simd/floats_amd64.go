//go:build !purego

package simd

func sumFloatsVector(parts *[FloatParts]float64, values []float64) (exact bool, done int) {
	for n := nextChunk(len(values)); n > 0; n = nextChunk(len(values) - done) {
		if !sumFloats(parts, &values[done], n) {
			return false, done
		}
		done += n
	}
	return true, done
}

//go:noescape
func sumFloats(parts *[FloatParts]float64, values *float64, n int) (exact bool)
