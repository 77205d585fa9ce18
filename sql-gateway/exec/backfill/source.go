package backfill

import (
	"bytes"
	"context"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanSource iterates over the rows that are yet to be copied, partition after partition.
func (c *Copier) scanSource(ctx context.Context) kvclient.Iterator {
	s := &sourceScan{open: func(r kvclient.KeyRange) kvclient.Iterator { return c.client.Snapshot(c.job.AsOf).Scan(ctx, r, false) }}
	for _, id := range c.job.Source() {
		r := kvclient.KeyRange(tablekey.RecordRange(id))
		if bytes.Compare(r.End, c.job.Position) <= 0 {
			continue
		}
		if bytes.Compare(r.Start, c.job.Position) < 0 {
			r.Start = c.job.Position
		}
		s.ranges = append(s.ranges, r)
	}
	return s
}

// sourceScan iterates over ranges one after another.
type sourceScan struct {
	open   func(kvclient.KeyRange) kvclient.Iterator
	ranges []kvclient.KeyRange
	now    kvclient.Iterator
}

// Next implements kvclient.Iterator.
func (s *sourceScan) Next() (key, val []byte, ok bool, err error) {
	for {
		if s.now == nil {
			if len(s.ranges) == 0 {
				return nil, nil, false, nil
			}
			s.now, s.ranges = s.open(s.ranges[0]), s.ranges[1:]
		}
		if key, val, ok, err = s.now.Next(); ok || err != nil {
			return key, val, ok, err
		}
		s.Close()
	}
}

// Close implements kvclient.Iterator.
func (s *sourceScan) Close() {
	if s.now != nil {
		s.now.Close()
		s.now = nil
	}
}

// reads reports whether the job copies the row with a record key: it may leave partitions as they are.
func (c *Copier) reads(key []byte) bool {
	id, err := tablekey.DecodeIntHandle(key[1:tablekey.TablePrefixLen])
	return err == nil && slices.Contains(c.job.Source(), id)
}

// count adds rows to those of their partitions.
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

// countRows adds rows to those of their partitions, where the table has some.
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
