package raftstore

import "github.com/scree-db/scree/storage"

// EvenKeys is evenKeys, for tests.
var EvenKeys = (*Store).evenKeys

// Fence is fence, for tests.
var Fence = (*Store).fence

// IsLazy tells whether a snapshot takes its view with the first look.
func IsLazy(s storage.Snapshot) bool {
	_, is := s.(*lazyView)
	return is
}

// ApplyTime returns the time that the apply loops have spent in turns.
func ApplyTime(s *Store) (nanos int64) {
	for _, l := range s.applyLoops {
		nanos += l.busy.Load()
	}
	return nanos
}

// KnowsFull tells whether a store has heard that another's disk is full.
func KnowsFull(s *Store, store uint64) bool { return s.health.usageOf(store) != 0 }

// IsInstallingSnapshot reports whether the store is replacing the data of a region.
func (s *Store) IsInstallingSnapshot(region uint64) bool {
	p := s.regions.get(region)
	return p != nil && p.replacing.Load()
}
