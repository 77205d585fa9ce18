package txn

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// lockRequest is the state of one PessimisticLock. It runs as often as the locks in its way are released in time.
type lockRequest struct {
	req  *kvrpcpb.PessimisticLockRequest
	keys []lockKey // in the request's order
	// early: a lock may be granted before the write that releases it is applied.
	early bool

	losses  uint64    // of lockWaits, before the last run
	blocked error     // *mvcc.LockedError of the last run
	wait    *lockWait // entered by the last run

	// waited is set once a lockWait refers to the request; see newWait.
	waited bool
	// queued is the time spent waiting for the locks of other transactions.
	queued time.Duration
	// wrote is set once a lock has gone to the store instead of to memory.
	wrote bool

	// Room for the first run of a request for one key.
	keyRoom     [1]lockKey
	userRoom    [1][]byte
	encodedRoom [64]byte
	commandRoom inline.Value[command]
	lockRoom    inline.Value[mvcc.Lock]
}

// lockRequests holds zero requests. Only those return to it that have succeeded without a wait and without a write, because nothing
// refers to them then.
var lockRequests = sync.Pool{New: func() any { return new(lockRequest) }}

// lockKey is one key to lock and what it was found to hold.
type lockKey struct {
	txnKey
	mustNotExist bool
	shared       bool // others may have the lock, too
	mustHold     bool // see storage.SetUninterruptedUpgrade

	value      []byte
	exists     bool
	conflictTS uint64              // locked though a version was committed after for_update_ts
	conflict   *mvcc.ConflictError // what to say of such a version
	upgrades   bool                // not locked: the transaction shares the lock, and others do
	queues     bool                // not locked, as another transaction waits for the lock
	lock       *mvcc.Lock          // that the key has now, perhaps with others; nil: it was not locked
}

// PessimisticLock serves KvPessimisticLock. After it returns, it refers to the keys of req but to nothing else of it.
func (m *Manager) PessimisticLock(ctx context.Context, req *kvrpcpb.PessimisticLockRequest) (*kvrpcpb.PessimisticLockResponse, error) {
	if skipsLocked(req) {
		return m.lockFree(ctx, req)
	}
	if len(req.Mutations) > 0 && storage.IsRangeOp(req.Mutations[0].GetOp()) {
		return m.serveRanges(ctx, req)
	}
	r := lockRequests.Get().(*lockRequest)
	r.req = req
	err := r.init()
	if err == nil {
		m.conc.UpdateMaxTS(req.ForUpdateTs)
		r.early = r.allowsEarlyGrant(ctx)
		err = m.lockOrWait(ctx, r)
	}
	failed, err := keyError(err)
	if err != nil {
		return nil, err
	}
	if failed != nil {
		return r.failed(failed), nil
	}
	for i := range r.keys {
		if r.keys[i].lock != nil {
			m.hold(r.keys[i].user, r.keys[i].lock)
		}
	}
	m.spillLocks(ctx, req.Context.GetRegionId(), req.StartVersion)
	resp := r.response()
	if !r.waited && !r.wrote {
		*r = lockRequest{}
		lockRequests.Put(r)
	}
	return resp, nil
}

func (r *lockRequest) init() error {
	if r.req.LockOnlyIfExists && !r.req.ReturnValues {
		return &mvcc.AbortError{Reason: "pessimistic lock: lock_only_if_exists needs return_values"}
	}
	if r.forces() && len(r.req.Mutations) > 1 {
		return &mvcc.AbortError{Reason: "pessimistic lock: a lock in spite of conflicts is for one key"}
	}
	r.keys = slices.Grow(r.keyRoom[:0], len(r.req.Mutations))
	room := r.encodedRoom[:0]
	for _, mu := range r.req.Mutations {
		if mu.Op != kvrpcpb.Op_PessimisticLock && mu.Op != kvrpcpb.Op_SharedPessimisticLock {
			return &mvcc.AbortError{Reason: fmt.Sprintf("pessimistic lock: mutation %s is not supported", mu.Op)}
		}
		r.keys = append(r.keys, lockKey{
			txnKey:       txnKey{mu.Key, slices.Clip(mvcc.AppendKey(room, mu.Key))},
			mustNotExist: mu.Assertion == kvrpcpb.Assertion_NotExist,
			shared:       mu.Op == kvrpcpb.Op_SharedPessimisticLock,
			mustHold:     storage.IsUninterruptedUpgrade(mu),
		})
		room = nil
	}
	return nil
}

