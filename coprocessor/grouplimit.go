package coprocessor

import (
	"bytes"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
)

// groupLimitReader is the loose index scan for a Limit with PartitionBy. Of the keys that share their first columns it returns as
// many as the limit passes, and seeks past the others, in either direction.
type groupLimitReader struct {
	r       *rangeReader
	start   int // the length of the keys' table or index prefix
	columns int // the number of key columns that a group shares
	limit   uint64
	steps   uint64 // the number of keys beyond the limit that are read and dropped before a seek

	group []byte // the prefix of the current group
	seen  uint64 // the keys of the current group so far
}

// newSeekingReader returns the loose index scan that the executor above scan allows, or nil.
func (r *dagRun) newSeekingReader(scan *tipb.Executor, reader *rangeReader) executor.KVIterator {
	if loose := r.newLooseReader(scan, reader); loose != nil {
		return loose
	}
	if limited := r.newGroupLimitReader(scan, reader); limited != nil {
		return limited
	}
	return nil
}

// newGroupLimitReader returns nil unless scan is directly below a Limit that is partitioned by key columns in their own collations.
// The Limit is unchanged, so a store of an earlier release reads all keys for the same result.
func (r *dagRun) newGroupLimitReader(scan *tipb.Executor, reader *rangeReader) *groupLimitReader {
	if r.root == scan || reader.raw != nil || reader.paged || r.dag.GetCollectRangeCounts() || executor.IsKeyValueScan(scan) {
		return nil
	}
	above := parentOf(r.root, scan)
	if above.GetTp() != tipb.ExecType_TypeLimit || len(above.Limit.GetPartitionBy()) == 0 {
		return nil
	}
	g := &groupLimitReader{r: reader, start: len(tablekey.RecordPrefix(0)), limit: max(above.Limit.Limit, 1)}
	g.steps = expr.Threshold[uint64](r.env.Expr, looseSteps, 1)
	if scan.IdxScan != nil {
		g.start = len(tablekey.IndexPrefix(0, 0))
	}
	for _, item := range above.Limit.PartitionBy {
		at, info := keyPosition(scan, item.GetExpr())
		if info == nil {
			return nil
		}
		g.columns = max(g.columns, at+1)
	}
	return g
}

// Next implements executor.KVIterator.
func (g *groupLimitReader) Next() (key, val []byte, ok bool, err error) {
	for {
		if key, val, ok, err = g.r.Next(); !ok || err != nil {
			return nil, nil, false, err
		}
		if g.seen == 0 || !bytes.HasPrefix(key, g.group) {
			g.group, g.seen = append(g.group[:0], g.groupOf(key)...), 0
		}
		if len(g.group) > 0 {
			g.seen++
		}
		if g.seen <= g.limit {
			return key, val, true, nil
		}
		if g.seen-g.limit >= g.steps {
			g.seen = 0
			if err := g.skipGroup(); err != nil {
				return nil, nil, false, err
			}
		}
	}
}

// groupOf returns the prefix that key shares with its group, or nil if it has too few columns.
func (g *groupLimitReader) groupOf(key []byte) []byte {
	rest := key[min(g.start, len(key)):]
	for range g.columns {
		var err error
		if len(rest) == 0 {
			return nil
		} else if rest, err = datum.Skip(rest); err != nil {
			return nil // the scan reports the error
		}
	}
	return key[:len(key)-len(rest)]
}

// skipGroup moves past the rest of the current group within the open range.
func (g *groupLimitReader) skipGroup() error {
	r := g.r
	if !r.open {
		return nil
	}
	open := r.ranges[r.next-1]
	rest := &coprocessor.KeyRange{Start: tablekey.PrefixNext(g.group), End: open.End}
	if r.opts.Desc {
		rest.Start, rest.End = open.Start, slices.Clone(g.group)
	} else if len(rest.Start) == 0 {
		return nil
	}
	return r.narrowTo(rest)
}
