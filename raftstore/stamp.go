package raftstore

import (
	"maps"
	"slices"
)

// Stamp returns what SetStamp has stored, or nil.
func (s *Store) Stamp() ([]byte, error) { return s.raftLog.Stamp() }

// SetStamp durably stores a record beside the raft log. A copy of the log has the record of the time at which it was made.
func (s *Store) SetStamp(stamp []byte) error { return s.raftLog.SetStamp(stamp) }

// Inventory returns the greatest id of a region, peer or store in the regions of this store, and the stores that have their peers.
func (rt *router) Inventory() (maxID uint64, stores []uint64) {
	seen := map[uint64]bool{}
	for _, p := range rt.regions.all() {
		maxID = max(maxID, p.regionID, p.id)
		for _, m := range p.region.Load().GetPeers() {
			maxID, seen[m.StoreId] = max(maxID, m.Id, m.StoreId), true
		}
	}
	return maxID, slices.Sorted(maps.Keys(seen))
}
