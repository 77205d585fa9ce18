package raftstore

import (
	"bytes"

	"github.com/scree-db/scree/internal/invariants"
)

// assertDisjoint checks that the ranges of the store's regions are sorted and do not overlap. The caller holds r.mu.
func (r *registry) assertDisjoint() {
	if len(r.ranges) != len(r.held) {
		invariants.Failf("%d ranges for %d regions", len(r.ranges), len(r.held))
	}
	for i := 1; i < len(r.ranges); i++ {
		if a, b := r.ranges[i-1], r.ranges[i]; len(a.EndKey) == 0 || bytes.Compare(a.EndKey, b.StartKey) > 0 {
			invariants.Failf("region %v overlaps region %v", a, b)
		}
	}
}
