package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage"
)

// pessimism is what a pessimistic transaction has beside its buffer. Its locks are marked there.
//
// The first key locked is the primary, whose lock a heartbeat keeps alive and which all other locks name. It stays the
// primary at Commit.
type pessimism struct {
	// forUpdateTS: Lock accepts what was committed up to here, and reports what is newer as a conflict.
	forUpdateTS uint64
	newestTS    uint64 // of the locks that statements inside of the running one have taken, see SetView
	primary     []byte
	stop        func()      // ends the heartbeat; nil while there is no lock
	conflictTS  uint64      // the greatest of the grants; above forUpdateTS if ReadNewest has failed since
	hasShared   bool        // some lock may need an upgrade
	unconfirmed []earlyRead // see InternalTxn.Confirm
	spareGrants []lockGrant
	reading     lockCall // the running or last LockRead
}

// NoWait makes Lock fail at once where another transaction holds a lock.
const NoWait time.Duration = -1

// lockKeysMax bounds the keys of one lock request.
const lockKeysMax = 1024

// Lock takes the locks of keys until the transaction ends, waiting for other transactions up to wait for each region. Keys
// that exist, but must not by what was written to them (Insert), fail with *KeyExistsError. A version newer than what
// ReadNewest has shown, or the snapshot where that was not called, fails with *WriteConflictError: the caller reads again,
// and decides again what to lock. Other outcomes to expect are *LockTimeoutError, ErrLockNoWait and *DeadlockError. A call
// that fails holds none of the locks that it did not find held.
//
// In an optimistic transaction nothing is sent: that nobody else has written the keys is checked by Commit.
func (t *Txn) Lock(ctx context.Context, keys [][]byte, wait time.Duration) error {
	return t.lockAs(ctx, lockedAlone, keys, wait)
}

// LockShared is Lock for keys that nobody is to change, but that others may lock so, too. Lock makes such a lock the transaction's own: at once if
// nobody else has it, else once the others have ended. Two transactions that share a lock and both want that end in *DeadlockError.
func (t *Txn) LockShared(ctx context.Context, keys [][]byte, wait time.Duration) error {
	return t.lockAs(ctx, lockedWith, keys, wait)
}

func (t *Txn) lockAs(ctx context.Context, mode lockMode, keys [][]byte, wait time.Duration) error {
	if t.pess != nil && t.holdsAll(keys, mode) {
		return t.Internal().Err()
	}
	keys = sortedSet(keys)
	if t.pess == nil { // Commit takes the locks: for a moment, in which there is no use in sharing them
		for _, k := range keys {
			t.buf.lock(k, lockedAlone)
			if err := t.spillIfFull(); err != nil {
				return err
			}
		}
		return nil
	}
	l := &lockCall{t: t, p: t.pess, mode: mode, wait: wait}
	return t.retryWithSnapshot(ctx, func() error { return t.takeLocks(ctx, keys, l) })
}

// Holds reports whether Lock would have nothing to do for keys in a pessimistic transaction.
func (t InternalTxn) Holds(keys [][]byte) bool { return t.holdsAll(keys, lockedAlone) }

// holdsAll reports whether takeLocks has nothing to do: all keys are locked, and none is an insert that has yet to be checked.
func (t *Txn) holdsAll(keys [][]byte, mode lockMode) bool {
	return !slices.ContainsFunc(keys, func(k []byte) bool { return t.buf.lockOf(k) < mode || t.buf.mustNotExist(k) })
}

// takeLocks takes those locks of keys that the transaction does not hold.
func (t *Txn) takeLocks(ctx context.Context, keys [][]byte, l *lockCall) error {
	fresh, held := keys, func(k []byte) bool { return t.buf.lockOf(k) >= l.mode }
	if slices.ContainsFunc(keys, held) {
		fresh = slices.DeleteFunc(slices.Clone(keys), held)
	}
	if err := t.checkInserts(ctx, keys, len(fresh)); err != nil {
		return err
	}
	if err := t.Internal().Err(); err != nil || len(fresh) == 0 {
		return err
	}
	l.until = t.c.opts.Now().Add(l.wait)
	if l.mode != lockedAlone || !l.p.hasShared {
		return t.takeFresh(ctx, fresh, l)
	}
	changed, err := t.upgrade(ctx, fresh, l)
	if err != nil {
		return err
	}
	fresh = slices.DeleteFunc(slices.Clone(fresh), func(k []byte) bool { return t.buf.lockOf(k) >= l.mode })
	if err := t.takeFresh(ctx, fresh, l); err != nil {
		return err
	}
	return t.confirmShared(ctx, changed)
}

