package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/bench/report"
)

// The CPU time of an interval is divided by its runnable threads, but by no more than the cores, and by at least one.
func TestSpan(t *testing.T) {
	const ms = time.Millisecond
	samples := []threadSample{{100 * ms, 0}, {103 * ms, 1}, {111 * ms, 7}, {125 * ms, 7}, {157 * ms, 57}}
	require.Equal(t, report.Estimate{CPU: 57, Time: 3 + 2 + 2 + 2}, spanOf(samples, 16))
	require.Equal(t, report.Estimate{CPU: 57, Time: 57}, spanOf(samples, 1))
	require.True(t, isRunnable([]byte("7 (a) S (b) R 1 2")))
	require.False(t, isRunnable([]byte("7 (a) R (b) S 1 2")))
	require.False(t, isRunnable(nil))

	s := &threadSampler{pids: []int{os.Getpid()}, files: map[string]*os.File{}}
	defer s.close()
	require.NoError(t, s.sample())
	require.Positive(t, s.samples[0].runnable, "the thread that reads the states")
}

// Estimates are published with their name, in a table of their own.
func TestPublishEstimates(t *testing.T) {
	results := []report.Result{{Estimate: report.Estimate{Time: 100, CPU: 400}}, {Estimate: report.Estimate{Time: 200, CPU: 1600}}}
	r := &report.Report{
		Set: "ssb", Queries: []report.Query{{Results: results}, {Results: results}},
		Engines: []report.Engine{{Name: "Scree", Settings: map[string]string{topologySetting: string(nodes)}}, {Name: "DuckDB"}},
	}
	require.Empty(t, estimatedTotals([]*report.Report{r}))
	r.EstimatedCores = 16
	text := estimatedTotals([]*report.Report{r})
	require.Contains(t, text, "Estimate for 16 cores")
	require.Contains(t, strings.ReplaceAll(text, ",", ""), "| ssb three nodes | 200 | 4.0 | 800 | 400 | 8.0 | 3200 | 0.50 | 0.25 |")
}

// The newest of the installed programs is the peer, in whichever order they are listed.
func TestNewestDuckDB(t *testing.T) {
	dir := t.TempDir()
	programs := []string{filepath.Join(dir, "missing")}
	for _, version := range []string{"v1.9.3", "v1.10.0", "v1.5.12"} {
		programs = append(programs, filepath.Join(dir, version))
		require.NoError(t, os.WriteFile(filepath.Join(dir, version), []byte("#!/bin/sh\necho "+version+" '(Name)'\n"), 0o700))
	}
	newest, err := newestDuckDB(strings.Join(programs, ","))
	require.NoError(t, err)
	require.Equal(t, "v1.10.0", filepath.Base(newest))
	newest, err = newestDuckDB("")
	require.NoError(t, err)
	require.Empty(t, newest)
}
