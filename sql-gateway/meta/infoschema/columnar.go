package infoschema

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// storeTimeout is how long a store has to list its columnar replicas.
const storeTimeout = 3 * time.Second

// replicaID identifies the records or an index of a physical table.
type replicaID struct {
	Table int64 `json:"table_id"`
	Index int64 `json:"index_id"` // 0 for the records
}

// replicaStatus is a store's replicas.ReplicaStatus.
type replicaStatus struct {
	replicaID
	Regions        int64 `json:"regions"`
	Covered        int64 `json:"covered_regions"`
	Leaders        int64 `json:"leader_regions"`
	CoveredLeaders int64 `json:"covered_leader_regions"`
	Segments       int64 `json:"segments"`
	Columns        int64 `json:"columns"`
	Rows           int64 `json:"rows"`
	Bytes          int64 `json:"bytes"`
	DeltaRows      int64 `json:"delta_rows"`
	DeltaBytes     int64 `json:"delta_bytes"`
	IndexedVectors int64 `json:"indexed_vectors"`
}

// replicaReports holds what the stores have reported.
type replicaReports struct {
	stores   []int64                               // those that answered, in ascending order
	replicas map[replicaID]map[int64]replicaStatus // by store
}

// columnarReplicas lists the tables and indexes that have a columnar replica on any store. Each has a row for every store with
// segments or regions of it, so that sums over the stores include the regions without columns.
func columnarReplicas(ctx context.Context, src *scope) ([]Row, error) {
	c := src.Cluster()
	if c == nil {
		return nil, nil
	}
	reports, err := readReplicaReports(ctx, src, c)
	if err != nil {
		return nil, err
	}
	var parts []span
	src.eachTable(false, func(t *schema.Table) {
		parts = append(parts, slices.DeleteFunc(tableSpans(t), func(p span) bool { return reports.replicas[p.replicaID()] == nil })...)
	})
	if len(parts) == 0 {
		return nil, nil
	}
	order := func(a, b span) int { return bytes.Compare(a.start, b.start) }
	regions, err := Regions(ctx, c, slices.MinFunc(parts, order).start, slices.MaxFunc(parts, order).end)
	if err != nil {
		return nil, err
	}
	var rows []Row
	for _, p := range parts {
		byStore := p.uncovered(regions)
		maps.Copy(byStore, reports.replicas[p.replicaID()])
		for _, store := range reports.stores {
			if status, ok := byStore[store]; ok {
				rows = append(rows, replicaRow(p, store, status))
			}
		}
	}
	return rows, nil
}

// readReplicaReports queries all stores concurrently. A store that does not answer is left out with a warning.
func readReplicaReports(ctx context.Context, src Source, c Cluster) (*replicaReports, error) {
	stores, err := c.StoreInfos(ctx)
	if err != nil {
		return nil, err
	}
	stores = slices.DeleteFunc(stores, func(s pdhttp.StoreInfo) bool { return s.Store.State == int64(metapb.StoreState_Tombstone) })
	lists, errs := make([][]replicaStatus, len(stores)), make([]error, len(stores))
	var requests sync.WaitGroup
	for i, s := range stores {
		requests.Go(func() { lists[i], errs[i] = readReplicas(ctx, src, s.Store.ID) })
	}
	requests.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	reports := &replicaReports{replicas: make(map[replicaID]map[int64]replicaStatus)}
	for i, s := range stores {
		if errs[i] != nil {
			src.WarnIncomplete(fmt.Errorf("cannot list the columnar replicas of store %d: %w", s.Store.ID, errs[i]))
			continue
		}
		reports.stores = append(reports.stores, s.Store.ID)
		for _, r := range lists[i] {
			if reports.replicas[r.replicaID] == nil {
				reports.replicas[r.replicaID] = make(map[int64]replicaStatus)
			}
			reports.replicas[r.replicaID][s.Store.ID] = r
		}
	}
	slices.Sort(reports.stores)
	return reports, nil
}

func readReplicas(ctx context.Context, src Source, store int64) (list []replicaStatus, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	data, err := src.Client().SystemTable(ctx, uint64(store), dag.TableColumnarReplicas)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(data, &list)
	return list, err
}

func (p span) replicaID() replicaID {
	if p.index == nil {
		return replicaID{Table: p.physical}
	}
	return replicaID{p.physical, p.index.ID}
}

// uncovered returns the status that each store with regions of p has if it has no segments. regions are in key order.
func (p span) uncovered(regions []Region) map[int64]replicaStatus {
	byStore := make(map[int64]replicaStatus)
	first := sort.Search(len(regions), func(i int) bool {
		return len(regions[i].End) == 0 || bytes.Compare(regions[i].End, p.start) > 0
	})
	for _, r := range regions[first:] {
		if bytes.Compare(r.Start, p.end) >= 0 {
			break
		}
		for _, peer := range r.Peers {
			status := byStore[peer.StoreID]
			status.Regions++
			status.Leaders += Truth(peer.ID == r.Leader.ID)
			byStore[peer.StoreID] = status
		}
	}
	return byStore
}

func replicaRow(p span, store int64, r replicaStatus) Row {
	var partition, index, indexID, coverage any
	if by := p.table.Partitioning; by != nil {
		partition = by.Partitions[slices.IndexFunc(by.Partitions, func(o *schema.Partition) bool { return o.ID == p.physical })].Name
	}
	if p.index != nil {
		index, indexID = p.index.Name, p.index.ID
	}
	if r.Regions > 0 {
		coverage = float64(r.Covered) / float64(r.Regions)
	}
	return Row{
		p.table.DB, p.table.Name, partition, index, p.physical, indexID, store, coverage, r.Regions, r.Covered, r.Leaders,
		r.CoveredLeaders, r.Segments, r.Columns, r.Rows, r.Bytes, r.DeltaRows, r.DeltaBytes, r.IndexedVectors,
	}
}
