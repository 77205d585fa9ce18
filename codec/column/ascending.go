package column

var ascending = func() (out [BatchSize + 1]int32) {
	for i := range out {
		out[i] = int32(i)
	}
	return out
}()

// Ascending returns the n integers 0, 1, 2, ..., where n is at most BatchSize+1. They are the offsets of a column of one-byte
// strings, such as flags and codes. The slice is shared and must not be modified.
func Ascending(n int) []int32 { return ascending[:n:n] }
