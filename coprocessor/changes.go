package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/storage/mvcc"
)

const (
	// changesBytes is the target size of a page of changes.
	changesBytes = 2 << 20
	// changesYieldEvery is the number of changes read between two yields of the slot.
	changesYieldEvery = 256
)

// changes serves an incremental scan for change data capture. It returns the writes committed in a region in the interval
// (checkpoint_ts, read timestamp], in TiKV's CDC messages. Like any snapshot read, it waits for commits in progress and reports the
// locks of transactions that may commit at or below its timestamp. It therefore misses no write, whatever has happened to the
// region since the last request.
//
// The changes of the context's committed locks are read from those locks, and have the type PREWRITE and no commit timestamp.
//
// With the TiDB API, the request's default, index entries are omitted.
//
// The response is complete up to its resolved timestamp. A response without one is a full page, and the next request starts after
// its last key.
func (e *Endpoint) changes(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	in := new(cdcpb.ChangeDataRequest)
	if err := decodeRequest(req.Data, changesType, "change data", in); err != nil {
		return nil, err
	}
	if len(req.Ranges) != 1 {
		return nil, fmt.Errorf("change data request must have one range, got %d", len(req.Ranges))
	}
	if in.CheckpointTs >= req.StartTs {
		return nil, fmt.Errorf("checkpoint timestamp %d must be less than read timestamp %d", in.CheckpointTs, req.StartTs)
	}
	if err := e.locks.CheckSafePoint(in.CheckpointTs); err != nil {
		return nil, err
	}
	v, err := e.openAs(ctx, req, req.StartTs, true)
	if err != nil {
		return nil, err
	}
	out, err := e.readChanges(ctx, req, v, in)
	if err := errors.Join(err, v.snap.Close()); err != nil {
		return nil, err
	}
	return encodeResponse(out)
}

func (e *Endpoint) readChanges(
	ctx context.Context, req *coprocessor.Request, v *view, in *cdcpb.ChangeDataRequest,
) (*cdcpb.ChangeDataEvent, error) {
	region, r, from := v.snap.Region().GetId(), req.Ranges[0], in.CheckpointTs
	all := &cdcpb.ResolvedTs{Regions: []uint64{region}, Ts: req.StartTs}
	current := unchangedRange{
		version: v.snap.DataVersion(), epoch: v.snap.Region().GetRegionEpoch().GetVersion(),
		start: string(r.Start), end: string(r.End), api: in.KvApi,
	}
	if e.quiet.has(region, current, from) {
		return &cdcpb.ChangeDataEvent{ResolvedTs: all}, nil
	}
	scan, err := mvcc.NewChangeScanner(v.snap, r.Start, r.End, from, v.opts)
	if err != nil {
		return nil, err
	}
	if in.KvApi == cdcpb.ChangeDataRequest_TiDB {
		scan.Skip = skipIndexEntries
	}
	rows, done, err := e.pageOfChanges(ctx, req, scan)
	if err := errors.Join(err, scan.Close()); err != nil {
		return nil, err
	}
	out := new(cdcpb.ChangeDataEvent)
	if len(rows) > 0 {
		out.Events = append(out.Events, &cdcpb.Event{
			RegionId: region, Event: &cdcpb.Event_Entries_{Entries: &cdcpb.Event_Entries{Entries: rows}},
		})
	}
	if !done {
		return out, nil
	}
	if !scan.SawLocks() {
		current.newest = max(scan.Newest(), from)
		e.quiet.put(region, current)
	}
	out.ResolvedTs = all
	return out, nil
}

// pageOfChanges reads changes until the page is full and the current key has no more versions. done means that the scan has ended.
func (e *Endpoint) pageOfChanges(
	ctx context.Context, req *coprocessor.Request, scan *mvcc.ChangeScanner,
) (rows []*cdcpb.Event_Row, done bool, err error) {
	reqSlot, err := e.queue(req.GetContext())
	if err != nil {
		return nil, false, err
	}
	reqSlot.Free = freeBatches
	if err := reqSlot.Acquire(ctx); err != nil {
		return nil, false, err
	}
	defer reqSlot.Release()
	for n, size := 1, 0; ; n++ {
		c, ok, err := scan.Next()
		if err != nil || !ok {
			return rows, true, err
		}
		if size >= changesBytes && string(c.Key) != string(rows[len(rows)-1].Key) {
			return rows, false, nil
		}
		row := &cdcpb.Event_Row{
			StartTs: c.StartTS, CommitTs: c.CommitTS, Type: cdcpb.Event_COMMITTED, OpType: cdcpb.Event_Row_PUT,
			Key: c.Key, Value: c.Value, OldValue: c.Old,
		}
		if c.Value == nil {
			row.OpType = cdcpb.Event_Row_DELETE
		}
		if c.CommitTS == 0 {
			row.Type = cdcpb.Event_PREWRITE
		}
		rows = append(rows, row)
		size += len(c.Key) + len(c.Value) + len(c.Old) + changeOverhead
		if n%changesYieldEvery == 0 {
			if err := errors.Join(ctx.Err(), reqSlot.Yield(ctx)); err != nil {
				return nil, false, err
			}
		}
	}
}

// skipIndexEntries is a ChangeScanner.Skip function that jumps from a table's index entries to its records, which follow them. The
// key is in memcomparable encoding, which has a marker byte after every eight bytes.
func skipIndexEntries(encoded []byte) (next []byte, skip bool) {
	const kind = 11 // offset of 'r' or 'i': after 't', the 8-byte table ID, a marker byte and '_'
	if len(encoded) <= kind || encoded[0] != 't' || encoded[kind] != 'i' {
		return nil, false
	}
	next = append(make([]byte, 0, kind+1), encoded[:kind+1]...)
	next[kind] = 'r'
	return next, true
}

// changeOverhead is the estimated size of a change without its key and values.
const changeOverhead = 64

// unchangedRegions caches the regions whose changes were read to the end without finding a lock. Until such a region is written, it
// has no new changes and needs no scan. A client that polls thousands of regions therefore scans only those that were written.
//
// The Endpoint owns it, and mu guards ranges. An entry applies only while the data version, epoch, range and API are the same.
// Dropping an entry is always safe.
type unchangedRegions struct {
	mu     sync.Mutex
	ranges map[uint64]unchangedRange
}

type unchangedRange struct {
	version, epoch uint64
	start, end     string
	api            cdcpb.ChangeDataRequest_KvAPI
	newest         uint64 // no commit in the range has a greater timestamp
}

func (q *unchangedRegions) has(region uint64, current unchangedRange, from uint64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	r, ok := q.ranges[region]
	current.newest = r.newest
	return ok && r == current && from >= r.newest
}

// unchangedRegionsMax bounds the cache, which is cleared when it is full.
const unchangedRegionsMax = 1 << 17

func (q *unchangedRegions) put(region uint64, r unchangedRange) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ranges == nil || len(q.ranges) >= unchangedRegionsMax {
		q.ranges = make(map[uint64]unchangedRange)
	}
	q.ranges[region] = r
}
