package txn

import (
	"context"
	"slices"
	"sync"
)

// priorityInheritance is about the writes that end a large transaction. ManagerOptions.Defer delays them in favour
// of scans, which would also delay every writer that waits for the transaction's locks. Such a transaction is not deferred any
// more.
//
// It is safe for concurrent use. Forgetting a transaction costs only time: a waiting request is repeated at least once a second.
type priorityInheritance struct {
	mu sync.Mutex
	// blocking is a ring of the start timestamps of the last transactions whose locks have blocked a writer.
	blocking [64]uint64
	next     int
	deferred []*deferredWrite
}

// deferredWrite is a write that waits for its admission. cancel ends that wait.
type deferredWrite struct {
	startTS uint64
	cancel  context.CancelFunc
}

// blocks records that a writer waits for the transactions, and lets their deferred writes proceed.
func (in *priorityInheritance) blocks(transactions []uint64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, startTS := range transactions {
		if slices.Contains(in.blocking[:], startTS) {
			continue
		}
		in.blocking[in.next], in.next = startTS, (in.next+1)%len(in.blocking)
		for _, w := range in.deferred {
			if w.startTS == startTS {
				w.cancel()
			}
		}
	}
}

// admit calls admit for a write of a transaction, unless a writer waits for that or begins to. startTS is 0 for other writes.
func (in *priorityInheritance) admit(
	ctx context.Context, startTS uint64, admit func(context.Context) (func(), error),
) (done func(), err error) {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	w := &deferredWrite{startTS, cancel}
	if !in.add(w) {
		return func() {}, nil
	}
	defer in.remove(w)
	if done, err = admit(waiting); err != nil && waiting.Err() != nil {
		return func() {}, ctx.Err()
	}
	return done, err
}

// add registers w. It returns false if a writer already waits for its transaction.
func (in *priorityInheritance) add(w *deferredWrite) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if w.startTS != 0 && slices.Contains(in.blocking[:], w.startTS) {
		return false
	}
	in.deferred = append(in.deferred, w)
	return true
}

func (in *priorityInheritance) remove(w *deferredWrite) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.deferred = slices.DeleteFunc(in.deferred, func(other *deferredWrite) bool { return other == w })
}
