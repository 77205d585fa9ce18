package txn

import (
	"bytes"
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// One-phase validation. A transaction with reads to validate, or with shared locks, needs a commit timestamp from the placement
// driver, taken while its keys are locked. A store that leads them all can do that in one phase (storage.Piggyback.Validate):
//
//	publish the in-memory locks -> get the timestamp -> scan the reads for changes up to it -> write the versions
//
// These are the steps of the client's two phases, with in-memory locks in place of stored ones. The store only ever finds the reads
// valid. In any doubt it prewrites as the request says, and the client validates.
//
// A read with a lock mode needs no scan while the store has held its range lock. Otherwise it must also be free of conflicting
// locks, both before the timestamp and after it. The commit of a lock that was gone before then counts as a change, and the holder
// of a later lock sees this transaction in its next snapshot.

// validatedRegionsMax bounds the regions that a validation reads while it holds latches.
const validatedRegionsMax = 64

// asksValidation reports whether the client lets this store commit a two-phase prewrite in one phase.
func (m *Manager) asksValidation(p *prewrite) bool {
	return m.regions != nil && p.piggyback != nil && p.piggyback.Validate && p.piggyback.NewTS != nil && p.generation == 0
}

// validate returns a new commit timestamp up to which the transaction's reads are unchanged, or storage.ErrApart. g is published.
func (m *Manager) validate(ctx context.Context, p *prewrite, g *guard) (commitTS uint64, err error) {
	v := validation{m: m, txn: p.req.StartVersion, locks: p.pessimistic(), uninterrupted: p.uninterrupted, lapsed: p.lapsed}
	for _, r := range p.piggyback.Reads {
		if err := v.checkUnlocked(ctx, r); err != nil {
			return 0, err
		}
	}
	ts, limit := p.piggyback.NewTS(ctx), p.req.MaxCommitTs
	if ts < g.lock.MinCommitTS || limit != 0 && ts > limit {
		return 0, storage.ErrApart
	}
	for i := 0; i < len(p.piggyback.Reads) && v.unlocked; i++ {
		if err := v.checkUnlocked(ctx, p.piggyback.Reads[i]); err != nil {
			return 0, err
		}
	}
	v.opts = mvcc.ReadOptions{TS: ts, BypassLocks: []uint64{v.txn}}
	for _, r := range p.piggyback.Reads { // before all snapshots; see Concurrency
		if m.conc.ReadCheck(ts, r.Start, r.End, v.opts.BypassLocks) != nil {
			return 0, storage.ErrApart
		}
	}
	for i := 0; i < len(p.piggyback.Reads) && err == nil; i++ {
		err = v.check(ctx, p.piggyback.Reads[i])
	}
	if _, isKeyError := mvcc.KeyError(err); isKeyError { // a lock, or the safe point
		err = storage.ErrApart
	}
	p.rangesHeld = v.held
	return ts, join(err, v.close())
}

// validation scans ranges for changes, with one snapshot for each region.
type validation struct {
	m         *Manager
	txn       uint64
	opts      mvcc.ReadOptions
	snapshots []storage.Snapshot
	held      []leadership // see rangeTable.beginCommit

	locks         bool // the transaction is pessimistic, and so may have range locks
	uninterrupted bool // see storage.Uninterrupted
	lapsed        bool // see storage.Lapsed
	unlocked      bool // checkUnlocked has met a range that the transaction does not hold
}

// eachRegion calls f with the parts of a range by region.
func (v *validation) eachRegion(r storage.ReadRange, f func(*metapb.Region, storage.ReadRange) error) (err error) {
	for part, last := r, false; !last; part.Start, part.End = part.End, r.End {
		region := v.m.regions.Locate(mvcc.EncodeKey(part.Start))
		if region == nil {
			return storage.ErrApart
		}
		bound := region.GetEndKey()
		if last = len(bound) == 0 || len(r.End) > 0 && bytes.Compare(mvcc.EncodeKey(r.End), bound) <= 0; !last {
			if part.End, err = mvcc.DecodeKey(nil, bound); err != nil || bytes.Compare(part.End, part.Start) <= 0 { // among raw keys
				return storage.ErrApart
			}
		}
		if err := f(region, part); err != nil {
			return err
		}
	}
	return nil
}

// checkUnlocked returns nil if a range has no lock mode, or could be locked at once.
func (v *validation) checkUnlocked(ctx context.Context, r storage.ReadRange) error {
	if r.Mode == 0 {
		return nil
	}
	if bytes.Compare(r.Start, r.End) >= 0 {
		return storage.ErrApart
	}
	return v.eachRegion(r, func(region *metapb.Region, part storage.ReadRange) error {
		m, ranges, target := v.m, []storage.ReadRange{part}, storage.Region{ID: region.GetId(), Epoch: region.GetRegionEpoch()}
		at, err := m.leadershipOver(ctx, target, ranges)
		if err != nil {
			return err
		}
		if n := len(v.held); v.locks && (n == 0 || v.held[n-1].region != at.region) {
			v.held = append(v.held, at)
		}
		if len(m.rangeLocks.unprotected(at, v.txn, ranges)) == 0 {
			return nil
		}
		v.unlocked = true
		if v.uninterrupted && m.checkUninterrupted(at, v.txn, v.lapsed, ranges) != nil {
			return storage.ErrApart
		}
		blockers, _, err := m.rangeLocks.obstacles(at, &rangeWaiter{region: at.region, txn: v.txn, ranges: ranges}, neverYield)
		if err == nil && blockers == nil {
			var snap storage.Snapshot
			if snap, blockers, err = m.findKeyLocks(ctx, at, target, v.txn, ranges); snap != nil {
				err = join(err, snap.Close())
			}
		}
		if err == nil && blockers != nil {
			return storage.ErrApart
		}
		return err
	})
}

// check returns nil if a range has no change after its read.
func (v *validation) check(ctx context.Context, r storage.ReadRange) error {
	return v.eachRegion(r, func(region *metapb.Region, part storage.ReadRange) error {
		snap, err := v.snapshotOf(ctx, region)
		if err != nil || r.Mode != 0 && len(v.m.rangeLocks.unprotected(leadershipOf(snap), v.txn, []storage.ReadRange{part})) == 0 {
			return err
		}
		return v.checkRegion(snap, part.Start, part.End, part.TS)
	})
}

func (v *validation) checkRegion(snap storage.Snapshot, start, end []byte, from uint64) error {
	if err := v.m.conc.CheckSafePoint(from); err != nil {
		return err
	}
	scan, err := mvcc.NewChangeScanner(snap, start, end, from, v.opts)
	if err != nil {
		return err
	}
	_, changed, err := scan.Next()
	if changed {
		err = storage.ErrApart
	}
	return join(err, scan.Close())
}

// snapshotOf returns the leader's snapshot of a region, which has the given bounds.
func (v *validation) snapshotOf(ctx context.Context, region *metapb.Region) (storage.Snapshot, error) {
	for _, snap := range v.snapshots {
		if at := leadershipOf(snap); at.region == region.GetId() && at.version == region.GetRegionEpoch().GetVersion() {
			return snap, nil
		}
	}
	if len(v.snapshots) == validatedRegionsMax {
		return nil, storage.ErrApart
	}
	at := storage.Region{ID: region.GetId(), Epoch: region.GetRegionEpoch()}
	snap, err := v.m.store.Snapshot(ctx, at, storage.ReadOptions{ReadTS: v.opts.TS})
	if err == nil {
		v.snapshots = append(v.snapshots, snap)
	}
	return snap, err
}

func (v *validation) close() (err error) {
	for _, snap := range v.snapshots {
		err = errors.Join(err, snap.Close())
	}
	return err
}
