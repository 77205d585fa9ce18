package dml

import (
	"github.com/scree-db/scree/codec/datum"
)

// arena hands out memory for keys and values that a transaction keeps: many small ones in one allocation. Blocks grow, so that
// the statement of one row does not pay for those of thousands.
type arena struct {
	block []byte
	used  int // bytes handed out since reset
	// allocated is the size of the blocks that the transaction has not been told of.
	allocated int
}

const (
	arenaFirst = 512
	arenaMost  = 256 << 10
	arenaSpare = 4 // the part, 1/4, that a block has beyond what was used before
	// arenaRoomShare is the part, 1/16, of a block that a buffer has at least.
	arenaRoomShare = 16
)

// buffer returns an empty slice to append to, with some room. Its result goes to keep before the next call.
func (a *arena) buffer() []byte {
	if room := cap(a.block) - len(a.block); room < cap(a.block)/arenaRoomShare || room == 0 {
		a.block = make([]byte, 0, min(max(4*cap(a.block), arenaFirst), arenaMost))
		a.allocated += cap(a.block)
	}
	return a.block[len(a.block):len(a.block)]
}

// keep ends a slice that began as buffer's result. One that grew beyond the block has memory of its own. If a larger block would
// have had room for it, this one ends, or else all later slices of that size would be allocated too.
func (a *arena) keep(b []byte) []byte {
	switch n := len(a.block); {
	case len(b) == 0:
	case len(b) <= cap(a.block)-n && &b[0] == &a.block[:n+1][n]:
		a.block = a.block[:n+len(b)]
		a.used += len(b)
	case len(b) <= arenaMost/arenaRoomShare:
		a.block = a.block[:cap(a.block)]
		a.used += len(b)
	}
	return b[:len(b):len(b)]
}

// reset hands out the same memory again, in one block with room for as much as there was. Earlier slices become invalid.
func (a *arena) reset() {
	if oversized := cap(a.block) > max(2*a.used, arenaMost); oversized || a.used > cap(a.block) {
		a.block = make([]byte, 0, a.used+a.used/arenaSpare)
	}
	a.block, a.used = a.block[:0], 0
}

// own gives a value memory of the arena.
func (a *arena) own(d datum.Datum) datum.Datum {
	switch d.Kind() {
	case datum.Bytes:
		return datum.NewBytes(a.keep(append(a.buffer(), d.Bytes()...)))
	case datum.JSON:
		return datum.NewJSON(a.keep(append(a.buffer(), d.Bytes()...)))
	default:
		return d
	}
}

// Arena is the memory for the keys and records of a transaction: each statement continues in the block that the last one has
// begun. One target at a time has that block, and nothing is handed out twice. The zero value is empty.
type Arena struct {
	rest []byte // empty; its capacity is the unused end of the block
	used bool
}

const (
	// arenaNext is the size of the blocks of a transaction's later statements.
	arenaNext = 4 * arenaFirst
	// arenaRestMin is the room that a typical row needs.
	arenaRestMin = 384
)

// lend moves the unused memory to the arena of a target that has none yet. t may be nil.
func (t *Arena) lend(to *arena) {
	if t == nil || !t.used || to.block != nil {
		return
	}
	if cap(t.rest) < arenaRestMin {
		t.rest = make([]byte, 0, arenaNext)
		to.allocated += arenaNext
	}
	to.block, t.rest = t.rest, nil
}

// takeBack moves the unused memory of a target's arena to t, which may be nil.
func (t *Arena) takeBack(from *arena) {
	if t != nil {
		t.rest, t.used, from.block = from.block[len(from.block):], true, nil
	}
}
