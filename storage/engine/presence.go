package engine

import (
	"bytes"
	"errors"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/google/btree"

	"github.com/scree-db/scree/storage"
)

// presence knows which keys storage.CFLock has. Nearly always the family is empty, or has the few keys that transactions
// are about to commit, but to find that out from tables costs a search in each memtable, which every small transaction would
// pay for.
//
// What it knows is complete: keys enter before the batch that puts them is committed, and leave when the batch that deletes them is.
//
// With more than presenceMax keys it forgets all of them until the next Survey, and so it does after an ingestion.
type presence struct {
	views *views
	none  atomic.Bool // it is known that there are no keys
	knows atomic.Bool // there is a set: batches collect their changes

	mu       sync.RWMutex
	keys     *keySet // nil: nothing is known
	complete bool    // it has all keys, not only those put since Survey began
	// committing counts the batches between enter and settle, and straddling those of them that entered before the last Survey began.
	committing, straddling int
	surveys                int
	// gone are the deletions that were settled during the current Survey, which may still read their keys.
	gone       *keySet
	goneRanges []span
	// recent are the last keys that were deleted, oldest first. With them it has all keys of the views after forgotten.
	recent    []deletedLock
	forgotten uint64

	deleted atomic.Uint64 // the newest view that may have a key of which nothing is known any more
}

// keySet is an ordered set of keys, whose bytes are immutable.
type keySet = btree.BTreeG[[]byte]

func newKeySet() *keySet {
	const degree = 16
	return btree.NewG(degree, func(a, b []byte) bool { return bytes.Compare(a, b) < 0 })
}

// presenceMax bounds the keys in mind, to some 10 MiB. It is a variable for tests.
var presenceMax = 64 << 10

// deletedLock is a key that views up to the given one may have.
type deletedLock struct {
	key  []byte
	view uint64
}

// recentLocksMax bounds presence.recent. It is a variable for tests.
var recentLocksMax = 2048

// presenceChange is one change of the family, in a batch.
type presenceChange struct {
	key []byte
	end []byte // of a deleted range [key, end)
	op  storage.Op
}

// presenceChanges are those of a batch.
type presenceChanges struct {
	list    []presenceChange
	missed  bool // there were others
	entered bool // enter has counted them
	survey  int  // presence.surveys at that time
	deletes bool // list has more than puts
	// putInto is the set into which enter has put the keys.
	putInto *keySet
}

func (c *presenceChanges) reset() {
	clear(c.list)
	*c = presenceChanges{list: c.list[:0]}
}

// collect notes a change for settle.
func (p *presence) collect(c *presenceChanges, op storage.Op, key, end []byte) {
	if c.missed || !p.knows.Load() || len(c.list) == presenceMax {
		c.missed = true
		return
	}
	c.list = append(c.list, presenceChange{bytes.Clone(key), bytes.Clone(end), op})
	c.deletes = c.deletes || op != storage.OpPut
}

