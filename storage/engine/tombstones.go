package engine

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/storage"
)

// A scan looks for a dead span when it meets deleted keys. Once garbage collection has replaced them by tombstones, it would meet none
// and yet step over all. A sample of the tombstones therefore marks the spans that scans look up in advance. Other spans are not: puts
// may have cut them into parts that are not worth a seek. The sample is only a hint, and may outlast the tombstones.

const (
	// tombstoneStride is the number of deletions of which one is sampled.
	tombstoneStride = 128
	// tombstonesMax is the size above which the sample is halved.
	tombstonesMax = 4096
	// tombstoneProbes is the number of samples at which a scan looks for a span.
	tombstoneProbes = 8
)

func (c *writeChanges) noteDeletion(key []byte) {
	if c.deletions++; c.deletions%tombstoneStride == 0 {
		c.tombstones = append(c.tombstones, bytes.Clone(key))
	}
}

func (d *deadSpans) sample() [][]byte {
	if keys := d.tombstones.Load(); keys != nil {
		return *keys
	}
	return nil
}

// addTombstones adds keys to the sample, and drops those that no span covers.
func (d *deadSpans) addTombstones(keys [][]byte) {
	if len(keys) == 0 {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	keys = slices.DeleteFunc(slices.Concat(d.sample(), keys), func(key []byte) bool { return !d.covers(d.search(key), key) })
	slices.SortFunc(keys, bytes.Compare)
	if len(keys) > tombstonesMax {
		for i := range len(keys) / 2 {
			keys[i] = keys[2*i]
		}
		keys = keys[:len(keys)/2]
	}
	d.tombstones.Store(&keys)
}

// findTombstones returns the first span in scan order that has a sampled tombstone within s.
func (d *deadSpans) findTombstones(s span, desc bool, view, ts uint64) (_ span, found bool) {
	keys := d.sample()
	from, _ := slices.BinarySearchFunc(keys, s.lower, bytes.Compare)
	count, _ := slices.BinarySearchFunc(keys[from:], s.upper, bytes.Compare)
	for n := range min(count, tombstoneProbes) {
		i := from + n
		if desc {
			i = from + count - 1 - n
		}
		if dead, found := d.find(keys[i], view, ts); found {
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
	rest, bounds := i.bounds, i.bounds
	i.key = familyKey(i.key[:0], i.cf, from)
	switch {
	case from != nil && desc:
		rest.upper = storage.MinKey(rest.upper, i.key)
	case from != nil:
		rest.lower = storage.MaxKey(rest.lower, i.key)
	}
	dead, found := i.dead.findTombstones(rest, desc, i.view, ts)
	switch {
	case found && desc:
		bounds.lower = storage.MinKey(dead.upper, bounds.upper)
	case found:
		bounds.upper = storage.MaxKey(dead.lower, bounds.lower)
	}
	if found || i.fenced {
		i.it.SetBounds(bounds.lower, bounds.upper)
	}
	if i.fenced = found; !found {
		return nil, nil
	}
	return dead.lower[1:], dead.upper[1:]
}
