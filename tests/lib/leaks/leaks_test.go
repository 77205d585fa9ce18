package leaks

import (
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func ownUsage(t *testing.T) usage {
	var profile strings.Builder
	require.NoError(t, pprof.Lookup("goroutine").WriteTo(&profile, 1))
	u := usage{}
	require.NoError(t, u.addGoroutines(profile.String()))
	require.NoError(t, u.addDescriptors(os.Getpid()))
	return u
}

// Ten goroutines and files that stay are reported, each under its kind.
func TestLeaksAreNamed(t *testing.T) {
	before, dir := ownUsage(t), t.TempDir()
	require.Empty(t, ownUsage(t).excess(before, 3))
	var started, running sync.WaitGroup
	t.Cleanup(running.Wait)
	for range 10 {
		file, err := os.CreateTemp(dir, "spill-")
		require.NoError(t, err)
		defer file.Close()
		started.Add(1)
		running.Go(func() {
			started.Done()
			<-t.Context().Done()
		})
	}
	started.Wait()
	report := strings.Join(ownUsage(t).excess(before, 3), "\n")
	require.Contains(t, report, "TestLeaksAreNamed.func1: 10, before the workload 0")
	if runtime.GOOS == "linux" {
		require.Contains(t, report, "spill-N: 10, before the workload 0")
	}
}
