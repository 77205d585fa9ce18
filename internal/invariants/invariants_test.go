package invariants

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Assertions are checked in tests and on request, but neither in production nor in benchmarks.
func TestEnabled(t *testing.T) {
	require.True(t, enabled("", true, []string{"x.test", "-test.run=TestBench", "-test.benchtime=1s"}))
	require.True(t, enabled("1", false, []string{"scree"}))
	require.True(t, enabled("1", true, []string{"x.test", "-test.bench=."}))
	require.False(t, enabled("", false, []string{"scree"}))
	require.False(t, enabled("0", false, []string{"scree"}))
	require.False(t, enabled("", true, []string{"x.test", "-test.bench=."}))
	require.False(t, enabled("", true, []string{"x.test", "-test.bench", "."}))
}
