package kvclient

import (
	"context"
	"slices"
)

// bufferSource is the recordSource of a buffer. Like a merged scan, it may outlive the buffer's generation.
type bufferSource struct {
	view   bufferView
	cursor bufferCursor
}

func (s *bufferSource) next() (r record, ok bool, err error) {
	if s.cursor.done() {
		return r, false, nil
	}
	r.entry, err = s.view.entry(s.cursor.entry())
	s.cursor.advance(s.view.entries)
	return r, err == nil, err
}

// bufferView resolves the entry numbers that a buffer had at some time.
type bufferView struct {
	b          *buffer
	entries    []entry // only their keys are current
	generation int
}

func (b *buffer) view() bufferView { return bufferView{b, b.entries, b.generation()} }

// entry returns the present state of entry n.
func (v *bufferView) entry(n int32) (entry, error) {
	if v.generation == v.b.generation() {
		return v.b.entries[n], nil
	}
	return v.b.peek(v.entries[n].key), v.b.err()
}

// seek returns a cursor over the written entries in r, and perhaps others.
func (s *spill) seek(r KeyRange, reverse bool) *mergeCursor {
	c := s.entries.seek(r, reverse, true)
	c.add(&bufferSource{s.t.buf.view(), s.t.buf.seek(r, reverse)})
	return c
}

// nextWrite moves c to the next written entry. It returns false at the end, and after a failure, which it records.
func (s *spill) nextWrite(c *mergeCursor) bool {
	for c.next() {
		if c.op != absent {
			return s.err() == nil
		}
	}
	_ = s.fail(c.err) // callers ask err
	return false
}

func (s *spill) eachWrite(r KeyRange, reverse bool, yield func(key, val []byte) bool) {
	c := s.seek(r, reverse)
	defer c.close()
	for s.nextWrite(c) && yield(c.key, c.val) {
	}
}

// count returns the number of records in r. s may be nil.
func (s *spill) count(r KeyRange) (n int) {
	if s == nil {
		return 0
	}
	for _, t := range s.entries {
		from, to, err := t.span(r)
		if s.fail(err) != nil {
			break
		}
		n += to - from
	}
	return n
}

// spilledScan is the Scan of a spilled transaction. It reads its writes in growing pieces, and lays each over its part of the
// snapshot.
type spilledScan struct {
	ctx  context.Context
	s    *spill
	snap rangeScanner
	own  *mergeCursor
	more bool     // own is at the first write of rest
	rest KeyRange // the part after piece
	size int      // the entries of the next piece

	piece Iterator
}

// scanPieceBytesMax bounds the writes of a piece.
const scanPieceBytesMax = 4 << 20

func (s *spill) scan(ctx context.Context, snap rangeScanner, r KeyRange, reverse bool) Iterator {
	it := &spilledScan{ctx: ctx, s: s, snap: snap, own: s.seek(r, reverse), rest: r, size: mergedPieceFirst}
	it.more = s.nextWrite(it.own)
	it.openPiece()
	return it
}

func (it *spilledScan) openPiece() {
	writes, r := new(buffer), it.rest
	for limit := min(it.s.chunkBytes(), scanPieceBytesMax); it.more && len(writes.entries) < it.size && writes.held < limit; {
		writes.append(it.own.entry)
		it.more = it.s.nextWrite(it.own)
	}
	if it.own.reverse {
		slices.Reverse(writes.entries)
	}
	if it.more {
		r, it.rest = r.cutBefore(it.own.key, it.own.reverse)
	}
	it.size = max(len(writes.entries), 1) * mergedPieceGrowth
	it.piece = writes.overlayInPieces(it.ctx, it.snap, r, it.own.reverse, it.size)
}

func (it *spilledScan) Next() (key, val []byte, ok bool, err error) {
	for {
		if err := it.s.err(); err != nil {
			return nil, nil, false, err
		}
		if key, val, ok, err = it.piece.Next(); ok || err != nil || !it.more {
			return key, val, ok, err
		}
		it.piece.Close()
		it.openPiece()
	}
}

func (it *spilledScan) Close() {
	it.piece.Close()
	it.own.close()
	it.more = false
}
