package txn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/storage"
)

// multiRegionCommit is the one-phase commit of a transaction that spans several regions. It requires a store that can write to
// these regions atomically (storage.WholeStore). The client requests it with a one-phase prewrite that has keys outside its
// region. If the commit is not possible, the response is the usual KeyNotInRegion.
//
// It runs one command per region. The first command holds the latches and the in-memory locks for all of them.
type multiRegionCommit struct {
	m     *Manager
	p     *prewrite
	parts []regionPart
}

// regionPart is the command and the keys of one region.
type regionPart struct {
	c        *command
	keys     []prewriteKey
	userKeys [][]byte
}

// spansRegions reports whether p is a one-phase prewrite with keys in several regions.
func (m *Manager) spansRegions(p *prewrite) bool {
	if m.regions == nil || !p.req.TryOnePc || len(p.keys) == 1 {
		return false
	}
	region := m.regions.Locate(p.keys[0].encoded)
	return region != nil && !within(p.keys[len(p.keys)-1].encoded, region.GetStartKey(), region.GetEndKey())
}

// commitMultiRegion commits a transaction whose keys are in several regions. It returns storage.ErrApart if that is not possible in
// one phase.
func (m *Manager) commitMultiRegion(ctx context.Context, p *prewrite) error {
	err := (&multiRegionCommit{m: m, p: p}).run(ctx)
	// The client would take a region error for one of its request's region. Only StaleCommand can follow a write.
	if refusal, ok := errors.AsType[*storage.RegionError](err); ok && refusal.Pb.StaleCommand == nil {
		return storage.ErrApart
	}
	return err
}

func (w *multiRegionCommit) run(ctx context.Context) error {
	p := w.p
	if !w.splitByRegion() {
		return storage.ErrApart
	}
	first, claim := w.parts[0].c, latchClaim{heir: p.heir()}
	if err := first.acquire(ctx, p.userKeys, &claim); err != nil {
		return err
	}
	w.assignJoinedLatches(claim.joined)
	writes, err := w.build(ctx)
	if err != nil || len(writes) == 0 {
		first.endCommit(err == nil)
		first.end()
		return err
	}
	return w.apply(ctx, writes)
}

// splitByRegion creates a part for each region that contains keys. It returns false if a key's region is not on this store.
func (w *multiRegionCommit) splitByRegion() bool {
	for at, keys := 0, w.p.keys; at < len(keys); {
		region := w.m.regions.Locate(keys[at].encoded)
		if region == nil {
			return false
		}
		end := at + 1
		for end < len(keys) && within(keys[end].encoded, region.GetStartKey(), region.GetEndKey()) {
			end++
		}
		target := storage.Region{ID: region.GetId(), Epoch: region.GetRegionEpoch()}
		c := &command{m: w.m, at: target, opts: writeOptionsOf(w.p.req.Context)}
		w.parts = append(w.parts, regionPart{c, keys[at:end], w.p.userKeys[at:end]})
		at = end
	}
	return true
}

// assignJoinedLatches passes each latch that is shared with an earlier write (see early lock release) to the part that contains its
// key.
func (w *multiRegionCommit) assignJoinedLatches(joined []inheritance) {
	for _, j := range joined {
		at := slices.IndexFunc(w.parts, func(part regionPart) bool {
			return slices.ContainsFunc(part.userKeys, func(key []byte) bool { return xxh3.Hash(key) == j.hash })
		})
		claim := &w.parts[at].c.claim
		claim.joined = append(claim.joined, j)
	}
}

// build checks the keys and returns the writes. It returns no writes if the checks already determine the prewrite's response.
func (w *multiRegionCommit) build(ctx context.Context) (writes []storage.RegionWrite, err error) {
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
	if p.heldAsync || p.heldPlain || !p.validates && slices.ContainsFunc(p.keys, prewriteKey.shares) || !p.publish(first, true) {
		return nil, storage.ErrApart
	}
	commitTS := first.guard.lock.MinCommitTS
	if p.validates {
		if commitTS, err = w.m.validate(ctx, p, first.guard); err != nil {
			return nil, err
		}
	}
	for _, part := range w.parts {
		if err := p.commitAtOnce(part.c, part.keys, commitTS); err != nil {
			return nil, err
		}
		part.c.setOrder()
		if len(part.c.mods) > 0 {
			writes = append(writes, storage.RegionWrite{At: part.c.at, Mods: part.c.mods, WriteOptions: part.c.opts})
		}
	}
	return writes, nil
}

// apply submits the writes and waits for the outcome, like command.apply.
func (w *multiRegionCommit) apply(ctx context.Context, writes []storage.RegionWrite) error {
	w.p.offerToFollower(w.parts[0].c.guard, &writes[0].WriteOptions)
	outcome, err := w.m.regions.SubmitWhole(writes)
	if w.parts[0].c.endCommit(err == nil); err != nil {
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
	case at := <-writes[0].Synced:
		return &syncedOnlyError{at, outcome, w.applied}
	case <-ctx.Done():
		go func() { _ = w.applied(<-outcome) }() // the caller has gone, but the commands must still finish
		return fmt.Errorf("%w: %w", storage.ErrUndetermined, ctx.Err())
	}
}

// applied finishes all commands. The first command finishes last because it holds the latches.
func (w *multiRegionCommit) applied(err error) error {
	result := err
	for _, part := range slices.Backward(w.parts) {
		result = cmp.Or(result, part.c.applied(err))
	}
	return result
}
