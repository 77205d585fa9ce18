package coprocessor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
)

// Any number of requests of one transaction can read rows of any size. Other transactions are refused when the memory is used up.
func TestWideRowsOfOneTransactionShareTheirCharge(t *testing.T) {
	const ceiling, requests = 30 << 20, 10
	var w wideRows
	process := executor.NewMemory(0)
	process.SetCeiling(executor.Ceiling{Bytes: ceiling})
	cover := func(ts uint64, bytes int) error {
		c := w.find(process, ts, false)
		return c.cover(c.values, bytes)
	}
	for ts := range uint64(wideRowShare) {
		for range requests {
			require.NoError(t, cover(ts, 2*ceiling))
		}
	}
	require.True(t, executor.IsMemoryContention(cover(wideRowShare, 1<<20)))
	require.EqualValues(t, ceiling, w.heldByOthers(wideRowShare))
	w.leave(wideRowShare)
	for ts := range uint64(wideRowShare) {
		for range requests {
			require.NotZero(t, process.Values().Used())
			w.leave(ts)
		}
	}
	require.Zero(t, process.Values().Used())
	require.Empty(t, w.byTS)
}
