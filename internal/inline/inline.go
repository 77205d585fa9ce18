// Package inline places small values inside a larger object with the same lifetime, so that all of them take one allocation.
//
// The memory is handed out once, unless its owner resets it. A pointer into it keeps that whole object alive, so it
// must not be stored in a cache.
package inline

// Value is room for one value. It is not safe for concurrent use.
type Value[T any] struct {
	value T
	taken bool
}

// New is like new(T). The first call returns the room, and later ones allocate.
func (v *Value[T]) New() *T {
	if v.taken {
		return new(T)
	}
	v.taken = true
	return &v.value
}

// Reset makes the room zero and available again. Nothing may refer to it. An unused room costs nothing to reset.
func (v *Value[T]) Reset() {
	if v.taken {
		*v = Value[T]{}
	}
}

// Of is like New, but initializes the value.
func (v *Value[T]) Of(value T) *T {
	p := v.New()
	*p = value
	return p
}

// Make is like make([]T, n). It returns the start of room, which must be zero and unused, if that is long enough.
func Make[T any](room []T, n int) []T {
	if n > len(room) {
		return make([]T, n)
	}
	return room[:n:n]
}
