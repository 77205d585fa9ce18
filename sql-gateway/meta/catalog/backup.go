package catalog

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// BackupRanges are the keys of everything that users have made: definitions, accounts, statistics, numbers given out, and rows. They
// leave out what gateways tell each other, and the binary log: a cluster that is made of a backup has one of its own.
func BackupRanges() []kvclient.KeyRange {
	members, exclusions := keysOf(memberPrefix), keysOf(exclusionPrefix)
	return []kvclient.KeyRange{
		{Start: []byte("m"), End: members.Start},
		{Start: members.End, End: exclusions.Start},
		{Start: exclusions.End, End: changes.Keys().Start},
		{Start: changes.Keys().End, End: []byte("n")},
		{Start: []byte("t"), End: []byte("u")},
	}
}

// LostSince names a table of the schema at ts whose rows or index entries have been removed since, so that a read as of ts does not find them;
// empty: there is none. Changes of tables leave them for who holds back garbage collection, but for gateways of earlier releases and full disks.
func LostSince(ctx context.Context, store Store, ts uint64) (string, error) {
	txn, err := store.Begin(ctx)
	if err != nil {
		return "", err
	}
	defer txn.Rollback()
	kept, err := findKept(ctx, txn)
	if err != nil {
		return "", err
	}
	before := store.BeginAt(ts)
	defer before.Rollback()
	then, err := readFrom(ctx, before, nil)
	if err != nil {
		return "", err
	}
	name := ""
	then.SomeTable(func(t *schema.Table) bool {
		if t.View == nil && !kept.has(t) {
			name = t.DB + "." + t.Name
		}
		return name != ""
	})
	return name, nil
}

// keptData are the tables and indexes that have their data.
type keptData struct {
	tables  map[int64]bool    // physical ids with all that is below them
	indexes map[[2]int64]bool // by physical id and id; 0 stands for the rows
}

func findKept(ctx context.Context, txn Txn) (*keptData, error) {
	k := &keptData{tables: make(map[int64]bool), indexes: make(map[[2]int64]bool)}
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
				k.addGarbage(j.replaced())
			}
		}),
		scanJSON(ctx, txn, garbagePrefix, func(g *garbage) { k.addGarbage(*g) }),
	)
}

func (k *keptData) addTable(t *schema.Table) {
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

func (k *keptData) addGarbage(g garbage) {
	for _, id := range g.Tables {
		k.tables[id] = true
	}
	for _, id := range g.IndexesOf {
		for _, ix := range g.Indexes {
			k.indexes[[2]int64{id, ix}] = true
		}
	}
}

func (k *keptData) has(t *schema.Table) bool {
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