// tryLock runs the request once. A lock in the way is left in r.blocked, and if waiting makes sense r.wait is entered.
func (m *Manager) tryLock(ctx context.Context, r *lockRequest) error {
	keys := inline.Make(r.userRoom[:], len(r.keys))
	for i := range r.keys {
		keys[i] = r.keys[i].user
	}
	if len(keys) == 0 {
		return nil
	}
	r.losses = m.waits.losses.Load()
	c := r.commandRoom.New()
	c.init(m, r.req.Context)
	defer func() { r.wrote = r.wrote || len(c.mods) > 0 }()
	return m.run(ctx, c, sortedKeys(keys), func(c *command) error {
		if err := m.conc.CheckSafePoint(r.req.StartVersion); err != nil {
			return err
		}
		for i := range r.keys {
			blocked, err := r.lockKey(c, &r.keys[i])
			if err != nil {
				return err
			}
			if blocked != nil {
				c.mods, c.changes, c.keeping = nil, nil, 0
				r.enterWait(c, &r.keys[i], blocked)
				return nil
			}
		}
		return nil
	})
}

// lockKey locks one key, or returns the lock of another transaction in the way.
func (r *lockRequest) lockKey(c *command, k *lockKey) (blocked *mvcc.Lock, err error) {
	*k = lockKey{txnKey: k.txnKey, mustNotExist: k.mustNotExist, shared: k.shared, mustHold: k.mustHold}
	lock, blocked, err := r.findLock(c, k)
	if err == nil && k.mustHold && lock == nil && blocked == nil { // checkVersions then looks for a change
		err = c.checkLostKey(k.user, r.req.StartVersion, true)
	}
	switch {
	case err != nil || blocked != nil:
		return blocked, err
	case lock != nil && lock.Type != mvcc.LockPessimistic:
		return nil, &mvcc.AbortError{Reason: fmt.Sprintf("pessimistic lock: transaction %d has prewritten key %x", lock.StartTS, k.user)}
	case lock == nil, lock.Shared && !k.shared: // the latter may have been taken at a newer for_update_ts than this request's
		if err := c.m.grant(c.leads, k.user, r.wanted(k)); err != nil {
			return nil, err
		}
		if err := r.checkVersions(c, k); err != nil {
			return nil, err
		}
	case r.forces() && lock.ForUpdateTS > r.req.ForUpdateTs:
		k.conflictTS = lock.ForUpdateTS // a repetition
	}
	if err := r.readValue(c, k); err != nil {
		return nil, err
	}
	if ok, err := r.checkExistence(k, lock); !ok || err != nil {
		return nil, err
	}
	r.writeLock(c, k, lock)
	return nil, nil
}

// wanted describes the request for a key.
func (r *lockRequest) wanted(k *lockKey) wantedLock {
	return wantedLock{txn: r.req.StartVersion, forUpdateTS: r.req.ForUpdateTs, shared: k.shared, queues: r.req.WaitTimeout >= 0}
}

// findLock returns the lock that the transaction has on a key, or the one in its way: nothing, if it may take a new one.
func (r *lockRequest) findLock(c *command, k *lockKey) (own, blocked *mvcc.Lock, err error) {
	lock, err := c.lock(k.encoded)
	if err != nil {
		return nil, nil, err
	}
	if lock != nil && lock.Type == mvcc.LockShared {
		own = lock.Holder(r.req.StartVersion)
		if own != nil && k.shared {
			return own, nil, nil
		}
		lock = lock.Without(r.req.StartVersion)
	}
	switch {
	case lock != nil && lock.StartTS == r.req.StartVersion:
		return lock, nil, nil
	case lock != nil && (!k.shared || lock.Type != mvcc.LockShared):
		k.upgrades = own != nil
		return nil, lock, nil
	case k.shared:
		blocked = c.m.waits.ahead(k.user, r.req.StartVersion)
		k.queues = blocked != nil
		return nil, blocked, nil
	default:
		return own, nil, nil
	}
}

