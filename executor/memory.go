package executor

import (
	"sync/atomic"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/spill"
)

// Memory is an account of memory. A process has one; each query has one that draws on it, and several operator trees of the
// query may share that. A nil account is unbounded.
type Memory struct {
	limit  atomic.Int64 // 0: none
	within *Memory
	used   atomic.Int64
	queued atomic.Int64 // the part of used that is on its way to an operator; see Queue
	peak   atomic.Int64
	active atomic.Int64 // accounts that draw on this one and have something charged
	// observer is informed when the peak or the values first exceed largeBytes; it may be nil.
	observer LargeObserver
	isLarge  atomic.Bool // the observer has been informed
	values   valueCounts
}

// LargeObserver learns that an account has grown large.
type LargeObserver interface {
	// NoteLarge is called at most once for each account, by any goroutine. It must not wait or use the account.
	NoteLarge()
}

// largeBytes is more than point queries and other small statements hold.
const largeBytes = 1 << 20

// Observe sets the observer of an account that is not in use yet.
func (m *Memory) Observe(o LargeObserver) { m.observer = o }

// NewMemory makes an account of limit bytes; 0 or less is unbounded.
func NewMemory(limit int64) *Memory { return (*Memory)(nil).Query(limit) }

// Query makes an account that draws on m and has a limit of its own; 0 or less is none. There is nothing to close: what is
// charged to it must be given back.
func (m *Memory) Query(limit int64) *Memory {
	q := new(Memory)
	q.Init(m, limit)
	return q
}

// Init makes a zero Memory the account that within.Query returns.
func (m *Memory) Init(within *Memory, limit int64) {
	m.within = within
	m.limit.Store(limit)
}

// SetLimit changes the limit. Memory that is already charged stays charged, even if it exceeds the new limit.
func (m *Memory) SetLimit(limit int64) { m.limit.Store(limit) }

// Grow charges n bytes. Beyond a limit it fails with MySQL error 8175 and charges nothing.
func (m *Memory) Grow(n int64) error {
	if m == nil || n == 0 {
		return nil
	}
	used := m.charge(n)
	if limit := m.limit.Load(); limit > 0 && used > limit && n > 0 && used-m.queued.Load() > limit {
		m.charge(-n)
		return m.exceeded()
	}
	if err := m.within.Grow(n); err != nil {
		m.charge(-n)
		if p := m.within; p.within == nil && used-m.queued.Load() > p.limit.Load() {
			return p.exceededAlone()
		}
		return err
	}
	m.notePeak(used)
	return nil
}

// GrowSpare charges n bytes for what cannot go to files, if that leaves the operators that can as much as they use before they
// do: half of the query's memory, and of that of all queries.
func (m *Memory) GrowSpare(n int64) bool {
	if m == nil {
		return true
	}
	used := m.charge(n)
	if limit := m.limit.Load(); limit > 0 && used > limit/spillAbove || !m.within.GrowSpare(n) {
		m.charge(-n)
		return false
	}
	m.notePeak(used)
	return true
}

// Queue charges n bytes of rows that are read ahead of an operator, and reports whether there was spare memory for them. If not, it
// charges them only if they are needed for progress. Such rows make operators spill, but never fail: only their reader can release
// them, and reading ahead pauses until it has.
func (m *Memory) Queue(n int64, needed bool) (spare bool) {
	m.markQueued(n) // first, so that a concurrent Grow never counts them
	if spare = m.GrowSpare(n); !spare && needed {
		m.Overdraw(n)
	} else if !spare {
		m.markQueued(-n)
	}
	return spare
}

// Dequeue gives back n bytes that Queue has charged.
func (m *Memory) Dequeue(n int64) {
	m.Shrink(n)
	m.markQueued(-n)
}

func (m *Memory) markQueued(n int64) {
	for ; m != nil && n != 0; m = m.within {
		m.queued.Add(n)
	}
}

// hasSpare reports whether GrowSpare would charge n bytes.
func (m *Memory) hasSpare(n int64) bool {
	if m == nil {
		return true
	}
	limit := m.limit.Load()
	return (limit <= 0 || m.used.Load()+n <= limit/spillAbove) && m.within.hasSpare(n)
}

// charge counts n bytes here alone, and this account among those that are in use.
func (m *Memory) charge(n int64) (used int64) {
	used = m.used.Add(n)
	switch {
	case m.within == nil || n == 0:
	case used == n && n > 0:
		m.within.active.Add(1)
	case used == 0:
		m.within.active.Add(-1)
	}
	return used
}

func (m *Memory) notePeak(used int64) {
	for {
		peak := m.peak.Load()
		if used <= peak {
			return
		}
		if m.peak.CompareAndSwap(peak, used) {
			if used > largeBytes {
				m.noteLarge()
			}
			return
		}
	}
}

func (m *Memory) noteLarge() {
	if m.observer != nil && !m.isLarge.Swap(true) {
		m.observer.NoteLarge()
	}
}

// Overdraw charges n bytes whatever the limits say: for what is there already, and little.
func (m *Memory) Overdraw(n int64) {
	if m != nil && n != 0 {
		m.notePeak(m.charge(n))
		m.within.Overdraw(n)
	}
}

// Shrink gives n bytes back.
func (m *Memory) Shrink(n int64) {
	if m != nil && n != 0 {
		m.charge(-n)
		m.within.Shrink(n)
	}
}

