package txn

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// prewrite is the state of one Prewrite. First all keys are checked, then, if nothing is in the way, all are written.
//
// What is written depends on how the transaction commits:
//
//   - two-phase: locks, or prepared versions that stand for them (prepared.go);
//   - async commit: locks that say so, with the minimal commit timestamp chosen here, the primary's with the list of
//     secondaries;
//   - one-phase: write records right away, at the commit timestamp chosen here.
//
// The latter two need in-memory locks while the write is under way; see Concurrency. Where they cannot be had, because the
// timestamp would pass the client's limit or an earlier try left other locks, two-phase locks are written
// and the zero timestamps in the response tell the client.
type prewrite struct {
	req        *kvrpcpb.PrewriteRequest
	generation uint64        // of a flush; 0: a prewrite
	keys       []prewriteKey // ascending
	deltaMin   int           // the length from which values may be stored as deltas; 0: none is

	locked    []*kvrpcpb.KeyError // by other transactions
	assertion error               // of the first failed assertion: reported if nothing else is

	committedTS uint64 // the request is a repetition, the transaction is committed already
	heldMinTS   uint64 // highest min_commit_ts of locks that an earlier request wrote
	heldAsync   bool   // one of them is for async commit
	heldPlain   bool   // one of them is not

	intentsHeld *leadership  // see rangeTable.endPrewrite
	rangesHeld  []leadership // of the locked ranges that the store has validated

	minCommitTS, onePCTS uint64 // of the response

	released [][]byte // user keys whose locks others have got before the write was applied

	piggyback *storage.Piggyback // may be nil
	validates bool               // the commit timestamp is to come from Manager.validate
	prepares  bool               // keys get prepared versions where they can

	uninterrupted bool // see storage.Uninterrupted
	lapsed        bool // see storage.Lapsed

	userKeys [][]byte // those of keys
	// Room for a single key.
	keyRoom  [1]prewriteKey
	userRoom [1][]byte
}

// prewriteKey is one mutation and what was found on its key.
type prewriteKey struct {
	*kvrpcpb.Mutation
	encoded       []byte
	action        kvrpcpb.PrewriteRequest_PessimisticAction
	wantForUpdate uint64 // constraint on the pessimistic lock's for_update_ts; 0: none
	neverLocked   bool   // see storage.NeverLocked

	held        bool       // prewritten by an earlier request
	own         *mvcc.Lock // the transaction's lock that is to be replaced: a pessimistic one, or one of an earlier flush
	flushed     bool       // own is the latter
	prepared    bool       // it gets a prepared version
	commitFloor uint64     // a commit must lie above it: the newest record above the transaction's start that is no conflict

	lastChangeTS, lastChangeVersions uint64 // for the lock record of a one-phase commit; see mvcc.Write

	delta mvcc.Delta // stored in place of the value, if not nil
}

// pending tells whether the key is still to be written.
func (k prewriteKey) pending() bool { return !k.held && k.Op != kvrpcpb.Op_CheckNotExists }

// passed tells whether readers pass the key's lock.
func (k prewriteKey) passed() bool {
	return k.Op == kvrpcpb.Op_Lock || k.Op == kvrpcpb.Op_SharedLock || k.Op == kvrpcpb.Op_CheckNotExists
}

// shares tells whether others may lock the key, too. They commit it at timestamps that the oracle hands out: of those that stores choose, two may be the same.
func (k prewriteKey) shares() bool { return k.Op == kvrpcpb.Op_SharedLock }

// inserts tells whether the key must not exist.
func (k prewriteKey) inserts() bool {
	return k.Op == kvrpcpb.Op_Insert || k.Op == kvrpcpb.Op_CheckNotExists
}

// Prewrite serves KvPrewrite.
func (m *Manager) Prewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return m.prewrite(ctx, req, 0)
}

