package backfill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// Most of a large table is copied in parts of millions of rows. The keys of a part are sorted per index and ingested at one
// timestamp:
//
//	read       encode the rows and add their keys to the sorters
//	announce   store the part's end key and the timestamp in the job
//	ingest     write in key order; check unique keys against each other and against earlier parts
//	advance    store the new position in the job
//
// The steps after the announcement are idempotent. A gateway that resumes the job reads the same rows from the same snapshot, and
// ingests the same keys at the same timestamp.

// sortRows is the number of rows read at a time. It is small enough for their values to stay in the CPU cache until they are
// encoded.
const sortRows = 1024

// sortedPart is a range of rows whose keys are sorted and ingested together.
type sortedPart struct {
	c       *Copier
	sorters []*pairsort.Sorter // one per index, then one each for records, postings and numbers
	bytes   int
	rows    int64
	counts  map[int64]int64
	number  int64
	end     []byte
	last    bool
}

// copySorted copies the announced part if there is one, and otherwise a new part of up to the given number of batches.
func (c *Copier) copySorted(ctx context.Context, batches int) (err error) {
	if done, err := c.copyInStores(ctx, batches); done || err != nil {
		return err
	}
	p := c.newPart()
	defer func() { err = errors.Join(err, p.close()) }()
	if err := p.read(ctx, c.job.Ingest, batches); err != nil {
		return err
	}
	return p.write(ctx, func(ts uint64) error {
		for _, s := range p.sorters {
			if err := c.ingest(ctx, s, ts); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *Copier) newPart() *sortedPart {
	return &sortedPart{c: c, number: c.job.Number, end: c.job.Position, counts: map[int64]int64{}}
}

// write announces a part that has been read, calls ingest with its timestamp, and advances the job.
func (p *sortedPart) write(ctx context.Context, ingest func(ts uint64) error) error {
	c, announced := p.c, p.c.job.Ingest
	if announced == nil {
		ts, err := c.client.TS(ctx)
		if err != nil {
			return err
		}
		announced = &catalog.Ingestion{TS: ts, End: p.end, Last: p.last}
		if err := c.save(ctx, func() { c.job.Ingest, c.job.Resumable = announced, false }); err != nil {
			return err
		}
	}
	if err := ingest(announced.TS); err != nil {
		return err
	}
	return c.save(ctx, func() {
		c.job.Rows, c.job.Reading, c.job.Ingest = c.job.Rows+p.rows, 0, nil
		c.addCounts(p.counts)
		c.markCopied(p.number, p.end, announced.Last)
	})
}

func (p *sortedPart) close() (err error) {
	for _, s := range p.sorters {
		err = errors.Join(err, s.Close())
	}
	return err
}

// errPartFull ends a part early, when it reaches sortedBytesMax.
var errPartFull = errors.New("the part is full")

// read sorts the keys of the part's rows. It reads up to the announced end key if there is one, and otherwise the given number of
// batches.
func (p *sortedPart) read(ctx context.Context, announced *catalog.Ingestion, batches int) error {
	batches *= copyRows / sortRows
	var it kvclient.Iterator = newPrefetcher(ctx, p.c.scanSource)
	if announced != nil {
		it, batches = &boundedScan{Iterator: it, end: announced.End}, math.MaxInt
	}
	err := p.c.eachBatch(ctx, it, batches, sortRows, func(ctx context.Context, b *copyBatch) error {
		if err := p.add(b); err != nil {
			return err
		}
		if announced == nil && p.bytes >= sortedBytesMax {
			return errPartFull
		}
		return p.reportProgress(ctx)
	})
	if errors.Is(err, errPartFull) {
		return nil
	}
	return err
}

// progressRows is the number of rows between two progress reports.
const progressRows = 1 << 20

// reportProgress stores the number of rows read so far in the job, every progressRows rows.
func (p *sortedPart) reportProgress(ctx context.Context) error {
	if p.rows-p.c.job.Reading < progressRows {
		return nil
	}
	return p.c.save(ctx, func() { p.c.job.Reading = p.rows })
}

// add adds the keys of a batch to the sorters.
func (p *sortedPart) add(b *copyBatch) error {
	p.rows += int64(len(b.entries))
	p.c.countRows(b.entries, p.counts)
	p.number, p.last = b.number, b.last
	if b.end != nil {
		p.end = b.end
	}
	for _, entries := range b.entries {
		for i, x := range entries {
			if err := p.sort(p.c.rows.kindAt(i), x); err != nil {
				return err
			}
		}
	}
	for _, x := range b.numbers {
		if err := p.sort(p.c.rows.kinds(), x); err != nil {
			return err
		}
	}
	return nil
}

func (p *sortedPart) sort(kind int, x dml.Entry) error {
	for len(p.sorters) <= kind {
		p.sorters = append(p.sorters, pairsort.NewOneOf(len(p.c.rows.new.Indexes)+1, p.c.space.Memory, p.c.space.Spill))
	}
	p.bytes += len(x.Key) + len(x.Value)
	return p.sorters[kind].Add(x.Key, x.Value, x.Unique)
}

// ingest ingests the keys of a sorter at ts, and checks that the unique ones have no duplicates.
func (c *Copier) ingest(ctx context.Context, s *pairsort.Sorter, ts uint64) (err error) {
	sorted, err := s.Sorted()
	if err != nil {
		return err
	}
	var stored func(from []byte) kvclient.Iterator
	if c.job.Position != nil { // earlier parts have written keys
		stored = func(from []byte) kvclient.Iterator {
			return c.client.Snapshot(ts-1).Scan(ctx, kvclient.KeyRange{Start: from, End: append(s.Greatest(), 0)}, false)
		}
	}
	fresh := dml.CheckUnique(sorted, stored)
	defer func() { fresh.Close(); err = errors.Join(err, sorted.Close(), s.Close()) }()
	err = c.client.Ingest(ctx, ts, fresh)
	if dup := (*pairsort.DuplicateError)(nil); errors.As(err, &dup) {
		return c.duplicate(ctx, c.client.Snapshot(ts).Get, dml.Entry{Key: dup.Key, Value: dup.Value})
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("ingest sorted keys: %w", err)
	}
	return nil
}

// boundedScan is an iterator that stops before the key end.
type boundedScan struct {
	kvclient.Iterator
	end []byte
}

// Next implements kvclient.Iterator.
func (s *boundedScan) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = s.Iterator.Next()
	return key, val, ok && bytes.Compare(key, s.end) < 0, err
}
