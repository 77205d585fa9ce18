package txn

import (
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

const (
	// A barrier lists the keys of a pending write if there are at most pendingKeysMax, and those of earlier writes have less than
	// pendingBytesMax. Otherwise it has their range.
	pendingKeysMax  = 128
	pendingBytesMax = 64 << 10
)

// ReadBarrier returns a barrier at ts for those of the ascending regions that this store leads. It does not block.
//
// It has the steps of a read of all keys, in the same order (see Concurrency): it raises max_ts, examines the in-memory locks, and
// then notes the log positions in place of a snapshot. A write that starts later commits above ts. One whose in-memory locks are
// gone is applied, and so at or below its region's position. The others are pending.
func (m *Manager) ReadBarrier(ts uint64, regions []uint64) storage.ReadBarrier {
	b := storage.ReadBarrier{TS: ts}
	store, ok := m.store.(storage.ReplicatedStore)
	if !ok || len(regions) == 0 {
		return b
	}
	m.conc.UpdateMaxTS(ts)
	b.Pending, b.Positions = m.conc.pending(ts), make([]storage.LogPosition, 0, len(regions))
	for _, id := range regions {
		if at, leads := store.CommitPosition(id); leads {
			b.Positions = append(b.Positions, at)
		}
	}
	return b
}

// pending returns a copy of the in-memory locks that may commit at or below ts.
func (c *Concurrency) pending(ts uint64) (writes []storage.PendingWrite) {
	if c.guards.Load() == 0 {
		return nil
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	arena := make([]byte, 0, 1<<10)
	for g := range c.table {
		if g.lock.MinCommitTS > ts || len(g.keys) == 0 {
			continue
		}
		w := storage.PendingWrite{Range: len(g.keys) > pendingKeysMax || len(arena) >= pendingBytesMax}
		if w.Range {
			w.Keys = [][]byte{g.keys[0], g.keys[len(g.keys)-1]}
		} else {
			w.Keys = slices.Clone(g.keys)
		}
		for i, key := range w.Keys {
			arena = append(arena, key...)
			w.Keys[i] = arena[len(arena)-len(key):]
		}
		writes = append(writes, w)
	}
	return writes
}

// barrierPosition returns the position from which a follower may serve a read of span at ts, or nil if b does not allow it. b and
// span may be nil.
func barrierPosition(b *storage.ReadBarrier, region, ts uint64, span *Span) *storage.LogPosition {
	if b == nil || span == nil || ts > b.TS {
		return nil
	}
	for _, w := range b.Pending {
		overlaps := func(r *kvrpcpb.KeyRange) bool { return w.Overlaps(r.StartKey, r.EndKey) }
		if slices.ContainsFunc(span.Keys, w.Contains) || slices.ContainsFunc(span.Ranges, overlaps) {
			return nil
		}
	}
	return b.Position(region)
}