// takeFresh takes locks that the transaction does not hold.
func (t *Txn) takeFresh(ctx context.Context, keys [][]byte, l *lockCall) error {
	if len(keys) == 0 {
		return nil
	}
	if err := l.run(ctx, keys); err != nil {
		if exists := new(KeyExistsError); errors.As(err, &exists) { // which the caller has thus read
			t.first.reads.addKeys(t.snap.ts, exists.Key)
		}
		if l.partly {
			t.release(l.p, slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool { return t.buf.lockOf(k) != notLocked }))
		}
		return err
	}
	defer t.dropLockedReads()
	for i, k := range keys {
		var g *lockGrant
		if l.reads {
			g = &l.grants[i]
		}
		l.markLocked(k, g)
		_ = t.spillIfFull() // the other locks have to be recorded, so that Rollback releases them
	}
	return t.Internal().Err()
}

// markLocked records a lock that a store has granted. g is nil if the request did not read.
func (l *lockCall) markLocked(key []byte, g *lockGrant) {
	t, p := l.t, l.p
	e := t.buf.lock(key, l.mode)
	if invariants.Enabled && (!p.locks() || e.lockedSince == 0 && e.grant != nil) {
		invariants.Failf("the lock on key %x has no primary, or a grant without a timestamp", key)
	}
	e.lockedSince = cmp.Or(e.lockedSince, max(p.forUpdateTS, g.conflictTS()))
	if g != nil {
		e.grant, l.conflict = g, l.conflict || g.conflict
		t.buf.held += len(g.val) + grantBytes
		if g.conflict && t.early {
			p.unconfirmed = append(p.unconfirmed, earlyRead{key, g.val})
		}
	}
	t.buf.checked(key)
	t.observeKey(key, l.mode == lockedWith)
	p.hasShared = p.hasShared || l.mode == lockedWith
}

// releaseTS returns a timestamp that is not below the for_update_ts of any lock.
func (p *pessimism) releaseTS() uint64 { return max(p.forUpdateTS, p.newestTS, p.conflictTS) }

// TryLock takes the locks of those keys that no other transaction holds, and returns the others. Errors are those of Lock but for
// ErrLockNoWait; what had been locked by then stays locked.
func (t *Txn) TryLock(ctx context.Context, keys [][]byte) (held [][]byte, err error) {
	return t.tryLock(ctx, lockedAlone, keys)
}

// TryLockShared is TryLock for locks that others may share.
func (t *Txn) TryLockShared(ctx context.Context, keys [][]byte) (held [][]byte, err error) {
	return t.tryLock(ctx, lockedWith, keys)
}

func (t *Txn) tryLock(ctx context.Context, mode lockMode, keys [][]byte) (held [][]byte, err error) {
	for keys = sortedSet(keys); len(keys) > 0; {
		err := t.lockAs(ctx, mode, keys, NoWait)
		var taken *lockHeldError
		if !errors.As(err, &taken) {
			return held, err
		}
		at, found := slices.BinarySearchFunc(keys, taken.key, bytes.Compare)
		if !found {
			return held, err
		}
		before, err := t.tryLock(ctx, mode, keys[:at]) // a call that fails has locked nothing
		held = append(append(held, before...), keys[at])
		if err != nil {
			return held, err
		}
		keys = keys[at+1:]
	}
	return held, nil
}

