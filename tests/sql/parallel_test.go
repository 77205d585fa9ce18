package sql

import (
	"flag"
	"testing"
)

// parallel marks a test as parallel, unless the tests share a reference server (-judge) or write the same files (-rewrite).
func parallel(t *testing.T) {
	if *judge == "" && flag.Lookup("rewrite").Value.String() != "true" {
		t.Parallel()
	}
}

// parallelSlow is parallel for a test that -short skips.
func parallelSlow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow")
	}
	parallel(t)
}
