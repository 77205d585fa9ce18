package connections

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// The counter behind Threads_running includes a process once while it runs, and not after it has left.
func TestRunningProcessesAreCounted(t *testing.T) {
	var running atomic.Int64
	var p Process
	p.countIn(&running)
	require.Zero(t, running.Load())
	for range 2 {
		p.Start(t.Context(), Statement{Text: "DO 1"}, 0)
		require.EqualValues(t, 1, running.Load())
	}
	p.End()
	require.Zero(t, running.Load())
	p.StartDump(t.Context(), "Binlog Dump")
	require.EqualValues(t, 1, running.Load())
	p.countIn(nil)
	p.End()
	require.Zero(t, running.Load())
}
