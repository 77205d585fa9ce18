package engine

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/storage"
)

// deadSpans caches the storage.DeadSpans of an engine in memory.
//
// A put into storage.CFWrite cuts its key out of the spans before it becomes visible, and an ingestion its range. Deletions leave
// them alone: versions are removed oldest first, or with whole ranges, which revives no key.
//
// A scan reports what its view has, and that may lack later puts. Its report is then only tentative, but puts cut it from now on. A
// scan of a later view confirms what is left of it.
//
// Adjacent spans are merged only as they age. The head of a queue is thus covered by a logarithmic number of spans, and a reader
// whose timestamp is a little behind the last delete can still use all but the newest. One that is far behind pins its boundary.
type deadSpans struct {
	views *views
	// gaps are the ranges in which scans have met many tombstones, disjoint and in order. The slice is immutable, and replaced
	// under mu.
	gaps atomic.Pointer[[]span]

	mu       sync.Mutex
	list     []*deadSpan     // disjoint and in order
	pending  []*writeChanges // being committed
	changed  uint64          // the newest view that may lack a committed put
	newestTS uint64          // of all reports
	clock    uint64          // counts uses
	pins     []spanPin       // oldest first
}

// spanPin keeps the spans that are dead at ts from being merged with newer ones, until newestTS reaches expires.
type spanPin struct{ ts, expires uint64 }

// deadSpan has keys with the family byte. The bytes of its bounds are immutable.
type deadSpan struct {
	span
	after     uint64 // all later views have the puts that the range has now
	confirmed bool
	ts        uint64 // if confirmed
	oldestTS  uint64 // the least ts of the spans that were merged into it
	used      uint64 // deadSpans.clock at the last use
}

const (
	// deadSpansMax is the number of spans above which the less recently used half is evicted.
	deadSpansMax = 4096
	// deadSpanMergeAge is the age from which adjacent spans are always merged: a minute, in timestamps with 18 logical bits.
	deadSpanMergeAge = 60_000 << 18
	spanPinsMax      = 8
	spanPinLifetime  = 10 * deadSpanMergeAge
)

func (s *deadSpan) serves(view, ts uint64) bool { return s.confirmed && view > s.after && ts >= s.ts }

// part returns a copy with other bounds.
func (s *deadSpan) part(lower, upper []byte) *deadSpan {
	c := *s
	c.span = span{lower, upper}
	return &c
}

// search returns the index of the first span that ends after key.
func (d *deadSpans) search(key []byte) int {
	return sort.Search(len(d.list), func(i int) bool { return bytes.Compare(d.list[i].upper, key) > 0 })
}

// covers reports whether key is in the span at i, which is the result of search.
func (d *deadSpans) covers(i int, key []byte) bool {
	return i < len(d.list) && bytes.Compare(d.list[i].lower, key) <= 0
}

// overlapping returns the indexes [from, to) of the spans that overlap s.
func (d *deadSpans) overlapping(s span) (from, to int) {
	from = d.search(s.lower)
	for to = from; to < len(d.list) && bytes.Compare(d.list[to].lower, s.upper) < 0; {
		to++
	}
	return from, to
}

// extent returns the indexes [from, to) of the adjacent spans around the one at i that satisfy keep.
func (d *deadSpans) extent(i int, keep func(*deadSpan) bool) (from, to int) {
	for from = i; from > 0 && bytes.Equal(d.list[from-1].upper, d.list[from].lower) && keep(d.list[from-1]); {
		from--
	}
	for to = i + 1; to < len(d.list) && bytes.Equal(d.list[to-1].upper, d.list[to].lower) && keep(d.list[to]); {
		to++
	}
	return from, to
}

func (d *deadSpans) find(key []byte, view, ts uint64) (_ span, found bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.search(key)
	if !d.covers(i, key) || !d.list[i].serves(view, ts) {
		return span{}, false
	}
	from, to := d.extent(i, func(s *deadSpan) bool { return s.serves(view, ts) })
	d.clock++
	for _, s := range d.list[from:to] {
		s.used = d.clock
	}
	return span{d.list[from].lower, d.list[to-1].upper}, true
}

// report takes ownership of the bounds of dead.
func (d *deadSpans) report(dead span, view, ts uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clock++
	d.newestTS = max(d.newestTS, ts)
	from, to := d.overlapping(dead)
	var parts []*deadSpan
	add := func(known *deadSpan, lower, upper []byte, reported bool) {
		if bytes.Compare(lower, upper) >= 0 {
			return
		}
		s := known.part(lower, upper)
		if reported && view > s.after && !s.serves(view, ts) {
			if s.confirmed {
				d.pin(ts)
			}
			// Earlier views are excluded, because they may have versions that have been removed since.
			s.after, s.confirmed, s.ts, s.oldestTS, s.used = view-1, true, ts, ts, d.clock
		}
		parts = append(parts, s)
	}
	unknown, next := &deadSpan{after: d.changed, used: d.clock}, dead.lower
	for _, s := range d.list[from:to] {
		add(s, s.lower, next, false)
		add(unknown, next, s.lower, true)
		lower := storage.MaxKey(s.lower, next)
		next = storage.MinKey(s.upper, dead.upper)
		add(s, lower, next, true)
		add(s, next, s.upper, false)
	}
	add(unknown, next, dead.upper, true)
	d.list = slices.Replace(d.list, from, to, parts...)
	d.mergeAround(from)
	for _, c := range d.pending {
		d.cut(c)
	}
	d.evict()
}

