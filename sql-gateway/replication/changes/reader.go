package changes

import (
	"bytes"
	"context"
	"sort"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/kvclient"
)

// readSegment reads the segment with the given key. It returns a *GoneError if the segment has been purged.
func (s *Store) readSegment(ctx context.Context, first uint64, chunk int) (*segment, error) {
	ts, err := s.Client.TS(ctx)
	if err != nil {
		return nil, err
	}
	val, err := s.Client.Snapshot(ts).Get(ctx, segmentKey(first, chunk))
	if err != nil {
		return nil, err
	}
	if val == nil {
		return nil, s.goneError(ctx, first)
	}
	return decodeSegment(val, s.define)
}

// goneError returns the error for a transaction that is no longer in the log.
func (s *Store) goneError(ctx context.Context, seq uint64) error {
	c, _, err := s.latest(ctx, 0)
	if err != nil {
		return err
	}
	return &GoneError{Seq: seq, Oldest: c.Oldest}
}

// findSegment returns the segment that contains transaction seq, and the sequence number of its first transaction.
func (s *Store) findSegment(ctx context.Context, seq uint64) (*segment, uint64, error) {
	ts, err := s.Client.TS(ctx)
	if err != nil {
		return nil, 0, err
	}
	snap := s.Client.Snapshot(ts)
	key, val, err := snap.Last(ctx, kvclient.KeyRange{Start: prefixRange(segmentPrefix).Start, End: segmentKey(seq, 1)})
	if err != nil {
		return nil, 0, err
	}
	if key == nil {
		return nil, 0, s.goneError(ctx, seq)
	}
	first, rest, err := memcmp.DecodeInt64(key[len(segmentPrefix):])
	if err != nil {
		return nil, 0, err
	}
	if chunk, _, err := memcmp.DecodeInt64(rest); err != nil || chunk > 0 { // a later chunk of a large transaction, or a leftover
		if val, err = snap.Get(ctx, segmentKey(uint64(first), 0)); err != nil {
			return nil, 0, err
		}
	}
	if val == nil {
		return nil, 0, s.goneError(ctx, seq)
	}
	seg, err := decodeSegment(val, s.define)
	if err == nil && seq >= uint64(first)+uint64(len(seg.txns)) {
		err = s.goneError(ctx, seq)
	}
	return seg, uint64(first), err
}

// Read implements Log.
func (s *Store) Read(ctx context.Context, seq uint64) (Reader, error) {
	c, _, err := s.latest(ctx, 0)
	switch {
	case err != nil:
		return nil, err
	case seq < c.Oldest:
		return nil, &GoneError{Seq: seq, Oldest: c.Oldest}
	case seq > c.Next:
		return nil, &AheadError{Seq: seq, Next: c.Next}
	}
	return &logReader{s: s, dec: newDecoder(s.Virtual), uuid: c.UUID, next: seq}, nil
}

// ReadAt implements Log.
func (s *Store) ReadAt(ctx context.Context, at Position) (Reader, error) {
	c, _, err := s.latest(ctx, 0)
	if err != nil {
		return nil, err
	}
	files, err := s.filesAt(ctx, c)
	if err != nil {
		return nil, err
	}
	i := sort.Search(len(files), func(i int) bool { return files[i].Number >= at.File })
	if i == len(files) || files[i].Number != at.File || at.Offset > files[i].Size {
		return nil, ErrNoPosition
	}
	end := c.Next
	if i+1 < len(files) {
		end = files[i+1].First
	}
	if at.Offset == files[i].Size {
		return s.Read(ctx, end)
	}
	// Find the last transaction of the file that starts at or before the position.
	var failed error
	n := sort.Search(int(end-files[i].First), func(n int) bool {
		if failed != nil {
			return true
		}
		seg, first, err := s.findSegment(ctx, files[i].First+uint64(n))
		if err != nil {
			failed = err
			return true
		}
		return seg.start(files[i].First+uint64(n)-first) > at.Offset
	})
	if failed != nil {
		return nil, failed
	}
	return s.Read(ctx, files[i].First+uint64(max(n, 1))-1)
}

// start returns the offset of the segment's n-th transaction.
func (s *segment) start(n uint64) uint64 {
	at := s.Offset
	for _, t := range s.txns[:n] {
		at += t.size
	}
	return at
}

// logReader implements Reader.
type logReader struct {
	s     *Store
	dec   *decoder
	uuid  []byte // the log's UUID; after a reset, the same sequence numbers denote other transactions
	next  uint64
	seg   *segment // the segment read last; nil before the first read
	first uint64   // sequence number of the first transaction in seg
	at    uint64   // offset of the transaction next, if seg has it
}

// Next implements Reader.
func (r *logReader) Next(ctx context.Context) (*Transaction, error) {
	if r.seg == nil || r.next >= r.first+uint64(len(r.seg.txns)) {
		c, err := r.s.await(ctx, func(c *checkpoint) bool { return r.next < c.Next || !bytes.Equal(c.UUID, r.uuid) })
		if err != nil {
			return nil, err
		}
		if wasReset := !bytes.Equal(c.UUID, r.uuid); wasReset || r.next < c.Oldest {
			return nil, &GoneError{Seq: r.next, Oldest: c.Oldest, Reset: wasReset}
		}
		seg, first, err := r.load(ctx)
		if err != nil {
			return nil, err
		}
		r.seg, r.first, r.at = seg, first, seg.start(r.next-first)
	}
	n := r.next - r.first
	t := &storedTxn{log: r.s, dec: r.dec, seg: r.seg, txn: &r.seg.txns[n], seq: r.next}
	out, err := t.transaction(Position{File: r.seg.File, Offset: r.at})
	if err == nil {
		r.next, r.at = r.next+1, out.End.Offset
	}
	return out, err
}

// Ready implements Reader.
func (r *logReader) Ready() bool {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	return r.next < r.s.known.Next
}

// Complete implements Reader.
func (r *logReader) Complete() uint64 {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	if r.next < r.s.known.Next {
		return 0
	}
	return r.s.known.TS
}

// load reads the segment of the next transaction. Except on the first read, that transaction is the first in its segment.
func (r *logReader) load(ctx context.Context) (*segment, uint64, error) {
	if r.seg == nil {
		return r.s.findSegment(ctx, r.next)
	}
	seg, err := r.s.readSegment(ctx, r.next, 0)
	return seg, r.next, err
}

// Close implements Reader.
func (r *logReader) Close() {}
