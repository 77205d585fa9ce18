package txn

import (
	"bytes"
	"time"

	"github.com/RaduBerinde/axisds/regiontree"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/storage"
)

// grantHistory has what a region has granted since it has last begun a leadership without a handover, as after a crash. It lists
// only what leaves no changed version: the ranges of searches, and the keys that a transaction commits unchanged, or releases
// without a commit. The table's mutex guards it.
//
//	exact -> widened to whole indexes -> discarded
//
// Each step bounds its memory, and only makes it report more conflicts.
type grantHistory struct {
	// A transaction that began after intact has lost no lock. One that began after covered has lost its locks no earlier than the
	// history begins. Both need the timestamp of the leadership, so they are lower bounds while unresolved is set.
	intact, covered uint64
	unresolved      bool
	unbroken        time.Duration // see storage.Succession

	grants           *regiontree.T[[]byte, pastGrant] // nil once it is discarded
	widened          bool
	exactUntil, ends time.Time
	bytes            int64
	total            *int64 // the bytes of all histories of the store
}

type pastGrant struct {
	mode storage.RangeMode
	txn  uint64 // 0: several, or one that has lost no lock
}

const (
	// exactLife is how long a history stays exact. Each renewal by a transaction that may have lost locks extends that.
	exactLife = 2 * time.Minute
	// historyLife is how long a history is kept. Clients keep the locks of a pessimistic transaction alive for no longer.
	historyLife = time.Hour
	// widenedBytesMax bounds a widened history, which has a range for each index, and for each key outside of tables.
	widenedBytesMax = 64 << 10
)

func newGrantTree() *regiontree.T[[]byte, pastGrant] {
	return new(regiontree.Make[[]byte](bytes.Compare, func(a, b pastGrant) bool { return a == b }))
}

// begin starts the history of a leadership that has been handed nothing. Transactions up to floor count as older than any
// leadership.
func (h *grantHistory) begin(now time.Time, unbroken time.Duration, floor uint64) {
	h.intact, h.covered, h.unresolved, h.unbroken = floor, floor, true, unbroken
	h.grants, h.exactUntil, h.ends = newGrantTree(), now.Add(exactLife), now.Add(historyLife)
}

// resolve completes the bounds with the timestamp of the leadership.
func (h *grantHistory) resolve(known synced) {
	if h.unresolved {
		h.intact, h.covered, h.unresolved = max(h.intact, known.began), max(h.covered, tso.Sub(known.began, h.unbroken)), false
	}
}

// interrupted reports whether another transaction may have had a conflicting lock since txn lost its lock on r in a crash.
func (h *grantHistory) interrupted(txn uint64, r storage.ReadRange) (found bool) {
	if txn > h.intact {
		return false
	}
	if txn <= h.covered || h.grants == nil {
		return true
	}
	h.grants.Enumerate(r.Start, r.End, func(_, _ []byte, g pastGrant) bool {
		found = g.txn != txn && g.mode&r.Mode.Conflicts() != 0
		return !found
	})
	return found
}

// add records a grant to a transaction. It copies the keys.
func (h *grantHistory) add(start, end []byte, g pastGrant) {
	if h.grants == nil {
		return
	}
	if !h.unresolved && g.txn > h.intact {
		g.txn = 0
	}
	if h.widened {
		start, end = storage.EscalateRange(start, end)
	}
	if h.implies(start, end, g) {
		return
	}
	h.grants.Update(bytes.Clone(start), bytes.Clone(end), g.union)
	if h.account(int64(len(start) + len(end) + rangeLockFixed)); h.widened && h.bytes > widenedBytesMax {
		h.discard()
	}
}

func (g pastGrant) union(old pastGrant) pastGrant {
	if old.mode != 0 && old.txn != g.txn {
		g.txn = 0
	}
	return pastGrant{g.mode | old.mode, g.txn}
}

// implies reports whether a grant would leave the history unchanged.
func (h *grantHistory) implies(start, end []byte, g pastGrant) bool {
	h.grants.Enumerate(start, end, func(from, to []byte, old pastGrant) bool {
		more := bytes.Equal(from, start) && g.union(old) == old
		if more {
			start = to
		}
		return more
	})
	return bytes.Equal(start, end)
}

func (h *grantHistory) account(bytes int64) { h.bytes, *h.total = h.bytes+bytes, *h.total+bytes }

func (h *grantHistory) widen() {
	exact := h.grants
	if h.widened || exact == nil {
		return
	}
	h.account(-h.bytes)
	h.grants, h.widened = newGrantTree(), true
	exact.EnumerateAll(func(start, end []byte, g pastGrant) bool {
		h.add(start, end, g)
		return h.grants != nil
	})
}

func (h *grantHistory) discard() {
	h.account(-h.bytes)
	h.grants = nil
}

// age takes the steps that are due.
func (h *grantHistory) age(now time.Time) {
	if now.After(h.ends) {
		h.discard()
	} else if now.After(h.exactUntil) {
		h.widen()
	}
}

// noteRenewal keeps the history exact for a transaction that may need it.
func (h *grantHistory) noteRenewal(now time.Time, txn uint64) {
	if h.unresolved || txn <= h.intact {
		h.exactUntil = now.Add(exactLife)
	}
}

// export describes the history for a successor. It must be resolved.
func (h *grantHistory) export(now time.Time) (handed handedHistory) {
	if h.age(now); h.grants == nil {
		return handedHistory{intact: h.intact, covered: h.intact}
	}
	handed = handedHistory{intact: h.intact, covered: h.covered, life: h.ends.Sub(now)}
	if !h.widened {
		handed.exact = h.exactUntil.Sub(now)
	}
	h.grants.EnumerateAll(func(start, end []byte, g pastGrant) bool {
		handed.grants = append(handed.grants, handedRange{start, end, g.mode, g.txn})
		return true
	})
	return handed
}

// adopt continues the history of a predecessor.
func (h *grantHistory) adopt(now time.Time, handed handedHistory) {
	h.intact, h.covered = max(h.intact, handed.intact), max(h.covered, handed.covered)
	if handed.life == 0 {
		return
	}
	if h.grants == nil {
		h.grants = newGrantTree()
	}
	h.exactUntil, h.ends = later(h.exactUntil, now.Add(handed.exact)), later(h.ends, now.Add(handed.life))
	for _, r := range handed.grants {
		h.add(r.start, r.end, pastGrant{r.mode, r.txn})
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
