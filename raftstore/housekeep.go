package raftstore

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage/engine"
)

const (
	// cutEntries and cutBytes are how much of a log is worth cutting; less waits for idleCutRuns runs. What is cut before
	// the log's memtable is full is never written to a table.
	cutEntries  = 1024
	cutBytes    = 8 << 20
	idleCutRuns = 30
	// keepEntries is what a follower keeps for others that are behind it when it becomes leader.
	keepEntries = 1024
	// surveyInterval is after how long the engine reads the keys of storage.CFLock again if it does not know them.
	surveyInterval = 10 * time.Second
	// mergeFlushRuns is how often the data is flushed so that the logs of merged regions can go.
	mergeFlushRuns = 10
	// replayRuns bounds how long compactions wait for the logs to be applied again after a start.
	replayRuns = 10
)

// housekeep is the goroutine for what nobody waits for: cutting logs, flushing for their sake, looking at sizes, telling
// the placement driver.
func (s *Store) housekeep() {
	ticks, stop := s.clock.NewTicker(s.cfg.HousekeepInterval)
	defer stop()
	h := newHousekeeper(s)
	for {
		select {
		case <-s.sup.stopping:
			return
		case <-s.data.Flushed():
			h.flushed()
		case <-ticks:
			h.turn()
		}
	}
}

// housekeeper is what the goroutine remembers.
type housekeeper struct {
	cfg      *Config
	clock    Clock
	log      *slog.Logger
	data     *engine.Engine
	raftLog  *raftlog.Log
	sup      *supervisor
	splitter *splitter
	merger   *merger
	flusher  *flusher
	views    *checkpoints

	surveying atomic.Bool // a survey job is queued or running; the worker clears it

	peers            func() []*peer
	beaten, surveyed time.Time
	run              int
	flushedAt        int64 // bytes of the logs at the last flush for their sake
}

func newHousekeeper(s *Store) *housekeeper {
	now := s.clock.Now()
	h := &housekeeper{
		cfg: &s.cfg, clock: s.clock, log: s.log, data: s.data, raftLog: s.raftLog, sup: s.sup, splitter: s.splitter, merger: s.merger,
		flusher: s.flusher, views: s.checkpoints, peers: s.regions.all, beaten: now, surveyed: now,
	}
	if s.rand != nil { // stores that start together shall not report together
		h.beaten = now.Add(-time.Duration(s.rand.Int64N(int64(s.cfg.PlacementInterval))))
	}
	h.survey()
	return h
}

// flushed cuts what can be cut after a flush, before it gets to the log's tables.
func (h *housekeeper) flushed() { h.cutLogs(h.peers(), cutEntries) }

// turn is what is done once an interval.
func (h *housekeeper) turn() {
	peers := h.peers()
	h.cutLogs(peers, h.worthCutting(h.run))
	h.run++
	if h.run >= replayRuns || replayed(peers) {
		h.data.StartCompactions()
		h.raftLog.StartCompactions()
	}
	h.flushedAt = h.flushForLog(h.flushedAt)
	h.flusher.tick()
	h.merger.buryMerged(h.run%mergeFlushRuns == 0)
	h.merger.resumeMerges(peers)
	h.merger.releaseBarriers(peers)
	for _, m := range h.merger.mergeWaits.all() {
		h.merger.hurrySource(m)
	}
	h.splitter.checkSizes(peers)
	h.views.expire()
	now := h.clock.Now()
	if now.Sub(h.surveyed) >= surveyInterval {
		h.surveyed = now
		h.survey()
	}
	if now.Sub(h.beaten) >= h.cfg.PlacementInterval {
		h.beaten = now
		reportAll(peers)
		h.splitter.recheckSizes(peers)
	}
}

// replayed tells whether the data has what is known to be committed. Of a peer that was loaded nothing may be known yet.
func replayed(peers []*peer) bool {
	return !slices.ContainsFunc(peers, func(p *peer) bool { return p.applied.Load() < p.committed.Load() })
}

