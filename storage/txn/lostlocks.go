package txn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// A lost lock is usually harmless if its keys are unchanged at commit, because the transaction might as well have taken it then.
// That is not so if the transaction has relied on it, as by a read without locks. Its commit then carries storage.Uninterrupted,
// and fails if another transaction may have had a conflicting lock in the meantime:
//
//	the transaction began              a lock that it does not hold
//	---------------------------------  --------------------------------------------------------------------------
//	since the region's last crash      is not lost, unless the table has noted that, or the client (storage.Lapsed)
//	between that and the crash before  was lost in the last one, so the grant history has all that has been locked since
//	earlier                            may have been lost at any time
//
// Any end of a leadership without a handover counts as a crash.

// noteGranted adds ranges to the history of a leadership. It fails if that has been handed over.
func (t *rangeTable) noteGranted(at leadership, txn uint64, ranges []storage.ReadRange) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.tenureOf(at)
	if known == nil || known.ended || known.sealed && known.history.grants != nil {
		return staleCommand(at.region)
	}
	for _, r := range ranges {
		known.history.add(r.Start, r.End, pastGrant{r.Mode, txn})
	}
	if t.historyBytes > t.bytesMax/2 {
		t.widenLargestHistory()
	}
	return nil
}

// widenLargestHistory makes room for exact histories. The caller holds t.mu.
func (t *rangeTable) widenLargestHistory() {
	var largest *grantHistory
	var region uint64
	for id, known := range t.tenures {
		if h := &known.history; largest == nil || h.bytes > largest.bytes || h.bytes == largest.bytes && id < region {
			largest, region = h, id
		}
	}
	if largest.widened {
		largest.discard()
	}
	largest.widen()
}

// retainHistories drops what no transaction can ask for any more. The caller holds t.mu.
func (t *rangeTable) retainHistories(here func(regionID uint64) (term uint64, ok bool)) {
	now := t.now()
	for id, known := range t.tenures {
		if term, ok := here(id); !ok {
			known.history.discard()
			delete(t.tenures, id)
		} else if term > known.term {
			t.endTenure(id)
		}
		known.history.age(now)
	}
	maps.DeleteFunc(t.incomplete, func(_ uint64, at time.Time) bool { return now.Sub(at) > historyLife })
}

// holds reports whether a transaction has a range lock that implies r.
func (t *rangeTable) holds(at leadership, txn uint64, r storage.ReadRange) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, _ := t.of(at)
	return region.holder(txn).has(r)
}

// checkLost returns an error if another transaction may have had a conflicting lock since txn lost its lock on r.
func (t *rangeTable) checkLost(at leadership, known synced, txn uint64, lapsed bool, r storage.ReadRange) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.of(at) // notes what has expired
	current := t.tenureOf(at)
	if current == nil || current.ended {
		return staleCommand(at.region)
	}
	current.history.resolve(known)
	if _, noted := t.incomplete[txn]; noted || lapsed && txn <= known.began || current.history.interrupted(txn, r) {
		return lockInterrupted(txn, r.Start)
	}
	return nil
}

