package raftstore

import (
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage/engine"
)

// health is what makes a store unfit to lead, see evacuate.go: it is slow or about to stop, or its disk is full or hangs.
//
//	full    free space is below the reserve; see diskspace.go
//	stuck   a sync of the raft log has not ended for stuckAfter, while other replicas have synced what this one has not. If
//	        none has, the load may be to blame, or a disk that all share, and it takes stuckSurely
//	slow    it replicates much more slowly than its peers; see evictslow.go
//
// It is safe for concurrent use without a lock. Only Store.watch, or the Stepper, measures the local disk.
type health struct {
	cfg     *Config
	clock   Clock
	log     *slog.Logger
	data    *engine.Engine
	raftLog *raftlog.Log

	leaving atomic.Bool // EvacuateLeaders was called

	knowsLow  func() bool   // Deps.KnowsLowSpace
	usage     atomic.Int32  // fullness
	fullSince atomic.Int64  // UnixNano of when usage left diskNormal
	staging   atomic.Uint64 // bytes that a snapshot may have
	others    sync.Map      // store id -> fullness, as far as it is not diskNormal

	fullStores atomic.Int32 // length of others

	stuckLoops atomic.Int32 // write loops whose syncs hang

	slow atomic.Pointer[slowStores]
}

const (
	stuckAfter  = time.Second
	stuckSurely = 5 * time.Second

	// SlowScoreMax is the slow score of a disk that hangs.
	SlowScoreMax = 100
	// slowScoreSlow is that of a slow store. Placement drivers of all releases keep leaders off it.
	slowScoreSlow = SlowScoreMax - 1
)

// Health is the state of a store.
type Health struct {
	SlowScore uint64   // 1: good; SlowScoreMax: its disk hangs; otherwise it is slow
	DiskFull  bool     // writes of new data are refused
	Leaving   bool     // the store is about to stop
	Damaged   []uint64 // regions with data in tables that cannot be read
}

// Differs reports whether the placement driver should hear of h at once, having heard of other.
func (h Health) Differs(other Health) bool {
	return h.Busy() != other.Busy() || h.Slow() != other.Slow() || h.Leaving != other.Leaving ||
		!slices.Equal(h.Damaged, other.Damaged)
}

// Busy reports whether the store can take neither leaders nor replicas.
func (h Health) Busy() bool { return h.DiskFull || h.SlowScore == SlowScoreMax }

// Slow reports whether the store replicates much more slowly than its peers, or its disk hangs.
func (h Health) Slow() bool { return h.SlowScore >= slowScoreSlow }

// Health returns the state of the store.
func (s *Store) Health() Health {
	h := s.health
	return Health{
		SlowScore: h.slowScore(), DiskFull: h.fullness() != diskNormal, Leaving: h.leaving.Load(),
		Damaged: s.repairs.damagedRegions(),
	}
}

// slowScore expresses the state on TiKV's scale. Only a disk that hangs reaches the maximum: a slow store still works.
func (h *health) slowScore() uint64 {
	switch {
	case h.isStuck():
		return SlowScoreMax
	case h.slow.Load().has(h.cfg.StoreID):
		return slowScoreSlow
	}
	return 1
}

// checkSyncs finds out, with each tick, whether the disk hangs.
func (l *writeLoop) checkSyncs() {
	late := time.Duration(0)
	if len(l.inFlight) > 0 {
		late = l.now.Sub(l.inFlight[0].begun)
	}
	waited := late / time.Duration(l.slowdown) // a sync also waits for a CPU
	stuck := waited >= stuckSurely || waited >= stuckAfter && (l.stuck || l.isBehind())
	if stuck == l.stuck {
		return
	}
	l.stuck = stuck
	h := l.store.health
	if stuck {
		h.stuckLoops.Add(1)
		l.store.log.Error("disk hangs: raft log sync has not finished", "since", late)
		return
	}
	h.stuckLoops.Add(-1)
	l.store.log.Info("disk responds again")
}

// isStuck reports whether the disk hangs.
func (h *health) isStuck() bool { return h.stuckLoops.Load() > 0 }

// isBehind reports whether another replica of a region led here has synced entries that this one has not.
func (l *writeLoop) isBehind() bool {
	for _, p := range l.active {
		if !p.isLeader {
			continue
		}
		if own, others := p.matches(); others > own {
			return true
		}
	}
	return false
}

// matches are the indexes up to which the log of a leader is durable here, and on the other replica that has most of it.
func (p *peer) matches() (own, others uint64) {
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		if id == p.id {
			own = pr.Match
		} else {
			others = max(others, pr.Match)
		}
	})
	return own, others
}
