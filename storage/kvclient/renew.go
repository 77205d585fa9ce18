package kvclient

import "context"

// SnapshotTS returns the timestamp of the transaction's snapshot. It is StartTS unless RenewSnapshot or AdvanceSnapshot has moved
// it.
func (t InternalTxn) SnapshotTS() uint64 { return max(t.startTS, t.renewedTS) }

// RenewSnapshot moves the transaction's snapshot to the present. An optimistic transaction that has not written or locked anything
// starts again with a new StartTS, so it must not rely on earlier reads. Others keep their StartTS, and detect conflicts as before.
func (t InternalTxn) RenewSnapshot(ctx context.Context) error {
	if err := t.ReadNewest(ctx); err != nil {
		return err
	}
	t.renewedTS = t.snap.ts
	t.snap.from = t.Replicas()
	if t.pess == nil && t.guard == nil && t.Len() == 0 && !t.Flushed() {
		t.setStart(issuedTS{t.renewedTS, t.c.opts.Now()})
	}
	return nil
}

// AdvanceSnapshot moves the transaction's snapshot to its read timestamp. Unlike RenewSnapshot, it makes no request.
func (t InternalTxn) AdvanceSnapshot() { t.renewedTS = max(t.renewedTS, t.snap.ts) }
