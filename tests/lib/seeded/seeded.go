// Package seeded fixes the seed of the property tests in any package that imports it, so that failures are reproducible and caused
// by the change under test. -rapid.seed=0 selects a random seed; `make explore` runs many such cases.
package seeded

import (
	"flag"

	_ "pgregory.net/rapid" // defines the flag
)

func init() {
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
}
