package insight

import (
	"sync"
	"sync/atomic"
)

// Place identifies the keys of one table within one region. Table is the ID encoded in the keys, which for a partitioned table is
// the partition's ID.
type Place struct {
	Region uint64
	Table  int64
}

// Flow holds the number of bytes read and written.
type Flow struct{ Read, Written int64 }

// Traffic counts the bytes that the gateway reads from and writes to the stores, per region and table. The zero value is ready to
// use.
//
// The gateway owns it. Requests add to it concurrently, and the console's heat map drains it with Drain. mu guards the map; the
// counters are atomic and are updated without the lock, so an update that races with Drain may be lost.
type Traffic struct {
	mu       sync.RWMutex
	counters map[Place]*flowCounters
}

type flowCounters struct{ read, written atomic.Int64 }

// countersFor returns the counters of p, and creates them if necessary.
func (t *Traffic) countersFor(p Place) *flowCounters {
	t.mu.RLock()
	f := t.counters[p]
	t.mu.RUnlock()
	if f != nil {
		return f
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if f = t.counters[p]; f == nil {
		if t.counters == nil {
			t.counters = make(map[Place]*flowCounters)
		}
		f = new(flowCounters)
		t.counters[p] = f
	}
	return f
}

// Read counts bytes read from a store.
func (t *Traffic) Read(p Place, bytes int) { t.countersFor(p).read.Add(int64(bytes)) }

// Wrote counts bytes sent to a store for writing.
func (t *Traffic) Wrote(p Place, bytes int) { t.countersFor(p).written.Add(int64(bytes)) }

// Drain returns the counts since the previous call and resets them. Places without traffic in that interval are omitted.
func (t *Traffic) Drain() map[Place]Flow {
	t.mu.Lock()
	counters := t.counters
	t.counters = make(map[Place]*flowCounters, len(counters))
	t.mu.Unlock()
	flows := make(map[Place]Flow, len(counters))
	for p, f := range counters {
		flows[p] = Flow{f.read.Load(), f.written.Load()}
	}
	return flows
}
