package coprocessor

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/mvcc"
)

// checkCapabilities refuses the executors that TiKV does not have, unless the client says that it knows ours.
func checkCapabilities(root *tipb.Executor, flags uint64) error {
	if flags&executor.FlagWholePlans != 0 {
		return nil
	}
	for _, e := range executor.PostOrder(root) {
		switch e.Tp {
		case tipb.ExecType_TypeJoin, tipb.ExecType_TypeSort, tipb.ExecType_TypeWindow, tipb.ExecType_TypeExpand2,
			tipb.ExecType_TypeExchangeReceiver:
			return fmt.Errorf("executor %s is not supported without flag %#x", e.Tp, executor.FlagWholePlans)
		}
	}
	return nil
}

// scansOf counts the scans of a plan that the request's ranges are for.
func scansOf(root *tipb.Executor) int {
	n := 0
	for _, e := range executor.PostOrder(root) {
		switch e.Tp {
		case tipb.ExecType_TypeTableScan, tipb.ExecType_TypeIndexScan:
			n++
		case tipb.ExecType_TypeIndexLookUp:
			n-- // its table scan has the ranges that its index scan finds
		}
	}
	return n
}

// leaf makes the operator of a scan, of an IndexLookUp or of a receiver. A single scan has all of the request's ranges; of several, each
// has those that lie in its table's records or in its index. Only a single scan has pages.
func (r *dagRun) leaf(e *tipb.Executor) (executor.Operator, error) {
	switch e.GetTp() {
	case tipb.ExecType_TypeIndexLookUp:
		if r.hasWrites() {
			return nil, errLookUpWithWrites
		}
		return newLookUp(e, r)
	case tipb.ExecType_TypeExchangeReceiver:
		return r.receiver(e.ExchangeReceiver)
	}
	pairs := executor.IsKeyValueScan(e)
	if pairs && r.scans > 1 {
		return nil, errors.New("a key-value scan beside other scans is not supported")
	}
	ranges := r.req.Ranges
	if r.scans > 1 {
		var err error
		if ranges, err = rangesWithin(ranges, e); err != nil {
			return nil, err
		}
	}
	if err := checkTableRanges(e, ranges); err != nil && !pairs {
		return nil, err
	}
	reader := r.view.newReader(e, ranges)
	reader.writes = r.writes
	reader.keyOnly = readsOnlyHandles(e) && r.req.PagingSizeBytes == 0 && r.env.Expr.Enabled(optimization.LateMaterialization)
	if r.scans == 1 {
		reader.keysMax, reader.bytesMax = r.req.MaxKeysRead, r.req.PagingSizeBytes
		reader.paged = r.req.PagingSize > 0 || r.req.MaxKeysRead > 0 || r.req.PagingSizeBytes > 0
		reader.tracked = r.tracks()
	}
	r.readers = append(r.readers, reader)
	var op executor.Scan
	var err error
	if loose := r.newLooseReader(e, reader); loose != nil {
		op, err = r.rowScan(e, loose)
	} else if op, err = r.newColumnScan(e, reader); op != nil {
		reader.opts.NoFillCache = true // many rows, which a copy will have next time
	} else if err == nil {
		op, err = r.rowScan(e, reader)
	}
	if err != nil {
		return nil, err
	}
	return fairScan{op, r}, nil
}

// rowScan returns the operator that decodes the pairs of the scan e.
func (r *dagRun) rowScan(e *tipb.Executor, pairs executor.KVIterator) (executor.ResumableScan, error) {
	return r.pool.Scan(e, pairs, r.env.Expr, newScan)
}

// readsOnlyHandles reports whether e is a table scan of nothing but integer handles, as for COUNT(*). It need not load the rows.
func readsOnlyHandles(e *tipb.Executor) bool {
	inRow := func(c *tipb.ColumnInfo) bool { return !c.GetPkHandle() }
	return e.GetTp() == tipb.ExecType_TypeTableScan && e.TblScan != nil && !executor.IsKeyValueScan(e) &&
		len(e.TblScan.PrimaryColumnIds) == 0 && !slices.ContainsFunc(e.TblScan.Columns, inRow)
}

// receiver hands out the rows that came in the receiver.
func (r *dagRun) receiver(e *tipb.ExchangeReceiver) (executor.Operator, error) {
	b, err := executor.ReadBroadcast(e, r.env.Memory)
	if err != nil {
		return nil, err
	}
	r.received = append(r.received, b)
	return b.Source(), nil
}

// newReader reads ranges for a scan.
func (v *view) newReader(scan *tipb.Executor, ranges []*coprocessor.KeyRange) *rangeReader {
	o := v.opts
	o.Desc = scan.GetTblScan().GetDesc() || scan.GetIdxScan().GetDesc()
	// Record keys of integer handles have one length; other keys may be prefixes of each other.
	keyLen := 0
	if scan.TblScan != nil && len(scan.TblScan.PrimaryColumnIds) == 0 && !executor.IsKeyValueScan(scan) {
		keyLen = intRecordKeyLen
	}
	reader := newRangeReader(v.snap, ranges, keyLen, o)
	reader.raw = v.raw
	return reader
}

