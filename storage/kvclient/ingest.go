package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/kvbatch"
)

// Importer is implemented by a Store that can ingest sorted pairs as SSTables.
type Importer interface {
	// ImportPairs atomically writes pairs as versions committed at ts. The user keys must be in strictly ascending order.
	ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs) (*errorpb.Error, error)
}

// RowImporter is an Importer that can also make columnar segments of the pairs.
type RowImporter interface {
	// ImportRows is ImportPairs for rows of one table, whose segments it builds as far as it can.
	ImportRows(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments Segments) (*errorpb.Error, error)
}

// Segments asks for the columnar segments of ingested rows.
type Segments struct {
	// Scan is an encoded tipb.TableScan with the columns to build.
	Scan []byte
	// Range contains the rows. It gets no segments if it has others.
	Range KeyRange
}

// storeLister is a Placement that can list all stores.
type storeLister interface {
	Stores(ctx context.Context) ([]*metapb.Store, error)
}

// CanIngest reports whether the stores of the Dialer support Ingest.
func (c *Client) CanIngest(ctx context.Context) (bool, error) {
	lister, ok := c.placement.(storeLister)
	if !ok {
		return false, nil
	}
	stores, err := lister.Stores(ctx)
	if err != nil {
		return false, err
	}
	for _, meta := range stores {
		st, err := c.stores.get(ctx, meta.Id)
		if _, ok := st.(Importer); err == nil && !ok { // the Dialer's stores do not support ingestion
			return false, nil
		}
	}
	return true, nil
}

const (
	// sstableBytesMin and sstableBytesMax bound the size of the pairs that go into one SSTable.
	sstableBytesMin = 1 << 20
	sstableBytesMax = 16 << 20
	// ingestsAtOnce is the number of SSTables that an ingestion builds and replicates concurrently on up to eight cores. Each first
	// uses a core and then waits for disks. A larger machine has one for every two cores, within Options.IngestBytes.
	ingestsAtOnce = 4
)

// sstableBytes returns the size of the pairs that go into one SSTable.
func (o *Options) sstableBytes() int {
	return min(max(o.IngestBytes/ingestsAtOnce, sstableBytesMin), sstableBytesMax)
}

var errCannotIngest = errors.New("the store does not support ingestion")

// Ingest bulk-loads pairs as versions committed at ts, without locks or conflict checks. The keys must be in strictly ascending
// order, no other client may read or write them until Ingest returns, and CanIngest must be true.
//
// After an error some of the pairs may have been written; repeating the call with the same ts completes the load. No pair is
// written after Ingest has returned, unless a store failed to respond.
func (c *Client) Ingest(ctx context.Context, ts uint64, pairs Iterator) error {
	return c.NewIngestion(ctx, ts).AddAll(pairs)
}

// AddAll adds the pairs of an iterator, and then calls End.
func (in *Ingestion) AddAll(pairs Iterator) error {
	for {
		key, val, ok, err := pairs.Next()
		if err != nil || !ok {
			return in.End(err)
		}
		if err := in.Add(key, val); err != nil {
			return in.End(err)
		}
	}
}

// Ingestion is like Client.Ingest, but the caller adds the pairs one at a time. It is not safe for concurrent use. Full batches are
// written by background goroutines, so the caller must call End, which waits for them.
type Ingestion struct {
	c     *Client
	ts    uint64
	g     *errgroup.Group
	ctx   context.Context // cancelled when a batch has failed
	batch *kvbatch.Pairs  // pairs of the next SSTable
	end   []byte          // end key of the batch's region
	// sent lists the batches after the last one that Written has reported, in key order.
	sent    []*sentBatch
	written []byte
	// segments has the range that is left for the following batches. Its Scan is nil if no segments are wanted.
	segments Segments
}

type sentBatch struct {
	last []byte
	done atomic.Bool
}

// ingestBatches pools empty *kvbatch.Pairs that have the capacity of an SSTable. Loading a database takes hundreds of ingestions.
var ingestBatches = sync.Pool{New: func() any { return new(kvbatch.Pairs) }}

// NewIngestion starts an ingestion whose pairs are committed at ts.
func (c *Client) NewIngestion(ctx context.Context, ts uint64) *Ingestion {
	in := &Ingestion{c: c, ts: ts}
	in.g, in.ctx = errgroup.WithContext(ctx)
	in.g.SetLimit(max(min(c.opts.Concurrency, ingestsAtOnce), c.opts.Concurrency/4))
	return in
}

// BuildSegments has the stores make columnar segments from the pairs. Call it before Add.
func (in *Ingestion) BuildSegments(s Segments) { in.segments = s }

// Withdraw returns all pairs that have been added, and forgets them. It returns nil if some have already been sent.
func (in *Ingestion) Withdraw() *kvbatch.Pairs {
	if len(in.sent) > 0 || in.written != nil {
		return nil
	}
	pairs := cmp.Or(in.batch, new(kvbatch.Pairs))
	in.batch = nil
	return pairs
}