// prewrite serves a prewrite, or a flush of a generation.
func (m *Manager) prewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest, generation uint64) (*kvrpcpb.PrewriteResponse, error) {
	if len(req.Mutations) == 0 {
		return &kvrpcpb.PrewriteResponse{}, nil
	}
	if len(req.Mutations) >= largeWriteKeys && m.opts.AfterLargeWrite != nil {
		defer m.opts.AfterLargeWrite()
	}
	p, err := m.newPrewrite(ctx, req, generation)
	if err == nil && p.reads() {
		m.conc.UpdateMaxTS(req.StartVersion)
	}
	if err == nil && m.asksValidation(p) {
		p.validates, p.req = true, new(*req)
		p.req.TryOnePc = true
	}
	if err == nil && (p.validates || m.spansRegions(p)) {
		if err = m.commitMultiRegion(ctx, p); errors.Is(err, storage.ErrApart) {
			p, err = m.newPrewrite(ctx, req, generation) // for its region alone, which will say what the client is to do
		} else {
			return p.answer(m, err)
		}
	}
	if err == nil && m.asksPrepared(p) {
		p.prepares, err = true, m.addSpan(ctx, p)
	}
	if err == nil {
		c := &command{m: m, at: RegionOf(req.Context), opts: writeOptionsOf(req.Context)}
		c.claim.heir = p.heir()
		err = m.run(ctx, c, p.userKeys, p.run)
	}
	return p.answer(m, err)
}

// answer makes the response, err being how the command ended.
func (p *prewrite) answer(m *Manager, err error) (*kvrpcpb.PrewriteResponse, error) {
	if synced, ok := errors.AsType[*syncedOnlyError](err); ok {
		return p.answerSynced(m, synced)
	}
	switch failed, err := keyError(err); {
	case err != nil:
		return nil, err
	case failed != nil:
		return &kvrpcpb.PrewriteResponse{Errors: []*kvrpcpb.KeyError{failed}}, nil
	case len(p.locked) > 0:
		return &kvrpcpb.PrewriteResponse{Errors: p.locked}, nil
	}
	p.tellWaiting(m)
	return p.acknowledge(m)
}

// acknowledge makes every successful response, and removes the intents that the prewrite has replaced. The client sends no request
// for them.
func (p *prewrite) acknowledge(m *Manager) (*kvrpcpb.PrewriteResponse, error) {
	if p.onePCTS == 0 && !m.rangeLocks.endPrewrite(p.req.StartVersion, p.userKeys, p.intentsHeld) {
		return nil, staleCommand(p.req.Context.GetRegionId())
	}
	return &kvrpcpb.PrewriteResponse{MinCommitTs: p.minCommitTS, OnePcCommitTs: p.onePCTS}, nil
}

// reads tells whether the request learns that a key does not exist, which is a read at the start timestamp: nothing may
// commit below it any more.
func (p *prewrite) reads() bool { return slices.ContainsFunc(p.keys, prewriteKey.inserts) }

// heir is the transaction, if a command before may have named it the heir of a latch; 0 if none did. A delta needs the
// version before it, so its command waits until that is applied.
func (p *prewrite) heir() uint64 {
	if len(p.req.ForUpdateTsConstraints) == 0 || p.deltaMin > 0 {
		return 0
	}
	return p.req.StartVersion
}

// tellWaiting tells the requests that wait for pessimistic locks what became of them.
func (p *prewrite) tellWaiting(m *Manager) {
	switch {
	case p.committedTS > 0:
	case p.onePCTS > 0 && (p.pessimistic() || p.validates): // an optimistic transaction can hold shared locks
		m.wake(p.stillHeld())
	case p.onePCTS == 0 && m.waits.waiting.Load() > 0:
		for i := range p.keys {
			if k := &p.keys[i]; k.pending() && !k.shares() {
				m.hold(k.Key, &mvcc.Lock{
					Type: lockType(k.Op), Primary: p.req.PrimaryLock, StartTS: p.req.StartVersion, TTL: p.req.LockTtl,
					ForUpdateTS: p.req.ForUpdateTs, TxnSize: p.req.TxnSize, AsyncCommit: p.minCommitTS > 0, MinCommitTS: p.minCommitTS,
				})
			}
		}
	}
}