// cutLogs has the logs cut below what of the data would survive a crash now, and the data flushed if they are too long.
// Logs with fewer than least entries stay, unless those are large.
func (h *housekeeper) cutLogs(peers []*peer, least uint64) {
	for _, p := range peers {
		start := p.logStart.Load()
		worthIt := p.logEnd.Load() >= start+least || p.logBytes.Load() >= cutBytes
		if !worthIt || p.applied.Load() <= start {
			continue
		}
		raw, err := h.data.GetDurable(cfLocal, appliedKey(p.regionID))
		if err != nil {
			h.log.Warn("cannot determine the durable applied index", "region", p.regionID, "err", err)
			return
		}
		if raw == nil {
			continue
		}
		at, err := decodeApplied(raw)
		if err != nil {
			h.sup.fail(err)
			return
		}
		if at.index > p.logStart.Load() {
			p.loop.post(func(l *writeLoop) { l.compact(p, at.index) })
		}
	}
}

// worthCutting is how many entries are worth it in this run.
func (h *housekeeper) worthCutting(run int) uint64 {
	if h.raftLog.Bytes() > h.cfg.LogBytesMax/2 || run%idleCutRuns == 0 {
		return 1
	}
	return cutEntries
}

// flushForLog has the data flushed when the logs have grown beyond their bound, and again after each further quarter of
// it: what stays although it is flushed is kept for peers that are behind. It returns the size at the last flush.
func (h *housekeeper) flushForLog(last int64) int64 {
	bytes := h.raftLog.Bytes()
	switch {
	case bytes <= h.cfg.LogBytesMax:
		return 0
	case last > 0 && bytes < last+h.cfg.LogBytesMax/4:
		return min(last, bytes)
	}
	if err := h.data.AsyncFlush(); err != nil {
		h.log.Warn("cannot flush to truncate the raft log", "err", err)
	}
	return bytes
}

// compact cuts a region's log up to a durable index, sparing what other peers may need.
func (l *writeLoop) compact(p *peer, durable uint64) {
	if p.stopped || p.rn == nil || p.snapshots.receiving() || p.merge.prepared.Load() != nil {
		return
	}
	index := durable
	if b := p.merge.barrier.Load(); b > 0 {
		index = min(index, b-1)
	}
	if !p.sole && p.log.Bytes() < l.store.cfg.LogKeepBytes {
		index = p.spare(index)
	}
	// Raft learns of applied entries by whole tasks, so later than the peer if one pauses. It reads the others before an election.
	if err := p.log.Compact(l.batch, min(index, p.appliedIndex, p.raftState().Applied)); err != nil {
		l.store.sup.fail(err)
		return
	}
	p.publishLog()
}

// spare lowers index to what all peers have, or on a follower by some unless its disk is full.
func (p *peer) spare(index uint64) uint64 {
	if !p.isLeader && p.store.health.fullness() != diskNormal {
		return index
	}
	if !p.isLeader {
		return index - min(index, keepEntries)
	}
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		if pr.State != tracker.StateSnapshot && !p.missesDeletion(id, pr.Match) {
			index = min(index, pr.Match)
		}
	})
	return index
}

// ReportRegions has the regions led here reported to the placement driver, which may know nothing of them.
func (rt *router) ReportRegions() { reportAll(rt.regions.all()) }

func reportAll(peers []*peer) {
	for _, p := range peers {
		if p.role.Load().isLeader {
			p.loop.post(func(*writeLoop) { p.heartbeat() })
		}
	}
}

// survey has the engine read again which keys of storage.CFLock there are, if it does not know.
func (h *housekeeper) survey() {
	if !h.surveying.CompareAndSwap(false, true) {
		return
	}
	h.sup.enqueue(func() {
		defer h.surveying.Store(false)
		if err := h.data.Survey(); err != nil {
			h.log.Warn("cannot read the keys of the lock family", "err", err)
		}
	})
}
