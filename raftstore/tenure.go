package raftstore

import "time"

// tenure has the times of a peer's last two terms.
type tenure struct {
	// termSeen is when the peer learned of its term. A region that a split has made continues the term of its parent.
	termSeen time.Time
	// previousSeen is the same for the term just before. It is termSeen if the peer has skipped that one.
	previousSeen time.Time
}

// enter follows a change of the peer's term.
func (t *tenure) enter(from, to uint64, now time.Time) {
	if to != from+1 || t.termSeen.IsZero() {
		t.termSeen = now
	}
	t.previousSeen, t.termSeen = t.termSeen, now
}

// PreviousTerm returns a time before a term of a region during which the region has had at most one leader, and no merge.
func (s *Store) PreviousTerm(regionID, term uint64) time.Duration {
	p := s.regions.get(regionID)
	if p == nil {
		return 0
	}
	r := p.role.Load()
	if r.term != term || r.previousSeen.IsZero() {
		return 0
	}
	previous := r.termSeen.Sub(r.previousSeen)
	if merged := p.mergedAt.Load(); merged != nil {
		return max(0, min(previous, r.termSeen.Sub(*merged)))
	}
	return previous
}
