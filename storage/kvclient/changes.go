package kvclient

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/dag"
)

// Changes calls fn with all changes that were committed to keys in ranges with a timestamp in (from, to]. Each change is delivered
// once and includes the previous value. The ranges must be ascending and disjoint, and the GC safe point must not be above from.
//
// Changes arrive in batches. Within a region they are in key order; batches of different regions are interleaved. fn is never
// called concurrently, and may retain its argument.
//
// Changes is a read at timestamp to, so it waits for transactions that may still commit at or below it. There are hardly any if to
// is a few hundred milliseconds old.
func (c *Client) Changes(ctx context.Context, ranges []KeyRange, from, to uint64, fn func([]*cdcpb.Event_Row) error) error {
	return c.newChangesQuery(to, fn).run(ctx, ranges, cdcpb.ChangeDataRequest_TxnKV, from)
}

// RowChanges is like Changes for the rows of all SQL tables. It omits index entries.
func (c *Client) RowChanges(ctx context.Context, from, to uint64, fn func([]*cdcpb.Event_Row) error) error {
	return c.RowChangesIn(ctx, []KeyRange{{Start: []byte("t"), End: []byte("u")}}, from, to, fn)
}

// RowChangesIn is RowChanges for some ranges of tables.
func (c *Client) RowChangesIn(ctx context.Context, ranges []KeyRange, from, to uint64, fn func([]*cdcpb.Event_Row) error) error {
	return c.newChangesQuery(to, fn).run(ctx, ranges, cdcpb.ChangeDataRequest_TiDB, from)
}

func (c *Client) newChangesQuery(to uint64, fn func([]*cdcpb.Event_Row) error) *changesQuery {
	q := &changesQuery{c: c, snap: c.Snapshot(to), fn: fn, learned: make(map[uint64]uint64)}
	q.resolve = q.passLock
	return q
}

func (q *changesQuery) run(ctx context.Context, ranges []KeyRange, api cdcpb.ChangeDataRequest_KvAPI, from uint64) (err error) {
	q.from = from
	q.data, err = (&cdcpb.ChangeDataRequest{CheckpointTs: from, ExtraOp: kvrpcpb.ExtraOp_ReadOldValue, KvApi: api}).Marshal()
	if err != nil {
		return err
	}
	bo := q.c.newBackoff(q.c.opts.ReadBudget)
	for len(ranges) > 0 {
		if ranges, err = q.round(ctx, bo, ranges); err != nil {
			return fmt.Errorf("read changes from %d to %d: %w", from, q.snap.ts, err)
		}
	}
	return nil
}

// changesQuery is the state of one call of Changes. The goroutines of a round share it.
type changesQuery struct {
	c    *Client
	snap *Snapshot
	from uint64
	data []byte
	// committed has the commit timestamps, by start timestamp, of the large transactions whose locks this round passes.
	committed map[uint64]uint64
	// resolve deals with a lock in the way, before the range is read again.
	resolve func(context.Context, *Backoff, *kvrpcpb.LockInfo) error

	mu      sync.Mutex // serializes calls of fn and guards the fields below
	fn      func([]*cdcpb.Event_Row) error
	rest    []KeyRange
	learned map[uint64]uint64 // the next round's committed
}

// changesTasks is the maximum number of regions in one request to a store.
const changesTasks = 256

