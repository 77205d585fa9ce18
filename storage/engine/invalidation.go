package engine

import (
	"bytes"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/crlib/crbytes"
)

// rangeInvalidations records the key spans that changed without the version cache seeing the individual keys: ingested tables and
// range deletions. Each hides the older cache entries in its span and does not affect other entries. The list stays short because
// completed invalidations are merged with their neighbours, which suits a bulk load of adjacent tables.
//
// The list is copy-on-write: readers load it without a lock, and mu serializes writers.
type rangeInvalidations struct {
	mu   sync.Mutex
	list atomic.Pointer[[]*rangeInvalidation] // the slice is immutable; nil if empty
}

// rangeInvalidation is one invalidated span. It is immutable.
type rangeInvalidation struct {
	span
	newest uint64 // entries up to this view may be stale; MaxUint64 while the change is in progress
}

// maxInvalidations is the maximum number of completed invalidations.
const maxInvalidations = 8

var allKeys = span{upper: []byte{math.MaxUint8}}

// hides reports whether an entry may be stale.
func (b *rangeInvalidations) hides(e *versionEntry) bool {
	list := b.list.Load()
	if list == nil {
		return false
	}
	for _, by := range *list {
		if e.view <= by.newest && by.touches(e.key[:e.prefix]) {
			return true
		}
	}
	return false
}

// touches reports whether the span may contain versions of the key with the given prefix.
func (s *span) touches(prefix []byte) bool {
	return bytes.Compare(s.lower[:split(s.lower)], prefix) <= 0 && bytes.Compare(prefix, s.upper) <= 0
}

// begin hides all entries in spans until end is called. Entries from before the change stay hidden permanently.
func (b *rangeInvalidations) begin(spans []span) (pending []*rangeInvalidation) {
	if len(spans) == 0 {
		return nil
	}
	for _, s := range spans {
		pending = append(pending, &rangeInvalidation{s, math.MaxUint64})
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.store(append(b.clone(), pending...))
	return pending
}

// end completes the invalidations that begin returned, after the change has been made or has failed. Entries up to view newest may
// lack the change.
func (b *rangeInvalidations) end(pending []*rangeInvalidation, newest uint64) {
	if len(pending) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var active, completed []*rangeInvalidation
	for _, by := range b.clone() {
		switch {
		case slices.Contains(pending, by):
			completed = append(completed, &rangeInvalidation{by.span, newest})
		case by.newest == math.MaxUint64:
			active = append(active, by)
		default:
			completed = append(completed, by)
		}
	}
	b.store(append(active, mergeInvalidations(completed)...))
}

// clone returns a copy of the list.
func (b *rangeInvalidations) clone() []*rangeInvalidation {
	if list := b.list.Load(); list != nil {
		return slices.Clone(*list)
	}
	return nil
}

func (b *rangeInvalidations) store(list []*rangeInvalidation) { b.list.Store(&list) }

// mergeInvalidations reduces a list to maxInvalidations elements. Each step merges the two neighbours whose bounds have the longest
// common prefix.
func mergeInvalidations(list []*rangeInvalidation) []*rangeInvalidation {
	slices.SortFunc(list, func(a, b *rangeInvalidation) int { return bytes.Compare(a.lower, b.lower) })
	for len(list) > maxInvalidations {
		at, most := 0, -1
		for i := range list[1:] {
			if n := crbytes.CommonPrefix(list[i].lower, list[i+1].upper); n > most {
				at, most = i, n
			}
		}
		a, b := list[at], list[at+1]
		joined := &rangeInvalidation{span{a.lower, slices.MaxFunc([][]byte{a.upper, b.upper}, bytes.Compare)}, max(a.newest, b.newest)}
		list = slices.Replace(list, at, at+2, joined)
	}
	return list
}
