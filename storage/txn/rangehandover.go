package txn

import (
	"cmp"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

// tenure is the range table's record of the latest leadership of a region on this store. The table's mutex guards it.
type tenure struct {
	term, version uint64
	// sealed is set from the beginning of a handover until its withdrawal, and ended once the store has stopped leading.
	sealed, ended bool
	history       grantHistory
}

// tenureOf returns the tenure of a leadership, or nil if a later one is known. One that Manager.Succeed has not announced has been
// handed nothing. The caller holds t.mu.
func (t *rangeTable) tenureOf(at leadership) *tenure {
	if known := t.tenures[at.region]; known != nil {
		switch order := cmp.Or(cmp.Compare(at.term, known.term), cmp.Compare(at.version, known.version)); {
		case order < 0:
			return nil
		case order == 0:
			return known
		}
	}
	next := t.replaceTenure(at)
	next.history.begin(t.now(), 0, 0)
	return next
}

func (t *rangeTable) replaceTenure(at leadership) *tenure {
	t.endTenure(at.region)
	next := &tenure{term: at.term, version: at.version, history: grantHistory{total: &t.historyBytes}}
	t.tenures[at.region] = next
	return next
}

// endTenure drops the locks and the history of a region. The caller holds t.mu.
func (t *rangeTable) endTenure(region uint64) {
	if r := t.regions[region]; r != nil {
		t.dropRegion(r)
	}
	if known := t.tenures[region]; known != nil {
		known.sealed, known.ended = true, true
		known.history.discard()
	}
}

// lose is called when the store has stopped leading a region.
func (t *rangeTable) lose(region uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endTenure(region)
}

// isSealed reports whether the range locks of a region are being handed over, or have been. The caller holds t.mu.
func (t *rangeTable) isSealed(region uint64) bool {
	known := t.tenures[region]
	return known != nil && known.sealed
}

// isOpen reports whether a leadership is the latest one, and is not sealed. The caller holds t.mu.
func (t *rangeTable) isOpen(at leadership) bool {
	known := t.tenureOf(at)
	return known != nil && !known.sealed
}

// seal seals a leadership. It returns false if that is not open, or if its history still lacks the timestamp of the term.
func (t *rangeTable) seal(at leadership, synced bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.isOpen(at) || !synced && t.tenures[at.region].history.unresolved {
		return false
	}
	t.of(at) // drops what has expired
	t.tenures[at.region].sealed = true
	return true
}

func (t *rangeTable) unseal(at leadership) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.current(at); known != nil {
		known.sealed = false
	}
}

// lasts reports whether a leadership has not ended.
func (t *rangeTable) lasts(at leadership) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current(at) != nil
}

// current returns the tenure of a leadership that has not ended, or nil. The caller holds t.mu.
func (t *rangeTable) current(at leadership) *tenure {
	if known := t.tenures[at.region]; known != nil && known.term == at.term && known.version == at.version && !known.ended {
		return known
	}
	return nil
}

// export returns the state of a sealed leadership, or nil if that has ended.
func (t *rangeTable) export(at leadership, known synced) *handoverState {
	t.mu.Lock()
	defer t.mu.Unlock()
	current, now := t.current(at), t.now()
	if current == nil {
		return nil
	}
	if invariants.Enabled && !current.sealed {
		invariants.Failf("region %d hands over range locks that may still change", at.region)
	}
	current.history.resolve(known)
	state := &handoverState{history: current.history.export(now)}
	for _, h := range t.regions[at.region].all() {
		if h.committing {
			continue
		}
		holder := handedHolder{txn: h.txn, ttl: max(0, h.expires.Sub(now)), lease: h.lease}
		h.tree.EnumerateAll(func(start, end []byte, s rangeState) bool {
			holder.locks = append(holder.locks, handedRange{start: start, end: end, mode: s.mode})
			return true
		})
		state.holders = append(state.holders, holder)
	}
	return state
}

// succeed begins a leadership with the states that it has been handed. Without states, locks may have been lost; maxTS is
// then above the start of each transaction that has had one on this store.
//
// An adopted lock has no cleanTS, so the safety of a commit does not depend on a handover.
func (t *rangeTable) succeed(at leadership, states []*handoverState, unbroken time.Duration, maxTS uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	previous, now := t.tenures[at.region], t.now()
	history := &t.replaceTenure(at).history
	switch {
	case len(states) > 0:
	case previous != nil && previous.term == at.term:
		history.begin(now, 0, maxTS)
	default:
		history.begin(now, unbroken, 0)
	}
	for _, state := range states {
		history.adopt(now, state.history)
		for _, old := range state.holders {
			if slices.Contains(t.released[:], old.txn) {
				continue
			}
			for _, r := range old.locks {
				h := t.enter(at, old.txn)
				h.expires, h.lease = later(h.expires, now.Add(old.ttl)), old.lease
				t.add(h, r.start, r.end, rangeState{mode: r.mode})
			}
		}
	}
}

// beginCommit precedes the write of a one-phase commit to a region, after which endCommit releases the transaction's range locks.
// It returns an error if a handover would keep that from happening, or would refuse the write. held are the leaderships in which
// the commit has validated those locks.
func (t *rangeTable) beginCommit(txn, region uint64, held []leadership) error {
	if t.holders.Load() == 0 && len(held) == 0 {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.ContainsFunc(held, func(at leadership) bool { return !t.isOpen(at) }) {
		return staleCommand(region)
	}
	holders := t.byTxn[txn]
	if slices.ContainsFunc(holders, func(h *rangeHolder) bool { return t.isSealed(region) || t.isSealed(h.region.id) }) {
		return staleCommand(region)
	}
	for _, h := range holders {
		h.committing = true
	}
	return nil
}

// endCommit releases the locks of beginCommit if the write has been submitted. Its latches and in-memory locks protect it from then
// on.
func (t *rangeTable) endCommit(txn uint64, submitted bool) {
	if t.holders.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, h := range t.byTxn[txn] {
		h.committing = false
	}
	if submitted {
		t.dropTxn(txn)
	}
}

// beginPrewrite reports whether a transaction has range locks in a region, which may be intents. It fails if they are being handed
// over, because the prewrite could not remove them.
func (t *rangeTable) beginPrewrite(region, txn uint64) (holds bool, err error) {
	if t.holders.Load() == 0 {
		return false, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if holds = t.regions[region].holder(txn) != nil; holds && t.isSealed(region) {
		err = staleCommand(region)
	}
	return holds, err
}

// endPrewrite removes the intents on the keys that a transaction has prewritten. held is the leadership in which beginPrewrite has
// found locks, or nil. It returns false if a handover has overtaken the prewrite, which the client then repeats at the successor.
func (t *rangeTable) endPrewrite(txn uint64, keys [][]byte, held *leadership) bool {
	if t.holders.Load() == 0 && held == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if held != nil && t.current(*held) == nil {
		return false
	}
	return len(t.byTxn[txn]) == 0 || t.unlockHeld(txn, intentsOn(keys))
}