func (m *Manager) newPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest, generation uint64) (*prewrite, error) {
	n := len(req.Mutations)
	p := &prewrite{req: req, generation: generation, deltaMin: m.deltaMin(req.Mutations), piggyback: storage.PiggybackOf(ctx)}
	p.keys, p.userKeys = slices.Grow(p.keyRoom[:0], n)[:n], slices.Grow(p.userRoom[:0], n)[:n]
	if n := len(req.PessimisticActions); n > 0 && n != len(p.keys) {
		return p, &mvcc.AbortError{Reason: "prewrite: as many pessimistic actions as mutations are needed"}
	}
	size := 0
	for _, mu := range req.Mutations {
		size += memcmp.EncodedLen(len(mu.GetKey()))
	}
	encoded := make([]byte, 0, size)
	for i, mu := range req.Mutations {
		k := &p.keys[i]
		k.Mutation = mu
		start := len(encoded)
		encoded = mvcc.AppendKey(encoded, mu.Key)
		k.encoded = encoded[start:len(encoded):len(encoded)]
		if len(req.PessimisticActions) > 0 {
			action := req.PessimisticActions[i]
			k.action = action &^ (storage.Uninterrupted | storage.Lapsed | storage.NeverLocked)
			k.neverLocked = action&storage.NeverLocked != 0
			p.uninterrupted, p.lapsed = p.uninterrupted || action&storage.Uninterrupted != 0, p.lapsed || action&storage.Lapsed != 0
		}
		if err := p.supports(mu.Op); err != nil {
			return p, err
		}
	}
	for _, c := range req.ForUpdateTsConstraints {
		if int(c.Index) >= len(p.keys) {
			return p, &mvcc.AbortError{Reason: "prewrite: constraint on a mutation that is not there"}
		}
		p.keys[c.Index].wantForUpdate = c.ExpectedForUpdateTs
	}
	if !slices.IsSortedFunc(req.Mutations, func(a, b *kvrpcpb.Mutation) int { return bytes.Compare(a.Key, b.Key) }) {
		slices.SortStableFunc(p.keys, func(a, b prewriteKey) int { return bytes.Compare(a.Key, b.Key) })
	}
	for i := range p.keys {
		p.userKeys[i] = p.keys[i].Key
	}
	return p, nil
}

func (p *prewrite) supports(op kvrpcpb.Op) error {
	switch op {
	case kvrpcpb.Op_Put, kvrpcpb.Op_Del, kvrpcpb.Op_Lock, kvrpcpb.Op_Insert:
		return nil
	case kvrpcpb.Op_CheckNotExists:
		if !p.pessimistic() {
			return nil
		}
	case kvrpcpb.Op_SharedLock:
		if p.generation == 0 {
			return nil
		}
	}
	return &mvcc.AbortError{Reason: fmt.Sprintf("prewrite: mutation %s is not supported", op)}
}

func (p *prewrite) pessimistic() bool { return p.req.ForUpdateTs > 0 }

// run checks and writes.
func (p *prewrite) run(c *command) error {
	if p.prepares {
		if err := p.findSpan(c); err != nil {
			return err
		}
	}
	if err := p.checkAll(c, p.keys); err != nil {
		return err
	}
	if cleared, err := p.cleared(); !cleared {
		return err
	}
	if err := p.write(c); err != nil {
		return err
	}
	p.offerToFollower(c.guard, &c.opts)
	return nil
}

// reportedLocksMax bounds the locks in a response. The client resolves those of a large transaction by region.
const reportedLocksMax = 1024

// checkAll checks the keys that a command has. It ends early where the transaction turns out to be committed, or is blocked by
// reportedLocksMax locks.
func (p *prewrite) checkAll(c *command, keys []prewriteKey) error {
	if err := c.m.conc.CheckSafePoint(p.req.StartVersion); err != nil {
		return err
	}
	if p.choosesTS() && !c.synced {
		return maxTSNotSynced()
	}
	if holds, err := c.m.rangeLocks.beginPrewrite(c.at.ID, p.req.StartVersion); err != nil {
		return err
	} else if holds {
		p.intentsHeld = &c.leads
	}
	for i := range keys {
		k := &keys[i]
		err := p.check(c, k)
		if err != nil && k.Op == kvrpcpb.Op_CheckNotExists {
			err = p.unlessNextCommitted(c, keys[i+1:], err)
		}
		if err == nil && p.committedTS == 0 {
			err = p.checkHistory(c, k)
		}
		if err == nil && p.committedTS == 0 {
			err = p.checkRangeLocks(c, k)
		}
		if err == nil && (k.Op == kvrpcpb.Op_Lock || k.shares()) && p.req.TryOnePc {
			k.lastChangeTS, k.lastChangeVersions, err = c.lastChange(k.encoded, mvcc.TSMax)
		}
		if err == nil && p.prepares {
			k.prepared, err = p.canPrepare(c, k)
		}
		if err == nil && p.deltaMin > 0 {
			k.delta, err = p.delta(c, k)
		}
		if err != nil || p.committedTS > 0 || len(p.locked) >= reportedLocksMax {
			return err
		}
	}
	return nil
}

