package process

import (
	"cmp"
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// limitMemory sets the Go runtime's soft memory limit and returns it. The environment's GOMEMLIMIT goes first, then the
// configured limit, then 70 % of what the process may have; the rest is for the page cache.
func limitMemory(configured size, log *slog.Logger) int64 {
	if os.Getenv("GOMEMLIMIT") != "" {
		return debug.SetMemoryLimit(-1)
	}
	limit := int64(configured)
	if limit == 0 {
		limit = availableMemory(os.DirFS("/"), log) / 10 * 7
	}
	if limit <= 0 {
		limit = math.MaxInt64
	}
	debug.SetMemoryLimit(limit)
	return limit
}

// availableMemory is the limit of the container or the service, or the machine's memory, whichever is less; 0 if neither is known.
// A cgroup's limit is the lower of memory.max and memory.high. The latter is read from root.
func availableMemory(root fs.FS, log *slog.Logger) int64 {
	high := func() (uint64, error) { return memoryHigh(root) }
	least := uint64(0)
	for _, source := range []memlimit.Provider{memlimit.FromCgroup, high, memlimit.FromSystem} {
		v, err := source()
		switch {
		case errors.Is(err, memlimit.ErrNoLimit), errors.Is(err, memlimit.ErrNoCgroup), errors.Is(err, memlimit.ErrCgroupsNotSupported):
		case err != nil:
			log.Warn("cannot determine the memory limit", "err", err)
		case least == 0 || v < least:
			least = v
		}
	}
	return int64(min(least, math.MaxInt64))
}

// memoryShares are what the parts of a process may hold of its memory limit. The rest is for rows on their way, which no
// account sees, and for what is yet to be collected.
type memoryShares struct {
	// stores is the budget for caches, memtables and deltas. queries is for the operators of all queries together, which take their
	// memory from the caches.
	stores, queries int64
	request         int64 // the operators of one pushed query
}

// largeLimit is the memory limit from which on operators may have a greater part of it: what the process needs in any case is small then.
const largeLimit = 4 << 30

// ceiling bounds the operators and the large values of all queries together. They may displace the caches.
func (s memoryShares) ceiling() int64 { return max(s.stores, s.queries+s.stores/4) }

// ownBytes is what a process needs without any data: its program, the placement driver, schema and statistics, connections.
const ownBytes = 160 << 20

// manyQueries is what operators have at least, if that is no more than half: a small process has many clients, too, and each query takes some memory
// before it goes to files.
const manyQueries = 80 << 20

// requestMemoryMin is the least default of coprocessor.memory-limit. It leaves the request the reserve of a small process.
const requestMemoryMin = 1 << 30

// shares divides limit, as far as the configuration does not.
func (c *Config) shares(limit int64) memoryShares {
	percent := int64(25)
	if limit >= largeLimit {
		percent = 40
	}
	limit = max(limit-ownBytes, limit/2)
	queries := cmp.Or(int64(c.QueryMemoryLimit), max(limit/100*percent, min(manyQueries, limit/2)))
	return memoryShares{
		queries: queries,
		request: cmp.Or(int64(c.Coprocessor.MemoryLimit), max(queries, requestMemoryMin)),
		stores:  limit / 10 * 7,
	}
}
