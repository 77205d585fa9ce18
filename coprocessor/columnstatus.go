package coprocessor

import (
	"bytes"

	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage/columnar"
)

// ReplicaStatus describes the columnar replica of one table or index on one store.
type ReplicaStatus struct {
	TableID int64 `json:"table_id"` // the physical table
	IndexID int64 `json:"index_id"` // 0 for the records
	// Regions are those on this store that overlap the table or index. Segments cover CoveredRegions of them completely.
	Regions              int   `json:"regions"`
	CoveredRegions       int   `json:"covered_regions"`
	LeaderRegions        int   `json:"leader_regions"`
	CoveredLeaderRegions int   `json:"covered_leader_regions"`
	Segments             int   `json:"segments"`
	Columns              int   `json:"columns"`
	Rows                 int64 `json:"rows"`        // in segments
	Bytes                int64 `json:"bytes"`       // on disk
	DeltaRows            int64 `json:"delta_rows"`  // row versions that are not merged yet
	DeltaBytes           int64 `json:"delta_bytes"` // their memory
}

// ColumnarReplicas lists the tables and indexes that have segments on this store, in key order.
func (e *Endpoint) ColumnarReplicas() []ReplicaStatus {
	if e.segments == nil {
		return nil
	}
	var list []ReplicaStatus
	for _, s := range e.segments.store.Segments(nil, nil) {
		space, ok := spaceOf([]*coprocessor.KeyRange{{Start: s.Start, End: s.End}})
		if !ok {
			continue
		}
		if n := len(list); n == 0 || list[n-1].TableID != space.table || list[n-1].IndexID != space.index {
			list = append(list, ReplicaStatus{TableID: space.table, IndexID: space.index})
		}
		r := &list[len(list)-1]
		r.Segments++
		r.Columns = max(r.Columns, len(s.Columns))
		r.Rows += s.Rows
		r.Bytes += s.Bytes
	}
	if raft, ok := e.store.(*raftstore.Store); ok {
		regions := raft.Regions()
		for i := range list {
			list[i].countRegions(regions, e.segments.store)
		}
	}
	return list
}

func (r *ReplicaStatus) countRegions(regions []raftstore.RegionStatus, store *columnar.Store) {
	for _, region := range regions {
		if region.Region == nil {
			continue
		}
		from, end := partBounds(region.Region, keySpace{r.TableID, r.IndexID})
		if bytes.Compare(from, end) >= 0 {
			continue
		}
		for _, s := range store.Segments(from, end) {
			if bytes.Compare(s.Start, from) <= 0 {
				from = s.End
			}
		}
		covered := 0
		if bytes.Compare(from, end) >= 0 {
			covered = 1
		}
		r.Regions++
		r.CoveredRegions += covered
		if region.IsLeader {
			r.LeaderRegions++
			r.CoveredLeaderRegions += covered
		}
	}
}
