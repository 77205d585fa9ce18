// Package cachebudget divides the memory of a store between the block cache of its rows and the cache of its columns.
//
// Memtables, deltas and query operators take their memory first. The caches share the rest, and the boundary between them follows
// the workload. A full cache reports the bytes that it had to read from files, and so the hits that it lost for lack of room.
// Memory moves to the cache whose recent misses have cost more:
//
//   - never more than that cache has missed, so a store whose data fits does not grow;
//   - at once if the other cache does not use it, and otherwise by at most 1/64 in each Rebalance, so a short burst evicts little;
//   - in smaller steps as the costs approach each other. They follow a move with a delay, so equal steps would overshoot.
//
// When both caches are too small, the boundary settles where their misses cost the same. Any other division has at least that cost
// in one cache, so the total is at most twice the optimum. No cache has to estimate its hit rate at another size.
//
// The invariant is that both limits and the memory that is taken first sum to at most the total. There are two exceptions. The
// caches keep a sixteenth of the total whatever others use, and a cache of a fixed size has that size.
package cachebudget

import (
	"cmp"
	"sync/atomic"

	"github.com/scree-db/scree/internal/invariants"
)

// Cache names a cache.
type Cache int

// The caches of a store.
const (
	Rows Cache = iota
	Columns
)

func (c Cache) other() Cache { return Rows + Columns - c }

const (
	// The boundary is kept in parts of the memory that the caches share.
	parts      = 1 << 20
	startParts = parts / 8 // of Rows, which can warm up in seconds; a query that finds no room for its columns is slow once more
	leastParts = parts / leastShare
	stepParts  = parts / 64
	// leastShare divides a size to give what remains of it under any pressure.
	leastShare = 16
	// decay gives misses a half-life of 15 calls of Rebalance.
	decay = 0.955
)

// missCost is the relative cost of a byte that is read again. Rows are read in small blocks at random, and columns in sequence.
var missCost = [2]float64{Rows: 4, Columns: 1}

// Options configure a Budget.
type Options struct {
	// Total is the memory for both caches and for all that is taken first.
	Total int64
	// Fixed has the size of each cache that does not share, and 0 for the others. Such a cache yields only to Borrowed, and to
	// Held.Within.
	Fixed [2]int64
	// Borrowed returns the bytes that the rest of the process uses at the expense of the caches. It must not block.
	Borrowed func() int64
}

// Usage describes a cache.
type Usage struct {
	Bytes int64
	// Missed is the number of bytes that it has read from files for its users, since its start. It excludes reads that do not want
	// to be cached.
	Missed int64
}

// Budget holds the limits of the caches. One goroutine calls Rebalance; the other methods are safe for concurrent use.
type Budget struct {
	opts     Options
	held     atomic.Pointer[Held]
	rowParts atomic.Int64 // within [leastParts, parts-leastParts]
	demands  [2]demand    // owned by Rebalance
}

// demand summarizes the recent misses of a cache.
type demand struct {
	missed int64   // the last Usage.Missed
	cost   float64 // decays
	wanted float64 // bytes that were missed and have not been granted; decays
}

// New returns a budget.
func New(o Options) *Budget {
	b := &Budget{opts: o}
	b.rowParts.Store(startParts)
	b.SetHeld(Held{})
	return b
}

// Held is the memory that the store itself holds besides the cached blocks.
type Held struct {
	// Within counts against the size of each cache if that is fixed, such as the deltas of columns.
	Within [2]int64
	Other  int64
}

// SetHeld records the memory that is taken first.
func (b *Budget) SetHeld(h Held) { b.held.Store(&h) }

// Limit returns how many bytes a cache may hold now.
func (b *Budget) Limit(c Cache) int64 {
	borrowed := b.opts.Borrowed()
	switch size := b.opts.Fixed[c]; {
	case size > 0:
		return max(size-b.held.Load().Within[c]-borrowed, size/leastShare)
	case b.opts.Fixed[c.other()] > 0:
		return b.shared(borrowed)
	}
	return int64(float64(b.shared(borrowed)) * float64(b.partsOf(c)) / parts)
}

// shared returns the memory of the caches whose size is not fixed.
func (b *Budget) shared(borrowed int64) int64 {
	o, h := &b.opts, b.held.Load()
	taken := cmp.Or(o.Fixed[Rows], h.Within[Rows]) + cmp.Or(o.Fixed[Columns], h.Within[Columns]) + h.Other
	return max(o.Total-taken-borrowed, o.Total/leastShare, 1)
}

func (b *Budget) partsOf(c Cache) int64 {
	if c == Rows {
		return b.rowParts.Load()
	}
	return parts - b.rowParts.Load()
}

// Rebalance moves the boundary. Call it once a second, and then apply the limits.
func (b *Budget) Rebalance(usage [2]Usage) {
	if b.opts.Fixed != [2]int64{} {
		return
	}
	shared := float64(b.shared(b.opts.Borrowed()))
	var free [2]float64
	for c := Rows; c <= Columns; c++ {
		limit := shared * float64(b.partsOf(c)) / parts
		free[c] = max(limit-float64(usage[c].Bytes), 0)
		// The block cache also misses while it has room, when it first reads a block. The columnar cache reports no such misses.
		// Misses of more than the whole limit are not first reads: the block cache has shards, and refuses a larger block.
		d := &b.demands[c]
		d.record(usage[c].Missed, missCost[c], c == Columns || free[c] <= limit/8 || float64(usage[c].Missed-d.missed) > limit)
	}
	to := Rows
	if b.demands[Columns].cost > b.demands[Rows].cost {
		to = Columns
	}
	from, d := to.other(), &b.demands[to]
	d.wanted = min(d.wanted, shared)
	step := stepParts * (1 - b.demands[from].cost/max(d.cost, 1))
	moved := min(int64(d.wanted/shared*parts), int64(max(free[from]/shared*parts, step)), b.partsOf(from)-leastParts)
	d.wanted -= float64(moved) * shared / parts
	if to == Columns {
		moved = -moved
	}
	if now := b.rowParts.Add(moved); invariants.Enabled && (now < leastParts || now > parts-leastParts) {
		panic("cachebudget: a cache has less than its least share")
	}
}

// record ages the demand, and adds the misses since the last call if they count.
func (d *demand) record(missed int64, cost float64, counts bool) {
	d.cost, d.wanted = d.cost*decay, d.wanted*decay
	if bytes := float64(missed - d.missed); counts {
		d.cost, d.wanted = d.cost+cost*bytes, d.wanted+bytes
	}
	d.missed = missed
}
