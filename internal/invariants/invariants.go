// Package invariants supports assertions that are too expensive for production. The build tag "invariants" turns them on, and
// Pebble's as well. Guard each assertion with Enabled, so that the compiler removes it from other builds.
package invariants

import "fmt"

// Failf panics with the description of a violated invariant.
func Failf(format string, args ...any) {
	panic("invariant violated: " + fmt.Sprintf(format, args...))
}
