package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/engine"
)

// Each switch has one workload, and the manual has a row for its gain. The first section of each topology is its setup.
func TestEveryOptimizationHasWorkload(t *testing.T) {
	want := strings.Split(engine.AllFastPaths.String(), ",")
	for _, id := range optimization.All() {
		want = append(want, id.String())
	}
	all, err := readOptimizationWorkloads()
	require.NoError(t, err)
	var got []string
	gains, prepared := map[string]optimizationGain{}, map[topology]bool{}
	for _, w := range all {
		require.Equal(t, w.name != sharedSetup, prepared[w.topology], w.name)
		if prepared[w.topology] = true; w.name != sharedSetup {
			got, gains[w.name] = append(got, w.name), optimizationGain{w.cost, 123.4}
		}
	}
	require.ElementsMatch(t, want, got)

	text, err := os.ReadFile("../../docs/reference/optimizations.md")
	require.NoError(t, err)
	page, err := withGains(string(text), gains)
	require.NoError(t, err)
	require.Equal(t, len(want), strings.Count(page, "` | 120 "))
	require.Contains(t, page, "| `parallel_scan` | 120 elapsed | runs")
}
