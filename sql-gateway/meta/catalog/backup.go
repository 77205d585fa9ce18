package catalog

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// BackupRanges returns the key ranges of a full backup: definitions, accounts, statistics, id counters and rows.
func BackupRanges() []kvclient.KeyRange {
	all := []kvclient.KeyRange{{Start: []byte("m"), End: []byte("n")}, {Start: []byte("t"), End: []byte("u")}}
	return kvutil.Subtract(all, notBackedUp())
}

// notBackedUp returns the meta keys that must not reach a restored cluster: the gateways' leases and metadata locks, the binary
// log, the backup schedules and timelines, the marker of a restore, and the readings of the clocks.
func notBackedUp() []kvclient.KeyRange {
	return []kvclient.KeyRange{
		keysOf(memberPrefix), keysOf(exclusionPrefix), changes.Keys(), keysOf(BackupSchedulePrefix), keysOf(BackupTimelinePrefix),
		singleKey(restoreKey), singleKey(clockKey),
	}
}

// LostSince returns the name of a table in the schema at ts whose rows or index entries have since been deleted, so that a read at
// ts would miss them. It returns "" if there is none.
//
// DDL normally retains such data until garbage collection passes it. The exceptions are gateways of earlier releases and full
// disks.
func LostSince(ctx context.Context, store Store, ts uint64) (string, error) {
	before := store.BeginAt(ts)
	defer before.Rollback()
	then, err := readFrom(ctx, before, nil)
	if err != nil {
		return "", err
	}
	var tables []*schema.Table
	then.SomeTable(func(t *schema.Table) bool {
		if t.View == nil {
			tables = append(tables, t)
		}
		return false
	})
	return FirstLost(ctx, store, tables)
}

// FirstLost is LostSince for earlier definitions of some tables.
func FirstLost(ctx context.Context, store Store, tables []*schema.Table) (string, error) {
	if len(tables) == 0 {
		return "", nil
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return "", err
	}
	defer txn.Rollback()
	kept, err := findRetained(ctx, txn)
	if err != nil {
		return "", err
	}
	for _, t := range tables {
		if !kept.has(t) {
			return t.DB + "." + t.Name, nil
		}
	}
	return "", nil
}

// retainedData is the set of tables and indexes whose data is still stored.
type retainedData struct {
	tables  map[int64]bool    // physical ids whose rows and indexes are all retained
	indexes map[[2]int64]bool // keyed by physical id and index id; index id 0 means the rows
}

func findRetained(ctx context.Context, txn Txn) (*retainedData, error) {
	k := &retainedData{tables: make(map[int64]bool), indexes: make(map[[2]int64]bool)}
	now, err := readFrom(ctx, txn, nil)
	if err != nil {
		return nil, err
	}
	now.SomeTable(func(t *schema.Table) bool { k.addTable(t); return false })
	return k, errors.Join(
		scanJSON(ctx, txn, droppedPrefix, func(d *droppedTable) {
			if !d.Gone {
				k.addTable(d.Table.Table)
			}
		}),
		scanJSON(ctx, txn, jobPrefix, func(j *Job) {
			if j.State == JobSynced {
				k.addGarbage(j.obsoleteData())
			}
		}),
		scanJSON(ctx, txn, garbagePrefix, func(g *deleteRange) { k.addGarbage(*g) }),
	)
}

func (k *retainedData) addTable(t *schema.Table) {
	for _, id := range t.PhysicalIDs() {
		k.indexes[[2]int64{id, 0}] = true
		for _, ix := range t.Keys() {
			k.indexes[[2]int64{id, ix.ID}] = true
		}
		for _, ix := range t.Fulltext {
			k.indexes[[2]int64{id, ix.ID}] = true
		}
	}
}

func (k *retainedData) addGarbage(g deleteRange) {
	for _, id := range g.Tables {
		k.tables[id] = true
	}
	for _, id := range g.IndexesOf {
		for _, ix := range g.Indexes {
			k.indexes[[2]int64{id, ix}] = true
		}
	}
}

func (k *retainedData) has(t *schema.Table) bool {
	for _, id := range t.PhysicalIDs() {
		if k.tables[id] {
			continue
		}
		if !k.indexes[[2]int64{id, 0}] {
			return false
		}
		for _, ix := range t.Indexes {
			if !ix.Clustered && !k.indexes[[2]int64{id, ix.ID}] {
				return false
			}
		}
	}
	return true
}