// checkVersions looks for commits after for_update_ts and for the transaction's own rollback. A rollback of another is no
// reason to start over: nothing has changed.
func (r *lockRequest) checkVersions(c *command, k *lockKey) error {
	if c.unwritten(k.encoded, r.req.StartVersion) {
		return nil
	}
	v, ok, err := c.reader.Newest(k.encoded, mvcc.TSMax)
	for ok && v.Type == mvcc.WriteRollback && v.CommitTS > max(r.req.ForUpdateTs, r.req.StartVersion) {
		v, ok, err = c.reader.Older(k.encoded)
	}
	if err != nil || !ok || v.CommitTS < r.req.StartVersion {
		return err
	}
	if v.CommitTS > r.req.ForUpdateTs && v.Type != mvcc.WriteRollback {
		k.conflict = r.conflict(k, &v)
		if !r.forces() {
			return k.conflict
		}
		k.conflictTS = v.CommitTS
	}
	if v.CommitTS > r.req.StartVersion {
		v, ok, err = c.reader.Newest(k.encoded, r.req.StartVersion)
	}
	if ok && v.CommitTS == r.req.StartVersion && (v.Overlapped || v.Type == mvcc.WriteRollback) {
		return &mvcc.AbortError{Reason: fmt.Sprintf("PessimisticLockRolledBack: transaction %d on key %x", r.req.StartVersion, k.user)}
	}
	return err
}

func (r *lockRequest) conflict(k *lockKey, v *mvcc.Version) *mvcc.ConflictError {
	return &mvcc.ConflictError{Pb: &kvrpcpb.WriteConflict{
		StartTs: r.req.StartVersion, ConflictTs: v.StartTS, ConflictCommitTs: v.CommitTS,
		Key: k.user, Primary: r.req.PrimaryLock, Reason: kvrpcpb.WriteConflict_PessimisticRetry,
	}}
}

// forces tells whether a conflict is reported beside the lock instead of preventing it.
func (r *lockRequest) forces() bool {
	return r.req.WakeUpMode == kvrpcpb.PessimisticLockWakeUpMode_WakeUpModeForceLock
}

// readValue reads the newest value as far as the request asks for it.
func (r *lockRequest) readValue(c *command, k *lockKey) error {
	needsValue := r.req.ReturnValues || k.conflictTS > 0
	if !needsValue && !r.req.CheckExistence && !k.mustNotExist {
		return nil
	}
	v, ok, err := c.reader.NewestData(k.encoded, max(r.req.ForUpdateTs, k.conflictTS))
	if err != nil || !ok || !v.Exists() {
		return err
	}
	k.exists = true
	if v.CommitTS > r.req.ForUpdateTs {
		k.conflict = r.conflict(k, &v)
	}
	if needsValue {
		k.value, err = c.reader.Value(k.encoded, &v.Write)
	}
	return err
}

// checkExistence tells whether the key is to be locked. Where the answer comes of a version that the transaction has not
// seen yet, it has to start over.
func (r *lockRequest) checkExistence(k *lockKey, held *mvcc.Lock) (lock bool, err error) {
	switch {
	case k.mustNotExist && k.exists:
		if k.conflict != nil {
			return false, k.conflict
		}
		return false, &mvcc.ExistsError{Key: k.user}
	case r.req.LockOnlyIfExists && !k.exists && held == nil:
		if k.conflict != nil {
			return false, k.conflict
		}
		return false, nil
	default:
		return true, nil
	}
}

// writeLock writes the lock, or renews the one held.
func (r *lockRequest) writeLock(c *command, k *lockKey, held *mvcc.Lock) {
	l := r.newLock(k)
	l.Shared = k.shared && (held == nil || held.Shared)
	switch {
	case held == nil && !l.Shared:
		c.takeLock(k.encoded, l)
	case held == nil:
		c.putLock(k.encoded, l)
	case held.Shared != l.Shared || held.ForUpdateTS < l.ForUpdateTS || held.TTL < l.TTL:
		renew(k, held, l)
		c.putLock(k.encoded, l)
	}
	k.lock = l
	if l.Shared {
		k.lock = c.shared[string(k.encoded)]
	}
}