// cleared reports whether the checks let the transaction write. If not, the error or what p has noted is the answer.
func (p *prewrite) cleared() (ok bool, err error) {
	switch {
	case p.committedTS > 0:
		p.answerCommitted()
		return false, nil
	case len(p.locked) > 0:
		return false, nil
	}
	return p.assertion == nil, p.assertion
}

func (p *prewrite) choosesTS() bool { return p.req.UseAsyncCommit || p.req.TryOnePc }

func (p *prewrite) answerCommitted() {
	p.locked = nil
	switch {
	case p.req.TryOnePc:
		p.onePCTS = p.committedTS
	case p.req.UseAsyncCommit:
		p.minCommitTS = p.committedTS
	}
}

// write collects the changes, with the locks of the kind that can be had.
func (p *prewrite) write(c *command) error {
	plain := p.heldPlain || slices.ContainsFunc(p.keys, prewriteKey.shares)
	onePC := p.req.TryOnePc && !p.heldAsync && !plain
	async := p.req.UseAsyncCommit && !plain
	if async && !onePC && !slices.ContainsFunc(p.keys, prewriteKey.pending) {
		p.minCommitTS = p.heldMinTS // what the locks say and nothing else, or resolvers come to another timestamp
		return nil
	}
	if onePC || async {
		if !p.publish(c, onePC) {
			onePC, async = false, false
		}
	}
	if onePC {
		return p.commitAtOnce(c, p.keys, c.guard.lock.MinCommitTS)
	}
	c.reserve(p.room(p.keys, p.prepares))
	for i := range p.keys {
		if k := &p.keys[i]; k.prepared {
			p.prepare(c, k)
		} else if k.pending() {
			p.lock(c, k, async)
		}
	}
	if async {
		p.minCommitTS = c.guard.lock.MinCommitTS
	}
	return nil
}

// room is how much a command reserves for the records of keys: a lock names the primary, a write record is small and has a key of its own. So has a
// long value.
func (p *prewrite) room(keys []prewriteKey, versions bool) (changes, size int) {
	const record = 32
	each := record
	if !versions {
		each += record + len(p.req.PrimaryLock)
	}
	for i := range keys {
		size += each + len(keys[i].encoded) + min(len(keys[i].Value), mvcc.RecordValueMax) + len(keys[i].delta)
	}
	return len(keys), size
}

// publish enters the in-memory locks and so chooses the timestamp. It returns false if that passes the client's limit.
func (p *prewrite) publish(c *command, onePC bool) bool {
	floor := max(p.req.StartVersion, p.req.ForUpdateTs, max(p.req.MinCommitTs, p.heldMinTS, 1)-1)
	lock := mvcc.Lock{
		Type: mvcc.LockPut, Primary: p.req.PrimaryLock, StartTS: p.req.StartVersion, TTL: p.req.LockTtl,
		TxnSize: p.req.TxnSize, AsyncCommit: !onePC, OnePC: onePC,
	}
	for i := range p.keys {
		k := &p.keys[i]
		if k.own != nil {
			floor = max(floor, k.own.ForUpdateTS, max(k.own.MinCommitTS, 1)-1)
		}
		floor = max(floor, k.commitFloor)
	}
	g := c.m.conc.publish(p.changedKeys(), lock, floor)
	if p.req.MaxCommitTs != 0 && g.lock.MinCommitTS > p.req.MaxCommitTs {
		c.m.conc.withdraw(g)
		return false
	}
	c.guard = g
	return true
}

