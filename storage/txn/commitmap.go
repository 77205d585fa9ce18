package txn

import (
	"bytes"
	"context"
	"encoding/binary"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// This file has the commands that change a region's commit map: one at a time, under a latch of the region. A command that ends a
// pending span also holds the range latch of its keys, so each command on one of them comes wholly before or after it.

// spansMax bounds the commit map of a region. Further transactions write locks until spans have expired.
const spansMax = 256

// commitMapChange returns a region's next commit map. It must not modify spans.
type commitMapChange func(c *command, spans storage.CommitMap) (storage.CommitMap, error)

// updateCommitMap replaces the commit map of a region. Nothing is written if it stays the same.
func (m *Manager) updateCommitMap(ctx context.Context, pb *kvrpcpb.Context, change commitMapChange) error {
	c := new(command)
	c.init(m, pb)
	// A user key with the same bytes would only share the latch.
	c.latch = newLatchSet(c.latchRoom[:], [][]byte{binary.BigEndian.AppendUint64([]byte("commit map"), c.at.ID)})
	if _, err := m.latches.acquire(ctx, c.latch, &c.claim); err != nil {
		return err
	}
	err := c.openSnapshot(ctx)
	if err == nil {
		err = join(c.changeCommitMap(change), c.snap.Close())
	}
	if err != nil || len(c.mods) == 0 {
		c.end()
		return err
	}
	return c.apply(ctx)
}

func (c *command) changeCommitMap(change commitMapChange) error {
	spans, err := storage.CommitMapOf(c.snap)
	if err != nil {
		return err
	}
	next, err := change(c, spans)
	if err != nil || bytes.Equal(mvcc.AppendCommitMap(nil, next), mvcc.AppendCommitMap(nil, spans)) {
		return err
	}
	next.Sort()
	c.mods, err = mvcc.ReplaceCommitMap(c.snap, next, c.snap.Region().GetStartKey(), c.snap.Region().GetEndKey())
	return err
}

// endSpans changes those spans of a region that want accepts. end returns what takes the place of one, or nil.
func (m *Manager) endSpans(
	ctx context.Context, pb *kvrpcpb.Context, want func(*storage.PreparedSpan) bool,
	end func(c *command, s storage.PreparedSpan) (*storage.PreparedSpan, error),
) error {
	return m.updateCommitMap(ctx, pb, func(c *command, spans storage.CommitMap) (next storage.CommitMap, err error) {
		var wanted storage.CommitMap
		for _, s := range spans {
			if want(&s) {
				wanted = append(wanted, s)
			} else {
				next = append(next, s)
			}
		}
		if hull, found := wanted.PendingIn(nil, nil); found {
			if c.releaseRange, err = m.ranges.acquire(ctx, memcmp.Ceil(hull.Lower), memcmp.Ceil(hull.Upper)); err != nil {
				return nil, err
			}
		}
		for _, s := range wanted {
			switch left, err := end(c, s); {
			case err != nil:
				return nil, err
			case left != nil:
				next = append(next, *left)
			}
		}
		next.Sort()
		return next, nil
	})
}

// commitSpans commits the pending spans of decided transactions that lie within a range of user keys. decided maps start_ts to
// commit_ts, or 0.
func (m *Manager) commitSpans(ctx context.Context, pb *kvrpcpb.Context, decided map[uint64]uint64, start, end []byte) error {
	lower, upper := clip(nil, nil, start, end)
	want := func(s *storage.PreparedSpan) bool {
		return s.Pending() && decided[s.StartTS] > 0 && bytes.Compare(lower, s.Lower) <= 0 &&
			(len(upper) == 0 || bytes.Compare(s.Upper, upper) <= 0)
	}
	var committed []uint64
	defer func() {
		m.waits.wakeBehind(committed)
		m.rangeLocks.wakeFor(func(*rangeWaiter) bool { return len(committed) > 0 })
	}()
	return m.endSpans(ctx, pb, want, func(c *command, s storage.PreparedSpan) (*storage.PreparedSpan, error) {
		lock, err := mvcc.ParseLock(s.Lock)
		if commitTS := decided[s.StartTS]; err == nil && commitTS >= lock.MinCommitTS { // or else the commit of each key fails
			s.CommitTS, s.Lock, committed = commitTS, nil, append(committed, s.StartTS)
			m.conc.UpdateMaxTS(commitTS)
			m.conc.Extend(c.at.ID) // recentWrites does not learn of the keys
		}
		return &s, err
	})
}

// removeSpans removes the spans that want accepts, except for pending ones that still have a version.
func (m *Manager) removeSpans(ctx context.Context, pb *kvrpcpb.Context, want func(*storage.PreparedSpan) bool) error {
	return m.endSpans(ctx, pb, want, func(c *command, s storage.PreparedSpan) (*storage.PreparedSpan, error) {
		if !s.Pending() {
			return nil, nil
		}
		if used, err := c.hasVersions(ctx, &s); used || err != nil {
			return &s, err
		}
		return nil, nil
	})
}

// hasVersions reports whether a pending span has a version by now. The command's own snapshot may precede its range latch.
func (c *command) hasVersions(ctx context.Context, s *storage.PreparedSpan) (found bool, err error) {
	snap, err := c.m.store.Snapshot(ctx, c.at, storage.ReadOptions{})
	if err != nil {
		return false, err
	}
	locks := storage.IterOptions{CF: storage.CFLock, Lower: s.Lower, Upper: s.Upper, NoFillCache: true, FixedBounds: true}
	err = walk(ctx, snap, locks, func(_, record []byte) (bool, error) {
		l, err := mvcc.ParseLock(record)
		found = l.Prepared && l.StartTS == s.StartTS
		return found, err
	})
	return found, join(err, snap.Close())
}

// expireSpans removes the spans that no reader at or above the safe point needs. It returns the safe point at which the next one
// expires, or mvcc.TSMax.
func (m *Manager) expireSpans(ctx context.Context, pb *kvrpcpb.Context, safePoint uint64) (nextTS uint64, err error) {
	nextTS = mvcc.TSMax
	err = m.removeSpans(ctx, pb, func(s *storage.PreparedSpan) bool {
		if s.ExpiresAt() > safePoint {
			nextTS = min(nextTS, s.ExpiresAt())
		}
		return s.ExpiresAt() <= safePoint
	})
	return nextTS, err
}

// collectableTS lowers a safe point below the commits of spans, whose versions are not stored where the snapshot shows them.
func (c *command) collectableTS(safePoint uint64) (uint64, error) {
	spans, err := storage.CommitMapOf(c.snap)
	for _, s := range spans {
		if !s.Pending() {
			safePoint = min(safePoint, s.CommitTS-1)
		}
	}
	return safePoint, err
}
