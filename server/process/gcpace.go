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
	// heapLeast is what the heap grows to before the first collection is worth its time. The runtime lets the heap double: with the 20 MB
	// that a small database keeps alive, that would be 20 collections a second under load.
	heapLeast = 128 << 20
	// growthMost is how much a large heap grows from one collection to the next. Most of it is columns and blocks without pointers, which cost a
	// collection nothing, and would otherwise be there twice. Where more and more of it stays alive, as while a query collects rows, it grows by
	// growthLeast beyond what it has been: that bounds the peak, and soon ends.
	growthMost  = 256 << 20
	growthLeast = 64 << 20
	// percentLeast bounds what that costs where the heap is of another kind.
	percentLeast = 10
	// limitStep is the part of the memory limit by which the runtime's own has to change to be set anew: that stops the world.
	limitStep = 64
	// limitSpare is the part of the memory limit that the runtime does not get. It goes beyond its limit while a collection is under way, and does not
	// notice at once that others have grown.
	limitSpare = 16
	// crowdedFrom is the part of the runtime's limit, 1/2, from which on caches are to give way at once.
	crowdedFrom = 2
)

// paceGC sets, after each collection, how much the heap may grow until the next one, and what of the process's memory limit is left for
// it: block cache and memtables lie outside of the heap. GOGC and GOMEMLIMIT of the environment go first. What a process does not need
// any more it gives back once it is idle.
func paceGC(limit int64) *gcPacer {
	go giveBack(newHugePages(limit))
	p := &gcPacer{
		least: uint64(min(heapLeast, limit/4)), limit: limit, set: limit,
		heap: []metrics.Sample{
			{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
			{Name: "/memory/classes/heap/free:bytes"},
		},
		keepsPercent: os.Getenv("GOGC") != "", keepsLimit: os.Getenv("GOMEMLIMIT") != "",
	}
	if !p.keepsPercent || !p.keepsLimit {
		p.collected(nil)
	}
	return p
}

type gcPacer struct {
	least                    uint64
	heap                     []metrics.Sample // what is alive, and the parts of what the heap has of the system's memory
	percent                  int              // as it was set last
	last                     uint64           // what was alive after the collection before
	limit, set               int64            // of the process, and the runtime's
	keepsPercent, keepsLimit bool
	crowded                  atomic.Pointer[func()] // is told of collections that leave little room below the limit; nil: nobody
}

// whenCrowded has f called after collections that leave little room below the limit.
func (p *gcPacer) whenCrowded(f func()) { p.crowded.Store(&f) }

// cycle is garbage from the beginning: its finalizer runs after the next collection.
type cycle struct{ pacer *gcPacer }

func (p *gcPacer) collected(*cycle) {
	metrics.Read(p.heap)
	had := uint64(0)
	for _, part := range p.heap[1:] {
		had += part.Value.Uint64()
	}
	live := max(p.heap[0].Value.Uint64(), 1<<20)
	if percent := growthAfter(live, p.last, had, p.least); percent != p.percent && !p.keepsPercent {
		debug.SetGCPercent(percent)
		p.percent = percent
	}
	p.last = live
	if rest := p.limit - p.limit/limitSpare - outsideHeap(); !p.keepsLimit && p.limit > 0 {
		rest = max(rest, p.limit/4)
		if step := p.limit / limitStep; rest < p.set-step || rest > p.set+step {
			debug.SetMemoryLimit(rest)
			p.set = rest
		}
	}
	if f := p.crowded.Load(); f != nil && live > uint64(p.set/crowdedFrom) {
		(*f)()
	}
	runtime.SetFinalizer(&cycle{pacer: p}, p.collected)
}

// growthAfter is GOGC for a heap with live bytes, after a collection that left last, which has so many of the system's memory. Small changes are not
// worth it: each stops the world.
func growthAfter(live, last, had, least uint64) int {
	if live < least {
		return int(max((least-live)*10/live*10, 100))
	}
	growth := min(live, growthMost)
	if live > last+growthLeast/4 {
		growth = min(growth, max(had, live+growthLeast)-live)
	}
	return int(max(growth*20/live*5, percentLeast))
}

const (
	// idleAfter is how long a process has nothing to do before it gives memory back, and idleEvery how often that is looked at: all is back
	// within a minute.
	idleAfter = 40 * time.Second
	idleEvery = 10 * time.Second
	// surplusLeast is how much memory that has to be.
	surplusLeast = 32 << 20
)

// giveBack returns memory to the operating system whenever the process has been idle. Until it works again, it does without huge pages.
func giveBack(huge *hugePages) {
	heap := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/unused:bytes"},
	}
	var (
		watch idleWatch
		given uint64 // what had been allocated when memory was given back last; 0: the process has worked since
	)
	for now := range time.Tick(idleEvery) {
		metrics.Read(heap)
		live := heap[1].Value.Uint64()
		held := heap[2].Value.Uint64() + heap[3].Value.Uint64() + heap[4].Value.Uint64()
		if watch.isIdle(now, heap[0].Value.Uint64(), held-min(held, live)) {
			debug.FreeOSMemory()
			huge.use(false)
			given = watch.allocated
		} else if given > 0 && watch.allocated-given >= surplusLeast {
			huge.use(true)
			given = 0
		}
	}
}

// idleWatch notices that a process has allocated little for a while, compared with what it could return.
type idleWatch struct {
	since     time.Time // when it was busy last
	allocated uint64    // at the last look
}

// isIdle takes in what was allocated since the start, and what is held beyond the live heap.
func (w *idleWatch) isIdle(now time.Time, allocated, surplus uint64) bool {
	if w.since.IsZero() || surplus < surplusLeast || allocated-w.allocated >= surplus/16 {
		w.since = now
	}
	w.allocated = allocated
	return now.Sub(w.since) >= idleAfter
}
