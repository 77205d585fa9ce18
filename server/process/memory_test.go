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
		require.LessOrEqual(t, max(m.queries, m.columns)+m.columns/8+m.blocks+m.memTables, limit/10*9, "limit of %d", limit)
	}
	c.QueryMemoryLimit, c.Columnar.Cache, c.Storage.BlockCache = 1, 2, 3
	require.Equal(t, memoryShares{queries: 1, request: 1 << 30, columns: 2, blocks: 3, memTables: c.shares(1 << 30).memTables},
		c.shares(1<<30))
	c.QueryMemoryLimit = 5 << 30
	require.EqualValues(t, 5<<30, c.shares(16<<30).request)
	c.Coprocessor.MemoryLimit = 4
	require.EqualValues(t, 4, c.shares(16<<30).request)
}