// Limit is the account's own bound in bytes; 0: it has none.
func (m *Memory) Limit() int64 {
	if m == nil {
		return 0
	}
	return m.limit.Load()
}

// Used is what is charged now.
func (m *Memory) Used() int64 {
	if m == nil {
		return 0
	}
	return m.used.Load()
}

// Peak is the most that was charged at one time.
func (m *Memory) Peak() int64 {
	if m == nil {
		return 0
	}
	return m.peak.Load()
}

// Operators that can, put what they hold into files when the query, or all queries together, have used half of their
// memory, so that those that cannot have the rest. Who holds less than a small share of it has little to give and leaves
// that to others: of the query's memory a fixed share, of the process's one that is the smaller the more queries there are.
// Until the others have, a reserve beyond the process's limit keeps such a query going.
const (
	spillAbove   = 2  // the part of the limit, 1/2, that is used before anyone spills
	spillShare   = 32 // the part, 1/32, that an operator holds before it does
	queryShare   = 4  // the part, 1/4, of what each query could have of the process's memory
	reserveShare = 2  // the part of the process's limit, 1/2, that its reserve has
)

// Tight reports whether an operator that holds n bytes is to spill.
func (m *Memory) Tight(n int64) bool { return m.tightWith(n, 0) }

// tightWith is Tight where some of the n bytes, uncharged, could not be charged.
func (m *Memory) tightWith(n, uncharged int64) bool {
	if m == nil {
		return false
	}
	if limit := m.limit.Load(); limit > 0 && n >= limit/spillShare && m.used.Load()+uncharged > limit/spillAbove {
		return true
	}
	p := m.within
	return p != nil && p.limit.Load() > 0 && n >= p.smallShare() && p.used.Load()+uncharged > p.limit.Load()/spillAbove
}

// smallShare is what an operator holds of the process's memory before it spills.
func (m *Memory) smallShare() int64 {
	return m.limit.Load() / (queryShare * max(m.active.Load(), spillShare/queryShare))
}

// borrow charges n bytes to the reserve, for an operator that then holds no more than a small share of the process's memory.
func (m *Memory) borrow(n, held int64) bool {
	if m == nil || m.within == nil {
		return false
	}
	p := m.within
	own, shared := m.limit.Load(), p.limit.Load()
	if held > p.smallShare() || own > 0 && m.held()+n > own || p.held()+n > shared+shared/reserveShare {
		return false
	}
	m.Overdraw(n)
	return true
}

// held returns the charged bytes without the queued rows.
func (m *Memory) held() int64 { return m.used.Load() - m.queued.Load() }

// bound is what a query can hope for: its limit, or an even part of the process's memory; 0: there is no bound.
func (m *Memory) bound() int64 {
	if m == nil {
		return 0
	}
	if p := m.within; p != nil && p.limit.Load() > 0 {
		if even := p.limit.Load() / max(p.active.Load(), 1); m.limit.Load() <= 0 || even < m.limit.Load() {
			return even
		}
	}
	return m.limit.Load()
}

// Share is the n-th part of what a query can hope for, at most max bytes.
func (m *Memory) Share(n, max int64) int64 {
	limit := m.bound()
	if limit <= 0 {
		return max
	}
	return min(limit/n, max)
}

// account is one operator's part of the query's memory, and its way out when that is full.
type account struct {
	memory *Memory
	dir    *spill.Dir // nil: no spilling
	held   int64
	peak   int64
	// spillIn counts the calls of resize down to one forced spill, if size thresholds are lowered. 0 forces none.
	spillIn int
	// inWorker lets the account overdraw while it is too small to spill. The statement's goroutine runs meanwhile, and one of its
	// operators may hold nearly all memory until it has spilled.
	inWorker bool
}

// forcedSpillBatch is the batch after which an operator spills if size thresholds are lowered. Smaller inputs stay in memory,
// so both paths are exercised. A single spill per operator keeps large inputs feasible.
const forcedSpillBatch = 8

func newAccount(env *Env) account {
	return account{memory: env.Memory, dir: env.Spill, spillIn: expr.Threshold(env.Expr, 0, forcedSpillBatch), inWorker: env.inWorker}
}

// set brings the charge to n bytes.
func (a *account) set(n int64) error {
	if n < a.held {
		a.memory.Shrink(a.held - n)
	} else if err := a.memory.Grow(n - a.held); err != nil && !a.memory.borrow(n-a.held, n) {
		if !a.inWorker || n > a.memory.Share(spillShare, workerBytes) {
			return err
		}
		a.memory.Overdraw(n - a.held)
	}
	a.held = n
	a.peak = max(a.peak, n)
	return nil
}

// resize is set for an operator that can spill, and reports whether it is to do so now. Then what was not to be had is not
// charged either: the operator gives its memory back at once.
func (a *account) resize(n int64) (spill bool, err error) {
	err = a.set(n)
	if a.dir == nil {
		return false, err
	}
	if err != nil {
		if !a.memory.tightWith(n, n-a.held) { // others hold it all
			return false, err
		}
		return true, nil
	}
	if a.spillIn > 0 {
		if a.spillIn--; a.spillIn == 0 {
			return true, nil
		}
	}
	return a.memory.Tight(n), nil
}

func (a *account) close() {
	a.memory.Shrink(a.held)
	a.held = 0
}

// memoryMax lets the statistics ask an operator for its peak.
func (a *account) memoryMax() int64 { return a.peak }
