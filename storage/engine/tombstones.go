package engine

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/cockroachdb/pebble/v2"

	"github.com/scree-db/scree/storage"
)

// A scan looks for a dead span when it meets deleted keys. Once garbage collection has replaced them by tombstones, it meets
// none, and Pebble steps over all of them in one move. An iterator therefore reports the gap that such a move has crossed as a
// dead span, and later scans look up the spans of gaps in advance. They do not so for other spans, which puts may have cut into
// parts that are not worth a seek. The list of gaps is only a hint, and may outlast the tombstones.

// gapStepsMin is the number of Pebble's steps in one move that makes a gap. It is a variable for tests.
var gapStepsMin = 512

const (
	// gapsPerIterator bounds the gaps that one iterator reports, each of which it has to cross a second time.
	gapsPerIterator = 8
	// gapsMax is the number of gaps at which all are forgotten.
	gapsMax = 1024
	// gapProbes is the number of gaps in which a scan looks for a span.
	gapProbes = 8
)

// internalSteps returns the number of entries that an iterator has stepped over.
func internalSteps(it *pebble.Iterator) int {
	stats := it.Stats()
	return stats.ForwardStepCount[pebble.InternalIterCall] + stats.ReverseStepCount[pebble.InternalIterCall]
}

// moved follows each move of the iterator, and returns its result.
func (i *iterator) moved(valid, desc bool) bool {
	if i.gapsLeft == 0 {
		return valid
	}
	before := i.steps
	if i.steps = internalSteps(i.it); i.steps-before >= gapStepsMin && i.it.Error() == nil {
		i.gapsLeft--
		i.err = errors.Join(i.err, i.reportGap(valid, desc))
	}
	return valid
}

// reportGap reports the range between the current key, or the bound that the iterator has reached, and the key behind it.
func (i *iterator) reportGap(valid, desc bool) error {
	gap := span{bytes.Clone(i.rest.lower), bytes.Clone(storage.MinKey(i.rest.upper, []byte{byte(i.cf), math.MaxUint8}))}
	switch {
	case valid && desc:
		gap.lower = boundAfter(i.it.Key())
	case valid:
		gap.upper = boundBefore(i.it.Key())
	}
	if bytes.Compare(gap.lower, gap.upper) >= 0 {
		return nil
	}
	back, err := i.it.Clone(pebble.CloneOptions{IterOptions: &pebble.IterOptions{LowerBound: gap.lower, UpperBound: gap.upper}})
	if err != nil {
		return err
	}
	switch {
	case desc && back.First():
		gap.upper = boundBefore(back.Key())
	case !desc && back.Last():
		gap.lower = boundAfter(back.Key())
	}
	steps := internalSteps(back)
	if err := errors.Join(back.Error(), back.Close()); err != nil {
		return err
	}
	if 2*steps >= gapStepsMin && bytes.Compare(gap.lower, gap.upper) < 0 { // or the tombstones were versions of one key
		i.dead.report(gap, i.view, 0)
		i.dead.addGap(gap)
	}
	return nil
}

// gapsIn returns all gaps, and the indexes [from, to) of those that overlap s.
func (d *deadSpans) gapsIn(s span) (gaps []span, from, to int) {
	if list := d.gaps.Load(); list != nil {
		gaps = *list
	}
	from = sort.Search(len(gaps), func(i int) bool { return bytes.Compare(gaps[i].upper, s.lower) > 0 })
	to = sort.Search(len(gaps), func(i int) bool { return bytes.Compare(gaps[i].lower, s.upper) >= 0 })
	return gaps, from, to
}

// addGap replaces the gaps that overlap a new one.
func (d *deadSpans) addGap(gap span) {
	d.mu.Lock()
	defer d.mu.Unlock()
	gaps, from, to := d.gapsIn(gap)
	if gaps = slices.Concat(gaps[:from], []span{gap}, gaps[to:]); len(gaps) > gapsMax {
		gaps = []span{gap}
	}
	d.gaps.Store(&gaps)
}

// findGap returns the dead span of the first gap of s in scan order.
func (d *deadSpans) findGap(s span, desc bool, view, ts uint64) (_ span, found bool) {
	if bytes.Compare(s.lower, s.upper) >= 0 {
		return span{}, false
	}
	gaps, from, to := d.gapsIn(s)
	for n := range min(to-from, gapProbes) {
		i := from + n
		if desc {
			i = to - 1 - n
		}
		if dead, found := d.find(storage.MaxKey(gaps[i].lower, s.lower), view, ts); found {
			return dead, true
		}
	}
	return span{}, false
}

// EndAtTombstones implements storage.DeadSpans.
func (i *iterator) EndAtTombstones(from []byte, desc bool, ts uint64) (lower, upper []byte) {
	if i.dead == nil {
		return nil, nil
	}
	if !i.watched {
		i.watched, i.gapsLeft, i.steps = true, gapsPerIterator, internalSteps(i.it)
	}
	i.rest, i.from = i.bounds, familyKey(i.from[:0], i.cf, from)
	switch {
	case from != nil && desc:
		i.rest.upper = storage.MinKey(i.rest.upper, i.from)
	case from != nil:
		i.rest.lower = storage.MaxKey(i.rest.lower, i.from)
	}
	bounds := i.bounds
	dead, found := i.dead.findGap(i.rest, desc, i.view, ts)
	switch {
	case found && desc:
		bounds.lower = storage.MinKey(dead.upper, bounds.upper)
		i.rest.lower = bounds.lower
	case found:
		bounds.upper = storage.MaxKey(dead.lower, bounds.lower)
		i.rest.upper = bounds.upper
	}
	if found || i.fence.upper != nil {
		i.it.SetBounds(bounds.lower, bounds.upper)
	}
	if !i.paths.answered(DeadSpans, found) {
		i.fence = span{}
		return nil, nil
	}
	i.fence = bounds
	return dead.lower[1:], dead.upper[1:]
}
