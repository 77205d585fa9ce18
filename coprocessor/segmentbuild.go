package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// buildOrder is a segment to build.
type buildOrder struct {
	context    *kvrpcpb.Context
	space      keySpace
	start, end []byte
	keys       []columnar.ColumnKey
	// addsTo is the timestamp of the segment that gets the columns; 0: one is built anew.
	addsTo uint64
	// idle: nobody waits for the columns, see segmentidle.go.
	idle bool
	// small asks for small blocks, see segmentsmall.go.
	small bool
}

// keyRange is the order's range, as a request has it.
func (o *buildOrder) keyRange() *coprocessor.KeyRange {
	return &coprocessor.KeyRange{Start: o.start, End: o.end}
}

// build builds the segments of parts in the queue until ctx is done.
func (s *segments) build(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case id := <-s.queue:
			_ = s.runAll(ctx, id, s.order(id)) // which is noted and logged
		}
	}
}

// runAll carries out an order to its end.
func (s *segments) runAll(ctx context.Context, id partID, o buildOrder) error {
	rows, err := s.e.buildSegment(ctx, o)
	s.built(id, o, rows, err)
	return err
}

// order decides what to build of a part: columns that its segment lacks, at the segment's timestamp, or, where there is
// nothing to add to, a segment that also has the columns of those that it replaces.
func (s *segments) order(id partID) buildOrder {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.parts[id]
	return s.orderOf(id, p, slices.Collect(maps.Keys(p.wanted)))
}

// orderOf orders columns of a part.
func (s *segments) orderOf(id partID, p *part, keys []columnar.ColumnKey) buildOrder {
	o := buildOrder{context: buildContext(p.context), space: id.space, start: p.start, end: p.end, keys: slices.Sorted(slices.Values(keys))}
	present := s.store.Segments(p.start, p.end)
	if len(present) == 1 && bytes.Equal(present[0].Start, p.start) && bytes.Equal(present[0].End, p.end) {
		lacks := missing(o.keys, present[0].Columns)
		if ts := present[0].TS; len(lacks) > 0 && ts >= s.e.locks.SafePoint() {
			o.keys, o.addsTo = lacks, ts
			return o
		}
	}
	for _, segment := range present {
		o.keys = append(o.keys, missing(segment.Columns, o.keys)...)
	}
	o.keys = o.keys[:min(len(o.keys), wantedMax)]
	return o
}

// built notes how a build ended, having met so many rows.
func (s *segments) built(id partID, o buildOrder, rows int64, err error) {
	log := s.e.opts.Logger.With("region", id.region, "table", id.space.table, "index", id.space.index, "columns", len(o.keys), "rows", rows)
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.parts[id]
	var locked *mvcc.LockedError
	passes := errors.As(err, &locked) || errors.Is(err, errNotBuilt)
	p.pending, p.idle, p.incomplete = false, nil, !o.idle || passes || errors.Is(err, errPreempted)
	switch {
	case errors.Is(err, errPreempted):
		return
	case err != nil && o.idle:
		p.reads = 0 // other parts go first
		log.Debug("idle columnar build ended", "err", err)
		return
	case passes:
		s.counts.BuildsFailed++ // the next scan tries again: by then a lock is gone, or its timestamp is above, and so are records that are being removed
		log.Debug("columnar segment build waits", "err", err)
		return
	case err != nil:
		s.counts.BuildsFailed++
		p.patience = min(2*p.patience, patienceMax)
		log.Info("cannot build a columnar segment", "err", err)
	case o.idle:
	case o.addsTo == 0 && p.rows > 0 && p.served < p.rows:
		p.patience = min(2*p.patience, patienceMax)
	case o.addsTo == 0:
		p.patience = 1
	}
	p.rows = max(rows, 1)
	p.lacked, p.changed = 0, 0
	clear(p.wanted)
	if o.addsTo == 0 {
		p.served = 0
	}
}

// errNotBuilt says that segments are not built there now.
var errNotBuilt = errors.New("no build is possible there now")

// buildSegment copies what an ordinary read finds, and returns the number of rows that it has met.
func (e *Endpoint) buildSegment(ctx context.Context, o buildOrder) (rows int64, err error) {
	err = e.guarded(func() error {
		rows, err = e.copyRows(ctx, o)
		return err
	})
	return rows, err
}

// guarded makes an error of a panic, as a request does.
func (e *Endpoint) guarded(step func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			e.opts.Logger.Error("columnar segment build panicked", "panic", r, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal error: %v", r)
		}
	}()
	return step()
}

func (e *Endpoint) copyRows(ctx context.Context, o buildOrder) (rows int64, err error) {
	scan, keys, at, err := scanOf(o.space, o.keys)
	if err != nil {
		return 0, err
	}
	ts := o.addsTo
	if ts == 0 {
		if ts, err = e.opts.TS(ctx); err != nil {
			return 0, fmt.Errorf("timestamp of a columnar segment: %w", err)
		}
	}
	b := segmentBuilder{e: e, scan: scan, at: at, types: make([]*tipb.FieldType, len(keys))}
	for i := range keys {
		b.types[i] = executor.ColumnType(scannedColumns(scan)[at[i]])
	}
	if b.build = e.segments.store.Begin(o.start, o.end, ts, keys, b.types); b.build == nil {
		return 0, errNotBuilt
	}
	defer b.build.Abort()
	if o.idle {
		b.build.KeepOthers()
	}
	if o.small {
		b.build.UseSmallBlocks(smallBlockRows)
	}
	view, err := e.openToBuild(ctx, o, ts)
	if err != nil {
		return 0, err
	}
	b.reader = newRangeReader(view.snap, []*coprocessor.KeyRange{o.keyRange()}, 0, view.opts)
	defer func() { err = errors.Join(err, b.reader.close(), view.snap.Close()) }()
	if b.slot, err = e.slots.queue(o.context); err != nil {
		return 0, err
	}
	defer b.slot.give()
	if err = b.run(ctx); err == nil {
		err = b.build.Finish()
	}
	return b.rows, err
}

