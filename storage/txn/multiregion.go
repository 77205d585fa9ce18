package txn

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/storage"
)

// wholeCommit is a transaction over several regions that commits in one phase. That takes a store that can write to them as one
// (storage.WholeStore), as the only store of a cluster can. The client asks for it by a prewrite for one phase with keys beyond its region. Where it
// cannot be done, the answer is that of any store, KeyNotInRegion.
//
// It is a command for each region, with the latches and the in-memory locks in common: the first command has them.
type wholeCommit struct {
	m     *Manager
	p     *prewrite
	parts []wholePart
}

// wholePart is the command of one region, and its keys.
type wholePart struct {
	c        *command
	keys     []prewriteKey
	userKeys [][]byte
}

// spansRegions reports whether a prewrite for one phase has keys of several regions.
func (m *Manager) spansRegions(p *prewrite) bool {
	if m.regions == nil || !p.req.TryOnePc || len(p.keys) == 1 {
		return false
	}
	region := m.regions.Locate(p.keys[0].encoded)
	return region != nil && !within(p.keys[len(p.keys)-1].encoded, region.GetStartKey(), region.GetEndKey())
}

// commitWhole commits a transaction whose keys are in several regions. storage.ErrApart says that this cannot be done in one phase.
func (m *Manager) commitWhole(ctx context.Context, p *prewrite) error {
	w := &wholeCommit{m: m, p: p}
	if !w.cut() {
		return storage.ErrApart
	}
	first, claim := w.parts[0].c, latchClaim{heir: p.heir()}
	first.latch = newLatchSet(nil, p.userKeys)
	waited, err := m.latches.acquire(ctx, first.latch, &claim)
	if err != nil {
		return err
	}
	m.metrics.latchWait.Observe(waited.Seconds())
	w.inherit(claim.joined)
	writes, err := w.build(ctx)
	if err != nil || len(writes) == 0 {
		first.end()
		return err
	}
	return w.apply(ctx, writes)
}

// cut makes a part for each region that has some of the keys. False says that not all are here.
func (w *wholeCommit) cut() bool {
	for at, keys := 0, w.p.keys; at < len(keys); {
		region := w.m.regions.Locate(keys[at].encoded)
		if region == nil {
			return false
		}
		end := at + 1
		for end < len(keys) && within(keys[end].encoded, region.GetStartKey(), region.GetEndKey()) {
			end++
		}
		c := &command{m: w.m, at: storage.Region{ID: region.GetId(), Epoch: region.GetRegionEpoch()}, opts: writeOptionsOf(w.p.req.Context)}
		w.parts = append(w.parts, wholePart{c, keys[at:end], w.p.userKeys[at:end]})
		at = end
	}
	return true
}

// inherit has the part of each key know of the latch that was joined there.
func (w *wholeCommit) inherit(joined []inheritance) {
	for _, j := range joined {
		at := slices.IndexFunc(w.parts, func(part wholePart) bool {
			return slices.ContainsFunc(part.userKeys, func(key []byte) bool { return xxh3.Hash(key) == j.hash })
		})
		claim := &w.parts[at].c.claim
		claim.joined = append(claim.joined, j)
	}
}

// build checks the keys and collects the writes: none if the prewrite has its answer.
func (w *wholeCommit) build(ctx context.Context) (writes []storage.RegionWrite, err error) {
	p, first, opened := w.p, w.parts[0].c, 0
	defer func() {
		for _, part := range w.parts[:opened] {
			err = join(err, part.c.endReads())
		}
	}()
	for _, part := range w.parts {
		if err := part.c.begin(ctx, part.userKeys); err != nil {
			return nil, err
		}
		opened++
		if err := p.checkAll(part.c, part.keys); err != nil {
			return nil, err
		}
	}
	if cleared, err := p.cleared(); !cleared {
		return nil, err
	}
	if p.heldAsync || p.heldPlain || slices.ContainsFunc(p.keys, prewriteKey.shares) || !p.publish(first, true) {
		return nil, storage.ErrApart
	}
	for _, part := range w.parts {
		p.commitAtOnce(part.c, part.keys, first.guard.lock.MinCommitTS)
		part.c.setOrder()
		if len(part.c.mods) > 0 {
			writes = append(writes, storage.RegionWrite{At: part.c.at, Mods: part.c.mods, WriteOptions: part.c.opts})
		}
	}
	return writes, nil
}

// apply writes, as command.apply does.
func (w *wholeCommit) apply(ctx context.Context, writes []storage.RegionWrite) error {
	outcome, err := w.m.regions.SubmitWhole(writes)
	if err != nil {
		return w.applied(err)
	}
	if w.p.pessimistic() {
		for _, part := range w.parts {
			w.p.releaseEarly(part.c)
		}
	}
	select {
	case err := <-outcome:
		return w.applied(err)
	case <-ctx.Done():
		go func() { _ = w.applied(<-outcome) }() // nobody is left to tell
		return fmt.Errorf("%w: %w", storage.ErrUndetermined, ctx.Err())
	}
}

// applied ends all commands, the one with the latches last.
func (w *wholeCommit) applied(err error) error {
	result := err
	for _, part := range slices.Backward(w.parts) {
		result = cmp.Or(result, part.c.applied(err))
	}
	return result
}
