package raftstore

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/raft_serverpb"
)

// mergeState is a peer's part in region merges, as a source and as a target; merge.go has the protocol.
//
//	source  beginDriving -> PrepareMerge: publish -> CommitMerge of the target: end, or RollbackMerge: publish -> endDriving
//	target  holdBarrier -> barrier set: publish -> CommitMerge -> release -> beginRelease -> barrier removed: publish -> endDriving
//
// Invariants:
//   - One goroutine of the store at a time drives the region's merge, or removes its barrier.
//   - The barrier is not removed while it is held. Each side sets its own field before it reads the other's.
type mergeState struct {
	// The apply loop writes these, and any goroutine may read them.
	prepared atomic.Pointer[raft_serverpb.MergeState] // the merge whose source the region is, or nil
	barrier  atomic.Uint64                            // the index from which the log is kept for a CommitMerge, or 0

	driving atomic.Bool
	holders atomic.Int32 // of the barrier

	ended   bool           // the region's keys are another's, or about to be. merger.endings guards it
	waiters []*replication // the write loop owns them
}

// replication is a caller that waits until all peers of a region have its log up to an index.
type replication struct {
	index uint64
	until time.Time
	done  chan error // of capacity 1
}

var errNotReplicated = errors.New("some peers lack a part of the log")

func (m *mergeState) publish(prepared *raft_serverpb.MergeState, barrier uint64) {
	m.prepared.Store(prepared)
	m.barrier.Store(barrier)
}

// beginDriving returns false if another goroutine drives.
func (m *mergeState) beginDriving() bool { return m.driving.CompareAndSwap(false, true) }
func (m *mergeState) endDriving()        { m.driving.Store(false) }
func (m *mergeState) end()               { m.ended = true }

// holdBarrier keeps this store from removing the barrier until release is called. It fails if the removal is under way, or if the
// region is itself being merged.
func (m *mergeState) holdBarrier() (release func(), ok bool) {
	m.holders.Add(1)
	release = func() { m.holders.Add(-1) }
	if m.driving.Load() {
		release()
		return nil, false
	}
	return release, true
}

// beginRelease is beginDriving for the removal of a barrier. It returns false unless there is one that may be removed.
func (m *mergeState) beginRelease() bool {
	if m.barrier.Load() == 0 || m.prepared.Load() != nil || !m.beginDriving() {
		return false
	}
	if m.holders.Load() > 0 {
		m.endDriving()
		return false
	}
	return true
}

func (m *mergeState) await(r *replication) { m.waiters = append(m.waiters, r) }

// settle ends the waits that are over, given that all peers have the log up to matched. If err is not nil, it fails all.
func (m *mergeState) settle(matched uint64, now time.Time, err error) {
	m.waiters = slices.DeleteFunc(m.waiters, func(r *replication) bool {
		switch {
		case err != nil || r.index <= matched:
			r.done <- err
		case now.After(r.until):
			r.done <- errNotReplicated
		default:
			return false
		}
		return true
	})
}