// openToBuild opens the region for a build. A lock that a read at the timestamp would have to wait for ends it: its
// transaction may yet commit at or below.
func (e *Endpoint) openToBuild(ctx context.Context, o buildOrder, ts uint64) (*view, error) {
	req := &coprocessor.Request{Context: o.context, Ranges: []*coprocessor.KeyRange{o.keyRange()}, StartTs: ts}
	v, err := e.open(ctx, req, ts)
	if err != nil {
		return nil, err
	}
	v.opts.Known, v.opts.NoFillCache = nil, true // the next scan reads the copy
	if err := mvcc.CheckLocks(v.snap, o.start, o.end, func([]byte) bool { return true }, v.opts); err != nil {
		return nil, errors.Join(err, v.snap.Close())
	}
	return v, nil
}

// segmentBuilder cuts rows into blocks. It reads them and writes the columns in order, while others decode the rows and encode the columns:
//
//	read ──► blocks ──► decode, encode (itself, and a helper for each slot that is free) ──► write
type segmentBuilder struct {
	e      *Endpoint
	build  *columnar.Build
	reader *rangeReader
	slot   *slot
	scan   *tipb.Executor
	types  []*tipb.FieldType // of the columns
	at     []int             // of the scan's columns
	rows   int64             // written
	blocks []*segmentBlock   // read and not written yet, in order
	free   []*segmentBlock   // written, to be used again

	helpers sync.WaitGroup
	mu      sync.Mutex
	todo    []*segmentBlock // those of blocks that nobody decodes yet
}

const (
	// turnsPassed is how many turns of its slot a build leaves to requests that wait, for each that it takes.
	turnsPassed = 3
	// blocksAhead is how many blocks are read before the first of them has to be written.
	blocksAhead = 4
)

func (b *segmentBuilder) run(ctx context.Context) error {
	defer b.helpers.Wait()
	if err := b.slot.take(ctx); err != nil {
		return err
	}
	for more := true; more; {
		k, err := b.newBlock()
		if err != nil {
			return err
		}
		if more, err = b.read(ctx, k); err != nil {
			return err
		}
		if k.rows > 0 {
			b.blocks = append(b.blocks, k)
			b.share(k)
		}
		if err := b.write(blocksAhead); err != nil {
			return err
		}
	}
	return b.write(0)
}

// read fills a block; more is false at the end of the rows.
func (b *segmentBuilder) read(ctx context.Context, k *segmentBlock) (more bool, err error) {
	blockRows := b.build.BlockRows()
	for k.rows < blockRows {
		if k.pendingBytes() >= pairsBytesMax {
			if err := k.decode(ctx); err != nil {
				return false, err
			}
		}
		pairs := k.emptyBatch()
		more, err := b.reader.NextBatch(pairs, blockRows-k.rows)
		if err != nil {
			return false, err
		}
		k.add(pairs)
		if !more {
			return false, nil
		}
		for range 1 + turnsPassed {
			if err := b.slot.yield(ctx); err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

// share leaves a block to whoever decodes the next, and looks for a helper.
func (b *segmentBuilder) share(k *segmentBlock) {
	k.decoded = make(chan struct{})
	b.mu.Lock()
	b.todo = append(b.todo, k)
	b.mu.Unlock()
	if t := b.slot.spare(); t != nil {
		b.helpers.Go(func() {
			defer t.give()
			for t.s.waiting.Load() == 0 && b.decodeNext() {
			}
		})
	}
}

// decodeNext decodes the next block of which nobody does; false: there is none.
func (b *segmentBuilder) decodeNext() bool {
	b.mu.Lock()
	if len(b.todo) == 0 {
		b.mu.Unlock()
		return false
	}
	k := b.todo[0]
	b.todo = b.todo[1:]
	b.mu.Unlock()
	defer close(k.decoded)
	k.err = b.e.guarded(func() error {
		if err := k.decode(context.Background()); err != nil {
			return err
		}
		return b.build.Encode(&k.encoded, k.arrays(), k.rows)
	})
	return true
}

// write writes the first blocks until so many are left.
func (b *segmentBuilder) write(left int) error {
	for len(b.blocks) > left {
		k := b.blocks[0]
		select {
		case <-k.decoded:
		default:
			if b.decodeNext() {
				continue
			}
			<-k.decoded
		}
		if k.err != nil {
			return k.err
		}
		if err := b.build.AddBlock(k.marks[0], &k.encoded, k.marks[1:]...); err != nil {
			return fmt.Errorf("write a columnar segment: %w", err)
		}
		b.rows += int64(k.rows)
		k.reset()
		b.blocks, b.free = b.blocks[1:], append(b.free, k)
	}
	return nil
}
