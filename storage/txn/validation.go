package txn

import (
	"bytes"
	"context"
	"errors"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// One-phase validation. A transaction with reads to validate, or with shared locks, needs a commit timestamp from the placement
// driver, taken while its keys are locked. A store beside the leading driver can do that in one phase (storage.Piggyback.Validate):
//
//	publish the in-memory locks -> get the timestamp -> scan the reads for changes up to it -> write the versions
//
// These are the steps of the client's two phases, with in-memory locks in place of stored ones. The store only ever finds the reads
// valid. In any doubt it prewrites as the request says, and the client validates.

// validatedRegionsMax bounds the regions that a validation reads while it holds latches.
const validatedRegionsMax = 64

// asksValidation reports whether the client lets this store commit a two-phase prewrite in one phase.
func (m *Manager) asksValidation(p *prewrite) bool {
	return m.regions != nil && p.piggyback != nil && p.piggyback.Validate && p.piggyback.NewTS != nil && p.generation == 0
}

// validate returns a new commit timestamp up to which the transaction's reads are unchanged, or storage.ErrApart. g is published.
func (m *Manager) validate(ctx context.Context, p *prewrite, g *guard) (commitTS uint64, err error) {
	ts, limit := p.piggyback.NewTS(ctx), p.req.MaxCommitTs
	if ts < g.lock.MinCommitTS || limit != 0 && ts > limit {
		return 0, storage.ErrApart
	}
	v := validation{m: m, opts: mvcc.ReadOptions{TS: ts, BypassLocks: []uint64{p.req.StartVersion}}}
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
	return ts, join(err, v.close())
}

// validation scans ranges for changes, with one snapshot for each region.
type validation struct {
	m         *Manager
	opts      mvcc.ReadOptions
	snapshots []storage.Snapshot
}

// check returns nil if a range has no change after its read.
func (v *validation) check(ctx context.Context, r storage.ReadRange) error {
	for start, last := r.Start, false; !last; {
		snap, err := v.snapshotOf(ctx, mvcc.EncodeKey(start))
		if err != nil {
			return err
		}
		end, bound := r.End, snap.Region().GetEndKey()
		if last = len(bound) == 0 || len(end) > 0 && bytes.Compare(mvcc.EncodeKey(end), bound) <= 0; !last {
			if end, err = mvcc.DecodeKey(nil, bound); err != nil || bytes.Compare(end, start) <= 0 { // a bound among raw keys
				return storage.ErrApart
			}
		}
		if err := v.checkRegion(snap, start, end, r.TS); err != nil {
			return err
		}
		start = end
	}
	return nil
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

// snapshotOf returns the leader's snapshot of the region that contains an encoded key.
func (v *validation) snapshotOf(ctx context.Context, key []byte) (storage.Snapshot, error) {
	for _, snap := range v.snapshots {
		if within(key, snap.Region().GetStartKey(), snap.Region().GetEndKey()) {
			return snap, nil
		}
	}
	region := v.m.regions.Locate(key)
	if region == nil || len(v.snapshots) == validatedRegionsMax {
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