// enter takes in the keys that a batch is going to put, before its commit. settle has to follow.
func (p *presence) enter(c *presenceChanges) {
	if len(c.list) == 0 && !c.missed {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c.entered, c.survey = true, p.surveys
	p.committing++
	if c.missed {
		p.forget()
	}
	if p.keys == nil {
		return
	}
	for i := range c.list {
		// A running Survey may miss a key that is being deleted, and end before settle.
		if op := c.list[i].op; op == storage.OpPut || op == storage.OpDelete && !p.complete {
			p.keys.ReplaceOrInsert(c.list[i].key)
		}
	}
	c.putInto = p.keys
	p.none.Store(false)
}

// settle takes in what a batch has changed, after its commit and before anyone hears of that.
func (p *presence) settle(c *presenceChanges) {
	if len(c.list) == 0 && !c.missed {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.missed || c.deletes {
		p.deleted.Store(p.views.made.Load())
	}
	p.remember(c)
	if c.missed {
		p.forget()
	}
	if c.entered {
		c.entered = false
		if p.committing--; c.survey != p.surveys {
			p.straddling--
		}
	}
	if p.keys == nil {
		return
	}
	if c.deletes || c.putInto != p.keys {
		for i := range c.list {
			p.change(&c.list[i])
		}
	}
	p.judge()
}

// remember adds the deletions of a committed batch to recent. The caller holds mu.
func (p *presence) remember(c *presenceChanges) {
	view := p.views.made.Load()
	for i := range c.list {
		switch change := &c.list[i]; {
		case change.op == storage.OpPut:
		case change.op == storage.OpDeleteRange || len(c.list) > recentLocksMax:
			p.forgotten = view
		default:
			p.recent = append(p.recent, deletedLock{change.key, view})
		}
	}
	if c.missed {
		p.forgotten = view
	}
	if extra := len(p.recent) - recentLocksMax; extra > 0 {
		p.forgotten, p.recent = max(p.forgotten, p.recent[extra-1].view), p.recent[extra:]
	}
}

// contains reports whether key is in a span whose upper bound is exclusive, and open if it is empty.
func (s span) contains(key []byte) bool {
	return bytes.Compare(s.lower, key) <= 0 && (len(s.upper) == 0 || bytes.Compare(key, s.upper) < 0)
}

// candidates returns, in scan order, the first keys of s that a view may have: n of them, or all. An empty upper bound is open. The
// keys are read-only.
func (p *presence) candidates(view uint64, s span, desc bool, n int) (keys [][]byte, known bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if !p.complete || view <= p.forgotten {
		return nil, false
	}
	visit := func(key []byte) bool {
		if !s.contains(key) {
			return desc && bytes.Equal(key, s.upper)
		}
		keys = append(keys, key)
		return len(keys) < n
	}
	switch {
	case !desc:
		p.keys.AscendGreaterOrEqual(s.lower, visit)
	case len(s.upper) > 0:
		p.keys.DescendLessOrEqual(s.upper, visit)
	default:
		p.keys.Descend(visit)
	}
	for _, l := range p.deletedSince(view) {
		if s.contains(l.key) {
			keys = append(keys, l.key)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	if keys = slices.CompactFunc(keys, bytes.Equal); desc {
		slices.Reverse(keys)
	}
	return keys[:min(len(keys), n)], true
}

func (p *presence) change(c *presenceChange) {
	switch c.op {
	case storage.OpPut:
		p.keys.ReplaceOrInsert(c.key)
	case storage.OpDelete:
		if p.keys.Delete(c.key); !p.complete {
			p.gone.ReplaceOrInsert(c.key)
		}
	case storage.OpDeleteRange:
		if !p.complete {
			p.goneRanges = append(p.goneRanges, span{c.key, c.end})
		}
		var gone [][]byte
		p.keys.AscendGreaterOrEqual(c.key, func(key []byte) bool {
			if !(span{c.key, c.end}).contains(key) {
				return false
			}
			gone = append(gone, key)
			return true
		})
		for _, key := range gone {
			p.keys.Delete(key)
		}
	}
}

// forget and judge want mu held.
func (p *presence) forget() {
	p.keys, p.complete = nil, false
	p.knows.Store(false)
	p.none.Store(false)
}

func (p *presence) judge() {
	if p.keys == nil {
		return
	}
	if p.keys.Len() > presenceMax {
		p.forget()
		return
	}
	p.none.Store(p.complete && p.keys.Len() == 0)
}

// Absent is storage.Snapshot's, of the present.
func (e *Engine) Absent(cf storage.CF, key []byte) bool {
	return cf == storage.CFLock && e.fastPaths.enabled(LockPresence) && e.fastPaths.answered(LockPresence, e.presence.absent(key))
}

// absent tells that a key is not there.
func (p *presence) absent(key []byte) bool {
	if p.none.Load() {
		return true
	}
	if !p.knows.Load() {
		return false
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.complete && !p.keys.Has(key)
}

// absentIn reports whether a view lacks a key. False says nothing.
func (p *presence) absentIn(view uint64, key []byte) bool {
	if p.emptyIn(view) {
		return true
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	if !p.complete || p.keys.Has(key) {
		return false
	}
	return view > p.deleted.Load() ||
		view > p.forgotten && !slices.ContainsFunc(p.deletedSince(view), func(l deletedLock) bool { return bytes.Equal(l.key, key) })
}

// deletedSince returns the recent keys that a view may still have. The caller holds mu.
func (p *presence) deletedSince(view uint64) []deletedLock {
	return p.recent[sort.Search(len(p.recent), func(i int) bool { return p.recent[i].view >= view }):]
}

// emptyIn reports whether a view has no keys at all. False says nothing.
func (p *presence) emptyIn(view uint64) bool { return p.none.Load() && view > p.deleted.Load() }

// Survey reads the keys of storage.CFLock to keep them in mind for Snapshot.Absent, if that is not so already. It is to be
// called from time to time, one call after the other.
func (e *Engine) Survey() error {
	p := &e.presence
	if p.knows.Load() {
		return nil
	}
	if many, err := e.hasManyLocks(); many || err != nil {
		return err
	}
	p.begin()
	err := e.readLocks(p)
	p.end(err == nil)
	return err
}

// hasManyLocks reports whether there are more than presenceMax locks. Counting them is much cheaper than a survey that fails.
func (e *Engine) hasManyLocks() (bool, error) {
	it, err := e.NewIterator(storage.IterOptions{CF: storage.CFLock, NoFillCache: true})
	if err != nil {
		return false, err
	}
	n := 0
	for ok := it.First(); ok && n <= presenceMax; ok = it.Next() {
		n++
	}
	return n > presenceMax, errors.Join(it.Error(), it.Close())
}

func (e *Engine) readLocks(p *presence) error {
	it, err := e.NewIterator(storage.IterOptions{CF: storage.CFLock, NoFillCache: true})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && p.found(it.Key()); ok = it.Next() {
	}
	return errors.Join(it.Error(), it.Close())
}

func (p *presence) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keys, p.gone, p.straddling = newKeySet(), newKeySet(), p.committing
	p.surveys++
	p.knows.Store(true)
}

func (p *presence) end(ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gone, p.goneRanges = nil, nil; !ok || p.straddling > 0 {
		p.forget()
	}
	p.complete = p.keys != nil // or there were too many
	p.judge()
}

// found enters a key that Survey has read; false if that came to nothing.
func (p *presence) found(key []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keys == nil {
		return false
	}
	if p.gone.Has(key) || slices.ContainsFunc(p.goneRanges, func(s span) bool { return s.contains(key) }) {
		return true
	}
	p.keys.ReplaceOrInsert(bytes.Clone(key))
	p.judge()
	return p.keys != nil
}
