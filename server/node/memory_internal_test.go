package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/cachebudget"
	"github.com/scree-db/scree/storage/columnar"
)

// What a store takes before its caches fits in its budget even when all of it is at its maximum.
func TestStoreMemoryFitsBudget(t *testing.T) {
	for total := int64(32 << 20); total < 1<<40; total += total / 3 {
		m := (&StoreOptions{MemoryBytes: total}).memory()
		require.Less(t, maxMemTables*(m.dataMemTable+m.logMemTable)+m.versions+m.deltas, total, "budget of %d", total)
		require.Zero(t, m.fixed)
	}
}

func TestConfiguredCachesAreFixed(t *testing.T) {
	m := (&StoreOptions{MemoryBytes: 1 << 30, CacheBytes: 80 << 20, Columns: columnar.Options{CacheMax: 40 << 20}}).memory()
	require.EqualValues(t, 80<<20, m.fixed[cachebudget.Rows])
	require.EqualValues(t, 10<<20, m.versions)
	require.EqualValues(t, 40<<20, m.fixed[cachebudget.Columns])
	require.Equal(t, m.fixed, [2]int64{m.blocks, m.columns})
}
