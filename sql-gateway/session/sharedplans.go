package session

import (
	"slices"
	"sync"
)

// shared has something for the statements of all sessions, by their text: what hundreds of connections ask for is made once. Safe for
// concurrent use.
type shared[T any] struct {
	mu     sync.RWMutex
	byText map[planKey]T
}

type planKey struct {
	text string
	reading
}

// sharedMax bounds the statements of which something is shared. Beyond it, others are forgotten.
const sharedMax = 1000

// of gives what there is for a statement, or the zero value.
func (s *shared[T]) of(key planKey) T {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byText[key]
}

// update replaces what there is for a statement. Readers may still have the old value, so change makes another one.
func (s *shared[T]) update(key planKey, change func(old T) T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byText == nil {
		s.byText = make(map[planKey]T)
	}
	have, known := s.byText[key]
	for other := range s.byText {
		if known || len(s.byText) < sharedMax {
			break
		}
		delete(s.byText, other)
	}
	s.byText[key] = change(have)
}

// statementCaches are the caches that all sessions of a gateway share.
type statementCaches struct {
	plans        sharedPlans
	descriptions shared[*description] // of prepared statements
}

// sharedPlans has the plans of all sessions. Whether a plan holds for an execution it says itself (planner.Reusable).
type sharedPlans struct{ shared[[]cachedPlan] }

// add puts a plan in front of the others of a statement.
func (s *sharedPlans) add(key planKey, p cachedPlan) {
	s.update(key, func(have []cachedPlan) []cachedPlan {
		return slices.Concat([]cachedPlan{p}, have[:min(len(have), plansMost-1)])
	})
}
