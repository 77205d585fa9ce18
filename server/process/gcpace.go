package process

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

const (
	// minHeapGoal is the heap size below which garbage collection is not worthwhile. By default the runtime lets the heap double;
	// with the 20 MB live heap of a small database, that means 20 collections per second under load.
	minHeapGoal = 128 << 20
	// maxGrowth limits the growth of a large heap between collections. Such a heap is mostly pointer-free columns and blocks, which
	// are cheap to collect, so doubling it would waste memory. While the live heap is growing, as when a query accumulates rows,
	// the heap may exceed its previous size by only minGrowth. That bounds the peak, and the phase is short.
	maxGrowth = 256 << 20
	minGrowth = 64 << 20
	// These two are for a pair of cores. More cores allocate faster, and get more while maxGrowth is within 1/8 of the limit.
	growthDivisor = 8
	// minGCPercent bounds the CPU cost of this policy for heaps with many pointers.
	minGCPercent = 10
	// limitStep sets the smallest change of the runtime's memory limit, 1/64 of the process limit. Each change stops the world.
	limitStep = 64
	// limitHeadroom reserves 1/16 of the process limit. The runtime exceeds its own limit during a collection, and growth of
	// off-heap memory is noticed only after the next one.
	limitHeadroom = 16
	// pressureDivisor defines memory pressure: caches must shrink when the live heap exceeds 1/2 of the runtime's limit.
	pressureDivisor = 2
	// garbageDivisor reserves 1/4 of the runtime's limit for garbage. Caches give up what the live heap has beyond the rest.
	garbageDivisor = 4
)

