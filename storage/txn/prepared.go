package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// A write-prepared transaction stores prepared versions in place of locks (see mvcc/prepared.go), and commits them by one change of
// each region's commit map (commitmap.go). Other commands see ordinary locks and versions. If one changes such a key, it first
// converts the prepared version into the ordinary form, so that only this file has to keep the invariants of prepared versions.

// asksPrepared reports whether a prewrite may write prepared versions.
func (m *Manager) asksPrepared(p *prewrite) bool {
	return p.req.Context.GetRequestSource() == storage.WritePreparedSource && !p.choosesTS() &&
		slices.ContainsFunc(p.keys, p.mayPrepare)
}

// mayPrepare reports whether a mutation can become a prepared version. The primary key's lock is stored, because it decides.
func (p *prewrite) mayPrepare(k prewriteKey) bool {
	return !k.passed() && !bytes.Equal(k.Key, p.req.PrimaryLock)
}

// template is the lock that the request's prepared versions stand for.
func (p *prewrite) template() mvcc.Lock {
	l := p.newLock(mvcc.LockPut)
	l.Generation = 0 // each version has its own
	return l
}

// coveredBy reports whether a span is pending, has all keys of the request, and stands for its locks.
func (p *prewrite) coveredBy(span *storage.PreparedSpan) bool {
	return span != nil && span.Contains(p.keys[len(p.keys)-1].encoded) && p.matches(span)
}

// matches reports whether a span is pending and has the request's lock. The TTL may differ, as it grows with each request.
func (p *prewrite) matches(span *storage.PreparedSpan) bool {
	stored, err := mvcc.ParseLock(span.Lock)
	if !span.Pending() || err != nil { // mvcc.ParseCommitMap has checked the lock
		return false
	}
	own := p.template()
	own.TTL = stored.TTL
	return bytes.Equal(own.Append(nil), span.Lock)
}

// addSpan makes the transaction's span cover the request, if it can. This is a write of its own, because the SSTables of the
// versions become visible, and durable, before the rest of their write.
func (m *Manager) addSpan(ctx context.Context, p *prewrite) error {
	first, last := &p.keys[0], &p.keys[len(p.keys)-1]
	return m.updateCommitMap(ctx, p.req.Context, func(c *command, spans storage.CommitMap) (storage.CommitMap, error) {
		if err := join(inRegion(c.snap, first.Key, first.encoded), inRegion(c.snap, last.Key, last.encoded)); err != nil {
			return nil, err
		}
		startTS, lock := p.req.StartVersion, p.template()
		if err := m.conc.CheckSafePoint(startTS); err != nil { // a new span would turn the versions of an expired one into locks
			return nil, err
		}
		own := spans.Of(startTS)
		differs := slices.ContainsFunc(own, func(s storage.PreparedSpan) bool { return !p.matches(&s) })
		if differs || len(own) == 0 && len(spans) >= spansMax || p.coveredBy(spans.Find(startTS, first.encoded)) {
			return spans, nil
		}
		span := storage.PreparedSpan{
			Lower: first.encoded, Upper: mvcc.EncodeKey(append(slices.Clip(last.Key), 0)), StartTS: startTS, Lock: lock.Append(nil),
		}
		for _, s := range own {
			span.Lower, span.Upper = storage.MinKey(span.Lower, s.Lower), storage.MaxKey(span.Upper, s.Upper)
		}
		isOwn := func(s storage.PreparedSpan) bool { return s.StartTS == startTS }
		return append(slices.DeleteFunc(slices.Clone(spans), isOwn), span), nil
	})
}

// findSpan sets p.prepares if the command's snapshot has a span for the request. After an early lock release, the snapshot may lack
// a key's newest record.
func (p *prewrite) findSpan(c *command) error {
	spans, err := storage.CommitMapOf(c.snap)
	p.prepares = err == nil && len(c.claim.joined) == 0 && p.coveredBy(spans.Find(p.req.StartVersion, p.keys[0].encoded))
	return err
}

// canPrepare reports whether a key that has passed its checks gets a prepared version. Otherwise it gets a lock.
func (p *prewrite) canPrepare(c *command, k *prewriteKey) (bool, error) {
	if !k.pending() || !p.mayPrepare(*k) || k.flushed {
		return false, nil
	}
	if k.own != nil && (k.own.ForUpdateTS > p.req.ForUpdateTs || k.own.MinCommitTS > p.req.MinCommitTs) {
		return false, nil // the lock would differ from that of the span
	}
	if c.unwritten(k.encoded, p.req.StartVersion) {
		return true, nil
	}
	newest, _, err := c.reader.Newest(k.encoded, mvcc.TSMax)
	return newest.CommitTS < p.req.StartVersion, err
}

// prepare writes the prepared version of a key.
func (p *prewrite) prepare(c *command, k *prewriteKey) {
	w := p.newWrite(c, k)
	w.Generation = p.generation
	if k.own != nil {
		c.deleteLock(k.encoded, k.own)
	}
	c.storeWrite(k.encoded, p.req.StartVersion, &w)
}

// dropPrepared deletes the version that a lock stands for, if it is such a lock.
func (c *command) dropPrepared(key []byte, l *mvcc.Lock) {
	if l != nil && l.Prepared {
		c.deleteWrite(key, l.StartTS)
	}
}

// makeRoom precedes a write record at ts. It converts the key's prepared version, if the record would lie between its two
// timestamps. holder is the key's lock if that stays, and may be nil.
func (c *command) makeRoom(key []byte, ts uint64, holder *mvcc.Lock) error {
	if holder != nil && holder.Prepared && holder.StartTS < ts {
		c.putLock(key, holder)
	}
	spans, err := storage.CommitMapOf(c.snap)
	for i := 0; err == nil && i < len(spans) && spans[i].StartTS < ts; i++ {
		if span := &spans[i]; ts <= span.CommitTS && span.Contains(key) {
			err = c.moveToCommitTS(key, span)
		}
	}
	return err
}

// moveToCommitTS stores a key's version of a committed span at its commit timestamp. It may be there already, or not exist.
func (c *command) moveToCommitTS(key []byte, span *storage.PreparedSpan) error {
	v, found, err := c.reader.Newest(key, span.StartTS)
	if err != nil || found && v.CommitTS == span.StartTS { // another transaction has committed there, so the key got a lock
		return err
	}
	v, found, err = c.reader.Newest(key, span.CommitTS)
	if found && v.StartTS == span.StartTS && v.CommitTS == span.CommitTS {
		c.deleteWrite(key, span.StartTS)
		c.putWrite(key, span.CommitTS, &v.Write)
	}
	return err
}
