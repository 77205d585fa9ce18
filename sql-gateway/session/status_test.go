package session

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// The counter behind Threads_running includes a process once while it runs, and not after it has left.
func TestRunningProcessesAreCounted(t *testing.T) {
	var running atomic.Int64
	var p process
	p.countIn(&running)
	require.Zero(t, running.Load())
	for range 2 {
		p.start(t.Context(), "DO 1", 0, new(measurement), 0)
		require.EqualValues(t, 1, running.Load())
	}
	p.end()
	require.Zero(t, running.Load())
	p.startDump(t.Context(), "Binlog Dump")
	require.EqualValues(t, 1, running.Load())
	p.countIn(nil)
	p.end()
	require.Zero(t, running.Load())
}
