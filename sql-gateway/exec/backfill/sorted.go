package backfill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/scree-db/scree/internal/files/pairsort"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// Most of a large table is copied in parts of millions of rows. The keys of a part are sorted, for each index by itself, and ingested with
// one timestamp:
//
//	read       rows become keys, which go to the sorters
//	announce   the job's record gets the end of the part and the timestamp
//	ingest     in the order of keys. Unique ones are compared with each other, and with those of earlier parts
//	advance    the job's record has the new position
//
// A gateway that goes on with the job after the announcement reads the same rows again, as of the same time, and ingests the same keys
// with the same timestamp.

// sortRows are read at a time: few enough that their values stay in a core's cache until they are encoded.
const sortRows = 1024

// sortedBytesMax bounds the keys of a part, which may all have to be in temporary files.
const sortedBytesMax = 16 << 30

// sortedPart is a part of the copy.
type sortedPart struct {
	c       *Copier
	sorters []*pairsort.Sorter // of indexes, records, postings and numbers
	bytes   int
	rows    int64
	counts  map[int64]int64
	number  int64
	end     []byte
	last    bool
}

// copySorted copies the next part, of some batches, or the one that was announced.
func (c *Copier) copySorted(ctx context.Context, batches int) (err error) {
	p := &sortedPart{c: c, number: c.job.Number, end: c.job.Position, counts: map[int64]int64{}}
	defer func() { err = errors.Join(err, p.close()) }()
	announced := c.job.Ingest
	if err := p.read(ctx, announced, batches); err != nil {
		return err
	}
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
	for _, s := range p.sorters {
		if err := c.ingest(ctx, s, announced.TS); err != nil {
			return err
		}
	}
	return c.save(ctx, func() {
		c.job.Rows, c.job.Reading, c.job.Ingest = c.job.Rows+p.rows, 0, nil
		c.addCounts(p.counts)
		c.reachedRow(p.number, p.end, announced.Last)
	})
}

func (p *sortedPart) close() (err error) {
	for _, s := range p.sorters {
		err = errors.Join(err, s.Close())
	}
	return err
}

// errPartFull ends a part before it has all its batches.
var errPartFull = errors.New("the part is full")

// read takes the rows of the part: up to where it was announced to end, or of some batches.
func (p *sortedPart) read(ctx context.Context, announced *catalog.Ingestion, batches int) error {
	batches *= copyRows / sortRows
	var it kvclient.Iterator = newScanAhead(ctx, p.c.scanSource)
	if announced != nil {
		it, batches = &endingScan{Iterator: it, end: announced.End}, math.MaxInt
	}
	err := p.c.eachBatch(ctx, it, batches, sortRows, func(ctx context.Context, b *copyBatch) error {
		if err := p.add(b); err != nil {
			return err
		}
		if announced == nil && p.bytes >= sortedBytesMax {
			return errPartFull
		}
		return p.tell(ctx)
	})
	if errors.Is(err, errPartFull) {
		return nil
	}
	return err
}

// tellRows is after how many rows the job's record gets the number.
const tellRows = 1 << 20

// tell shows in the job's record how far the part is.
func (p *sortedPart) tell(ctx context.Context) error {
	if p.rows-p.c.job.Reading < tellRows {
		return nil
	}
	return p.c.save(ctx, func() { p.c.job.Reading = p.rows })
}

// add has the keys of a batch sorted.
func (p *sortedPart) add(b *copyBatch) error {
	p.rows += int64(len(b.entries))
	p.c.countRows(b.entries, p.counts)
	p.number, p.last = b.number, b.last
	if b.end != nil {
		p.end = b.end
	}
	for _, entries := range b.entries {
		for i, x := range entries {
			if err := p.sort(min(i, len(p.c.rows.new.Indexes)+1), x); err != nil {
				return err
			}
		}
	}
	for _, x := range b.numbers {
		if err := p.sort(len(p.c.rows.new.Indexes)+2, x); err != nil {
			return err
		}
	}
	return nil
}

func (p *sortedPart) sort(kind int, x dml.Entry) error {
	for len(p.sorters) <= kind {
		p.sorters = append(p.sorters, pairsort.New(p.c.space.Memory, p.c.space.Spill))
	}
	p.bytes += len(x.Key) + len(x.Value)
	return p.sorters[kind].Add(x.Key, x.Value, x.Unique)
}

// ingest writes the keys of a sorter.
func (c *Copier) ingest(ctx context.Context, s *pairsort.Sorter, ts uint64) (err error) {
	sorted, err := s.Sorted()
	if err != nil {
		return err
	}
	var stored func(from []byte) kvclient.Iterator
	if c.job.Position != nil { // there are keys of earlier parts
		stored = func(from []byte) kvclient.Iterator {
			return c.client.Snapshot(ts-1).Scan(ctx, kvclient.KeyRange{Start: from, End: append(s.Greatest(), 0)}, false)
		}
	}
	fresh := dml.CheckUnique(sorted, stored)
	defer func() { fresh.Close(); err = errors.Join(err, sorted.Close(), s.Close()) }()
	err = c.client.Ingest(ctx, ts, fresh)
	if twice := (*pairsort.DuplicateError)(nil); errors.As(err, &twice) {
		return c.rows.duplicate(dml.Entry{Key: twice.Key, Value: twice.Value})
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("ingest sorted keys: %w", err)
	}
	return nil
}

// endingScan ends before a key.
type endingScan struct {
	kvclient.Iterator
	end []byte
}

// Next implements kvclient.Iterator.
func (s *endingScan) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = s.Iterator.Next()
	return key, val, ok && bytes.Compare(key, s.end) < 0, err
}
