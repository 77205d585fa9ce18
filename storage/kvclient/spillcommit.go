package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// ending holds the entries of a spilled transaction while it commits or rolls back. As a mutationSource, it reads them once for
// each of the two phases, in chunks. The primary key goes first in both.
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
	primary       entry  // of the commit
	sent          []byte // the greatest secondary key that may be prewritten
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
		e.releaseTS, e.lockedPrimary = p.releaseTS(), p.primary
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
		e.release(g.releaseTS(), func(from []byte) *mergeCursor { return e.guards.seek(KeyRange{Start: from}, false, false) }, nil)
	}
	if len(e.later) == 0 {
		e.removeAll()
		return
	}
	e.c.cleanUp(e.startTS, hugeTxn, func(ctx context.Context) (err error) {
		defer e.removeAll()
		for _, f := range e.later {
			err = errors.Join(err, f(ctx))
		}
		return err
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
	writes, deferredErr := t.Internal().HasWrites(KeyRange{}), t.Internal().EnsureSnapshot(ctx)
	e := s.end()
	defer e.finish()
	err := cmp.Or(s.err(), deferredErr)
	if err == nil && writes {
		e.primary, err = e.choosePrimary()
	} else if err == nil {
		err = t.confirmLocks(ctx, func(request sendKeys) error { return e.sendAll(ctx, e.all(nil), isLocked, request) })
	}
	if err != nil || !writes {
		e.releaseLocks()
		return err
	}
	err = t.newCommitter().run(ctx, e)
	if exists, ok := errors.AsType[*KeyExistsError](err); ok {
		t.buf.findForUpdate(exists.Key) // the caller may want to name its value after the files are gone
	}
	return err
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

// prewrite implements mutationSource.
func (e *ending) prewrite(ctx context.Context, cm *committer) error {
	cm.primary, cm.keys, cm.life = e.primary.key, e.t.Len(), lockTTLMax
	first := new(buffer)
	first.append(e.primary)
	if err := e.prewriteChunk(ctx, cm, first); err != nil {
		return err
	}
	age := e.c.opts.Now().Sub(e.t.began)
	cm.stopBeat = e.c.keepAlive(e.startTS, cm.primary, age, 0, age+txnLifeMax)
	return e.all(nil).eachChunk(e.chunkBytes(), isSecondary(cm.primary), func(buf *buffer) error {
		e.sent = buf.entries[len(buf.entries)-1].key
		return e.prewriteChunk(ctx, cm, buf)
	})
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

func (e *ending) prewriteChunk(ctx context.Context, cm *committer, buf *buffer) error {
	cm.chunk.init(buf)
	cm.locks += cm.countLocks()
	return cm.prewriteAll(ctx, e.c.newBackoff(e.c.opts.WriteBudget), cm.items)
}

func (e *ending) commitLocks(ctx context.Context, cm *committer, commitTS uint64) error {
	request := backgroundCommitRequest(e.startTS, commitTS, kvrpcpb.CommandPri_Low)
	return e.all(nil).eachChunk(e.chunkBytes(), isSecondary(cm.primary), func(buf *buffer) error {
		var ch chunk
		ch.init(buf)
		return ch.eachLock(ctx, e.c, nil, request)
	})
}

func (*ending) mayHoldLocks(*committer) bool { return true }

// rollbackLocks rolls back the primary and the secondary keys up to sent, and releases the pessimistic locks of the others.
func (e *ending) rollbackLocks(ctx context.Context, cm *committer) error {
	prewritten := func(r *record) bool {
		op := r.mutation()
		return op != absent && op != kvrpcpb.Op_CheckNotExists && bytes.Compare(r.key, e.sent) <= 0
	}
	if err := e.c.rollbackPrimary(ctx, e.startTS, cm.primary); err != nil {
		return err
	}
	if err := e.sendAll(ctx, e.all(nil), prewritten, rollbackRequest(e.startTS)); err != nil || e.lockedPrimary == nil {
		return err
	}
	return e.sendAll(ctx, e.all(e.sent), isLocked, pessimisticRollback(e.startTS, e.releaseTS))
}

func (e *ending) inBackground(_ *committer, f func(context.Context) error) {
	e.later = append(e.later, f)
}
