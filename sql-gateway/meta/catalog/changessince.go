package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// SchemaChanges compares the current schema with that of an earlier timestamp. DDL copies existing rows to new keys, so after an
// unsafe recovery these tables and indexes can lack rows that are older than the timestamp.
type SchemaChanges struct {
	// Tables describes each table that has a new name or new keys, or that a DDL job or load is writing, as "db.table: change".
	Tables []string
	// Deleted names a table whose data of that timestamp is no longer stored. It is empty if there is none.
	Deleted string
	// FlashbackObstacle is the reason why FLASHBACK CLUSTER is no way back to the timestamp. It is empty if there is none.
	FlashbackObstacle string
}

// ChangesSince compares the current schema with the one at ts.
func ChangesSince(ctx context.Context, store Store, ts uint64) (c SchemaChanges, err error) {
	then, err := ReadAt(ctx, store, ts)
	if err != nil {
		return c, err
	}
	if c.Deleted, err = LostSince(ctx, store, ts); err != nil {
		return c, err
	}
	err = inTxn(ctx, store, func(txn Txn) error {
		now, err := readFrom(ctx, txn, nil)
		if err != nil {
			return err
		}
		jobs, err := unfinishedJobs(ctx, txn)
		if err != nil {
			return err
		}
		c.Tables = changedTables(then, now, jobs)
		c.FlashbackObstacle, err = lostSince(then, func(id int64) (*schema.Table, error) {
			if t := now.ByID(id); t != nil {
				return t, nil
			}
			return retainedTable(ctx, txn, id)
		})
		if c.FlashbackObstacle == "" && (len(jobs) > 0 || then.SomeTable(func(t *schema.Table) bool { return t.JobID != 0 })) {
			c.FlashbackObstacle = "a DDL job was running then, or is running now"
		}
		return err
	})
	return c, err
}

// unfinishedJobs maps table ids to the DDL job or load that may still publish a copy of their rows.
func unfinishedJobs(ctx context.Context, txn Txn) (map[int64]*Job, error) {
	jobs := make(map[int64]*Job)
	err := scanJSON(ctx, txn, jobPrefix, func(j *Job) {
		switch {
		case j.Loads && j.Ended == 0:
			for _, id := range j.Scope {
				jobs[id] = j
			}
		case j.State == JobRunning:
			jobs[j.OldID] = j
		}
	})
	return jobs, err
}

func changedTables(then, now *schema.Snapshot, jobs map[int64]*Job) (list []string) {
	type name struct{ db, table string }
	byName := make(map[name]*schema.Table)
	for _, id := range then.TableIDs() {
		t := then.ByID(id)
		byName[name{t.DB, t.Name}] = t
	}
	for _, id := range now.TableIDs() {
		t := now.ByID(id)
		if t.View != nil {
			continue
		}
		var changes []string
		switch old, namesake := then.ByID(id), byName[name{t.DB, t.Name}]; {
		case old == nil && namesake == nil:
			changes = []string{"created, or rebuilt under a new name"}
		case old == nil, old.ID != id: // ByID also finds the table of a partition, which may have been exchanged
			changes = []string{"rebuilt, truncated or replaced"}
		case old != namesake:
			changes = append(newKeys(old, t), fmt.Sprintf("renamed from %s.%s", old.DB, old.Name))
		default:
			changes = newKeys(old, t)
		}
		switch j := jobs[id]; {
		case j == nil:
		case j.Loads:
			changes = append(changes, "a load is running: kill it, and run it again")
		default:
			changes = append(changes, fmt.Sprintf("a DDL job is running: ADMIN CANCEL DDL JOBS %d", j.ID))
		}
		if len(changes) > 0 {
			list = append(list, fmt.Sprintf("%s.%s: %s", t.DB, t.Name, strings.Join(changes, ", ")))
		}
	}
	slices.Sort(list)
	return list
}

// newKeys describes the partitions and indexes that t has gained since old, its earlier definition with the same id.
func newKeys(old, t *schema.Table) (changes []string) {
	if t.Partitioning != nil {
		had := schema.IDSet(old.PhysicalIDs())
		for _, p := range t.Partitioning.Partitions {
			if !had[p.ID] {
				changes = append(changes, "new or replaced partition "+p.Name)
			}
		}
	}
	for _, ix := range t.Keys() {
		if !slices.ContainsFunc(old.Keys(), func(o *schema.Index) bool { return o.ID == ix.ID }) {
			changes = append(changes, "new index "+ix.Name)
		}
	}
	for _, ix := range t.Fulltext {
		if !slices.ContainsFunc(old.Fulltext, func(o *schema.FulltextIndex) bool { return o.ID == ix.ID }) {
			changes = append(changes, "new index "+ix.Name)
		}
	}
	if len(changes) == 0 && (t.SchemaTS != old.SchemaTS || len(t.ForeignKeys) > len(old.ForeignKeys)) {
		return []string{"altered"}
	}
	return changes
}
