package replica

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/scree-db/scree/executor"
)

// worker applies one transaction or one batch at a time. Its goroutine owns its fields, except that the channel's goroutine uses
// the first worker while nothing is in flight.
type worker struct {
	a       *applier
	session Session
	key     []byte
	epoch   uint64
	// stored is the worker's committed progress record. written is the record that the current transaction writes.
	stored, written []byte
	done            []appliedTxn
	// accepted and acceptedJob are progress.Accepted and progress.Job as of the start of the channel.
	accepted    string
	acceptedJob int64
}

// run applies transactions until the applier stops.
func (w *worker) run(ctx context.Context) {
	for {
		w.a.mu.Lock()
		list := w.a.queue.nextBatch()
		w.a.mu.Unlock()
		if list == nil || ctx.Err() != nil {
			return
		}
		if err := executor.Guarded(func() error { return w.applyBatch(ctx, list) }); err != nil {
			w.a.fail(err)
			return
		}
	}
}

// applyBatch applies transactions in one commit. If their contents make it fail, it applies them one by one to find the transaction
// at fault, which it rejects.
func (w *worker) applyBatch(ctx context.Context, list []*job) error {
	if len(list) > 1 {
		err := w.applyInTurn(ctx, mergeJobs(list), list)
		if err == nil {
			w.committed(list)
			return nil
		}
		if w.isInterruption(ctx, err) {
			return err
		}
	}
	for i, j := range list {
		if err := w.applyInTurn(ctx, j.Transaction, list[i:i+1]); err != nil {
			if err = w.diagnose(ctx, err); w.isInterruption(ctx, err) {
				return err
			}
			w.a.reject(j, err)
			return nil
		}
		w.committed(list[i : i+1])
	}
	return nil
}

// turnWait is how long an open transaction waits for the earlier ones to commit. They may need a lock that it holds.
const turnWait = time.Second

var errOutOfTurn = errors.New("earlier transactions have not committed yet")

// applyInTurn applies t, which has the changes of the jobs in list, and commits it after all earlier jobs.
func (w *worker) applyInTurn(ctx context.Context, t *Transaction, list []*job) error {
	hasTurn, record := func() bool { return w.a.inFlight[0] == list[0] }, w.record(markDone(list))
	err := w.session.Apply(ctx, t, func(ctx context.Context, txn KV) error {
		waiting, cancel := context.WithTimeoutCause(ctx, turnWait, errOutOfTurn)
		defer cancel()
		if err := w.a.wait(waiting, hasTurn); err != nil {
			return err
		}
		return record(ctx, txn)
	})
	if !errors.Is(err, errOutOfTurn) {
		return err
	}
	if err := w.a.wait(ctx, hasTurn); err != nil {
		return err
	}
	return w.session.Apply(ctx, t, record)
}

// isInterruption reports whether err is unrelated to the transaction that was being applied.
func (w *worker) isInterruption(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, ErrTakenOver) || w.a.isTransient(ctx, err)
}

// mergeJobs returns one transaction with the changes of all jobs in list.
func mergeJobs(list []*job) *Transaction {
	last := list[len(list)-1]
	t := &Transaction{ID: last.ID, GTID: last.GTID, End: last.End, Time: last.Time}
	for _, j := range list {
		t.Changes = append(t.Changes, j.Changes...)
	}
	return t
}

// diagnose returns the real cause of an apply error. Rows can differ from the source's log because another gateway has taken over
// and applied the transaction. diagnose detects that by committing an empty transaction, which also stores the low-water mark.
func (w *worker) diagnose(ctx context.Context, err error) error {
	if w.isInterruption(ctx, err) {
		return err
	}
	if lost := w.session.Apply(ctx, new(Transaction), w.record(markDone(nil))); lost != nil {
		return lost
	}
	w.stored = w.written
	return err
}

// record returns the Record that writes the worker's progress: the low-water mark, the transactions applied beyond it, and the
// changes made by add. The Record fails with ErrTakenOver if another process has changed the stored record.
func (w *worker) record(add func(*progress)) Record {
	return func(ctx context.Context, txn KV) error {
		now, err := txn.Get(ctx, w.key)
		if err != nil {
			return err
		}
		low, _, _ := w.a.position()
		p := progress{Epoch: w.epoch, Low: low, Done: appliedAfter(w.done, low.Seq)}
		add(&p)
		again := p.Accepted != "" && bytes.Equal(now, w.written) // a DDL statement can commit in several steps
		if !bytes.Equal(now, w.stored) && !again {
			return ErrTakenOver
		}
		if w.written, err = json.Marshal(p); err != nil {
			return err
		}
		return txn.Set(w.key, w.written)
	}
}

// markDone returns a function that adds the jobs in list to a progress record.
func markDone(list []*job) func(*progress) {
	return func(p *progress) {
		p.Done = append(p.Done, toAppliedTxns(list)...)
		for _, j := range list {
			p.Low.Last.advance(j.End.Last)
		}
	}
}

func toAppliedTxns(list []*job) []appliedTxn {
	out := make([]appliedTxn, len(list))
	for i, j := range list {
		out[i] = appliedTxn{j.End.Seq, j.ID}
	}
	return out
}

// committed updates the worker and the applier after the jobs in list and their progress record have committed.
func (w *worker) committed(list []*job) {
	w.stored = w.written
	low, _, _ := w.a.position()
	w.done = append(appliedAfter(w.done, low.Seq), toAppliedTxns(list)...)
	w.a.mu.Lock()
	defer w.a.mu.Unlock()
	for _, j := range list {
		w.a.markApplied(j)
	}
}
