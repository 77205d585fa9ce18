package kvclient

// LockObserver learns of the locks that a transaction takes, during the call that takes them. It must not retain the keys.
type LockObserver interface {
	// Locked reports a lock on a range, or on the key r.Start if r.End is nil. An intent is reported when it is declared.
	Locked(r KeyRange, shared bool)
}

// ObserveLocks reports the transaction's later pessimistic locks, range locks and intents to o.
func (t InternalTxn) ObserveLocks(o LockObserver) { t.observer = o }

func (t *Txn) observeKey(key []byte, shared bool) {
	if t.observer != nil {
		t.observer.Locked(KeyRange{Start: key}, shared)
	}
}

func (t *Txn) observeRanges(locks []RangeLock) {
	for i := 0; t.observer != nil && i < len(locks); i++ {
		t.observer.Locked(locks[i].KeyRange, !locks[i].Exclusive)
	}
}
