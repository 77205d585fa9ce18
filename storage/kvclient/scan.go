package kvclient

import (
	"bytes"
	"context"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// Iterator walks pairs in key order, or in reverse. It satisfies executor.KVIterator. One goroutine.
type Iterator interface {
	// Next returns the next pair, whose slices are valid until the next call; ok is false at the end.
	Next() (key, val []byte, ok bool, err error)
	Close()
}

// failedScan is a scan that could not start.
type failedScan struct{ err error }

func (s failedScan) Next() (key, val []byte, ok bool, err error) { return nil, nil, false, s.err }
func (failedScan) Close()                                        {}

const (
	scanBatchFirst = 64
	scanBatchMost  = 4096
)

// Scan iterates r forward, or backward from its end.
func (s *Snapshot) Scan(ctx context.Context, r KeyRange, reverse bool) Iterator {
	it := &scanner{s: s, ctx: ctx, bo: s.c.newBackoff(s.c.opts.ReadBudget)}
	it.pages = newPages(r, reverse, it.fetch)
	return s.track(it, r, reverse)
}

// samplePageMax bounds the pairs of a sample that one request returns, and so the keys that it skips.
const samplePageMax = 256

// Sample iterates over about one of every step pairs of r. It ignores locks, so it may return versions that are older than the
// snapshot's.
func (s *Snapshot) Sample(ctx context.Context, r KeyRange, step uint32) Iterator {
	it := &scanner{s: s, ctx: ctx, bo: s.c.newBackoff(s.c.opts.ReadBudget), step: step}
	it.pages = newPages(r, false, it.fetch)
	return it
}

// track adds a scan to the reads of the snapshot's transaction, if that is serializable.
func (s *Snapshot) track(it Iterator, r KeyRange, reverse bool) Iterator {
	if s.reads == nil {
		return it
	}
	return &trackedScan{Iterator: it, set: s.reads, read: s.reads.addRanges(s.ts, r), reverse: reverse}
}

// Last returns the last pair of r, and a nil key if there is none. It reads no others.
func (s *Snapshot) Last(ctx context.Context, r KeyRange) (key, val []byte, err error) {
	it := &scanner{s: s, ctx: ctx, bo: s.c.newBackoff(s.c.opts.ReadBudget)}
	it.pages = newPages(r, true, it.fetch)
	it.limit = 1
	tracked := s.track(it, r, true)
	defer tracked.Close()
	key, val, _, err = tracked.Next()
	return key, val, err
}

// pages walks a range whose pairs come region by region, a page at a time.
type pages struct {
	// load reads the next page of the region at the front of rest, and takes it.
	load    func() error
	rest    KeyRange // not read yet
	reverse bool
	done    bool
	limit   uint32 // pairs of the next page
	page    []*kvrpcpb.KvPair
}

func newPages(r KeyRange, reverse bool, load func() error) pages {
	empty := len(r.End) > 0 && bytes.Compare(r.Start, r.End) >= 0
	return pages{load: load, rest: r, reverse: reverse, done: empty, limit: scanBatchFirst}
}

// Close implements Iterator.
func (it *pages) Close() { it.page, it.done = nil, true }

// Next implements Iterator.
func (it *pages) Next() (key, val []byte, ok bool, err error) {
	for len(it.page) == 0 {
		if it.done {
			return nil, nil, false, nil
		}
		if err := it.load(); err != nil {
			return nil, nil, false, err
		}
	}
	p := it.page[0]
	it.page = it.page[1:]
	return p.Key, p.Value, true, nil
}

// sender is a router, or a Snapshot, which may ask other replicas.
type sender interface {
	send(ctx context.Context, bo *Backoff, key []byte, do func(Store, *Region) (*errorpb.Error, error)) error
	sendTo(ctx context.Context, bo *Backoff, r *Region, do func(Store, *Region) (*errorpb.Error, error)) (done bool, err error)
}

// sendFront sends to the region of the first key to read: in reverse, of the last key before the end.
func (it *pages) sendFront(ctx context.Context, bo *Backoff, regions *regionCache, to sender, do func(Store, *Region) (*errorpb.Error, error)) error {
	if !it.reverse {
		return to.send(ctx, bo, it.rest.Start, do)
	}
	for {
		r, err := regions.locateBefore(ctx, bo, it.rest.End)
		if err != nil {
			return err
		}
		if done, err := to.sendTo(ctx, bo, r, do); done || err != nil {
			return unavailable(it.rest.End, err)
		}
	}
}

// scanner reads pages at a snapshot.
type scanner struct {
	pages
	s   *Snapshot
	ctx context.Context
	bo  *Backoff
	// step is that of Snapshot.Sample, or 0.
	step uint32
}

var _ Iterator = (*scanner)(nil)

func (it *scanner) fetch() error {
	var part KeyRange
	var resp *kvrpcpb.ScanResponse
	if it.step > 0 {
		it.limit = min(it.limit, samplePageMax)
	}
	err := it.sendFront(it.ctx, it.bo, it.s.c.regions, it.s, func(st Store, r *Region) (*errorpb.Error, error) {
		part = it.rest.intersect(r.Range)
		req := &kvrpcpb.ScanRequest{Context: it.s.context(r), StartKey: part.Start, EndKey: part.End, Version: it.s.ts, Limit: it.limit}
		req.SampleStep = it.step
		if it.reverse {
			req.StartKey, req.EndKey, req.Reverse = part.End, part.Start, true
		}
		var err error
		resp, err = st.KvScan(r.readContext(it.ctx), req)
		return r.refusal(resp.GetRegionError(), hasLock(resp.GetPairs())), err
	})
	if err != nil {
		return err
	}
	if resp.Error != nil {
		return it.mend(resp.Error)
	}
	for i, p := range resp.Pairs {
		if p.Error != nil {
			it.take(part, resp.Pairs[:i], false)
			return it.mend(p.Error)
		}
	}
	it.take(part, resp.Pairs, len(resp.Pairs) < int(it.limit))
	return nil
}

func (it *scanner) mend(e *kvrpcpb.KeyError) error {
	if e.Locked == nil {
		return keyError(e)
	}
	return it.s.Resolve(it.ctx, it.bo, e.Locked)
}

// take accepts pairs as the next page and moves on behind them, or behind part if it was exhausted.
func (it *pages) take(part KeyRange, pairs []*kvrpcpb.KvPair, exhausted bool) {
	it.page = pairs
	it.limit = min(it.limit*4, scanBatchMost)
	switch {
	case exhausted && it.reverse:
		it.rest.End = part.Start
		it.done = bytes.Compare(part.Start, it.rest.Start) <= 0
	case exhausted:
		it.rest.Start = part.End
		it.done = len(part.End) == 0 || bytes.Equal(part.End, it.rest.End)
	case len(pairs) == 0:
	case it.reverse:
		it.rest.End = pairs[len(pairs)-1].Key
	default:
		it.rest.Start = append(bytes.Clone(pairs[len(pairs)-1].Key), 0)
	}
}

func (r KeyRange) intersect(o KeyRange) KeyRange {
	if bytes.Compare(o.Start, r.Start) > 0 {
		r.Start = o.Start
	}
	if len(r.End) == 0 || len(o.End) > 0 && bytes.Compare(o.End, r.End) < 0 {
		r.End = o.End
	}
	return r
}

// locateBefore finds the region that holds the keys just below end (empty: the last region). There is no greatest key
// below end to ask for, so it asks for one a little lower and walks forward while a region ends before end.
func (c *regionCache) locateBefore(ctx context.Context, bo *Backoff, end []byte) (*Region, error) {
	r, err := c.locate(ctx, bo, below(end))
	for err == nil && len(r.Range.End) > 0 && (len(end) == 0 || bytes.Compare(r.Range.End, end) < 0) {
		r, err = c.locate(ctx, bo, r.Range.End)
	}
	return r, err
}

// below returns a key lower than end, and close to it.
func below(end []byte) []byte {
	if len(end) == 0 {
		return bytes.Repeat([]byte{0xff}, 16)
	}
	p := bytes.Clone(end)
	last := len(p) - 1
	if p[last] == 0 {
		return p[:last]
	}
	p[last]--
	return append(p, 0xff, 0xff, 0xff, 0xff)
}
