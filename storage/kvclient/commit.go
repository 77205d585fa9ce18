package kvclient

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage"
)

// committer is the commit driver: the only code that decides whether a transaction is committed, rolled back or undetermined. Its
// mutationSource writes the locks, and the stores' responses select one of three protocols:
//
//	one phase     all keys went in one request, and the store chose a commit timestamp and wrote them. They are of one region, or
//	              of several that share their leader store and their replica stores
//	async commit  few keys: each store chose the least commit timestamp that its reads allow, and the primary lock lists the
//	              other keys. The last lock commits the transaction, at the greatest of those timestamps
//	two phases    the driver gets a commit timestamp and commits the primary key
//
// The remaining locks are committed in the background. A reader that meets one learns the outcome from the primary.
//
// Invariants, which checkOutcome asserts:
//   - The commit timestamp exceeds startTS, and the floor if a store has chosen it.
//   - A transaction that validates reads, ranges or references takes two phases, unless a store has validated it.
//   - The outcome is undetermined only after a request that could commit has lost its response.
//   - A transaction that a store has committed in one phase is never reported as failed.
type committer struct {
	c *Client
	writeOptions
	startTS uint64
	// forUpdateTS is the newest timestamp of the pessimistic locks, or 0 in an optimistic transaction.
	forUpdateTS uint64
	began       time.Time
	fence       Fence                // may be nil
	lease       Lease                // may be nil
	references  map[string]Reference // checked between the two phases
	waived      *KeySet              // see InternalTxn.WaiveReferences
	spill       *spill               // has further references; may be nil
	reads       []*read              // validated between the two phases; see Txn.SetSerializable
	rangeLocks  *rangeLocks
	locked      []storage.ReadRange // checked between the two phases; see RangeLock
	// blockedMax is how long a prewrite waits for the locks of other transactions.
	blockedMax time.Duration
	yields     bool // see InternalTxn.Yield
	impatient  bool // see InternalTxn.Impatient
	opts       *TxnOptions
	// wantsBarrier asks for a read barrier at the unused timestamp, because the next transaction may speculate too.
	wantsBarrier bool

	// The source sets these before it prewrites.
	primary []byte
	keys    int           // the mutations; an estimate unless they are in memory
	locks   int           // the mutations that leave a lock; the others only check a key
	life    time.Duration // of the locks, from now
	chunk                 // the mutations that prewriteAll sends
	// floor is a timestamp from after the call of Commit. A commit timestamp that stores choose must exceed it, so that the
	// transaction is ordered after all that were acknowledged before.
	floor uint64
	// floorKey is set instead of floor if the request with this key is to get it; see chooseFloor.
	floorKey []byte
	// storeValidates is like onePC, for a transaction that would take two phases; see storevalidation.go. It changes only while no
	// request is in flight.
	storeValidates bool
	// checksKeys is set if a request that may commit has mutations that leave no lock, and so no record of the outcome.
	checksKeys bool

	// mu guards the rest while requests are in flight.
	mu    sync.Mutex
	onePC bool // all keys may go in one request, which commits
	async bool
	apart bool // a store has refused to commit keys of several regions in one request
	// open is set once a request that could commit the transaction has lost its response.
	open        bool
	lost        bool // some response was lost
	minCommitTS uint64
	onePCTS     uint64
	onePCStore  uint64
	stopBeat    func() // ends the driver's heartbeat; nil if it has none
	// prepared is set once a prewrite has asked for prepared versions. ranges then covers all prewritten keys, by region ID.
	prepared bool
	ranges   map[uint64]KeyRange
	// written has the items of the requests that may have left locks, unless the transaction has spilled.
	written     [][]int32
	writtenRoom [2][]int32
}

// mutationSource holds a transaction's writes: in memory (memorySource), in temporary files (ending), or already as locks in the
// stores (bulk). It moves keys, and decides nothing.
type mutationSource interface {
	// prewrite writes the locks of all mutations.
	prewrite(ctx context.Context, cm *committer) error
	// commitLocks commits the locks that remain after the commit point.
	commitLocks(ctx context.Context, cm *committer, commitTS uint64) error
	// mayHoldLocks reports whether rollbackLocks has anything to do.
	mayHoldLocks(cm *committer) bool
	// rollbackLocks removes all locks, after a complete or partial prewrite.
	rollbackLocks(ctx context.Context, cm *committer) error
	// inBackground runs f later, while the mutations are still readable.
	inBackground(cm *committer, f func(context.Context) error)
}

// writeOptions are the settings that accompany a transaction's writes up to its commit point.
type writeOptions struct {
	diskFull kvrpcpb.DiskFullOpt
	priority kvrpcpb.CommandPri
	control  ResourceControl
	source   uint64
}

