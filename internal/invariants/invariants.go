// Package invariants supports assertions that are too expensive for production. Guard each of them with Enabled.
//
// The switch is read at run time, so that tests and the binary share their compiled packages. Pebble's own assertions need the
// build tag "invariants", see `make pebble-invariants`.
package invariants

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// Variable names the environment variable that enables the assertions in any binary, if it is 1.
const Variable = "SCREE_INVARIANTS"

// Enabled reports whether assertions are checked. They are in test binaries, unless these run benchmarks.
var Enabled = enabled(os.Getenv(Variable), testing.Testing(), os.Args)

func enabled(variable string, test bool, args []string) bool {
	benchmarks := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg+"=", "-test.bench=") })
	return variable == "1" || test && !benchmarks
}

// Failf panics with the description of a violated invariant.
func Failf(format string, args ...any) {
	panic("invariant violated: " + fmt.Sprintf(format, args...))
}

// Poison overwrites memory whose lifetime has ended.
func Poison(memory []byte) {
	if len(memory) == 0 {
		return
	}
	memory[0] = 0xdb
	for done := 1; done < len(memory); done *= 2 {
		copy(memory[done:], memory[:done])
	}
}