// renew has a lock take the place of the transaction's former one. None of its limits goes down. A primary stays one: others of the transaction's locks name it.
func renew(k *lockKey, held, l *mvcc.Lock) {
	l.TTL, l.ForUpdateTS, l.MinCommitTS = max(l.TTL, held.TTL), max(l.ForUpdateTS, held.ForUpdateTS), max(l.MinCommitTS, held.MinCommitTS)
	l.LockedWithConflict = l.LockedWithConflict || held.LockedWithConflict
	if held.Shared && bytes.Equal(held.Primary, k.user) {
		l.Primary = held.Primary
	}
}

func (r *lockRequest) newLock(k *lockKey) *mvcc.Lock {
	l := r.lockRoom.Of(*pessimisticLock(r.req))
	l.ForUpdateTS, l.LockedWithConflict = max(l.ForUpdateTS, k.conflictTS), k.conflictTS > 0
	return l
}

// pessimisticLock is what a request asks for.
func pessimisticLock(req *kvrpcpb.PessimisticLockRequest) *mvcc.Lock {
	return &mvcc.Lock{
		Type: mvcc.LockPessimistic, Primary: req.PrimaryLock, StartTS: req.StartVersion, TTL: req.LockTtl,
		ForUpdateTS: req.ForUpdateTs, MinCommitTS: req.MinCommitTs, TxnSource: req.Context.GetTxnSource(),
	}
}

// lockWaitDetails reports the time spent waiting for locks, as TiKV does. It returns nil if there was no wait.
func lockWaitDetails(queued time.Duration) *kvrpcpb.ExecDetailsV2 {
	if queued <= 0 {
		return nil
	}
	return &kvrpcpb.ExecDetailsV2{WriteDetail: &kvrpcpb.WriteDetail{PessimisticLockWaitNanos: uint64(queued)}}
}

func (r *lockRequest) failed(e *kvrpcpb.KeyError) *kvrpcpb.PessimisticLockResponse {
	resp := &kvrpcpb.PessimisticLockResponse{Errors: []*kvrpcpb.KeyError{e}, ExecDetailsV2: lockWaitDetails(r.queued)}
	if r.forces() {
		for range r.req.Mutations {
			resp.Results = append(resp.Results, &kvrpcpb.PessimisticLockKeyResult{Type: kvrpcpb.PessimisticLockKeyResultType_LockResultFailed})
		}
	}
	return resp
}

func (r *lockRequest) response() *kvrpcpb.PessimisticLockResponse {
	out := new(struct { // the response for one key is one allocation
		resp    kvrpcpb.PessimisticLockResponse
		result  inline.Value[kvrpcpb.PessimisticLockKeyResult]
		results [1]*kvrpcpb.PessimisticLockKeyResult
	})
	resp := &out.resp
	resp.ExecDetailsV2 = lockWaitDetails(r.queued)
	if r.forces() && len(r.keys) > 0 {
		resp.Results = out.results[:0]
	}
	for i := range r.keys {
		k := &r.keys[i]
		if r.forces() {
			resp.Results = append(resp.Results, out.result.Of(k.result()))
			continue
		}
		if r.req.ReturnValues {
			resp.Values = append(resp.Values, k.value)
		}
		if r.req.ReturnValues || r.req.CheckExistence {
			resp.NotFounds = append(resp.NotFounds, !k.exists)
		}
	}
	return resp
}

func (k *lockKey) result() kvrpcpb.PessimisticLockKeyResult {
	r := kvrpcpb.PessimisticLockKeyResult{Value: k.value, Existence: k.exists, LockedWithConflictTs: k.conflictTS}
	if k.conflictTS > 0 {
		r.Type = kvrpcpb.PessimisticLockKeyResultType_LockResultLockedWithConflict
	}
	return r
}