// round queries each store for the regions that it leads, and returns the ranges that remain to be read.
func (q *changesQuery) round(ctx context.Context, bo *Backoff, ranges []KeyRange) (rest []KeyRange, err error) {
	tasks, err := q.c.Tasks(ctx, bo, ranges)
	if err != nil {
		return nil, err
	}
	byStore := make(map[uint64][]Task)
	for _, t := range tasks {
		for _, r := range t.Ranges { // a task has exactly one range
			store := t.Region.Leader.GetStoreId()
			byStore[store] = append(byStore[store], Task{Region: t.Region, Ranges: []KeyRange{r}})
		}
	}
	q.rest, q.committed = nil, maps.Clone(q.learned)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(q.c.opts.Concurrency)
	for _, store := range slices.Sorted(maps.Keys(byStore)) {
		for list := byStore[store]; len(list) > 0; {
			n := min(len(list), changesTasks)
			part := list[:n]
			g.Go(func() error { return q.request(ctx, bo.Fork(), part) })
			list = list[n:]
		}
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return sortRanges(q.rest), nil
}

// request sends one batched request for regions whose leaders are on the same store.
func (q *changesQuery) request(ctx context.Context, bo *Backoff, tasks []Task) error {
	req := &coprocessor.Request{Tp: dag.RequestChanges, Data: q.data, StartTs: q.snap.ts, Ranges: copRanges(tasks[0].Ranges)}
	for i, t := range tasks[1:] {
		req.Tasks = append(req.Tasks, &coprocessor.StoreBatchTask{
			RegionId: t.Region.Meta.Id, RegionEpoch: t.Region.Meta.RegionEpoch, Peer: t.Region.Leader,
			Ranges: copRanges(t.Ranges), TaskId: uint64(i + 1),
		})
	}
	var resp *coprocessor.Response
	done, err := q.c.sendTo(ctx, bo, tasks[0].Region, func(st Store, r *Region) (*errorpb.Error, error) {
		req.Context = new(kvrpcpb.Context)
		q.fill(req.Context, r)
		var err error
		resp, err = st.Coprocessor(ctx, req)
		return nil, err // region errors are handled per region, below
	})
	if err != nil {
		return err
	}
	if !done {
		for _, t := range tasks {
			q.requeue(t.Ranges[0])
		}
		return nil
	}
	if err := q.handleResponse(ctx, bo, tasks[0], resp.Data, resp.RegionError, resp.Locked, resp.OtherError); err != nil {
		return err
	}
	if len(resp.BatchResponses) != len(tasks)-1 {
		return fmt.Errorf("got %d responses for %d regions", len(resp.BatchResponses)+1, len(tasks))
	}
	for i, a := range resp.BatchResponses {
		if err := q.handleResponse(ctx, bo, tasks[i+1], a.Data, a.RegionError, a.Locked, a.OtherError); err != nil {
			return err
		}
	}
	return nil
}

// handleResponse delivers the changes of one region, and queues the unread rest of its range for the next round.
func (q *changesQuery) handleResponse(
	ctx context.Context, bo *Backoff, t Task, data []byte, region *errorpb.Error, locked *kvrpcpb.LockInfo, other string,
) error {
	r := t.Ranges[0]
	switch {
	case region != nil:
		q.requeue(r)
		return q.c.onRegionError(ctx, bo, t.Region, region)
	case locked != nil:
		q.requeue(r)
		return q.resolve(ctx, bo, locked)
	case other != "":
		return textError(other, "")
	}
	events := new(cdcpb.ChangeDataEvent)
	if err := events.Unmarshal(data); err != nil {
		return fmt.Errorf("decode changes: %w", err)
	}
	for _, e := range events.Events {
		rows := e.GetEntries().GetEntries()
		if len(rows) == 0 {
			continue
		}
		if err := q.deliver(rows); err != nil {
			return err
		}
		r.Start = append(bytes.Clone(rows[len(rows)-1].Key), 0)
	}
	if events.ResolvedTs == nil {
		q.requeue(r)
	}
	return nil
}

func (q *changesQuery) deliver(rows []*cdcpb.Event_Row) error {
	for _, row := range rows {
		if row.Type == cdcpb.Event_PREWRITE {
			row.Type, row.CommitTs = cdcpb.Event_COMMITTED, q.committed[row.StartTs]
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.fn(rows)
}

func (q *changesQuery) requeue(r KeyRange) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.rest = append(q.rest, r)
}

// fill prepares the context of a request. Stores read through the locks of a transaction that has committed in the window, and
// ignore those of an earlier one. The snapshot's own list cannot be used, because it lacks the commit timestamps.
func (q *changesQuery) fill(ctx *kvrpcpb.Context, r *Region) {
	q.snap.fill(ctx, r)
	ctx.CommittedLocks = nil
	for _, startTS := range slices.Sorted(maps.Keys(q.committed)) {
		if q.committed[startTS] > q.from {
			ctx.CommittedLocks = append(ctx.CommittedLocks, startTS)
		} else {
			ctx.ResolvedLocks = append(slices.Clip(ctx.ResolvedLocks), startTS)
		}
	}
}

// passLock resolves a lock. The locks of a large committed transaction are resolved in the background, so the next round passes
// them instead.
func (q *changesQuery) passLock(ctx context.Context, bo *Backoff, lock *kvrpcpb.LockInfo) error {
	if lock.TxnSize < hugeTxn {
		return q.snap.Resolve(ctx, bo, lock)
	}
	commitTS, own := q.c.resolver.ownCommit(lock)
	if !own || commitTS > q.snap.ts {
		if err := q.snap.Resolve(ctx, bo, lock); err != nil {
			return err
		}
		commitTS, _ = q.c.resolver.outcome(lock.LockVersion)
	}
	switch {
	case commitTS == 0 || commitTS > q.snap.ts:
		return nil
	case q.committed[lock.LockVersion] != 0:
		return q.awaitRemoval(ctx, bo, lock)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.learned[lock.LockVersion] = commitTS
	return nil
}

// hugeCommitPoll is the pause between two reads of a range in which another client commits a large transaction.
const hugeCommitPoll = 250 * time.Millisecond

// awaitRemoval waits for the background commit of a large transaction, because stores of 0.4.0 cannot read changes from locks. Each
// further read steps over the tombstones of all locks that are gone by then, so frequent reads would slow that commit.
func (q *changesQuery) awaitRemoval(ctx context.Context, bo *Backoff, lock *kvrpcpb.LockInfo) error {
	if waited, err := q.c.resolver.awaitOwnCommit(ctx, lock); waited {
		return err
	}
	return lockTimeout(bo.sleep(ctx, backoffLock, hugeCommitPoll, &LockTimeoutError{Lock: lock}))
}

// sortRanges sorts disjoint ranges in place.
func sortRanges(ranges []KeyRange) []KeyRange {
	slices.SortFunc(ranges, func(a, b KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return ranges
}
