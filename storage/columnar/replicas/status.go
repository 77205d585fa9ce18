package replicas

import (
	"bytes"

	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// Status describes the columnar replicas of a store as a whole.
type Status struct {
	columnar.Stats
	// Pending counts the tables and indexes whose segments are being built, or wait for it.
	Pending int `json:"pending"`
	ScanCounts
	BuildsFailed uint64 `json:"builds_failed"`
}

// ScanCounts sum up the scans that may use columnar replicas.
type ScanCounts struct {
	RowsFromColumns uint64 `json:"rows_from_columns"`
	RowsFromDeltas  uint64 `json:"rows_from_deltas"`
	RowsSkipped     uint64 `json:"rows_skipped"` // by zone maps
	RowsFromRows    uint64 `json:"rows_from_rows"`
}

// Status returns the status of the columnar replicas.
func (m *Manager) Status() Status {
	if m == nil {
		return Status{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	pending := map[KeySpace]bool{}
	for space, s := range m.spaces {
		if s.checked != s.version {
			pending[space] = true
		}
	}
	for id, p := range m.parts {
		if p.running != nil && p.running.readTS != mvcc.TSMax {
			pending[id.space] = true
		}
	}
	return Status{Stats: m.store.Stats(), Pending: len(pending), ScanCounts: m.counts, BuildsFailed: m.failed}
}

// ReplicaStatus describes the columnar replica of one table or index on one store.
type ReplicaStatus struct {
	TableID int64 `json:"table_id"` // the physical table
	IndexID int64 `json:"index_id"` // 0 for the records
	// Regions are those on this store that overlap the table or index. Attached segments cover CoveredRegions of them completely.
	Regions              int   `json:"regions"`
	CoveredRegions       int   `json:"covered_regions"`
	LeaderRegions        int   `json:"leader_regions"`
	CoveredLeaderRegions int   `json:"covered_leader_regions"`
	Segments             int   `json:"segments"`
	Columns              int   `json:"columns"`
	Rows                 int64 `json:"rows"`        // in segments
	Bytes                int64 `json:"bytes"`       // on disk
	DeltaRows            int64 `json:"delta_rows"`  // row versions that are not merged yet, including uncommitted ones
	DeltaBytes           int64 `json:"delta_bytes"` // their memory
	// IndexedVectors counts the rows of segments once for each vector index that they have.
	IndexedVectors int64 `json:"indexed_vectors"`
}

// List lists the tables and indexes that have segments on this store, in key order.
func (m *Manager) List() []ReplicaStatus {
	if m == nil {
		return nil
	}
	var list []ReplicaStatus
	for _, g := range m.store.Segments(nil, nil) {
		space, ok := SpaceAt(g.Start)
		if !ok {
			continue
		}
		if n := len(list); n == 0 || list[n-1].TableID != space.table || list[n-1].IndexID != space.index {
			list = append(list, m.coverage(space))
		}
		s := &list[len(list)-1]
		s.Segments++
		s.IndexedVectors += g.Rows * int64(len(g.Indexes))
		s.Columns = max(s.Columns, len(g.Columns))
		s.Rows, s.Bytes = s.Rows+g.Rows, s.Bytes+g.Bytes
		s.DeltaRows, s.DeltaBytes = s.DeltaRows+g.DeltaRows+g.DeltaLocks, s.DeltaBytes+g.DeltaBytes
	}
	return list
}

// coverage counts the regions of a key space. A part that was found to have no rows counts as covered.
func (m *Manager) coverage(space KeySpace) ReplicaStatus {
	s := ReplicaStatus{TableID: space.table, IndexID: space.index}
	for _, p := range m.partsOf(space) {
		at, segments := p.start, m.store.Segments(p.start, p.end)
		for _, g := range segments {
			if g.Attached && bytes.Compare(g.Start, at) <= 0 {
				at = g.End
			}
		}
		covered := 0
		if bytes.Compare(at, p.end) >= 0 || len(segments) == 0 && m.isEmpty(p.partID) {
			covered = 1
		}
		s.Regions, s.CoveredRegions = s.Regions+1, s.CoveredRegions+covered
		if p.isLeader {
			s.LeaderRegions, s.CoveredLeaderRegions = s.LeaderRegions+1, s.CoveredLeaderRegions+covered
		}
	}
	return s
}

func (m *Manager) isEmpty(id partID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	p, s := m.parts[id], m.spaces[id.space]
	return p != nil && s != nil && p.tooSmall == sizeCheck{s.version, 1}
}
