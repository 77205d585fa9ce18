package columnar

import (
	"bytes"
	"context"
	"errors"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
)

// A bulk load makes its segments from the pairs that it ingests, without reading them from the row store again:
//
//	Begin at the ingestion's timestamp ──► ExpectIngestion ──► the ingestion is applied ──► LoadIngested
//
// The pairs are the snapshot of the range at that timestamp if nothing else is at or below it. The build does not trust the caller
// for that. ExpectIngestion checks that the range has no records, and the build logs all later writes as usual, except for one
// ingestion. If that is not the expected one, or if any other adds a version at or below the timestamp, the build fails by
// Build.ingestedTS.

// errNotEmpty means that the range of an ingestion already has records.
var errNotEmpty = errors.New("the range of the ingestion is not empty")

// ExpectIngestion prepares for LoadIngested. snap must be a linearizable snapshot that was taken after Begin, and the ingestion
// must not have been proposed yet.
func (b *Build) ExpectIngestion(ctx context.Context, snap storage.Snapshot) error {
	refuse := func(storage.Iterator) error { return errNotEmpty }
	for _, cf := range []storage.CF{storage.CFLock, storage.CFWrite} {
		if err := eachRecord(ctx, snap, nil, &b.keyRange, storage.IterOptions{CF: cf}, refuse); err != nil {
			return err
		}
	}
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	b.expectsIngestion = true
	return nil
}

// isExpected reports whether a write with the encoded bounds [lower, upper) is the first ingestion within the range since
// ExpectIngestion. The caller holds Store.mu, and does not log that write.
func (b *Build) isExpected(w storage.AppliedWrite, lower, upper []byte) bool {
	if !b.expectsIngestion || !w.Ingested() || !b.contains(lower) || len(upper) == 0 || bytes.Compare(upper, b.upper) > 0 {
		return false
	}
	b.expectsIngestion, b.sawIngestion = false, true
	return true
}

// LoadIngested makes attached segments for the build's range from pairs, which have been ingested at the build's timestamp since
// ExpectIngestion. They must be all that the ingestion had, and are not modified.
func (b *Build) LoadIngested(ctx context.Context, pairs *kvbatch.Pairs, o LoadOptions) error {
	b.s.mu.Lock()
	ingested := b.sawIngestion
	b.s.mu.Unlock()
	if !ingested {
		return ErrBusy
	}
	schema, err := b.s.newSchema(b.start, o.Columns)
	if err != nil {
		return err
	}
	l, rows := loader{Build: b, ctx: ctx, opts: o}, &ingestedRows{pairs: pairs}
	var segments []*segment
	for start := b.start; !bytes.Equal(start, b.end); {
		g, err := l.nextIngestedSegment(schema, start, rows)
		if err != nil {
			return err
		}
		segments, start = append(segments, g), g.end
	}
	if err := b.install(&b.s.stats.Built, segments...); err != nil {
		return err
	}
	b.s.flushIngested()
	return nil
}

// nextIngestedSegment makes the segment that begins at start.
func (l *loader) nextIngestedSegment(schema *schema, start []byte, rows *ingestedRows) (*segment, error) {
	r, err := l.newBaseReader(schema)
	if err != nil {
		return nil, err
	}
	end, err := r.convert(rows)
	if err != nil {
		return nil, err
	}
	g, err := r.finishBase(newKeyRange(start, end), l.ts)
	if err != nil {
		return nil, err
	}
	g.delta, err = l.s.newDelta(g, schema)
	return g, err
}

// ingestedRows is the rowSource of pairs in memory. It never consumes a row that it does not return.
type ingestedRows struct {
	pairs *kvbatch.Pairs
	next  int
}

// NextBatch implements rowSource.
func (s *ingestedRows) NextBatch(b *kvbatch.Pairs, rows int) (more bool, err error) {
	for ; s.next < s.pairs.Len() && b.Len() < rows && !b.Full(); s.next++ {
		b.Append(s.pairs.Keys.At(s.next), s.pairs.Values.At(s.next))
	}
	return s.next < s.pairs.Len(), nil
}

func (s *ingestedRows) nextKey() ([]byte, error) {
	if s.next == s.pairs.Len() {
		return nil, nil
	}
	return s.pairs.Keys.At(s.next), nil
}
