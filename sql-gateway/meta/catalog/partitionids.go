package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// assignIDs assigns ids to a new table and its partitions.
func (e *edit) assignIDs(t *schema.Table) (err error) {
	if t.ID, err = e.newID(); err != nil || t.Partitioning == nil {
		return err
	}
	t.Partitioning = t.Partitioning.Clone()
	return e.assignPartitionIDs(t.Partitioning.Partitions)
}

// idCount returns the number of ids that assignIDs assigns to t.
func idCount(t *schema.Table) int64 {
	if t.Partitioning == nil {
		return 1
	}
	return 1 + int64(len(t.Partitioning.Partitions))
}

// reserveTable assigns consecutive ids to a table that is not in the schema yet and to its partitions, and reserves them.
func (rs *reservations) reserveTable(ctx context.Context, t *schema.Table) error {
	_, err := rs.reserveIDs(ctx, idCount(t), func(txn Txn) (int64, error) {
		if err := checkNotRestoring(ctx, txn); err != nil {
			return 0, err
		}
		err := (&edit{ctx: ctx, txn: txn}).assignIDs(t)
		return t.ID, err
	})
	return err
}

// assignPartitionIDs replaces each partition in list with a copy that has a new physical id.
func (e *edit) assignPartitionIDs(list []*schema.Partition) error {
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

// assignNewPartitionIDs assigns ids to the partitions of t whose ids are not in had.
func (e *edit) assignNewPartitionIDs(t *schema.Table, had []int64) error {
	if t.Partitioning == nil {
		return nil
	}
	t.Partitioning = t.Partitioning.Clone()
	kept := schema.IDSet(had)
	for i, p := range t.Partitioning.Partitions {
		if !kept[p.ID] {
			if err := e.assignPartitionIDs(t.Partitioning.Partitions[i : i+1]); err != nil {
				return err
			}
		}
	}
	return nil
}

// deletePartitionStats deletes the row count records of removed partitions.
func (e *edit) deletePartitionStats(ids []int64) error {
	for _, id := range ids {
		if err := e.txn.Delete(metaKey(statsPrefix, id)); err != nil {
			return err
		}
	}
	return nil
}

// subtractPartitionRows subtracts the rows of truncated or dropped partitions from the table's row count.
func (s *statsCache) subtractPartitionRows(table int64, emptied []int64) {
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

// fenceOlderSnapshots sets t.SchemaTS to now, so that transactions that started earlier cannot use the new definition. Rows that
// their snapshots should contain are gone.
func (c *Catalog) fenceOlderSnapshots(ctx context.Context, t *schema.Table) (err error) {
	t.SchemaTS, err = c.store.TS(ctx)
	return err
}
