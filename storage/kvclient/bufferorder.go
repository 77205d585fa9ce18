package kvclient

import (
	"bytes"
	"slices"
)

// keyOrder lists the entries of a buffer by key, as a few sorted runs of entry numbers. Writes do not maintain it. A read sorts the
// entries that were added since the last one, and merges runs of similar size, as a log-structured merge tree does. An entry is so
// copied O(log n) times however reads and writes alternate, and a transaction that does not read sorts once, when it commits.
//
// The elements of a run never change, so a cursor needs no copy of them. Entries without a write, such as those of locked keys, are
// left out until they get one or all entries are asked for: reads would have to step over them.
type keyOrder struct {
	older    [][]int32 // the largest first
	sorted   []int32   // the newest run
	examined int       // the entries below this number are in a run, in due, or left out
	due      []int32   // entries that were left out, and are to join a run
	left     int       // the number of entries that are left out
}

const (
	// A run is merged with the next newer one unless it has more than runMin entries, and more than runRatio times as many as that.
	runMin, runRatio = 256, 16
	// runsMax is the number of runs that 2^31 entries may need.
	runsMax = 7
	// runSpare is the room for further entries behind a merged run.
	runSpare = 16
)

// takeIn ends the state of an entry that is left out.
func (b *buffer) takeIn(n int32) {
	b.entries[n].leftOut = false
	b.left--
	b.due = append(b.due, n)
}

// updateOrder puts all written entries into runs, and with all set also the others.
func (b *buffer) updateOrder(all bool) {
	for n := 0; all && b.left > 0; n++ {
		if b.entries[n].leftOut {
			b.takeIn(int32(n))
		}
	}
	if b.examined == len(b.entries) && len(b.due) == 0 {
		return
	}
	known, ascending := len(b.sorted), b.index == nil && len(b.due) == 0
	b.sorted = append(slices.Grow(b.sorted, len(b.due)+len(b.entries)-b.examined), b.due...)
	b.due = b.due[:0]
	for ; b.examined < len(b.entries); b.examined++ {
		if e := &b.entries[b.examined]; !all && !e.affectsReader() {
			e.leftOut = true
			b.left++
		} else {
			b.sorted = append(b.sorted, int32(b.examined))
		}
	}
	last, added := b.sorted[:known], b.sorted[known:]
	if !ascending {
		sortEntries(b.entries, added)
	}
	switch {
	case known == 0 || len(added) == 0 || bytes.Compare(b.entries[last[known-1]].key, b.entries[added[0]].key) < 0: // the run goes on
	case worthMerging(last, added):
		b.sorted = mergeRuns(b.entries, last, added)
	default:
		b.older, b.sorted = append(b.older, last), added
	}
	for n := len(b.older); n > 0 && worthMerging(b.older[n-1], b.sorted); n-- {
		b.mergeNewest()
	}
}

func worthMerging(older, newer []int32) bool { return len(older) <= max(runMin, runRatio*len(newer)) }

// mergeNewest merges the two newest runs.
func (b *buffer) mergeNewest() {
	n := len(b.older) - 1
	b.sorted = mergeRuns(b.entries, b.older[n], b.sorted)
	b.older = slices.Delete(b.older, n, n+1)
}

// mergeRuns returns a new run with the entries of two. Its comparisons depend mostly on the length of the shorter one.
func mergeRuns(entries []entry, long, short []int32) []int32 {
	if len(long) < len(short) {
		long, short = short, long
	}
	out := make([]int32, 0, len(long)+len(short)+runSpare)
	for i, n := range short {
		key, from, step := entries[n].key, 0, len(long)/(len(short)-i)+1 // the mean distance
		for ; from+step < len(long) && bytes.Compare(entries[long[from+step]].key, key) < 0; step *= 2 {
			from += step
		}
		at := from + searchRun(entries, long[from:min(from+step, len(long))], key)
		out, long = append(append(out, long[:at]...), n), long[at:]
	}
	return append(out, long...)
}

// searchRun returns the number of entries of a run whose keys are below key.
func searchRun(entries []entry, run []int32, key []byte) int {
	from, to := 0, len(run)
	for from < to {
		if mid := (from + to) / 2; bytes.Compare(entries[run[mid]].key, key) < 0 {
			from = mid + 1
		} else {
			to = mid
		}
	}
	return from
}

// order returns the numbers of all entries by key.
func (b *buffer) order() []int32 {
	b.updateOrder(true)
	for len(b.older) > 0 {
		b.mergeNewest()
	}
	return b.sorted
}

// bufferCursor walks the entries of a key range. It stays valid when the buffer changes, but does not see further entries.
type bufferCursor struct {
	runs    [runsMax][]int32 // the first n are what is left of the runs; none is empty, and runs[0] has the current entry
	n       int
	reverse bool
}

// seek returns a cursor over the written entries in r, and perhaps others.
func (b *buffer) seek(r KeyRange, reverse bool) bufferCursor {
	b.updateOrder(false)
	c := bufferCursor{reverse: reverse}
	for _, run := range b.older {
		c.add(b.entries, run, r)
	}
	c.add(b.entries, b.sorted, r)
	c.choose(b.entries)
	return c
}

func (c *bufferCursor) add(entries []entry, run []int32, r KeyRange) {
	if run = run[searchRun(entries, run, r.Start):]; len(r.End) > 0 {
		run = run[:searchRun(entries, run, r.End)]
	}
	if len(run) > 0 {
		c.runs[c.n] = run
		c.n++
	}
}

func (c *bufferCursor) done() bool { return c.n == 0 }

// entry returns the number of the current entry.
func (c *bufferCursor) entry() int32 { return c.front(0) }

func (c *bufferCursor) front(run int) int32 {
	if c.reverse {
		return c.runs[run][len(c.runs[run])-1]
	}
	return c.runs[run][0]
}

func (c *bufferCursor) advance(entries []entry) {
	switch run := c.runs[0]; {
	case len(run) == 1:
		c.n--
		c.runs[0] = c.runs[c.n]
	case c.reverse:
		c.runs[0] = run[:len(run)-1]
	default:
		c.runs[0] = run[1:]
	}
	c.choose(entries)
}

// choose moves the run with the next entry to the front.
func (c *bufferCursor) choose(entries []entry) {
	for i := 1; i < c.n; i++ {
		if below := bytes.Compare(entries[c.front(i)].key, entries[c.front(0)].key) < 0; below != c.reverse {
			c.runs[0], c.runs[i] = c.runs[i], c.runs[0]
		}
	}
}