// checkUninterrupted returns an error unless the transaction can rely on its locks on ranges.
func (m *Manager) checkUninterrupted(at leadership, txn uint64, lapsed bool, ranges []storage.ReadRange) error {
	for _, r := range ranges {
		if !m.rangeLocks.holds(at, txn, r) {
			if err := m.checkLost(at, txn, lapsed, r); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkLost returns an error unless the loss of the transaction's lock on r has been harmless.
func (m *Manager) checkLost(at leadership, txn uint64, lapsed bool, r storage.ReadRange) error {
	known, ok := m.conc.syncedIn(at.region, at.term)
	if !ok {
		return maxTSNotSynced()
	}
	return m.rangeLocks.checkLost(at, known, txn, lapsed, r)
}

func lockInterrupted(txn uint64, key []byte) error {
	return &mvcc.AbortError{Reason: fmt.Sprintf("%s: transaction %d on key %x", storage.LockInterrupted, txn, key)}
}

func maxTSNotSynced() error {
	return &storage.RegionError{Pb: &errorpb.Error{
		Message: "max_ts is not known yet", MaxTimestampNotSynced: &errorpb.MaxTimestampNotSynced{},
	}}
}

// A lock on a key ends in one of three ways: with a change, which leaves a version; in a prewrite without a change; or without a
// commit. The last two enter the history.

// keyLock returns the range lock that excludes what a lock on a key does.
func keyLock(key []byte, shared bool) []storage.ReadRange {
	point := intentsOn([][]byte{key})
	if point[0].Mode = storage.RangeExclusive; shared {
		point[0].Mode = storage.RangeShared
	}
	return point
}

// checkHistory applies storage.Uninterrupted to a key that has no conflict, and adds an unchanged key to the history.
func (p *prewrite) checkHistory(c *command, k *prewriteKey) error {
	if k.Op == kvrpcpb.Op_Lock || k.shares() {
		if err := c.m.rangeLocks.noteGranted(c.leads, p.req.StartVersion, keyLock(k.Key, k.shares())); err != nil {
			return err
		}
	}
	if !p.uninterrupted || k.neverLocked || k.own != nil || !k.pending() {
		return nil
	}
	lost := lostKeyLock(k.Key, k.shares())
	// A range lock does not stand in for a lost lock on a key, because it may have been taken after the loss.
	hadKeyLock := k.shares() || k.action == kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK
	if !hadKeyLock && c.m.rangeLocks.holds(c.leads, p.req.StartVersion, lost) {
		return nil
	}
	err := c.m.checkLost(c.leads, p.req.StartVersion, p.lapsed, lost)
	if errors.As(err, new(*mvcc.AbortError)) {
		return p.unlessCommitted(c, k, err)
	}
	return err
}

// confirmKeys serves storage.OpConfirmKeys, which takes the place of the prewrite in a transaction without writes.
func (m *Manager) confirmKeys(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest, points []storage.ReadRange,
) (*kvrpcpb.PessimisticLockResponse, error) {
	userKeys := make([][]byte, len(points))
	for i, point := range points {
		userKeys[i] = point.Start
	}
	failed, err := keyError(m.writeKeys(ctx, req.Context, userKeys, func(c *command, keys []txnKey) error {
		for _, key := range keys {
			err := c.confirmKey(key, req.StartVersion, rangeOf(points, key.user).Mode == storage.RangeShared)
			if errors.As(err, new(*mvcc.AbortError)) {
				return &mvcc.TxnNotFoundError{StartTS: req.StartVersion}
			} else if err != nil {
				return err
			}
		}
		return nil
	}))
	if err != nil {
		return nil, err
	}
	resp := new(kvrpcpb.PessimisticLockResponse)
	if failed != nil {
		resp.Errors = []*kvrpcpb.KeyError{failed}
	}
	return resp, nil
}

// confirmKey returns an error unless a transaction has its lock on a key, or has lost it in a crash without harm.
func (c *command) confirmKey(key txnKey, txn uint64, shared bool) error {
	lock, err := c.lockOf(key.encoded, txn)
	switch {
	case err != nil || lock != nil && lock.StartTS == txn:
		return err
	case lock != nil && (!shared || lock.Type != mvcc.LockShared):
		return lockInterrupted(txn, key.user)
	}
	if err := c.checkLostKey(key.user, txn, shared); err != nil {
		return err
	}
	v, ok, err := c.reader.Newest(key.encoded, mvcc.TSMax)
	for ; ok && v.CommitTS >= txn; v, ok, err = c.reader.Older(key.encoded) {
		if v.Type == mvcc.WritePut || v.Type == mvcc.WriteDelete {
			return lockInterrupted(txn, key.user)
		}
	}
	return err
}

// checkLostKey accepts the absence of a transaction's lock on a key if a crash may be the cause, and no conflicting lock has ended
// since. Without a crash, another transaction has found the lock expired. The caller looks for present locks and for changes.
func (c *command) checkLostKey(key []byte, txn uint64, shared bool) error {
	if err := c.m.checkLost(c.leads, txn, false, lostKeyLock(key, shared)); err != nil {
		return err
	}
	if !c.m.rangeLocks.precedesCrash(c.leads, txn) {
		return lockInterrupted(txn, key)
	}
	return nil
}

// lostKeyLock returns the range lock that the history must have no conflict with, if a lock on a key is lost.
func lostKeyLock(key []byte, shared bool) storage.ReadRange {
	if shared {
		return keyLock(key, true)[0]
	}
	return intentsOn([][]byte{key})[0]
}

// precedesCrash reports whether a transaction may have had locks when the region last crashed. checkLost must have succeeded.
func (t *rangeTable) precedesCrash(at leadership, txn uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.current(at)
	return known != nil && txn <= known.history.intact
}

// noteReleased adds a lock on a key, which ends without a commit, to the history.
func (c *command) noteReleased(encoded []byte, l *mvcc.Lock) error {
	key, err := mvcc.DecodeKey(nil, encoded)
	if err != nil {
		return err
	}
	return c.m.rangeLocks.noteGranted(c.leads, l.StartTS, keyLock(key, l.Shared))
}
