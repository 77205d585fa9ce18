package process

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// For every memory limit, the budgets of the components leave room for untracked memory.
func TestMemoryShares(t *testing.T) {
	var c Config
	for _, limit := range []int64{64 << 20, 358 << 20, 1 << 30, 4 << 30, 16 << 30, 1 << 40} {
		m := c.shares(limit)
		require.Positive(t, m.queries)
		require.LessOrEqual(t, max(m.queries+m.stores/4, m.stores), limit/4*3, "limit of %d", limit)
	}
	c.QueryMemoryLimit = 1
	require.Equal(t, memoryShares{queries: 1, request: 1 << 30, stores: new(Config).shares(1 << 30).stores}, c.shares(1<<30))
	c.QueryMemoryLimit = 5 << 30
	require.EqualValues(t, 5<<30, c.shares(16<<30).request)
	c.Coprocessor.MemoryLimit = 4
	require.EqualValues(t, 4, c.shares(16<<30).request)
}
