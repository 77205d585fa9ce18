package columnar

import (
	"bytes"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/invariants"
)

// assertSnapshot checks what the package's correctness argument requires of a view that serves a snapshot at ts.
func (v *view) assertSnapshot(ts uint64, patches []*patch) {
	if v.g.ts > ts {
		invariants.Failf("a base at %d serves a snapshot at %d", v.g.ts, ts)
	}
	for _, r := range v.state.runs {
		r.assertEntries(v.state.arena)
	}
	at := v.start
	for _, p := range patches {
		if bytes.Compare(p.start, at) < 0 || bytes.Compare(p.end, v.end) > 0 || p.rows <= 0 || p.rows > column.BatchSize {
			invariants.Failf("a patch of %d rows in [%x, %x) follows %x in a view up to %x", p.rows, p.start, p.end, at, v.end)
		}
		at = p.end
	}
}

// assertEntries checks the order of a run, and the summary by which snapshots share its cached patches.
func (r *run) assertEntries(arena []byte) {
	locks := 0
	for i := range r.entries {
		e := &r.entries[i]
		if e.isLock() {
			locks++
		} else if e.ts > r.newest {
			invariants.Failf("a version at %d in a run whose newest is at %d", e.ts, r.newest)
		}
		if int32(e.pos) < r.from || int32(e.pos) > r.to || i > 0 && !e.follows(&r.entries[i-1], arena) {
			invariants.Failf("the entry of key %x at %d is out of order", e.key.in(arena), e.ts)
		}
	}
	if locks != r.locks {
		invariants.Failf("a run has %d locks and counts %d", locks, r.locks)
	}
}

func (e *entry) follows(previous *entry, arena []byte) bool {
	if e.key == previous.key {
		return !previous.isLock() && (e.isLock() || previous.ts < e.ts)
	}
	return previous.pos <= e.pos && bytes.Compare(previous.key.in(arena), e.key.in(arena)) < 0
}
