package kvclient

import (
	"bytes"
	"context"
	"slices"
)

// merged walks a snapshot's pairs with the buffer's entries laid over them. It does not see keys that are first written after it
// was opened.
//
// The snapshot is scanned in pieces, each up to a key of the buffer. Asked for the whole range, a store would step over the locks
// of all rows that the transaction has inserted, in search of a pair that the reader may never need.
type merged struct {
	ctx  context.Context
	view bufferView
	own  bufferCursor
	snap rangeScanner

	under Iterator // over the current piece
	left  int      // the entries of own in that piece
	size  int      // the entries of the next piece
	rest  KeyRange // the pieces after the current one, if more
	more  bool

	key, val []byte // the snapshot's next pair
	have     bool
	loaded   bool
}

// rangeScanner is a Snapshot.
type rangeScanner interface {
	Scan(ctx context.Context, r KeyRange, reverse bool) Iterator
}

// The first piece has mergedPieceFirst entries, and each further one mergedPieceGrowth times as many.
const mergedPieceFirst, mergedPieceGrowth = 64, 4

// overlay scans r of snap with the buffer's writes applied.
func (b *buffer) overlay(ctx context.Context, snap rangeScanner, r KeyRange, reverse bool) Iterator {
	return b.overlayInPieces(ctx, snap, r, reverse, mergedPieceFirst)
}

// overlayInPieces is overlay with a first piece of size entries.
func (b *buffer) overlayInPieces(ctx context.Context, snap rangeScanner, r KeyRange, reverse bool, size int) Iterator {
	own := b.seek(r, reverse)
	if own.done() {
		return snap.Scan(ctx, r, reverse)
	}
	m := &merged{ctx: ctx, view: b.view(), own: own, snap: snap, size: size, rest: r}
	m.openPiece()
	return m
}

func (m *merged) openPiece() {
	ahead, piece := m.own, m.rest
	for ; m.left < m.size && !ahead.done(); m.left++ {
		ahead.advance(m.view.entries)
	}
	if m.more = !ahead.done(); m.more {
		piece, m.rest = piece.cutBefore(m.view.entries[ahead.entry()].key, ahead.reverse)
	}
	m.under, m.loaded = m.snap.Scan(m.ctx, piece, ahead.reverse), false
	m.size *= mergedPieceGrowth
}

// cutBefore divides r into the keys that a scan reads before key, and the rest.
func (r KeyRange) cutBefore(key []byte, reverse bool) (first, rest KeyRange) {
	if reverse {
		key = append(slices.Clip(key), 0)
		return KeyRange{key, r.End}, KeyRange{r.Start, key}
	}
	return KeyRange{r.Start, key}, KeyRange{key, r.End}
}

func (m *merged) Close() {
	m.under.Close()
	m.more = false
}

func (m *merged) Next() (key, val []byte, ok bool, err error) {
	for {
		if !m.loaded {
			if m.key, m.val, m.have, err = m.under.Next(); err != nil {
				return nil, nil, false, err
			}
			m.loaded = true
		}
		if m.left == 0 && !m.have && m.more {
			m.under.Close()
			m.openPiece()
			continue
		}
		if m.left == 0 {
			m.loaded = false
			return m.key, m.val, m.have, nil
		}
		e, err := m.view.entry(m.own.entry())
		if err != nil {
			return nil, nil, false, err
		}
		if m.have {
			c := bytes.Compare(m.key, e.key)
			if m.own.reverse {
				c = -c
			}
			if c < 0 {
				m.loaded = false
				return m.key, m.val, true, nil
			}
			if c == 0 && e.op != absent {
				m.loaded = false // overwritten
			}
		}
		m.own.advance(m.view.entries)
		if m.left--; e.exists() {
			return e.key, e.val, true, nil
		}
	}
}
