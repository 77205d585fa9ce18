package session

import "sync"

// sharedCache is a per-statement cache that all sessions of a gateway share, so that work needed by hundreds of connections is done
// once. It is safe for concurrent use: mu guards byText, and update replaces values instead of modifying them.
type sharedCache[T any] struct {
	mu     sync.RWMutex
	byText map[planKey]T
}

// planKey identifies a statement by its text and the settings that it was parsed with.
type planKey struct {
	text string
	parseSettings
}

// sharedMax is the maximum number of statements in a sharedCache. A new statement evicts an arbitrary other one.
const sharedMax = 1000

// get returns the value for a statement, or the zero value.
func (s *sharedCache[T]) get(key planKey) T {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byText[key]
}

// update replaces the value for a statement with the result of change. change must not modify the old value, which readers may
// still hold.
func (s *sharedCache[T]) update(key planKey, change func(old T) T) {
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
