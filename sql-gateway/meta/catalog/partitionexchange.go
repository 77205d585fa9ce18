package catalog

import (
	"context"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// exchangePartition runs ALTER TABLE ... EXCHANGE PARTITION. It swaps the physical ids of the partition and the table, so no rows
// move.
func (c *Catalog) exchangePartition(ctx context.Context, name *ast.TableName, spec *ast.AlterTableSpec) ([]schema.Warning, error) {
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		t, err := s.BaseTable(name.Schema.O, name.Name.O)
		if err != nil {
			return nil, err
		}
		other, err := s.BaseTable(spec.NewTable.Schema.O, spec.NewTable.Name.O)
		if err != nil {
			return nil, err
		}
		return []*schema.Table{t, other}, schema.CheckExchange(t, other, spec.PartitionNames[0].O)
	}
	var before *schema.Table
	err := c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		t, other := tables[0].Clone(), tables[1].Clone()
		at := t.Partitioning.Find(spec.PartitionNames[0].O)
		if spec.WithValidation {
			if err := c.opts.CheckPartition(ctx, tables[0], at, tables[1]); err != nil {
				return err
			}
		}
		before = tables[1]
		schema.ShareOutdatedValues(t, other)
		e.replay().exchangePartition(t, other, at)
		if err := alignRowFormat(e, t, other, at); err != nil {
			return err
		}
		return c.exchange(ctx, e, t, other, at, !schema.SameIDs(t, before))
	})
	if err == nil {
		c.ids.Forget(before.ID)
		c.dropStats(before.ID)
	}
	return nil, err
}

// alignRowFormat makes other able to hold the rows of partition at of t. other adopts the ids that t uses to encode rows, and
// continues after the hidden row ids of t. Either adjustment would require rewriting existing rows, so it fails if one is needed
// and other is not empty.
func alignRowFormat(e *edit, t, other *schema.Table, at int) error {
	numbered, alike := t.HandleColumns() == nil, schema.SameIDs(t, other)
	if !numbered && alike {
		return nil
	}
	rows := e.txn.Scan(e.ctx, kvclient.KeyRange(tablekey.RecordRange(other.ID)), false)
	defer rows.Close()
	_, _, some, err := rows.Next()
	switch {
	case err != nil:
		return err
	case some && numbered:
		return schema.NotSupported("EXCHANGE PARTITION with a table that has rows, but no clustered primary key")
	case some && t.HasDescendingIndex() != other.HasDescendingIndex():
		return schema.NotSupported("EXCHANGE PARTITION with a table that has rows, if only one table stores its DESC indexes in " +
			"descending order: drop and add the indexes that were created by release 0.4.0 or earlier")
	case some:
		return schema.NotSupported("EXCHANGE PARTITION with a table that has rows and a different ALTER TABLE history: " +
			"use CREATE TABLE ... LIKE and REMOVE PARTITIONING to create a matching table")
	}
	other.TakeIDs(t)
	next, err := e.txn.Get(e.ctx, metaKey(rowIDPrefix, t.ID))
	if err != nil || next == nil {
		return err
	}
	return e.txn.Set(metaKey(rowIDPrefix, t.Partitioning.Partitions[at].ID), next)
}

// exchange swaps the physical ids of other and of partition at of t. tookIDs says that other is empty and has had other index ids.
func (c *Catalog) exchange(ctx context.Context, e *edit, t, other *schema.Table, at int, tookIDs bool) error {
	was := other.ID
	partition := *t.Partitioning.Partitions[at]
	next := uint64(1)
	for _, x := range []*schema.Table{t, other} {
		n, err := c.PeekAutoInc(ctx, x)
		if err != nil {
			return err
		}
		next = max(next, n)
	}
	if err := errors.Join(e.dropTable(other), e.txn.Delete(metaKey(autoIncPrefix, t.ID)), c.fenceOlderSnapshots(ctx, t)); err != nil {
		return err
	}
	other.ID, other.SchemaTS, partition.ID = partition.ID, t.SchemaTS, was
	t.Partitioning.Partitions[at] = &partition
	if tookIDs { // a dropped index of other that awaits garbage collection may have the id of an index of t
		if err := c.replacePartition(e, t, at); err != nil {
			return err
		}
	}
	for _, x := range []*schema.Table{t, other} {
		// Each table gets the data of the other's dropped columns and indexes, so it must not reuse their ids.
		x.MaxColumnID, x.MaxIndexID = max(t.MaxColumnID, other.MaxColumnID), max(t.MaxIndexID, other.MaxIndexID)
		x.AutoIncStart = next
		x.AutoIncEra++
	}
	return errors.Join(e.putTable(t), e.putTable(other))
}

// replacePartition gives an empty partition of the draft t a new physical id, and leaves the old one to garbage collection.
func (c *Catalog) replacePartition(e *edit, t *schema.Table, at int) error {
	id, err := e.newID()
	if err != nil {
		return err
	}
	old := deleteRange{Tables: []int64{t.Partitioning.Partitions[at].ID}}
	return errors.Join(c.scheduleDelete(e.ctx, e.txn, id, old), e.assignPartitionIDs(t.Partitioning.Partitions[at:at+1]))
}
