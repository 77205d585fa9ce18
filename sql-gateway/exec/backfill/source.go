package backfill

import (
	"bytes"
	"context"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanSource iterates over the rows that remain to be copied, one partition after another.
func (c *Copier) scanSource(ctx context.Context) kvclient.Iterator {
	return c.scan(ctx, clip(c.sourceRanges(), c.job.Position, nil), c.job.AsOf)
}

// clip returns the parts of bounded ranges that lie in [start, end). An empty end is open.
func clip(ranges []kvclient.KeyRange, start, end []byte) (parts []kvclient.KeyRange) {
	for _, r := range ranges {
		if bytes.Compare(r.Start, start) < 0 {
			r.Start = start
		}
		if len(end) > 0 && bytes.Compare(end, r.End) < 0 {
			r.End = end
		}
		if bytes.Compare(r.Start, r.End) < 0 {
			parts = append(parts, r)
		}
	}
	return parts
}

// sourceRanges returns the ranges of the records that the job reads, in ascending order.
func (c *Copier) sourceRanges() (ranges []kvclient.KeyRange) {
	for _, id := range c.job.Source() {
		ranges = append(ranges, kvclient.KeyRange(tablekey.RecordRange(id)))
	}
	return ranges
}

// scan iterates over ranges as of ts.
func (c *Copier) scan(ctx context.Context, ranges []kvclient.KeyRange, ts uint64) kvclient.Iterator {
	return distsql.ScanRanges(ctx, c.client.Snapshot(ts), ranges, false)
}

// inSource reports whether the job copies the row with the given record key. A job may copy only some partitions.
func (c *Copier) inSource(key []byte) bool {
	id, err := tablekey.DecodeIntHandle(key[1:tablekey.TablePrefixLen])
	return err == nil && slices.Contains(c.job.Source(), id)
}

// count adds rows to the job's per-partition row counts.
func (c *Copier) count(rows [][]dml.Entry) {
	counts := map[int64]int64{}
	c.countRows(rows, counts)
	c.addCounts(counts)
}

func (c *Copier) addCounts(counts map[int64]int64) {
	if c.job.Counts == nil && len(counts) > 0 {
		c.job.Counts = make(map[int64]int64)
	}
	for id, n := range counts {
		c.job.Counts[id] += n
	}
}

// countRows adds rows to counts by partition id, if the job writes records to a partitioned table.
func (c *Copier) countRows(rows [][]dml.Entry, counts map[int64]int64) {
	if !c.rows.rewrites || !c.rows.new.HasPartitions {
		return
	}
	for _, entries := range rows {
		record := entries[len(c.rows.new.Indexes)].Key
		if id, err := tablekey.DecodeIntHandle(record[1:tablekey.TablePrefixLen]); err == nil {
			counts[id]++
		}
	}
}
