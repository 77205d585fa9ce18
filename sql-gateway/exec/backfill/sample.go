package backfill

import (
	"bytes"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// taskSamples is the number of sampled rows in the ranges of one scanTask, and keyTaskSamples that of written keys.
	taskSamples    = 16
	keyTaskSamples = 256
)

// sampleBytesMax bounds both the keys of a sample, and the rows that are sampled from one region.
func sampleBytesMax() int { return sortedBytesMax / sampleStep }

// sample describes the next part of a job by one of every sampleStep rows.
type sample struct {
	rows  int
	bytes int            // of keys
	keys  [][]sampledKey // by kind; ascending once the sample is complete
	cuts  [][]byte       // ascending record keys that divide the part into tasks
	end   []byte         // of the part; nil if it has all remaining rows
	// invalid is set if a row cannot be converted. It may be an outdated version, so that is not the job's error.
	invalid bool
}

type sampledKey struct {
	key   []byte
	bytes int // with its value
}

// sample samples ranges until it covers about the given number of rows, or sortedBytesMax of keys.
func (c *Copier) sample(ctx context.Context, ranges []kvclient.KeyRange, rows int) (*sample, error) {
	regions, err := c.client.Tasks(ctx, c.client.NewBackoff(), ranges)
	if err != nil {
		return nil, err
	}
	s := &sample{keys: make([][]sampledKey, c.rows.kinds())}
	for wave := range slices.Chunk(regions, c.client.Concurrency()) {
		pairs := make([]kvbatch.Pairs, len(wave))
		g, ctx := errgroup.WithContext(ctx)
		for i, region := range wave {
			g.Go(func() error { return c.sampleRegion(ctx, region.Ranges, &pairs[i]) })
		}
		if err := g.Wait(); err != nil {
			return nil, err
		}
		for i := 0; i < len(pairs) && !s.isComplete(); i++ {
			if err := s.add(c.check.rows, &pairs[i], rows/sampleStep); err != nil {
				return nil, err
			}
		}
		if s.isComplete() {
			break
		}
	}
	for _, keys := range s.keys {
		slices.SortFunc(keys, func(a, b sampledKey) int { return bytes.Compare(a.key, b.key) })
	}
	return s, nil
}

func (s *sample) isComplete() bool { return s.end != nil || s.invalid }

// sampler is a distsql.Scanner whose scans are ascending samples.
type sampler struct{ of *kvclient.Snapshot }

func (s sampler) Scan(ctx context.Context, r kvclient.KeyRange, _ bool) kvclient.Iterator {
	return s.of.Sample(ctx, r, uint32(sampleStep))
}

// sampleRegion samples ranges, until pairs exceeds sampleBytesMax.
func (c *Copier) sampleRegion(ctx context.Context, ranges []kvclient.KeyRange, pairs *kvbatch.Pairs) error {
	it := distsql.ScanRanges(ctx, sampler{c.client.Snapshot(c.job.AsOf)}, ranges, false)
	defer it.Close()
	for pairs.Bytes() <= sampleBytesMax() {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		pairs.Append(key, val)
	}
	return nil
}

// add adds the rows of sampleRegion, until the sample has more than limit.
func (s *sample) add(c *rowCopier, pairs *kvbatch.Pairs, limit int) error {
	for i := 0; i < pairs.Len() && !s.isComplete(); i++ {
		key := pairs.Keys.At(i)
		if err := c.reader.add(key, pairs.Values.At(i)); err != nil {
			return err
		}
		entries, err := c.readerEntries()
		if s.invalid = err != nil; s.invalid {
			break
		}
		for at, x := range entries[0] {
			kind, size := c.kindAt(at), len(x.Key)+len(x.Value)
			s.keys[kind], s.bytes = append(s.keys[kind], sampledKey{bytes.Clone(x.Key), size}), s.bytes+size
		}
		c.new.ResetBuffer()
		if s.rows++; s.rows%taskSamples == 0 {
			s.cuts = append(s.cuts, bytes.Clone(key))
		}
		if s.rows > limit || s.bytes > sampleBytesMax() || i == pairs.Len()-1 && pairs.Bytes() > sampleBytesMax() {
			s.end = append(bytes.Clone(key), 0)
		}
	}
	return nil
}

// readerEntries returns the keys of the rows that have been added to the reader.
func (c *rowCopier) readerEntries() ([][]dml.Entry, error) {
	rows, err := c.reader.finishBatch()
	if err != nil {
		return nil, err
	}
	return c.entries(rows)
}

// quantiles divides ascending keys into at most n ranges of equal size. It returns the first key of each, and the estimated size of
// all keys that they stand for.
func quantiles(keys []sampledKey, n int) (starts [][]byte, size int) {
	for _, k := range keys {
		size += k.bytes
	}
	before := 0
	for _, k := range keys {
		if before*n >= size*len(starts) && (len(starts) == 0 || !bytes.Equal(starts[len(starts)-1], k.key)) {
			starts = append(starts, k.key)
		}
		before += k.bytes
	}
	return starts, size * sampleStep
}

// scanTask is a part of a scan within one region.
type scanTask struct {
	ranges []kvclient.KeyRange
	leader uint64
}

// divide cuts ranges at the bounds of regions and at ascending keys. It also returns the stores that have replicas of them.
func (c *Copier) divide(
	ctx context.Context, ranges []kvclient.KeyRange, cuts [][]byte,
) (tasks []scanTask, stores []uint64, err error) {
	regions, err := c.client.Tasks(ctx, c.client.NewBackoff(), ranges)
	for _, r := range regions {
		add := func(start, end []byte) {
			if part := clip(r.Ranges, start, end); len(part) > 0 {
				tasks = append(tasks, scanTask{part, r.Region.Leader.GetStoreId()})
			}
		}
		var start []byte
		for end := r.Ranges[len(r.Ranges)-1].End; len(cuts) > 0 && bytes.Compare(cuts[0], end) < 0; start, cuts = cuts[0], cuts[1:] {
			add(start, cuts[0])
		}
		add(start, nil)
		for _, p := range r.Region.Meta.Peers {
			stores = append(stores, p.StoreId)
		}
	}
	slices.Sort(stores)
	return tasks, slices.Compact(stores), err
}
