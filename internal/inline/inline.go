// Package inline places small values inside a larger object with the same lifetime, so that all of them take one allocation.
//
// Nothing is reused: memory is handed out once, and the garbage collector frees it together with the enclosing object. A pointer
// into it keeps that whole object alive, so it must not be stored in a cache.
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
