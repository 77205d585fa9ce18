package column

// Grow returns s with capacity for n more elements. It at least doubles the capacity when it reallocates. The built-in append grows
// a large slice by only a quarter, which copies a large column about four times in total.
func Grow[T any](s []T, n int) []T {
	if n <= cap(s)-len(s) {
		return s
	}
	out := make([]T, len(s), max(len(s)+n, 2*cap(s)))
	copy(out, s)
	return out
}

// appendGrown is append with the growth policy of Grow.
func appendGrown[T any](dst, in []T) []T { return append(Grow(dst, len(in)), in...) }
