//go:build !race

// Package allocations bounds the heap objects that a transaction of cached statements allocates in a cluster of one process, from
// the MySQL protocol to the storage engine. Unlike timings, these counts repeat on a busy machine. The race detector changes them,
// because it empties pools at random.
//
// To see where the objects come from:
//
//	go test ./tests/allocations -run TestAllocations/write_only -v -profiles /tmp
//	go tool pprof -sample_index alloc_objects -top -base /tmp/write_only.before /tmp/write_only.after
package allocations

import (
	"flag"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var profiles = flag.String("profiles", "", "write exact allocation profiles of 100 transactions to this directory")

func TestMain(m *testing.M) {
	invariants.Enabled = false // assertions allocate
	os.Exit(m.Run())
}

const (
	// Each transaction is measured alone, and the one with the fewest allocations counts. Others include the planning of statements
	// or background work of the cluster. On a slow machine, that would be true of every longer interval.
	measured        = 120
	profileSize     = 100
	transactionsMax = measured + profileSize
)

func TestAllocations(t *testing.T) {
	cluster := testcluster.Start(t, testcluster.Options{})
	cluster.Exec(setup...)
	for _, w := range []struct {
		name        string
		transaction func(c *client, n int)
		objectsMax  float64 // about a tenth above the count
	}{
		{"point_select", pointSelect, 10},
		{"read_only", readOnly, 630},
		{"write_only", writeOnly, 130},
		{"new_order", newOrder, 900},
		{"triggers", triggeredRows, 420},
	} {
		t.Run(w.name, func(t *testing.T) {
			c, n := connect(t, cluster.Gateway.Addr().String()), 0
			next := func() { w.transaction(c, n); n++ }
			objects, bytes := leastAllocations(next)
			t.Logf("%.0f objects and %.0f bytes for each transaction", objects, bytes)
			if *profiles != "" {
				profile(t, filepath.Join(*profiles, w.name), next)
			}
			require.LessOrEqual(t, objects, w.objectsMax)
		})
	}
}

// A routine that reads each element of a document does not copy the document for each.
func TestLoopOverJSONVariable(t *testing.T) {
	cluster := testcluster.Start(t, testcluster.Options{})
	cluster.Exec(`CREATE PROCEDURE total(j JSON) BEGIN DECLARE i, s INT DEFAULT 0;
		WHILE i < JSON_LENGTH(j) - 1 DO SET s = s + JSON_EXTRACT(j, CONCAT('$[', i, ']')), i = i + 1; END WHILE; SELECT s; END`)
	const elements, padding = 500, 1 << 19
	var before, after runtime.MemStats
	var sum int
	runtime.ReadMemStats(&before)
	const call = `CALL total(CONCAT('[', REPEAT('2,', ?), '"', REPEAT('x', ?), '"]'))`
	require.NoError(t, cluster.DB.QueryRowContext(t.Context(), call, elements, padding).Scan(&sum))
	runtime.ReadMemStats(&after)
	require.Equal(t, 2*elements, sum)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(elements*padding/2))
}

// leastAllocations returns the least that the process allocates during a call of transaction.
func leastAllocations(transaction func()) (objects, bytes float64) {
	objects, bytes = math.Inf(1), math.Inf(1)
	var before, after runtime.MemStats
	for range measured {
		runtime.ReadMemStats(&before)
		transaction()
		runtime.ReadMemStats(&after)
		objects = min(objects, float64(after.Mallocs-before.Mallocs))
		bytes = min(bytes, float64(after.TotalAlloc-before.TotalAlloc))
	}
	return objects, bytes
}

// profile writes the allocation profiles before and after profileSize transactions.
func profile(t *testing.T, path string, transaction func()) {
	defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
	runtime.MemProfileRate = 1
	write := func(path string) {
		runtime.GC() // a profile is as of the last collection
		f, err := os.Create(path)
		require.NoError(t, err)
		require.NoError(t, pprof.Lookup("allocs").WriteTo(f, 0))
		require.NoError(t, f.Close())
	}
	write(path + ".before")
	for range profileSize {
		transaction()
	}
	write(path + ".after")
}