// Add adds a copy of a pair. Keys must be added in strictly ascending order.
func (in *Ingestion) Add(key, val []byte) error {
	if in.batch != nil && (in.batch.Bytes() >= in.c.opts.sstableBytes() || len(in.end) > 0 && bytes.Compare(key, in.end) >= 0) {
		in.send(bytes.Clone(key))
		if in.ctx.Err() != nil {
			return context.Cause(in.ctx)
		}
	}
	if in.batch == nil {
		r, err := in.c.regions.locate(in.ctx, in.c.newBackoff(in.c.opts.WriteBudget), key)
		if err != nil {
			return err
		}
		in.batch, in.end = ingestBatches.Get().(*kvbatch.Pairs), r.Range.End
	}
	if in.batch.Len() == reserveAfter {
		reserve(in.batch, in.c.opts.sstableBytes())
	}
	in.batch.Append(key, val)
	return nil
}

// reserveAfter is the number of pairs from which a batch is expected to become full.
const reserveAfter = 8 << 10

// reserve makes room for pairs like those in the batch, up to the given size. Growing by append would copy them four times.
func reserve(batch *kvbatch.Pairs, size int) {
	more := max(float64(size)/float64(batch.Bytes())-1, 0)
	for _, s := range []*kvbatch.Strings{&batch.Keys, &batch.Values} {
		if wanted := int(float64(len(s.Data)) * more); cap(s.Data) < wanted {
			s.Data, s.Ends = slices.Grow(s.Data, wanted+wanted/8), slices.Grow(s.Ends, int(float64(len(s.Ends))*more*9/8))
		}
	}
}

// Written returns the greatest key up to which all pairs have been written, or nil if there is none yet.
func (in *Ingestion) Written() []byte {
	for len(in.sent) > 0 && in.sent[0].done.Load() {
		in.written, in.sent = in.sent[0].last, in.sent[1:]
	}
	return in.written
}

// End writes the remaining pairs and waits for all writes. A caller that has failed passes its error as err, and the remaining
// pairs are discarded. End returns the error of the first failed write, or else err.
func (in *Ingestion) End(err error) error {
	if err == nil && in.batch != nil {
		in.send(in.segments.Range.End)
	}
	if failed := in.g.Wait(); failed != nil {
		return failed
	}
	return err
}

// send ingests the batch in the background. It first waits until the client has room for it. next is the key at which the
// range of the following batch starts.
func (in *Ingestion) send(next []byte) {
	batch, segments := in.batch, in.segments
	segments.Range.End, in.segments.Range.Start = next, next
	sent := &sentBatch{last: bytes.Clone(batch.Keys.At(batch.Len() - 1))}
	in.batch, in.sent = nil, append(in.sent, sent)
	select {
	case in.c.ingestSlots <- struct{}{}:
	case <-in.ctx.Done():
		in.g.Go(func() error { return context.Cause(in.ctx) })
		return
	}
	in.g.Go(func() error {
		defer func() { <-in.c.ingestSlots }()
		if err := in.c.ingestBatch(in.ctx, in.c.newBackoff(in.c.opts.WriteBudget), in.ts, batch, segments); err != nil {
			return err
		}
		sent.done.Store(true)
		batch.Keys.Reset()
		batch.Values.Reset()
		ingestBatches.Put(batch)
		return nil
	})
}

// ingestBatch writes pairs, region by region.
func (c *Client) ingestBatch(ctx context.Context, bo *Backoff, ts uint64, pairs *kvbatch.Pairs, segments Segments) error {
	for from := 0; from < pairs.Len(); {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r, err := c.regions.locate(ctx, bo, pairs.Keys.At(from))
		if err != nil {
			return err
		}
		part, to := pairsInRegion(r, pairs, from)
		done, err := c.sendTo(ctx, bo, r, func(st Store, r *Region) (*errorpb.Error, error) {
			importer, ok := st.(Importer)
			if !ok {
				return nil, Permanent(errCannotIngest)
			}
			at := r.Context()
			at.DiskFullOpt = kvrpcpb.DiskFullOpt_NotAllowedOnFull
			// Ignore the caller's cancellation, so that a request in flight finishes before Ingest returns.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.opts.WriteBudget)
			defer cancel()
			if rows, ok := st.(RowImporter); ok && segments.Scan != nil {
				return rows.ImportRows(ctx, at, ts, part, segments)
			}
			return importer.ImportPairs(ctx, at, ts, part)
		})
		if err != nil {
			return unavailable(pairs.Keys.At(from), err)
		}
		if done {
			from = to
		}
	}
	return nil
}

// pairsInRegion returns the pairs from index from on that belong to r, and the index of the first pair after them.
func pairsInRegion(r *Region, pairs *kvbatch.Pairs, from int) (part *kvbatch.Pairs, to int) {
	to = pairs.Len()
	if end := r.Range.End; len(end) > 0 && bytes.Compare(pairs.Keys.At(to-1), end) >= 0 {
		for to = from + 1; bytes.Compare(pairs.Keys.At(to), end) < 0; to++ {
		}
	}
	if from == 0 && to == pairs.Len() {
		return pairs, to
	}
	return &kvbatch.Pairs{Keys: pairs.Keys.Slice(from, to), Values: pairs.Values.Slice(from, to)}, to
}
