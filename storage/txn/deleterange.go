package txn

import (
	"bytes"
	"context"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// DeleteRange serves KvDeleteRange: it deletes all versions and locks in a range, without regard to transactions. Each command on a
// key of the range comes wholly before or after it; see rangeLatches.
func (m *Manager) DeleteRange(ctx context.Context, req *kvrpcpb.DeleteRangeRequest) (*kvrpcpb.DeleteRangeResponse, error) {
	if req.NotifyOnly {
		return &kvrpcpb.DeleteRangeResponse{}, nil
	}
	at := RegionOf(req.Context)
	snap, err := m.store.Snapshot(ctx, at, storage.ReadOptions{})
	if err != nil {
		return nil, err
	}
	region, leads := snap.Region(), leadershipOf(snap)
	at.Term, at.Epoch = snap.Term(), region.GetRegionEpoch()
	start, end := clip(region.StartKey, region.EndKey, req.StartKey, req.EndKey)
	if err := snap.Close(); err != nil {
		return nil, err
	}
	if len(end) > 0 && bytes.Compare(start, end) >= 0 {
		return &kvrpcpb.DeleteRangeResponse{}, nil
	}
	var mods []storage.Modify
	for _, cf := range []storage.CF{storage.CFLock, storage.CFWrite, storage.CFDefault} {
		mods = append(mods, storage.Modify{Op: storage.OpDeleteRange, CF: cf, Key: start, EndKey: end})
	}
	release, err := m.ranges.acquire(ctx, bytes.Clone(req.StartKey), bytes.Clone(req.EndKey))
	if err != nil {
		return nil, err
	}
	outcome, err := m.store.Submit(at, mods, writeOptionsOf(req.Context))
	if err != nil {
		release()
		return nil, err
	}
	applied := func(err error) error {
		defer release()
		if err == nil {
			m.dropMemoryLocks(at.ID, leads, start, end)
		}
		return err
	}
	select {
	case err = <-outcome:
		err = applied(err)
	case <-ctx.Done():
		go func() { _ = applied(<-outcome) }() // the caller has gone, but the range stays latched until the outcome is known
		err = fmt.Errorf("%w: %w", storage.ErrUndetermined, ctx.Err())
	}
	if err != nil {
		return nil, err
	}
	return &kvrpcpb.DeleteRangeResponse{}, nil
}

// dropMemoryLocks removes the pessimistic locks of a region between two encoded keys from memory.
func (m *Manager) dropMemoryLocks(region uint64, leads leadership, start, end []byte) {
	gone, _ := m.memory.between(region, start, end)
	for _, l := range gone {
		m.memory.apply(leads, []memoryChange{{key: l.key}})
	}
}

// clip encodes a range of user keys, empty bounds being open, and cuts it to a region. An open end stays nil.
func clip(regionStart, regionEnd, start, end []byte) (encodedStart, encodedEnd []byte) {
	encodedStart, encodedEnd = regionStart, regionEnd
	if len(start) > 0 {
		encodedStart = storage.MaxKey(regionStart, mvcc.EncodeKey(start))
	}
	if len(end) > 0 {
		encodedEnd = mvcc.EncodeKey(end)
		if len(regionEnd) > 0 && bytes.Compare(regionEnd, encodedEnd) < 0 {
			encodedEnd = regionEnd
		}
	}
	return encodedStart, encodedEnd
}
