package dml

import (
	"sync"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor/optimization"
)

// workspace is the working memory of a statement's target: the slices that describe its first few rows on their way to the
// transaction. Statements share workspaces through a pool. A statement has its own from useWorkspace to done, so that those of
// its triggers and functions get others.
//
// A workspace carries no state from one statement to the next, because it is zeroed in between. Nor does it hold the bytes of keys,
// records or strings: the transaction, variables and errors keep those beyond the statement.
type workspace struct {
	datums      slab[datum.Datum]
	rows        slab[[]datum.Datum]
	entries     slab[Entry]
	encoded     slab[EncodedRow]
	matched     slab[matchedRow]
	changes     slab[change]
	assignments slab[assignment]
	flags       slab[bool]
	// encoder copies each record to the caller's memory.
	encoder row.Encoder
}

// The size of a workspace. What does not fit is allocated.
const (
	workspaceRows    = 16
	workspaceColumns = 16
)

var workspaces = sync.Pool{New: func() any {
	return &workspace{
		datums: newSlab[datum.Datum](workspaceRows * workspaceColumns), rows: newSlab[[]datum.Datum](workspaceRows),
		entries: newSlab[Entry](2 * workspaceRows), encoded: newSlab[EncodedRow](workspaceRows),
		matched: newSlab[matchedRow](workspaceRows), changes: newSlab[change](workspaceRows),
		assignments: newSlab[assignment](workspaceColumns), flags: newSlab[bool](workspaceRows * workspaceColumns),
	}
}}

// noWorkspace has no room, and is therefore never modified. Its encoder is not used.
var noWorkspace = new(workspace)

// useWorkspace gives the target a workspace until done is called. By then, nothing may refer to the target's rows.
func (tg *target) useWorkspace() {
	if tg.env.Plan.Expr.Enabled(optimization.WorkspaceReuse) {
		optimization.WorkspaceReuse.Applied()
		tg.work = workspaces.Get().(*workspace)
		tg.enc = &tg.work.encoder
		tg.env.Arena.lend(&tg.mem)
	}
}

// releaseWorkspace returns the target's workspace to the pool, if it has one.
func (tg *target) releaseWorkspace() {
	w := tg.work
	if w == noWorkspace {
		return
	}
	tg.work, tg.enc = noWorkspace, nil
	tg.env.Arena.takeBack(&tg.mem)
	w.datums.reset()
	w.rows.reset()
	w.entries.reset()
	w.encoded.reset()
	w.matched.reset()
	w.changes.reset()
	w.assignments.reset()
	w.flags.reset()
	if tg.largestRecord <= arenaMost { // otherwise the encoder has grown too large to keep
		workspaces.Put(w)
	}
}

// slab hands out consecutive parts of a fixed array. Those that have not been handed out are zero.
type slab[T any] struct{ taken []T }

func newSlab[T any](size int) slab[T] { return slab[T]{make([]T, 0, size)} }

// alloc is like make([]T, n). The result is valid until reset.
func (s *slab[T]) alloc(n int) []T {
	from := len(s.taken)
	if n == 0 || n > cap(s.taken)-from {
		return make([]T, n)
	}
	s.taken = s.taken[:from+n]
	return s.taken[from : from+n : from+n]
}

func (s *slab[T]) reset() {
	clear(s.taken)
	s.taken = s.taken[:0]
}