// checkTableRanges refuses a range that cannot contain any keys of a table or index scan. Such a range is usually one of raw keys,
// which the scan does not see: it would silently return nothing.
func checkTableRanges(scan *tipb.Executor, ranges []*coprocessor.KeyRange) error {
	for i, kr := range ranges {
		if isTableKey(kr.Start) {
			continue
		}
		table := tablekey.TableRange(cmp.Or(scan.GetTblScan().GetTableId(), scan.GetIdxScan().GetTableId()))
		if bytes.Compare(kr.Start, table.End) >= 0 || len(kr.End) > 0 && bytes.Compare(kr.End, table.Start) <= 0 {
			return fmt.Errorf("key range %d, from %q to %q, is outside the scanned table: use a key-value scan for other keys",
				i, kr.Start, kr.End)
		}
	}
	return nil
}

// isTableKey reports whether key starts with the record or index prefix of some table.
func isTableKey(key []byte) bool {
	const at = len("t") + 8
	return len(key) >= at+2 && key[0] == 't' && key[at] == '_'
}

// scannedKeys returns the keys of the table or index that a scan names.
func scannedKeys(scan *tipb.Executor) tablekey.Range {
	if ix := scan.GetIdxScan(); ix != nil {
		return tablekey.IndexRange(ix.TableId, ix.IndexId)
	}
	return tablekey.RecordRange(scan.GetTblScan().GetTableId())
}

func overlaps(kr *coprocessor.KeyRange, keys tablekey.Range) bool {
	return bytes.Compare(kr.Start, keys.End) < 0 && (len(kr.End) == 0 || bytes.Compare(kr.End, keys.Start) > 0)
}

// checkRangesAreScanned refuses a range that none of the several scans of a plan would read. Its rows would silently be missing.
func checkRangesAreScanned(root *tipb.Executor, ranges []*coprocessor.KeyRange) error {
	var scanned []tablekey.Range
	for _, e := range executor.PostOrder(root) {
		if e.Tp == tipb.ExecType_TypeTableScan || e.Tp == tipb.ExecType_TypeIndexScan {
			scanned = append(scanned, scannedKeys(e))
		}
	}
	for i, kr := range ranges {
		if !slices.ContainsFunc(scanned, func(keys tablekey.Range) bool { return overlaps(kr, keys) }) {
			return fmt.Errorf("key range %d is in none of the plan's tables: each scan must have the ID of its table or partition", i)
		}
	}
	return nil
}

// rangesWithin are the ranges that lie in what a scan reads. One that is only partly there is refused.
func rangesWithin(ranges []*coprocessor.KeyRange, scan *tipb.Executor) (within []*coprocessor.KeyRange, err error) {
	all := scannedKeys(scan)
	for i, kr := range ranges {
		switch {
		case !overlaps(kr, all):
		case bytes.Compare(kr.Start, all.Start) < 0 || len(kr.End) == 0 || bytes.Compare(kr.End, all.End) > 0:
			return nil, fmt.Errorf("key range %d is in several of the plan's tables", i)
		default:
			within = append(within, kr)
		}
	}
	return within, nil
}

// main is the reader that pages and counts are about: of the only scan, or of the first.
func (r *dagRun) main() *rangeReader { return r.readers[0] }

// readStats sums up what all scans have read, and the bytes of it.
func (r *dagRun) readStats() (stats mvcc.ScanStats, bytes uint64) {
	stats, bytes = r.looked.stats, r.looked.bytes
	for _, reader := range r.readers {
		addStats(&stats, reader.Stats())
		bytes += reader.bytes
	}
	for _, s := range r.columns {
		addStats(&stats, s.counts.stats())
		bytes += s.counts.bytes
	}
	return stats, bytes
}

func (r *dagRun) closeReaders() error {
	var err error
	for _, reader := range r.readers {
		err = errors.Join(err, reader.close())
	}
	return err
}

// fairScan lets others go first between the batches of a scan, as an aggregation above may not give any for long.
type fairScan struct {
	executor.Scan
	run *dagRun
}

func (f fairScan) Next(ctx context.Context) (executor.Batch, error) {
	if err := f.run.slot.Yield(ctx); err != nil {
		return executor.Batch{}, err
	}
	return f.Scan.Next(ctx)
}

func (f fairScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if err := f.run.slot.Yield(ctx); err != nil {
		return executor.Batch{}, err
	}
	return f.Scan.NextRows(ctx)
}

// AcceptMorsels is called by executor.AcceptMorsels.
func (f fairScan) AcceptMorsels() { executor.AcceptMorsels(f.Scan) }

// Narrow implements executor.Narrower.
func (f fairScan) Narrow(col int, keys *executor.KeySet) { executor.Narrow(f.Scan, col, keys) }

// Top implements executor.TopScan.
func (f fairScan) Top(col int, top *executor.TopRows) { executor.TellTop(f.Scan, col, top) }

// intRecordKeyLen is the length of record keys with integer handles: t, table id, _r, handle.
const intRecordKeyLen = 1 + 8 + 2 + 8
