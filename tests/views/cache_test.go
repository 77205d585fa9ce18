package views

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// uncached is a hint by which a statement reads the rows that the stores have.
const uncached = "/*+ SET_VAR(scree_disabled_optimizations = 'materialized_view_cache') */"

// cachedRows: a gateway caches the views that it reads, and validates its copy with each read.
func cachedRows(t *testing.T, f *fixture) {
	s, old := f.remote, connect(t, f.remoteDB)
	old.exec("USE test", "BEGIN")
	defer old.exec("ROLLBACK")
	old.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|5")
	s.await("v", "gateway_cached_rows = 2")
	require.Equal(t, "0", f.local.status("v", "gateway_cached_rows"))

	f.local.exec("INSERT INTO t (id, g, x) VALUES (4, 3, 1), (5, 4, 2)", "DELETE FROM t WHERE id = 3")
	s.expectStored("v", "SELECT * FROM v", "1|2|30", "3|1|1", "4|1|2")
	s.await("v", "gateway_cached_rows = 3")
	s.expectStored("v", "SELECT g FROM v WHERE g < 4 ORDER BY g DESC LIMIT 1", "3")
	old.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|5")

	// Neither the cached rows nor the stored ones have this change when a new build replaces them.
	table := s.tableID("t")
	require.NoError(t, f.Client.DeleteRange(t.Context(), kvclient.KeyRange{Start: recordKey(table, 4), End: recordKey(table, 5)}))
	s.expect("SELECT * FROM v", "1|2|30", "4|1|2")
	f.local.exec("REFRESH MATERIALIZED VIEW v")
	s.expectStored("v", "SELECT * FROM v", "1|2|30", "4|1|2")
	s.await("v", "gateway_cached_rows = 2")
}

// cacheSavesScans: a read of cached rows scans no store, and a large view is not cached.
func cacheSavesScans(t *testing.T, f *fixture) {
	s := f.remote
	s.exec("CREATE TABLE l (id INT PRIMARY KEY)", "INSERT INTO l SELECT n FROM generate_series(0, 20000) s (n)",
		"CREATE MATERIALIZED VIEW large AS SELECT id FROM l")
	s.expectStored("large", "SELECT COUNT(*) FROM large", "20001")
	s.expectStored("v", "SELECT SUM(total) FROM v", "35")
	s.await("v", "gateway_cached_rows = 2")
	require.Equal(t, "0", s.status("large", "gateway_cached_rows"))

	var scans atomic.Int64
	count := func(context.Context) { scans.Add(1) }
	f.faults.scan.Store(&count)
	defer f.faults.scan.Store(nil)
	s.expect("SELECT "+uncached+" SUM(total) FROM v", "35")
	require.Positive(t, scans.Load())
	require.Eventually(t, func() bool { // on a slow machine the cache may lag too much to be used
		before := scans.Load()
		s.expect("SELECT SUM(total) FROM v", "35")
		return scans.Load() == before
	}, time.Minute, 10*time.Millisecond)
}