// changedKeys are the user keys whose locks readers do not pass.
func (p *prewrite) changedKeys() [][]byte {
	if !slices.ContainsFunc(p.keys, prewriteKey.passed) {
		return p.userKeys
	}
	var keys [][]byte
	for i := range p.keys {
		if !p.keys[i].passed() {
			keys = append(keys, p.keys[i].Key)
		}
	}
	return keys
}

// newLock returns a two-phase lock of the request, without a value.
func (p *prewrite) newLock(t mvcc.LockType) mvcc.Lock {
	return mvcc.Lock{
		Type: t, Primary: p.req.PrimaryLock, StartTS: p.req.StartVersion, TTL: p.req.LockTtl,
		ForUpdateTS: p.req.ForUpdateTs, TxnSize: p.req.TxnSize, MinCommitTS: p.req.MinCommitTs,
		TxnSource: p.req.Context.GetTxnSource(), Generation: p.generation,
	}
}

// lock writes the lock of one key.
func (p *prewrite) lock(c *command, k *prewriteKey, async bool) {
	l := p.newLock(lockType(k.Op))
	c.dropPrepared(k.encoded, k.own)
	if k.own != nil { // neither goes down
		l.TTL = max(l.TTL, k.own.TTL)
		l.ForUpdateTS = max(l.ForUpdateTS, k.own.ForUpdateTS)
		l.MinCommitTS = max(l.MinCommitTS, k.own.MinCommitTS)
	}
	if async {
		l.AsyncCommit = true
		l.MinCommitTS = c.guard.lock.MinCommitTS
		if bytes.Equal(k.Key, p.req.PrimaryLock) {
			l.Secondaries = p.req.Secondaries
		}
	}
	l.Shared = k.shares() && (k.own == nil || k.own.Shared)
	p.replace(c, k)
	if l.Type == mvcc.LockPut {
		l.ShortValue, l.Delta = p.value(c, k, mvcc.ShortValueMax), k.delta
	}
	c.putLock(k.encoded, &l)
}

// commitAtOnce writes the records of keys, and ends the transaction.
func (p *prewrite) commitAtOnce(c *command, keys []prewriteKey, commitTS uint64) error {
	if err := c.m.rangeLocks.beginCommit(p.req.StartVersion, c.at.ID, p.rangesHeld); err != nil {
		return err
	}
	c.reserve(p.room(keys, true))
	for i := range keys {
		if k := &keys[i]; k.pending() {
			p.commitKey(c, k, commitTS)
		}
	}
	p.onePCTS, c.commits = commitTS, p.req.StartVersion
	if p.pessimistic() {
		c.ends = p
	}
	return nil
}

// newWrite returns the write record of a key, and writes its long value.
func (p *prewrite) newWrite(c *command, k *prewriteKey) mvcc.Write {
	t, _ := lockType(k.Op).WriteType()
	w := mvcc.Write{Type: t, StartTS: p.req.StartVersion, TxnSource: storage.WithoutLease(p.req.Context.GetTxnSource())}
	w.LastChangeTS, w.LastChangeVersions = k.lastChangeTS, k.lastChangeVersions
	if t == mvcc.WritePut {
		w.ShortValue, w.Delta = p.value(c, k, mvcc.RecordValueMax), k.delta
	}
	return w
}

func (p *prewrite) commitKey(c *command, k *prewriteKey, commitTS uint64) {
	w := p.newWrite(c, k)
	if k.own != nil {
		c.deleteLock(k.encoded, k.own)
	}
	c.putWrite(k.encoded, commitTS, &w)
}

// value returns a value of up to most bytes, not nil, or writes a longer one and returns nil. It does neither for a delta.
func (p *prewrite) value(c *command, k *prewriteKey, most int) []byte {
	if k.delta != nil {
		return nil
	}
	if len(k.Value) > most {
		c.putValue(k.encoded, p.req.StartVersion, k.Value)
		return nil
	}
	if k.Value == nil {
		return []byte{}
	}
	return k.Value
}

func lockType(op kvrpcpb.Op) mvcc.LockType {
	switch op {
	case kvrpcpb.Op_Del:
		return mvcc.LockDelete
	case kvrpcpb.Op_Lock, kvrpcpb.Op_SharedLock:
		return mvcc.LockLock
	default:
		return mvcc.LockPut
	}
}
