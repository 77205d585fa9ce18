package catalog

import (
	"context"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// identify gives a new table its ids.
func (e *edit) identify(t *schema.Table) (err error) {
	if t.ID, err = e.newID(); err != nil || t.Partitioning == nil {
		return err
	}
	t.Partitioning = t.Partitioning.Clone()
	return e.identifyPartitions(t.Partitioning.Partitions)
}

// identifyPartitions puts partitions with new physical ids in the place of those in the list.
func (e *edit) identifyPartitions(list []*schema.Partition) error {
	for i, p := range list {
		fresh := *p
		var err error
		if fresh.ID, err = e.newID(); err != nil {
			return err
		}
		list[i] = &fresh
	}
	return nil
}

// identifyNew gives ids to the partitions of a table that it has not had before.
func (e *edit) identifyNew(t *schema.Table, had []int64) error {
	if t.Partitioning == nil {
		return nil
	}
	t.Partitioning = t.Partitioning.Clone()
	for i, p := range t.Partitioning.Partitions {
		if !slices.Contains(had, p.ID) {
			if err := e.identifyPartitions(t.Partitioning.Partitions[i : i+1]); err != nil {
				return err
			}
		}
	}
	return nil
}

// forgetPartitions deletes the row counts of partitions that are gone.
func (e *edit) forgetPartitions(ids []int64) error {
	for _, id := range ids {
		if err := e.txn.Delete(metaKey(statsPrefix, id)); err != nil {
			return err
		}
	}
	return nil
}

// forgetRows takes the rows of emptied partitions out of the table's count.
func (s *statsCache) forgetRows(table int64, emptied []int64) {
	gone := int64(0)
	for _, id := range emptied {
		if st, ok := s.Stats(id); ok {
			gone += st.Rows
		}
		s.dropStats(id)
	}
	if gone > 0 {
		s.AddRows(map[int64]int64{table: -gone})
	}
}

// closeToOlder refuses the new form of a table to transactions that have begun before: rows that they may see are gone.
func (c *Catalog) closeToOlder(ctx context.Context, t *schema.Table) (err error) {
	t.SchemaTS, err = c.store.TS(ctx)
	return err
}
