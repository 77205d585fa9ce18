package kvclient

import (
	"bytes"
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// ending commits or rolls back a spilled transaction. It always takes two phases, and reads the entries once for each, in chunks
// that a committer handles like the buffer of a small transaction. The primary key goes first in both.
//
// A file that fails before the commit point rolls the transaction back. The locks that cannot be found after that, or after the
// commit point, are left to those who meet them: the primary decides.
type ending struct {
	*spill
	startTS uint64
	buf     *buffer // a copy of the transaction's that stays as it is
	// releaseTS is not below the for_update_ts of any lock.
	releaseTS uint64
	// lockedPrimary is the primary of the pessimistic locks, or nil if there are none.
	lockedPrimary []byte
	// later has the work to do in the background before the files are removed.
	later []func(context.Context) error
}

// end begins the end of the transaction. The caller calls finish.
func (s *spill) end() *ending {
	t := s.t
	t.ended = true
	t.buf.order()
	e := &ending{spill: s, startTS: t.startTS, buf: &buffer{entries: t.buf.entries, keyOrder: t.buf.keyOrder}}
	if p := t.pess; p.locks() {
		e.releaseTS, e.lockedPrimary = max(p.forUpdateTS, p.newestTS), p.primary
		for _, v := range p.values {
			e.releaseTS = max(e.releaseTS, v.ts)
		}
	}
	return e
}

// all returns a cursor over the entries from a key on.
func (e *ending) all(from []byte) *mergeCursor {
	r := KeyRange{Start: from}
	c := e.entries.seek(r, false, false)
	c.add(&bufferSource{e.buf.view(), e.buf.seek(r, false)})
	return c
}

// finish releases the guard locks, and removes the files once the background work is done.
func (e *ending) finish() {
	t := e.t
	t.pess.stopHeartbeat()
	if g := t.guard; g != nil {
		t.releaseGuards()
		e.release(g.forUpdateTS, func(from []byte) *mergeCursor { return e.guards.seek(KeyRange{Start: from}, false, false) }, nil)
	}
	if len(e.later) == 0 {
		e.removeAll()
		return
	}
	e.c.spawn(func(ctx context.Context) {
		defer e.removeAll()
		for _, f := range e.later {
			if err := f(ctx); err != nil {
				e.c.opts.Logger.Warn("cannot remove all locks; readers will", "start_ts", e.startTS, "err", err)
			}
		}
	})
}

// release gives up the pessimistic locks on the keys of a cursor that keep accepts. As Txn.release does, it continues in the
// background if a region cannot be reached soon.
func (e *ending) release(ts uint64, seek func(from []byte) *mergeCursor, keep func(*record) bool) {
	c, request := e.c, pessimisticRollback(e.startTS, ts)
	var from []byte
	err := seek(nil).eachKeys(e.chunkBytes(), keep, func(keys [][]byte) error {
		from = keys[0]
		return c.sendKeys(c.ctx, c.newBackoff(releaseMax), keys, request)
	})
	if err != nil {
		e.later = append(e.later, func(ctx context.Context) error { return e.sendAll(ctx, seek(from), keep, request) })
	}
}

func (e *ending) sendAll(ctx context.Context, keys *mergeCursor, keep func(*record) bool, request sendKeys) error {
	return keys.eachKeys(e.chunkBytes(), keep, func(keys [][]byte) error {
		return e.c.sendKeys(ctx, e.c.newBackoff(e.c.opts.WriteBudget), keys, request)
	})
}

func isLocked(r *record) bool { return r.locked != notLocked }

// releaseLocks ends a transaction that has prewritten nothing.
func (e *ending) releaseLocks() {
	if e.lockedPrimary != nil {
		e.t.release(e.t.pess, [][]byte{e.lockedPrimary})
		e.release(e.releaseTS, e.all, isLocked)
	}
}

// rollback is Txn.Rollback.
func (s *spill) rollback() {
	e := s.end()
	e.releaseLocks()
	e.finish()
}

// commit is Txn.Commit.
func (s *spill) commit(ctx context.Context) error {
	t := s.t
	writes := t.HasWrites(KeyRange{})
	e := s.end()
	defer e.finish()
	if err := s.err(); err != nil || !writes {
		if err == nil {
			err = e.confirm(ctx)
		}
		e.releaseLocks()
		return err
	}
	primary, err := e.choosePrimary()
	if err != nil {
		e.releaseLocks()
		return err
	}
	defer t.c.took(t.c.metrics.commits, t.c.opts.Now())
	cm := &committer{
		c: t.c, startTS: t.startTS, fence: t.fence, diskFull: t.diskFull, priority: t.priority, control: t.first.control,
		primary: primary.key, life: lockTTLMax, blockedMax: t.c.opts.WriteBudget, yields: t.yields, beating: true, stopBeat: func() {},
		references: t.references, waived: t.waived, reads: t.readsToValidate(), spill: s, began: t.began,
	}
	if t.impatient {
		cm.blockedMax = impatientMax
	}
	if t.pess != nil {
		cm.forUpdateTS, cm.pess = t.pess.forUpdateTS, t.pess
	}
	defer func() { cm.stopBeat() }()
	err = e.run(ctx, cm, primary)
	t.c.metrics.committed(cm, err)
	if exists, ok := errors.AsType[*KeyExistsError](err); ok {
		t.buf.findForUpdate(exists.Key) // the caller may want to name its value after the files are gone
	}
	return err
}

// confirm makes the checks of Txn.endLocks, for a transaction without writes.
func (e *ending) confirm(ctx context.Context) error {
	t := e.t
	if err := t.Confirm(ctx); err != nil {
		return err
	}
	if err := t.confirmReads(ctx); err != nil || e.lockedPrimary == nil {
		return err
	}
	if err := e.confirmLockedReads(ctx); err != nil {
		return err
	}
	alive, err := t.c.beat(ctx, t.startTS, e.lockedPrimary, func() uint64 { return 0 })
	if err == nil && !alive {
		return ErrRolledBack
	}
	return err
}

// confirmLockedReads is Txn.confirmReads for the locks in tables.
func (e *ending) confirmLockedReads(ctx context.Context) error {
	if !e.t.Serializable() {
		return nil
	}
	v, since := e.c.newValidation(e.startTS, e.t.SnapshotTS()), map[string]uint64{}
	needsCheck := func(r *record) bool {
		if r.lockedTS == 0 || r.lockedTS >= v.to {
			return false
		}
		since[string(r.key)] = r.lockedTS
		return true
	}
	return e.entries.seek(KeyRange{}, false, false).eachKeys(e.chunkBytes(), needsCheck, func(keys [][]byte) error {
		defer clear(since)
		ranges, from := make([]KeyRange, len(keys)), v.to
		for i, key := range keys {
			ranges[i], from = pointRange(key), min(from, since[string(key)])
		}
		return v.scan(ctx, ranges, from, func(c *cdcpb.Event_Row) bool { return c.CommitTs > since[string(c.Key)] })
	})
}

// choosePrimary returns the entry of the pessimistic primary, or else the first one that will hold a lock, or else the first one
// that is checked.
func (e *ending) choosePrimary() (primary entry, err error) {
	c := e.all(e.lockedPrimary)
	defer c.close()
	for c.next() {
		switch op := c.mutation(); {
		case op == absent:
		case op != kvrpcpb.Op_CheckNotExists || e.lockedPrimary != nil:
			return c.entry, nil
		case primary.key == nil:
			primary = c.entry
		}
	}
	return primary, e.fail(c.err)
}

// run is committer.run.
func (e *ending) run(ctx context.Context, cm *committer, primary entry) error {
	var sent []byte // the greatest secondary key that may be prewritten
	first := new(buffer)
	first.append(primary)
	err := e.prewrite(ctx, cm, first)
	if err == nil {
		age := e.c.opts.Now().Sub(e.t.began)
		cm.stopBeat = e.c.keepAlive(e.startTS, cm.primary, age, 0, age+txnLifeMax)
		err = e.all(nil).eachChunk(e.chunkBytes(), isSecondary(cm.primary), func(chunk *buffer) error {
			sent = chunk.entries[len(chunk.entries)-1].key
			return e.prewrite(ctx, cm, chunk)
		})
	}
	if err == nil && cm.locks == 0 {
		return nil
	}
	var commitTS uint64
	if err == nil {
		commitTS, err = cm.commitPrimary(ctx, e.c.newBackoff(e.c.opts.WriteBudget))
	}
	if err != nil {
		commitTS, err = cm.outcome(ctx, err)
	}
	if err == nil {
		e.commitLater(cm.primary, commitTS)
	} else if !errors.As(err, new(*UndeterminedError)) {
		e.rollbackLater(cm.primary, sent)
	}
	return err
}

// isSecondary accepts the entries that are sent after the primary. It copies them, as they may be a small part of their blocks.
func isSecondary(primary []byte) func(*record) bool {
	return func(r *record) bool {
		if r.mutation() == absent || bytes.Equal(r.key, primary) {
			return false
		}
		both := append(append(make([]byte, 0, len(r.key)+len(r.val)), r.key...), r.val...)
		if r.key = both[:len(r.key):len(r.key)]; r.val != nil {
			r.val = both[len(r.key):]
		}
		return true
	}
}

func (e *ending) prewrite(ctx context.Context, cm *committer, chunk *buffer) error {
	cm.buf, cm.items = chunk, chunk.order()
	cm.otherKeys = max(e.t.Len()-len(cm.items), 0)
	for i := range chunk.entries {
		if chunk.entries[i].mutation() != kvrpcpb.Op_CheckNotExists {
			cm.locks++
		}
	}
	return cm.prewriteAll(ctx, e.c.newBackoff(e.c.opts.WriteBudget), cm.items)
}

// commitLater is committer.commitLater.
func (e *ending) commitLater(primary []byte, commitTS uint64) {
	c := e.c
	announced := c.resolver.beginFinishing(e.startTS)
	c.resolver.beginCommitting(e.startTS, commitTS)
	request := func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		req := &kvrpcpb.CommitRequest{Context: r.Context(), StartVersion: e.startTS, Keys: keys, CommitVersion: commitTS}
		req.Context.Priority, req.Context.RequestSource = kvrpcpb.CommandPri_Low, storage.BackgroundCommitSource
		resp, err := st.KvCommit(ctx, req)
		return resp.GetRegionError(), resp.GetError(), err
	}
	e.later = append(e.later, func(ctx context.Context) error {
		defer c.resolver.endCommitting(e.startTS)
		if announced {
			defer c.resolver.endFinishing(e.startTS)
		}
		return e.all(nil).eachChunk(e.chunkBytes(), isSecondary(primary), func(chunk *buffer) error {
			cm := &committer{c: c, buf: chunk, items: chunk.order()}
			return cm.eachLock(ctx, func([]byte) bool { return true }, request)
		})
	})
}

// rollbackLater rolls back the primary and the secondary keys up to sent, and releases the pessimistic locks of the others.
func (e *ending) rollbackLater(primary, sent []byte) {
	request := func(ctx context.Context, st Store, r *Region, keys [][]byte) (*errorpb.Error, *kvrpcpb.KeyError, error) {
		resp, err := st.KvBatchRollback(ctx, &kvrpcpb.BatchRollbackRequest{Context: r.Context(), StartVersion: e.startTS, Keys: keys})
		return resp.GetRegionError(), resp.GetError(), err
	}
	prewritten := func(r *record) bool {
		op := r.mutation()
		return op != absent && op != kvrpcpb.Op_CheckNotExists && bytes.Compare(r.key, sent) <= 0
	}
	e.later = append(e.later, func(ctx context.Context) error {
		if err := e.c.rollbackPrimary(ctx, e.startTS, primary); err != nil {
			return err
		}
		if err := e.sendAll(ctx, e.all(nil), prewritten, request); err != nil || e.lockedPrimary == nil {
			return err
		}
		return e.sendAll(ctx, e.all(sent), isLocked, pessimisticRollback(e.startTS, e.releaseTS))
	})
}
