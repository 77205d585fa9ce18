package insight

import (
	"sync"
	"sync/atomic"
)

// Place is a part of the cluster's keys: those of a table that a region holds. Table is the id that stands in the keys, a partition's for
// partitions.
type Place struct {
	Region uint64
	Table  int64
}

// Flow is how many bytes were read and written.
type Flow struct{ Read, Written int64 }

// Traffic counts what the gateway has read and written since it started, by place. The zero value is ready.
type Traffic struct {
	mu     sync.RWMutex
	places map[Place]*flow
}

type flow struct{ read, written atomic.Int64 }

// at is the counter of a place.
func (t *Traffic) at(p Place) *flow {
	t.mu.RLock()
	f := t.places[p]
	t.mu.RUnlock()
	if f != nil {
		return f
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if f = t.places[p]; f == nil {
		if t.places == nil {
			t.places = make(map[Place]*flow)
		}
		f = new(flow)
		t.places[p] = f
	}
	return f
}

// Read counts bytes that a store has read.
func (t *Traffic) Read(p Place, bytes int) { t.at(p).read.Add(int64(bytes)) }

// Wrote counts bytes that a store was given to write.
func (t *Traffic) Wrote(p Place, bytes int) { t.at(p).written.Add(int64(bytes)) }

// Take gives what has been counted since it was last called. Places without traffic since then are forgotten.
func (t *Traffic) Take() map[Place]Flow {
	t.mu.Lock()
	places := t.places
	t.places = make(map[Place]*flow, len(places))
	t.mu.Unlock()
	taken := make(map[Place]Flow, len(places))
	for p, f := range places {
		taken[p] = Flow{f.read.Load(), f.written.Load()}
	}
	return taken
}