// pin is called when a reader has found a known span dead at an earlier timestamp.
func (d *deadSpans) pin(ts uint64) {
	if ts == 0 || d.newestTS-ts < deadSpanMergeAge {
		return
	}
	d.pins = slices.DeleteFunc(d.pins, func(p spanPin) bool { return p.ts == ts })
	d.pins = append(d.pins[max(len(d.pins)+1-spanPinsMax, 0):], spanPin{ts, d.newestTS + spanPinLifetime})
}

// mayMerge reports whether the timestamps in two spans are closer to each other than to the present, with no pin between them.
func (d *deadSpans) mayMerge(a, b *deadSpan) bool {
	ts := max(a.ts, b.ts)
	return a.confirmed && b.confirmed && d.newestTS-ts >= min(ts-min(a.oldestTS, b.oldestTS), deadSpanMergeAge) &&
		!slices.ContainsFunc(d.pins, func(p spanPin) bool { return min(a.ts, b.ts) <= p.ts && p.ts < ts && d.newestTS < p.expires })
}

// mergeAround merges the spans next to the one at i as far as mayMerge allows.
func (d *deadSpans) mergeAround(i int) {
	from, to := d.extent(i, func(*deadSpan) bool { return true })
	last := from
	for _, b := range d.list[from+1 : to] {
		if a := d.list[last]; d.mayMerge(a, b) {
			a.upper, a.after, a.used = b.upper, max(a.after, b.after), max(a.used, b.used)
			a.ts, a.oldestTS = max(a.ts, b.ts), min(a.oldestTS, b.oldestTS)
			continue
		}
		last++
		d.list[last] = b
	}
	d.list = slices.Delete(d.list, last+1, to)
}

func (d *deadSpans) evict() {
	if len(d.list) <= deadSpansMax {
		return
	}
	slices.SortStableFunc(d.list, func(a, b *deadSpan) int { return cmp.Compare(b.used, a.used) })
	d.list = slices.Delete(d.list, deadSpansMax/2, len(d.list))
	slices.SortFunc(d.list, func(a, b *deadSpan) int { return bytes.Compare(a.lower, b.lower) })
}

// writeChanges are the puts of a commit. Keys have the family byte, and the upper bounds of spans are inclusive.
type writeChanges struct {
	keys  [][]byte // in storage.CFWrite; owned by the batch
	spans []span
}

func (c *writeChanges) isEmpty() bool { return len(c.keys) == 0 && len(c.spans) == 0 }

func (c *writeChanges) reset() {
	clear(c.keys)
	c.keys = c.keys[:0]
}

// begin comes before a commit. The caller must call end, even if the commit fails.
func (d *deadSpans) begin(c *writeChanges) {
	if c.isEmpty() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending = append(d.pending, c)
	d.cut(c)
}

func (d *deadSpans) end(c *writeChanges) {
	if c.isEmpty() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending = slices.DeleteFunc(d.pending, func(other *writeChanges) bool { return other == c })
	d.changed = d.views.made.Load()
}

func (d *deadSpans) cut(c *writeChanges) {
	if len(d.list) == 0 {
		return
	}
	for _, key := range c.keys {
		if d.covers(d.search(key), key) {
			d.cutKeys(key, key)
		}
	}
	for _, s := range c.spans {
		d.cutKeys(s.lower, s.upper)
	}
}

// afterVersions sorts after every timestamp of a key.
var afterVersions = append(bytes.Repeat([]byte{0xFF}, timestampSize), 0)

// boundBefore and boundAfter return the bounds around all versions of a key.
func boundBefore(key []byte) []byte { return bytes.Clone(key[:split(key)]) }
func boundAfter(key []byte) []byte  { return slices.Concat(key[:split(key)], afterVersions) }

// cutKeys removes all versions of the keys from first to last.
func (d *deadSpans) cutKeys(first, last []byte) {
	hole := span{boundBefore(first), boundAfter(last)}
	from, to := d.overlapping(hole)
	if from == to {
		return
	}
	var parts []*deadSpan
	if s := d.list[from]; bytes.Compare(s.lower, hole.lower) < 0 {
		parts = append(parts, s.part(s.lower, hole.lower))
	}
	if s := d.list[to-1]; bytes.Compare(hole.upper, s.upper) < 0 {
		parts = append(parts, s.part(hole.upper, s.upper))
	}
	d.list = slices.Replace(d.list, from, to, parts...)
	d.evict()
}

var _ storage.DeadSpans = (*iterator)(nil)

// FindDead implements storage.DeadSpans.
func (i *iterator) FindDead(key []byte, ts uint64) (lower, upper []byte, found bool) {
	if i.dead == nil {
		return nil, nil, false
	}
	i.key = familyKey(i.key[:0], i.cf, key)
	s, found := i.dead.find(i.key, i.view, ts)
	if !i.paths.answered(DeadSpans, found) {
		return nil, nil, false
	}
	return s.lower[1:], s.upper[1:], true
}

var _ storage.DeadSpanFinder = (*pointIterator)(nil)

// FindDead implements storage.DeadSpanFinder.
func (i *pointIterator) FindDead(key []byte, ts uint64) (lower, upper []byte, found bool) {
	e := i.s.e
	if !e.fastPaths.enabled(DeadSpans) {
		return nil, nil, false
	}
	s, found := e.dead.find(familyKey(nil, storage.CFWrite, key), i.s.view.number, ts)
	if !e.fastPaths.answered(DeadSpans, found) {
		return nil, nil, false
	}
	return s.lower[1:], s.upper[1:], true
}

// ReportDead implements storage.DeadSpans.
func (i *iterator) ReportDead(lower, upper []byte, ts uint64) {
	if i.dead != nil && bytes.Compare(lower, upper) < 0 {
		i.dead.report(span{familyKey(nil, i.cf, lower), familyKey(nil, i.cf, upper)}, i.view, ts)
	}
}
