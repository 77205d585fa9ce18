package kvclient

import (
	"context"
	"slices"
)

// confirmKeyLocks returns ErrRolledBack if a transaction that commits without a prewrite has lost locks on keys. A reader that
// finds it dead removes the primary lock first. A leader that fails loses all those in its memory, so a transaction that has relied
// on its locks also checks the first and the last one in each region.
func (t *Txn) confirmKeyLocks(ctx context.Context) error {
	bo := t.c.newBackoff(t.c.opts.WriteBudget)
	confirm := func(ctx context.Context, _ *Backoff, b batch) error {
		alive, err := t.c.beat(ctx, t.startTS, b.keys[0], func() uint64 { return 0 })
		if err == nil && !alive {
			return ErrRolledBack
		}
		return err
	}
	if !t.ranges.uninterrupted.Load() {
		return confirm(ctx, bo, batch{keys: [][]byte{t.pess.primary}})
	}
	var order []*Region
	ends := map[*Region][2][]byte{}
	add := func(key []byte) error {
		r, err := t.c.regions.locate(ctx, bo, key)
		if err != nil {
			return err
		}
		pair, known := ends[r]
		if pair[1] = key; !known {
			pair[0], order = key, append(order, r)
		}
		ends[r] = pair
		return nil
	}
	if err := add(t.pess.primary); err != nil {
		return err
	}
	for i := range t.buf.entries { // in the order of their first use
		if e := &t.buf.entries[i]; e.locked != notLocked {
			if err := add(e.key); err != nil {
				return err
			}
		}
	}
	var probes []batch
	for _, r := range order {
		pair := ends[r]
		for _, key := range slices.CompactFunc(pair[:], slices.Equal) {
			probes = append(probes, batch{r, [][]byte{key}})
		}
	}
	return fanOut(ctx, t.c.router, bo, probes, confirm)
}