// requestContext returns the context of a request that writes muts to r.
func (o *writeOptions) requestContext(r *Region, muts []*kvrpcpb.Mutation) *kvrpcpb.Context {
	ctx := r.Context()
	ctx.DiskFullOpt, ctx.Priority, ctx.TxnSource = diskFullOpt(o.diskFull, muts), o.priority, o.source
	o.control.fill(ctx)
	return ctx
}

func (t *Txn) writeOptions() writeOptions {
	return writeOptions{t.diskFull, t.priority, t.first.control, t.source}
}

const (
	// PrewriteBytesMax bounds the keys and values of one request, and so of one raft entry. A transaction of one region
	// commits in one phase if it has no more.
	PrewriteBytesMax = 8 << 20
	// commitKeysMax bounds the keys of one commit or rollback request.
	commitKeysMax = 2048
	// hugeCommitKeysMax and hugeCommitBytes replace that bound for a huge transaction. From about a megabyte on, a store replicates
	// appended write records as an SSTable, which bypasses the memtables of all replicas.
	hugeCommitKeysMax = 32 << 10
	hugeCommitBytes   = 4 << 20
	// asyncKeysMax and asyncBytesMax bound the keys of an async commit: the primary's lock holds them.
	asyncKeysMax  = 256
	asyncBytesMax = 4 << 10

	lockTTLMin = 3 * time.Second
	lockTTLMax = 20 * time.Second
)

// Commit writes the buffer. After an error nothing is written, unless it is *UndeterminedError. Pessimistic locks are
// gone afterwards whatever comes of it, soon if not at once. The transaction is not to be used any more.
func (t *Txn) Commit(ctx context.Context) error {
	defer waits.Enter(ctx, waits.Commit).Leave()
	defer t.countMemory(0)
	defer t.releaseAbandoned()
	t.ranges.stopFlush()
	defer t.ranges.release()
	if s := t.buf.spill; s != nil {
		return s.commit(ctx)
	}
	defer t.releaseGuards()
	defer t.pess.stopHeartbeat()
	t.ended = true
	switch {
	case t.Flushed():
		return t.bulk.commit(ctx)
	case t.buf.writes():
		return t.commitBuffer(ctx)
	}
	locked := t.locked()
	defer t.release(t.pess, locked)
	return t.confirmLocks(ctx, func(request sendKeys) error {
		return t.c.sendKeys(ctx, t.c.newBackoff(t.c.opts.WriteBudget), locked, request)
	})
}

func (t *Txn) newCommitter() *committer {
	cm := &committer{
		c: t.c, writeOptions: t.writeOptions(), startTS: t.startTS, began: t.began, fence: t.fence, references: t.references,
		waived: t.waived, spill: t.buf.spill, reads: t.readsToValidate(), blockedMax: cmp.Or(t.commitWait, t.c.opts.WriteBudget),
		yields: t.yields, opts: &t.opts, wantsBarrier: t.speculates, rangeLocks: &t.ranges, locked: t.ranges.toCheck(),
		lease: t.lease,
	}
	if t.single && !t.first.deferred {
		cm.floor = t.Internal().SnapshotTS()
	}
	if t.impatient {
		cm.blockedMax, cm.impatient = ImpatientWait, true
	}
	if p := t.pess; p != nil {
		cm.forUpdateTS = p.forUpdateTS
		if p.locks() {
			cm.primary = p.primary
		}
	}
	return cm
}

// run commits the mutations of source, or rolls them back. If the outcome is undetermined, it leaves the locks to readers.
func (cm *committer) run(ctx context.Context, source mutationSource) error {
	defer cm.c.took(cm.c.metrics.commits, cm.c.opts.Now())
	defer cm.stopHeartbeat()
	commitTS, err := cm.commit(ctx, source)
	if err != nil {
		commitTS, err = cm.outcome(ctx, err)
	}
	_, undetermined := errors.AsType[*UndeterminedError](err)
	if invariants.Enabled {
		cm.checkOutcome(commitTS, err, undetermined)
	}
	cm.c.metrics.committed(cm, err)
	if err == nil {
		cm.rangeLocks.releaseCommitted(cm.onePCStore)
	}
	switch {
	case undetermined, err != nil && !source.mayHoldLocks(cm):
	case err != nil:
		source.inBackground(cm, func(ctx context.Context) error { return cm.rollbackLocks(ctx, source) })
	case cm.onePCTS == 0 && (cm.locks > 1 || cm.locks == 1 && cm.async):
		cm.commitLocksLater(source, commitTS)
	}
	return err
}