// paceGC adjusts GOGC and the runtime's memory limit after each collection. The runtime's limit is the process limit minus off-heap
// memory, such as the block cache and memtables. GOGC and GOMEMLIMIT in the environment take precedence. It also starts a goroutine
// that returns unused memory to the operating system when the process is idle.
func paceGC(limit int64) *gcPacer {
	collected := make(chan struct{}, 1)
	go releaseWhenIdle(newHugePages(limit), collected)
	p := &gcPacer{
		collected: collected,
		minGoal:   uint64(min(minHeapGoal, limit/4)), limit: limit, runtimeLimit: limit,
		heap: []metrics.Sample{
			{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
			{Name: "/memory/classes/heap/free:bytes"},
		},
		fixedPercent: os.Getenv("GOGC") != "", fixedLimit: os.Getenv("GOMEMLIMIT") != "",
	}
	p.nextLimit.Store(limit)
	if !p.fixedPercent || !p.fixedLimit {
		p.afterGC(nil)
	}
	return p
}

// gcPacer holds the state of paceGC. Only afterGC modifies it, and calls of afterGC never overlap, because each one schedules the
// next. pressure and nextLimit are the exceptions: any goroutine may set them.
type gcPacer struct {
	minGoal                  uint64
	heap                     []metrics.Sample // live bytes, then the classes that sum to the heap's mapped memory
	percent                  int              // current GOGC
	lastLive                 uint64           // live bytes after the previous collection
	limit, runtimeLimit      int64            // memory limits of the process and of the runtime
	fixedPercent, fixedLimit bool
	cacheCut                 int64                       // see onPressure
	pressure                 atomic.Pointer[func(int64)] // see onPressure; may be nil
	nextLimit                atomic.Int64                // see setLimit
	collected                chan<- struct{}             // signals collections to releaseWhenIdle
}

// setLimit changes the memory limit of the process that the pacer works with, from the next collection on.
func (p *gcPacer) setLimit(limit int64) { p.nextLimit.Store(limit) }

// onPressure registers f to be called after each collection that ends under memory pressure, or changes cacheCut. That is
// how many bytes the caches must give up for memory that no account knows of, such as the rows of a load on their way.
func (p *gcPacer) onPressure(f func(cacheCut int64)) { p.pressure.Store(&f) }

// gcSentinel is an unreachable object whose finalizer runs after the next collection.
type gcSentinel struct{ pacer *gcPacer }

// afterGC updates the runtime's settings and schedules itself to run after the next collection.
func (p *gcPacer) afterGC(*gcSentinel) {
	if limit := p.nextLimit.Load(); limit != p.limit {
		p.limit, p.runtimeLimit, p.minGoal = limit, limit, uint64(min(minHeapGoal, limit/4))
	}
	metrics.Read(p.heap)
	mapped := uint64(0)
	for _, part := range p.heap[1:] {
		mapped += part.Value.Uint64()
	}
	live := max(p.heap[0].Value.Uint64(), 1<<20)
	scale := growthScale(runtime.GOMAXPROCS(0), p.limit)
	if percent := gcPercent(live, p.lastLive, mapped, p.minGoal, scale); percent != p.percent && !p.fixedPercent {
		debug.SetGCPercent(percent)
		p.percent = percent
	}
	p.lastLive = live
	if rest := p.limit - p.limit/limitHeadroom - outsideHeap(); !p.fixedLimit && p.limit > 0 {
		rest = max(rest, p.limit/4)
		if step := p.limit / limitStep; rest < p.runtimeLimit-step || rest > p.runtimeLimit+step {
			debug.SetMemoryLimit(rest)
			p.runtimeLimit = rest
		}
	}
	cut := nextCacheCut(p.cacheCut, int64(live), p.runtimeLimit)
	if f := p.pressure.Load(); f != nil && (cut != p.cacheCut || live > uint64(p.runtimeLimit/pressureDivisor)) {
		(*f)(cut)
	}
	p.cacheCut = cut
	select {
	case p.collected <- struct{}{}:
	default:
	}
	runtime.SetFinalizer(&gcSentinel{pacer: p}, p.afterGC)
}

// roomMaker returns an executor.Ceiling.MakeRoom that calls shrinkCaches. The runtime allocates beyond its limit while it collects,
// so a few large allocations in a row could exhaust the machine with garbage. One that nears the limit waits for a collection.
func roomMaker(shrinkCaches func()) func(bytes int64) {
	return func(bytes int64) {
		heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
		metrics.Read(heap)
		if limit := heap[1].Value.Uint64(); heap[0].Value.Uint64()+uint64(bytes) > limit-limit/8 {
			shrinkCaches()
			runtime.GC()
		}
	}
}

// nextCacheCut adds to cut what the live heap has too much, or subtracts what it has to spare. limit is the runtime's.
func nextCacheCut(cut, live, limit int64) int64 {
	return min(max(cut+live-(limit-limit/garbageDivisor), 0), limit)
}

// growthScale returns the factor for minGrowth and maxGrowth.
func growthScale(cores int, limit int64) uint64 {
	return uint64(max(min(int64(cores/2), limit/growthDivisor/maxGrowth), 1))
}

// gcPercent returns GOGC for the given live heap, previous live heap, mapped heap memory and minimum heap goal, all in bytes. It
// rounds the result, because each change of GOGC stops the world.
//
// The heap may use most of what is mapped already. Otherwise the runtime would return that memory after each large query, and the
// next one would fault it in again. It gets less than all, so that the peak cannot creep upwards.
func gcPercent(live, lastLive, mapped, minGoal, scale uint64) int {
	growth := min(live, scale*maxGrowth)
	if live < minGoal {
		growth = max(growth, minGoal-live)
	} else if live > lastLive+minGrowth/4 {
		growth = min(growth, max(mapped, live+scale*minGrowth)-live)
	}
	growth = max(live+growth, mapped-mapped/8) - live
	if growth > live {
		return int(growth * 10 / live * 10)
	}
	return int(max(growth*20/live*5, minGCPercent))
}

const (
	// idleAfter is how long a process must be idle before it releases memory, and idleEvery is the polling interval. Together they
	// release the memory within a minute.
	idleAfter = 40 * time.Second
	idleEvery = 10 * time.Second
	// minSurplus is the smallest amount of unused heap memory that is worth releasing.
	minSurplus = 32 << 20
)

// releaseWhenIdle returns memory to the operating system whenever the process is idle, and disables huge pages until it is busy
// again. A collection shows that sooner than the next poll, by when the first queries would have filled the caches with small
// pages. It never returns.
func releaseWhenIdle(huge *hugePages, collected <-chan struct{}) {
	heap := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
	}
	var (
		idle       idleDetector
		releasedAt uint64 // cumulative allocation at the last release; 0 if the process has been busy since
	)
	for polls := time.Tick(idleEvery); ; {
		var now time.Time
		if releasedAt == 0 {
			now = <-polls
		} else {
			select {
			case now = <-polls:
			case <-collected:
				now = time.Now()
			}
		}
		metrics.Read(heap)
		live := heap[1].Value.Uint64()
		held := heap[2].Value.Uint64() + heap[3].Value.Uint64() + heap[4].Value.Uint64()
		if idle.isIdle(now, heap[0].Value.Uint64(), held-min(held, live)) {
			debug.FreeOSMemory()
			huge.use(false)
			releasedAt = idle.allocated
		} else if releasedAt > 0 && idle.allocated-releasedAt >= minSurplus {
			huge.use(true)
			releasedAt = 0
		}
	}
}

// idleDetector detects that a process has been allocating little, relative to the memory that it could release.
type idleDetector struct {
	since     time.Time // when the process was last busy
	allocated uint64    // cumulative allocation at the previous sample
}

// isIdle records a sample and reports whether the process has been idle for idleAfter. allocated is the cumulative allocation, and
// surplus is the heap memory held beyond the live heap. Each report begins a new period, because a release may leave a surplus.
func (w *idleDetector) isIdle(now time.Time, allocated, surplus uint64) bool {
	if w.since.IsZero() || surplus < minSurplus || allocated-w.allocated >= surplus/16 {
		w.since = now
	}
	w.allocated = allocated
	if now.Sub(w.since) < idleAfter {
		return false
	}
	w.since = now
	return true
}
