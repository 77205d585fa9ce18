package raftstore

import (
	"runtime/pprof"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// applyLoop applies committed entries of its regions to the data. A turn takes all tasks that wait and applies them in
// few engine batches; a batch holds, for every region in it, the changes, the applied index and the changed descriptor.
// After a batch is committed its results are published: descriptors, applied indexes, then the answers to proposals, and
// a report to the write loops. Like the write loop it is a step function with one caller.
type applyLoop struct {
	store *Store
	box   *mailbox[applyTask]
	busy  atomic.Int64 // nanoseconds in turns; see ApplyMonitor

	batch       *engine.Batch
	dirty       []*peer              // regions in the batch
	settled     []settled            // proposals in the batch
	splits      []Split              // in the batch
	created     []*createdPeer       // by them
	merges      []merged             // in the batch
	successions []storage.Succession // the leaderships that begin on this store with the batch
	erased      []storage.Modify     // deletions in CFWrite in the batch

	unlocked [][]byte // consecutive deletions in CFLock of the current entry, which are not in the batch yet

	applied []appliedWrite // in the batch
	// checkpoint is the region whose last entry in the batch is a checkpoint, or nil.
	checkpoint *peer
	// ingesting is the region whose only entry in the batch has SSTables, or nil.
	ingesting *peer
	scratch   []byte
	shown     bool // the writes of this turn, to the observer
	remapped  bool // the batch changes a commit map
	fencing   bool // merger.endings is held until the batch is committed
}

// applyTask is work for one region, in the order of its log.
type applyTask struct {
	p         *peer
	entries   []raftpb.Entry
	proposals []*proposal // settled by the entries, in order
	aborted   indexRange  // the parts among the entries that are not applied
	atomic    string      // the encoded atomicState after the entries
	responses []raftpb.Message
	snapshot  *receivedSnapshot // replace the data by it; entries wait until it is done
	resume    *receivedSnapshot // it is done
	destroy   *destruction      // clear the data
	merge     bool              // the source of a merge that the region waits for is ready
	ingested  uint64            // the tables of the entry with this index are in the data
}

// settled is a proposal and its outcome, told once its batch is committed.
type settled struct {
	proposal *proposal
	err      error
}

// createdPeer is a region that a split made here.
type createdPeer struct {
	p        *peer
	region   *metapb.Region
	campaign bool
}

// appliedEvent reports to the write loop what of a region is now in the data.
type appliedEvent struct {
	at        applied
	responses []raftpb.Message
	changes   []changeOutcome
	reshaped  bool // the descriptor has changed
	split     bool // by a split or a merge
	merge     bool // the region is prepared for a merge, or not any more, or its barrier has changed
	removed   bool // this peer has left the region
	snapshot  bool // the data was replaced by a snapshot
}

// changeOutcome is a membership change that was applied, or rejected equally by all replicas.
type changeOutcome struct {
	change   raftpb.ConfChangeV2
	member   memberChange
	accepted bool
	left     []*metapb.Peer // the region by it
	confVer  uint64         // of the region since
}

// applier is the part of a peer that its apply loop owns.
type applier struct {
	p       *peer
	at      applied
	current *metapb.Region // as of at; published once committed
	report  appliedEvent   // gathered since the last batch
	dirty   bool           // in the loop's list
	gone    bool           // destroyed: tasks are dropped
	paused  bool           // a snapshot is being applied, tables are ingested, or the source of a merge is awaited: tasks wait
	awaits  bool           // the latter
	// ingested is the index of the last entry whose tables are in the data.
	ingested uint64
	backlog  []applyTask

	prepared *raft_serverpb.MergeState // for a merge into another region, nil: it is not
	barred   uint64                    // see mergeState.barrier
	bytes    uint64                    // changed in this batch
}

// batchBytesMax is when a batch is committed although more waits.
const batchBytesMax = 8 << 20

func newApplyLoop(s *Store) *applyLoop {
	return &applyLoop{store: s, box: newMailbox[applyTask](), batch: s.data.NewBatch()}
}

// applyLoopIndex assigns a region to one of n apply loops. It hashes the ID with the finalizer of SplitMix64, because splits
// allocate IDs in equal steps. The result depends only on the ID, so successive peers of a region share a loop, which orders their
// tasks. Nothing may assume that two regions share one, including the parts of a split or a merge.
func applyLoopIndex(regionID uint64, n int) int {
	h := (regionID ^ regionID>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return int((h ^ h>>31) % uint64(n))
}

// run is the loop's goroutine. Its label distinguishes the loops in CPU profiles.
func (l *applyLoop) run() {
	label := pprof.Labels("loop", strconv.Itoa(slices.Index(l.store.applyLoops, l)))
	pprof.SetGoroutineLabels(pprof.WithLabels(l.store.sup.ctx, label))
	var tasks []applyTask
	defer func() { l.abandon(tasks) }()
	for {
		select {
		case <-l.store.sup.stopping:
			return
		case <-l.box.wake:
		}
		tasks = l.box.take(tasks)
		begin := l.store.clock.Now()
		if err := l.turn(tasks); err != nil {
			l.store.sup.fail(err)
			return
		}
		l.busy.Add(int64(l.store.clock.Now().Sub(begin)))
	}
}

// abandon tells who waits for a proposal that the store has stopped: of the last turn, which may have failed, and those that
// still wait.
func (l *applyLoop) abandon(tasks []applyTask) {
	err := l.store.sup.stoppedError()
	for _, p := range l.store.regions.all() {
		if p.apply == l {
			tasks = append(tasks, p.applier.backlog...)
		}
	}
	for _, t := range append(tasks, l.box.close()...) {
		abandonAll(t.proposals, err)
	}
	for i := range l.settled {
		abandonAll([]*proposal{l.settled[i].proposal}, err)
	}
}

// turn is one step of the loop. An error is fatal to the store.
func (l *applyLoop) turn(tasks []applyTask) error {
	l.shown = l.store.writes.BeginApply()
	defer l.store.writes.EndApply()
	for i := range tasks {
		if err := l.do(&tasks[i]); err != nil {
			return err
		}
	}
	return l.commit()
}

func (l *applyLoop) do(t *applyTask) error {
	a := &t.p.applier
	switch {
	case t.resume != nil:
		return l.resume(a, t.resume)
	case t.merge:
		return l.resumeMerge(a)
	case t.ingested != 0:
		return l.resumeIngest(a, t.ingested)
	case a.paused:
		a.backlog = append(a.backlog, *t)
		return nil
	case a.gone && a.prepared != nil: // what came behind PrepareMerge has no effect
		finishAll(t.proposals, errRegionNotFound(t.p.regionID))
		return nil
	case a.gone:
		finishAll(t.proposals, errPeerRemoved)
		return nil
	case t.snapshot != nil:
		return l.startSnapshot(a, t.snapshot)
	case t.destroy != nil:
		return l.startDestroy(a, t.destroy)
	}
	return l.applyEntries(a, t)
}

// handToApply passes the first n pending entries to the apply loop. That a change of members or bounds is committed is made durable
// first. A peer that forgot the one might hold elections among the former members, or wait for them. One that forgot the
// other, a split, might be removed before it learns of it again: of the new region it would leave a log, whose entries are
// acknowledged, without the data that the log begins with.
func (p *peer) handToApply(n int) {
	if n == 0 {
		return
	}
	t := p.resolver.takeTask(n)
	p.resolved.Store(max(p.resolver.handed, p.resolver.aborted.to))
	t.p, t.proposals = p, p.proposals.claim(t.entries)
	for _, pr := range t.proposals {
		pr.whole.markResolved()
	}
	if slices.ContainsFunc(t.entries, reshapes) {
		p.log.RequireSync(p.loop.batch)
		p.proposals.onAdminCommitted(p.resolver.handed)
		p.hold(t)
		return
	}
	p.toApply(t)
}

// hold keeps a task until this round's batch is durable.
func (p *peer) hold(t applyTask) {
	p.held++
	p.loop.held = append(p.loop.held, t)
}

// toApply gives a task to the apply loop, behind those of the peer that are held.
func (p *peer) toApply(t applyTask) {
	if p.held > 0 {
		p.hold(t)
		return
	}
	t.handOver()
}

// reshapes tells whether an entry does more than write.
func reshapes(e raftpb.Entry) bool {
	h, ok := entryHeader(&e)
	return e.Type != raftpb.EntryNormal || ok && h.kind.isAdmin()
}

// handOver puts the task into the apply loop's mailbox.
func (t applyTask) handOver() {
	if !t.p.apply.box.put(t) {
		abandonAll(t.proposals, t.p.store.sup.stoppedError())
	}
}

// mark enters the region among those in the batch.
func (l *applyLoop) mark(a *applier) {
	if !a.dirty {
		a.dirty = true
		l.dirty = append(l.dirty, a.p)
	}
}

// commit writes the batch and publishes what it holds.
func (l *applyLoop) commit() error {
	defer l.endFence()
	if len(l.dirty) == 0 {
		return nil
	}
	for _, p := range l.dirty {
		if !p.gone && p != l.ingesting {
			l.putApplied(p)
		}
	}
	begin := l.store.clock.Now()
	if err := l.store.disk.deleteObserved(l.erased, func() error { return l.batch.Commit(false) }); err != nil {
		return err
	}
	l.store.metrics.apply.Observe(l.store.clock.Now().Sub(begin).Seconds())
	if l.checkpoint != nil {
		l.store.checkpoints.capture(l.checkpoint)
		l.checkpoint = nil
	}
	l.reportApplied()
	clear(l.erased)
	l.erased, l.remapped = l.erased[:0], false
	l.resetBatch()
	if err := l.finishIngest(); err != nil {
		return err
	}
	l.publish()
	return nil
}

// putApplied adds a region's applied index to the batch.
func (l *applyLoop) putApplied(p *peer) {
	l.scratch = encodeApplied(l.scratch[:0], p.at)
	l.batch.Put(cfLocal, appliedKey(p.regionID), l.scratch)
}

// allRecords are removals of what regions have in CFWrite.
func allRecords(regions ...*metapb.Region) []storage.Modify {
	var all []storage.Modify
	for _, r := range regions {
		all = append(all, storage.Modify{Op: storage.OpDeleteRange, CF: storage.CFWrite, Key: r.StartKey, EndKey: r.EndKey})
	}
	return all
}

// resetBatch keeps the memory of batches of ordinary size.
func (l *applyLoop) resetBatch() {
	if l.batch.Len() <= batchBytesMax {
		l.batch.Reset()
		return
	}
	if err := l.batch.Close(); err != nil {
		l.store.log.Warn("closing a batch", "err", err)
	}
	l.batch = l.store.data.NewBatch()
}

func (l *applyLoop) publish() {
	l.publishRegions()
	for _, p := range l.dirty {
		p.dirty = false
		p.applied.Store(p.at.index)
		p.size.onWrite(p.bytes)
		p.traffic.Add(p.bytes)
		p.bytes = 0
		if p.report.merge {
			p.merge.publish(p.prepared, p.barred)
			l.store.merger.wakeTarget(p.regionID)
		}
	}
	for _, m := range l.merges {
		l.publishMerged(m)
	}
	for i := range l.settled {
		l.settled[i].proposal.finish(l.settled[i].err)
	}
	for _, c := range l.created {
		c.p.loop.post(func(w *writeLoop) { w.adopt(c) })
	}
	for _, p := range l.dirty {
		report := p.report
		report.at = p.at
		p.report = appliedEvent{}
		p.loop.box.put(event{p: p, applied: &report})
	}
	clear(l.settled)
	l.dirty, l.settled, l.created, l.splits, l.merges = l.dirty[:0], l.settled[:0], nil, nil, nil
}

// publishRegions makes changed and new descriptors visible in one step.
func (l *applyLoop) publishRegions() {
	var list []shaped
	for _, p := range l.dirty {
		if p.report.reshaped {
			list = append(list, shaped{p: p, region: p.current})
		}
	}
	for _, c := range l.created {
		list = append(list, shaped{p: c.p, region: c.region, isNew: true})
	}
	for _, m := range l.merges {
		m.target.safe.reset(m.target.at.index)
		l.store.observer.OnMerge(m.from, m.to)
		list = append(list, shaped{p: m.source, isGone: true})
	}
	for _, s := range l.splits {
		l.store.observer.OnSplit(s)
	}
	for _, s := range l.successions {
		l.store.observer.OnSuccession(s)
	}
	l.successions = nil
	if len(list) > 0 {
		l.store.regions.publish(list...)
	}
	for _, s := range l.splits {
		l.store.observer.OnLoss(s.RegionID, s.Regions[len(s.Regions)-1])
	}
}
