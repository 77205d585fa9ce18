package raftstore

import (
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/storage/engine"
)

// removalFlushRuns is the least number of housekeeping runs between two flushes for removed peers.
const removalFlushRuns = 5

// flusher makes the flushes that moves of replicas need, as few as it can. A flush adds a table to level 0 that spans all
// regions, so the compaction after it rewrites the whole base level, however small the replica. It is safe for concurrent use.
type flusher struct {
	data    *engine.Engine
	sup     *supervisor
	regions *registry

	durableReshapes atomic.Uint64 // a value that registry.reshapes had before a completed flush

	mu      sync.Mutex
	waiting []func() // empty unless pause is positive
	pause   int      // housekeeping runs until the next flush for waiting
}

func (f *flusher) flush() error {
	reshapes := f.regions.reshapes.Load()
	if err := f.data.Flush(); err != nil {
		return err
	}
	f.durableReshapes.Store(reshapes) // a lower value than the latest only causes another flush
	return nil
}

// beforeSnapshot makes durable whatever has freed the range of a snapshot, such as a neighbour's split. Otherwise the neighbour
// could write to the range again after a crash. The replica's own deletions must be durable too, if it has data: Ingest skips the
// column families that look empty.
func (f *flusher) beforeSnapshot(hasData bool) error {
	if !hasData && f.durableReshapes.Load() == f.regions.reshapes.Load() {
		return nil
	}
	return f.flush()
}

// whenDurable has a worker call then once all data committed so far is durable. The first call after a pause flushes at once, and
// those that follow it share a later flush.
func (f *flusher) whenDurable(then func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = append(f.waiting, then)
	f.start()
}

// tick counts a housekeeping run.
func (f *flusher) tick() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pause = max(f.pause-1, 0)
	f.start()
}

func (f *flusher) start() {
	if f.pause > 0 || len(f.waiting) == 0 {
		return
	}
	batch := f.waiting
	f.waiting, f.pause = nil, removalFlushRuns
	f.sup.enqueue(func() {
		if err := f.flush(); err != nil {
			f.sup.fail(err)
			return
		}
		for _, then := range batch {
			then()
		}
	})
}
