package catalog

import (
	"iter"
	"sync"
)

// lockStripes divide the holders of shared metadata locks, so that the statements of different connections do not share a mutex.
// A stripe's mutex guards its holders and their tables, and allows reading the rest of Locks. Changing the rest needs all mutexes.
type lockStripes [16]lockStripe

type lockStripe struct {
	mu      sync.Mutex
	holders []*LockHolder // exactly those with a table
	_       [96]byte      // keeps stripes on separate cache lines
}

// Lock locks all stripes, in their order.
func (s *lockStripes) Lock() {
	for i := range s {
		s[i].mu.Lock()
	}
}

// Unlock unlocks all stripes.
func (s *lockStripes) Unlock() {
	for i := range s {
		s[i].mu.Unlock()
	}
}

// holders yields all holders that have a table. The caller must have locked all stripes.
func (s *lockStripes) holders() iter.Seq[*LockHolder] {
	return func(yield func(*LockHolder) bool) {
		for i := range s {
			for _, h := range s[i].holders {
				if !yield(h) {
					return
				}
			}
		}
	}
}

// add records that h shares a table since a generation. The caller must have locked the stripe.
func (s *lockStripe) add(h *LockHolder, id int64, generation uint64) {
	if len(h.held) == 0 {
		h.position, s.holders = len(s.holders), append(s.holders, h)
	}
	h.held[id] = generation
}

// remove takes out a holder whose last table was released. The caller must have locked the stripe.
func (s *lockStripe) remove(h *LockHolder) {
	last := len(s.holders) - 1
	s.holders[last].position, s.holders[h.position] = h.position, s.holders[last]
	s.holders[last], s.holders = nil, s.holders[:last]
}