// checkInserts looks at those keys that are to be inserted and were locked before: nobody else can have changed them since.
func (t *Txn) checkInserts(ctx context.Context, keys [][]byte, fresh int) error {
	if fresh == len(keys) {
		return nil
	}
	held := slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool { return t.buf.lockOf(k) == notLocked || !t.buf.mustNotExist(k) })
	if len(held) == 0 {
		return nil
	}
	if err := t.Internal().EnsureSnapshot(ctx); err != nil {
		return err
	}
	found, err := t.snap.BatchGet(ctx, held)
	if err != nil {
		return err
	}
	for _, k := range held {
		if found[string(k)] != nil {
			return &KeyExistsError{Key: k}
		}
	}
	for _, k := range held {
		t.buf.checked(k)
		if err := t.spillIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// lockCall is one call of Txn.Lock.
type lockCall struct {
	t     *Txn
	p     *pessimism // whose primary the locks name
	mode  lockMode
	wait  time.Duration
	until time.Time
	// onlyExisting: keys that do not exist are not locked. It needs reads.
	onlyExisting bool
	// since is what the request accepts in place of forUpdateTS; 0: that.
	since uint64
	// reads: the stores are to send the values, too. grants then has an element for each of keys.
	reads    bool
	keys     [][]byte // of run, ascending
	grants   []lockGrant
	conflict bool // some value is newer than forUpdateTS
	// partly: some locks may have been taken though the call failed. A request by itself takes all of its locks or none.
	partly  bool
	backoff Backoff // of run
	// piggyback has a timestamp from after the last request, or 0; see sendLock.
	piggyback storage.Piggyback
}

// run locks the keys of the primary's region before all others: a lock without a primary looks like one of a dead client.
func (l *lockCall) run(ctx context.Context, keys [][]byte) error {
	t, bo := l.t, &l.backoff
	*bo = t.c.backoff(t.c.opts.WriteBudget)
	if l.reads {
		l.keys, l.grants = keys, l.p.newGrants(len(keys))
		defer l.recordConflicts()
	}
	if l.p.stop == nil {
		r, err := t.c.regions.locate(ctx, bo, keys[0])
		if err != nil {
			return err
		}
		l.p.primary = keys[0]
		first := keys[:min(r.prefix(keys), lockKeysMax)]
		if err := l.batch(ctx, bo, batch{r, first}); err != nil {
			return err
		}
		l.startHeartbeat()
		keys, l.partly = keys[len(first):], true
	}
	return l.all(ctx, bo, keys)
}

// recordConflicts lets a release find the locks that were granted above forUpdateTS.
func (l *lockCall) recordConflicts() {
	for i := range l.grants {
		l.p.conflictTS = max(l.p.conflictTS, l.grants[i].conflictTS())
	}
}

// startHeartbeat keeps the primary lock alive.
func (l *lockCall) startHeartbeat() {
	t := l.t
	l.p.stop = t.c.keepAlive(t.startTS, l.p.primary, t.c.opts.Now().Sub(t.began), lockTTLMax, txnLifeMax)
}

// all locks keys of several regions concurrently.
func (l *lockCall) all(ctx context.Context, bo *Backoff, keys [][]byte) error {
	if len(keys) == 0 {
		return nil
	}
	if !l.partly { // otherwise other requests may be running
		l.partly = true
	}
	if len(keys) == 1 {
		r, err := l.t.c.regions.locate(ctx, bo, keys[0])
		if err != nil {
			return err
		}
		return l.batch(ctx, bo, batch{r, keys})
	}
	return l.t.c.eachRegion(ctx, bo, keys, lockKeysMax, l.batch)
}

// batch locks the keys of one region.
func (l *lockCall) batch(ctx context.Context, bo *Backoff, b batch) error {
	c := l.t.c
	msg := l.message(b.keys)
	defer msg.release()
	req := &msg.req
	var deadline time.Time // for resolving locks; zero until one is met
	for rangeWaits := 0; ; {
		var resp *kvrpcpb.PessimisticLockResponse
		done, err := c.sendTo(ctx, bo, b.region, func(st Store, r *Region) (*errorpb.Error, error) {
			req.Context, req.WaitTimeout = msg.context.New(), l.timeout()
			r.fill(req.Context)
			msg.sent = msg.sent || !inProcess(st)
			req.Context.ResourceGroupTag, req.Context.TxnSource = msg.tag[:], l.t.source
			req.LockTtl = c.ttlFromNow(l.t.began, lockTTLMax)
			var err error
			resp, err = l.sendLock(ctx, st, r, req)
			return resp.GetRegionError(), err
		})
		switch {
		case err != nil:
			l.t.abandoned.add(b.keys)
			return unavailable(b.keys[0], err)
		case !done:
			return l.all(ctx, bo, b.keys)
		}
		waits.QueuedFor(ctx, time.Duration(resp.ExecDetailsV2.GetWriteDetail().GetPessimisticLockWaitNanos()))
		locks, err := splitLocks(resp.Errors)
		if err != nil {
			return err
		}
		if len(locks) == 0 {
			l.setGrants(b.keys, resp)
			return nil
		}
		if locks[0].LockType == storage.OpLockRanges && l.wait >= 0 {
			// An intent would stay while this request waits for a rival that has got the key first. That rival would deadlock if it
			// went on to lock a range around the key. So it keeps one only if it is about to starve, or if its own range lock
			// leaves no rival a chance.
			op := storage.OpLockRanges
			if rangeWaits++; l.mode == lockedAlone && rangeWaits <= backOffsMax && !l.t.ranges.protects(locks[0].Key) {
				op = storage.OpCheckRanges
			}
			if err := l.t.ranges.awaitKeys(ctx, bo, op, b.keys, l.mode.ofRange(), l.until.Sub(c.opts.Now())); err != nil {
				return err
			}
			req.IsFirstLock = false
			continue
		}
		if deadline.IsZero() {
			deadline = resolveDeadline(c.opts.Now(), l.until)
		}
		if err := l.blocked(ctx, bo, b, locks, deadline); err != nil {
			return err
		}
	}
}

// lockMessage is a lock request and what it refers to. For one key it is one allocation.
type lockMessage struct {
	req       kvrpcpb.PessimisticLockRequest
	context   inline.Value[kvrpcpb.Context]
	tag       [storage.WaitTagLen]byte
	mutation  [1]kvrpcpb.Mutation
	mutations [1]*kvrpcpb.Mutation
	// sent is set once the request has gone to another process.
	sent bool
}

// lockMessages holds zero messages.
var lockMessages = sync.Pool{New: func() any { return new(lockMessage) }}

func (m *lockMessage) release() {
	if !m.sent {
		*m = lockMessage{}
		lockMessages.Put(m)
	}
}

func (l *lockCall) message(keys [][]byte) *lockMessage {
	t := l.t
	msg := lockMessages.Get().(*lockMessage)
	msg.tag = storage.WaitTag{Since: t.c.opts.Now(), Shared: l.mode == lockedWith, Weight: t.ranges.weight(len(keys))}.Encode()
	req := &msg.req
	*req = kvrpcpb.PessimisticLockRequest{
		PrimaryLock: l.p.primary, StartVersion: t.startTS, ForUpdateTs: cmp.Or(l.since, l.p.forUpdateTS), MinCommitTs: l.minCommitTS(),
		LockTtl:     t.c.ttlFromNow(t.began, lockTTLMax),
		IsFirstLock: t.holdsNothing() && !l.partly, ReturnValues: l.reads, LockOnlyIfExists: l.onlyExisting,
		Mutations: inline.Make(msg.mutations[:], len(keys)),
	}
	op := kvrpcpb.Op_PessimisticLock
	if l.mode == lockedWith {
		op = kvrpcpb.Op_SharedPessimisticLock
	}
	all := inline.Make(msg.mutation[:], len(keys))
	for i, k := range keys {
		all[i] = kvrpcpb.Mutation{Op: op, Key: k}
		if t.buf.mustNotExist(k) {
			all[i].Assertion = kvrpcpb.Assertion_NotExist
		}
		if l.reliesOnShare(k) {
			storage.SetUninterruptedUpgrade(&all[i])
		}
		req.Mutations[i] = &all[i]
	}
	if l.reads && l.since == 0 && len(keys) == 1 && all[0].Assertion == kvrpcpb.Assertion_None {
		req.WakeUpMode = kvrpcpb.PessimisticLockWakeUpMode_WakeUpModeForceLock
	}
	return msg
}

func (l *lockCall) minCommitTS() uint64 {
	if l.t.Serializable() {
		return 0 // the prewrite would inherit it; see committer.mark
	}
	return l.p.forUpdateTS + 1
}

// timeout is what is left to wait, in the protocol's terms: ms, negative for not at all.
func (l *lockCall) timeout() int64 {
	if l.wait < 0 {
		return -1
	}
	return max(1, l.until.Sub(l.t.c.opts.Now()).Milliseconds())
}

// blocked deals with locks that the store waited for in vain, or met while told not to wait.
func (l *lockCall) blocked(ctx context.Context, bo *Backoff, b batch, locks []*kvrpcpb.LockInfo, deadline time.Time) error {
	defer enterLockWait(ctx, locks[0]).Leave()
	c := l.t.c
	// A lock that has changed hands while the store waited has a holder that lives. To look after it would hold up its commit.
	since := storage.SinceLockUpdate(locks[0])
	oneKey := bytes.Equal(locks[0].Key, locks[len(locks)-1].Key)
	if oneKey && since > 0 && since < lockTTLMin/2 && l.wait >= 0 && c.opts.Now().Before(l.until) && !c.isOrphan(locks[0]) {
		return nil
	}
	if l.wait < 0 && len(locks) == 1 && l.isLivePrimary(locks[0]) {
		return &lockHeldError{locks[0].Key}
	}
	if len(b.keys) >= awaitedLocksMin && locks[0].TxnSize >= hugeTxn {
		if waited, err := c.awaitOwnCommitBy(ctx, deadline, locks[0]); waited {
			return err
		}
	}
	var alive bool
	err := c.resolveBy(ctx, deadline, func(ctx context.Context) (err error) {
		others := slices.DeleteFunc(slices.Clone(b.keys), func(key []byte) bool { return bytes.Equal(key, locks[0].Key) })
		if finished, err := c.resolver.finishFew(ctx, bo, locks, others); finished || err != nil {
			return err
		}
		if _, alive, err = c.resolver.resolve(ctx, bo, 0, locks, true); err != nil || alive {
			return err
		}
		return c.resolver.sweep(ctx, bo, b.region, locks[0], pointRange(b.keys[len(b.keys)-1]).End)
	})
	late := errors.Is(err, errResolveTimeout)
	switch {
	case !late && (err != nil || !alive):
		return err
	case l.wait < 0:
		return &lockHeldError{locks[0].Key}
	case late || !c.opts.Now().Before(l.until):
		return &LockTimeoutError{Lock: locks[0]}
	case since == 0: // the store did not wait
		return c.opts.Sleep(ctx, backoffLock.first)
	}
	return nil
}

// isLivePrimary reports whether a lock is the pessimistic primary lock of its transaction and has not expired. A request for the
// status of that transaction would only find the same lock.
func (l *lockCall) isLivePrimary(lock *kvrpcpb.LockInfo) bool {
	now := tso.Physical(l.t.startTS) + l.t.c.opts.Now().Sub(l.t.began).Milliseconds()
	return lock.LockType == kvrpcpb.Op_PessimisticLock && bytes.Equal(lock.Key, lock.PrimaryLock) &&
		now < tso.Physical(lock.LockVersion)+int64(lock.LockTtl) && !l.t.c.isOrphan(lock)
}

// locked lists the keys whose locks the transaction holds.
func (t *Txn) locked() (keys [][]byte) {
	if !t.pess.locks() {
		return nil
	}
	for _, i := range t.buf.order() {
		if e := &t.buf.entries[i]; e.locked != notLocked {
			keys = append(keys, e.key)
		}
	}
	return keys
}

// releaseMax bounds the time that release spends in back-off: whose statement has ended does not wait for regions that cannot be reached.
const releaseMax = time.Second

// release gives up pessimistic locks at or below the present forUpdateTS, whether they were obtained or not. Others may
// wait for them, so it is done when release returns, unless that would take long. Then those of a transaction that has ended are released in the
// background; while it goes on, it may lock the same keys again.
func (t *Txn) release(p *pessimism, keys [][]byte) {
	if p == nil || len(keys) == 0 {
		return
	}
	if slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, p.primary) }) {
		p.stopHeartbeat() // the next lock is the first one, and chooses the primary
	}
	c, startTS := t.c, t.startTS
	release := pessimisticRollback(startTS, p.releaseTS())
	err := c.sendKeys(c.ctx, c.newBackoff(releaseMax), keys, release)
	if err == nil {
		return
	}
	giveUp := func(err error) {
		c.opts.Logger.Warn("cannot release pessimistic locks; they will expire", "start_ts", startTS, "err", err)
	}
	if !t.ended {
		giveUp(err)
		return
	}
	c.addToBacklog(len(keys), func(ctx context.Context) {
		if err := c.sendKeys(ctx, c.newBackoff(c.opts.WriteBudget), keys, release); err != nil {
			giveUp(err)
		}
	})
}

// pessimisticRollback is the request that removes a transaction's pessimistic locks at or below forUpdateTS.
func pessimisticRollback(startTS, forUpdateTS uint64) sendKeys {
	return func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		resp, err := st.KVPessimisticRollback(ctx, &kvrpcpb.PessimisticRollbackRequest{Context: r.Context(), StartVersion: startTS,
			ForUpdateTs: forUpdateTS, Keys: keys})
		var refused *kvrpcpb.KeyError
		if errs := resp.GetErrors(); len(errs) > 0 {
			refused = errs[0]
		}
		return resp.GetRegionError(), refused, err
	}
}

// HoldsLocks reports whether the transaction has taken a pessimistic lock and not released it.
func (t InternalTxn) HoldsLocks() bool { return t.pess.locks() }

// locks reports whether there are locks.
func (p *pessimism) locks() bool { return p != nil && p.stop != nil }

func (p *pessimism) stopHeartbeat() {
	if p.locks() {
		p.stop()
		p.stop = nil
	}
}
