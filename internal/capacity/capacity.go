// Package capacity derives the concurrency of a store from the cores and the memory that it may use.
//
// Each size has a minimum, which suits two cores and which no lack of memory reduces. Above it, a size grows in proportion to the
// cores, as far as the memory allows. More cores or more memory never make a size smaller. No size is part of a format, so a store
// may restart on another machine.
package capacity

import "runtime"

// Sizes are the limits of one store.
type Sizes struct {
	// ApplyLoops is the number of goroutines that apply committed raft entries. Applying takes about a tenth of the CPU time of
	// writes. There are more loops than that needs, so that two busy regions rarely share one.
	ApplyLoops int
	// RaftWorkers is the number of goroutines that install snapshots, check the sizes of regions and truncate logs.
	RaftWorkers int
	// Compactions is the maximum number of concurrent compactions of the data. The engine uses more than one only for a backlog.
	Compactions int
	// ColumnarWorkers is the maximum number of concurrent builds and merges of columnar replicas.
	ColumnarWorkers int
	// IngestBytes bounds the pairs that the store's index builds, table copies and restores have in flight.
	IngestBytes int
	// ParallelBackfill reports whether index builds and table copies use the store's parallel workers even if the gateway is in the
	// same process. The gateway's own pipeline copies keys less often, but keeps only two or three cores busy.
	ParallelBackfill bool
}

const mib = 1 << 20

// ingestUnitBytes is the size of the pairs in one SSTable.
const ingestUnitBytes = 16 * mib

// OfProcess returns the sizes for the cores of this process, which are GOMAXPROCS. See Of.
func OfProcess(memoryBytes int64) Sizes { return Of(runtime.GOMAXPROCS(0), memoryBytes) }

// Of returns the sizes for a number of cores. memoryBytes is the store's budget, or 0 if it has none.
func Of(cores int, memoryBytes int64) Sizes {
	// count returns one unit for every coresEach cores and bytesEach of the budget, within the bounds. bytesEach is several times
	// the working memory of a unit, because the caches use most of the budget.
	count := func(least, most, coresEach int, bytesEach int64) int {
		n := min(cores/coresEach, most)
		if memoryBytes > 0 {
			n = int(min(int64(n), memoryBytes/bytesEach))
		}
		return max(n, least)
	}
	return Sizes{
		ApplyLoops:      count(2, 64, 2, 128*mib),
		RaftWorkers:     count(2, 8, 8, 256*mib),
		Compactions:     count(2, 32, 4, 128*mib),
		ColumnarWorkers: count(1, 32, 2, 1024*mib),
		IngestBytes:     count(4, 64, 2, 16*ingestUnitBytes) * ingestUnitBytes,

		ParallelBackfill: cores >= 6,
	}
}