// commit runs the protocol up to the commit point. It returns 0 if the mutations only check keys.
func (cm *committer) commit(ctx context.Context, source mutationSource) (commitTS uint64, err error) {
	switch err := source.prewrite(ctx, cm); {
	case err != nil:
		return 0, err
	case cm.onePCTS != 0:
		return cm.onePCTS, nil
	case cm.locks == 0:
		return 0, cm.rangeLocks.check(ctx, cm.locked, cm.startTS)
	case cm.async:
		return cm.minCommitTS, nil
	}
	return cm.commitPrimary(ctx, cm.c.newBackoff(cm.c.opts.WriteBudget))
}

func (cm *committer) checkOutcome(commitTS uint64, err error, undetermined bool) {
	chosen := cm.onePCTS != 0 || cm.async
	switch {
	case err == nil && cm.locks > 0 && commitTS <= cm.startTS:
		invariants.Failf("transaction %d commits at %d", cm.startTS, commitTS)
	case err == nil && cm.locks > 0 && chosen && commitTS <= cm.floor:
		invariants.Failf("transaction %d commits at %d, not above its floor %d", cm.startTS, commitTS, cm.floor)
	case chosen && cm.validates() && !cm.storeValidates:
		invariants.Failf("transaction %d skips its validation", cm.startTS)
	case undetermined && !cm.open:
		invariants.Failf("transaction %d is undetermined, but cannot have committed", cm.startTS)
	case err != nil && cm.onePCTS != 0:
		invariants.Failf("transaction %d has committed at %d, but fails with %v", cm.startTS, cm.onePCTS, err)
	}
}

// validates reports whether a check comes between the two phases.
func (cm *committer) validates() bool { return len(cm.references)+len(cm.reads)+len(cm.locked) > 0 }

// keepLocksAlive starts the heartbeat of an optimistic transaction. A pessimistic one has its own.
func (cm *committer) keepLocksAlive() {
	if cm.stopBeat == nil && cm.forUpdateTS == 0 {
		cm.stopBeat = cm.c.keepAliveOnceLocked(cm.startTS, cm.primary, cm.c.opts.Now().Sub(cm.began), cm.life)
	}
}

func (cm *committer) stopHeartbeat() {
	if cm.stopBeat != nil {
		cm.stopBeat()
	}
}

// lockTTL gives larger transactions more time before others may think their client dead.
func lockTTL(size int) time.Duration {
	ttl := time.Duration(math.Sqrt(float64(size)/(1<<20)) * float64(6*time.Second))
	return min(max(ttl, lockTTLMin), lockTTLMax)
}

// newCommitTS takes a commit ts that the fence and the lease let pass.
func (cm *committer) newCommitTS(ctx context.Context) (uint64, error) {
	ts, err := cm.c.TS(ctx)
	if err != nil {
		return ts, err
	}
	last, err := cm.lastCommitTS(ctx, ts)
	if err == nil && ts > last {
		err = ErrFenced
	}
	return ts, err
}

// maxCommitTS is the limit for stores that choose the commit ts; 0: there is none. A store that would exceed it falls back to two
// phases.
func (cm *committer) maxCommitTS(ctx context.Context) (uint64, error) {
	if cm.fence == nil && cm.lease == nil {
		return 0, nil
	}
	last, err := cm.lastCommitTS(ctx, max(cm.startTS, cm.forUpdateTS))
	if err != nil {
		return 0, permanent{err}
	}
	return last, nil
}

// lastCommitTS returns the greatest commit ts that is allowed, once the lease covers ts.
func (cm *committer) lastCommitTS(ctx context.Context, ts uint64) (last uint64, err error) {
	if last = math.MaxUint64; cm.lease != nil {
		last, err = cm.lease.Cover(ctx, ts)
	}
	if err != nil || cm.fence == nil {
		return last, err
	}
	fence, err := cm.fence(ctx)
	return min(last, fence), err
}

// commitLocksLater commits the remaining locks in the background. Meanwhile this client's readers pass them without a request.
func (cm *committer) commitLocksLater(source mutationSource, commitTS uint64) {
	resolver := cm.c.resolver
	announced := cm.keys >= hugeTxn && resolver.beginFinishing(cm.startTS)
	resolver.beginCommitting(cm.startTS, commitTS)
	source.inBackground(cm, func(ctx context.Context) error {
		defer resolver.endCommitting(cm.startTS)
		if announced {
			defer resolver.endFinishing(cm.startTS)
		}
		if cm.prepared {
			return cm.resolveRanges(ctx, commitTS)
		}
		return source.commitLocks(ctx, cm, commitTS)
	})
}

// rollbackLocks removes the locks of a failed transaction, and then its spans from the commit maps.
func (cm *committer) rollbackLocks(ctx context.Context, source mutationSource) error {
	if err := source.rollbackLocks(ctx, cm); err != nil || !cm.prepared {
		return err
	}
	return cm.resolveRanges(ctx, 0)
}
