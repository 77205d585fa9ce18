package replica

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"

	"github.com/scree-db/scree/executor"
)

// worker applies one transaction at a time, or several as one.
type worker struct {
	a       *applier
	session Session
	key     []byte
	epoch   uint64
	// stored is the worker's record as it is in the cluster, and written what the transaction under way puts in its place.
	stored, written []byte
	done            []applied
	// accepted is the statement that the cluster had taken on when the channel was started.
	accepted string
}

// run applies transactions until the applier ends.
func (w *worker) run(ctx context.Context) {
	for {
		w.a.mu.Lock()
		list := w.a.queue.take()
		w.a.mu.Unlock()
		if list == nil || ctx.Err() != nil {
			return
		}
		if err := executor.Guarded(func() error { return w.applyAll(ctx, list) }); err != nil {
			w.a.fail(err)
			return
		}
	}
}

// applyAll applies transactions as one. If that fails for a reason of theirs, it applies one after the other, which tells whose it is.
func (w *worker) applyAll(ctx context.Context, list []*job) error {
	if len(list) > 1 {
		err := w.session.Apply(ctx, joined(list), w.record(done(list)))
		if err == nil {
			w.committed(list)
			return nil
		}
		if ctx.Err() != nil || errors.Is(err, ErrTakenOver) || w.a.passing(ctx, err) {
			return err
		}
	}
	for i, j := range list {
		if err := w.session.Apply(ctx, j.Transaction, w.record(done(list[i:i+1]))); err != nil {
			return w.explain(ctx, err)
		}
		w.committed(list[i : i+1])
	}
	return nil
}

// joined is a transaction that does what several do.
func joined(list []*job) *Transaction {
	last := list[len(list)-1]
	t := &Transaction{ID: last.ID, GTID: last.GTID, End: last.End, Time: last.Time}
	for _, j := range list {
		t.Changes = append(t.Changes, j.Changes...)
	}
	return t
}

// explain returns the reason for an error. Rows may not be as the source's log says because another gateway has taken over, and applied the transaction.
func (w *worker) explain(ctx context.Context, err error) error {
	if ctx.Err() != nil || errors.Is(err, ErrTakenOver) || w.a.passing(ctx, err) {
		return err
	}
	if lost := w.session.Apply(ctx, new(Transaction), w.record(done(nil))); lost != nil {
		return lost
	}
	return err
}

// record is what the worker writes with transactions: how far all is applied, and what a function adds to that. It fails if somebody else has written the
// worker's record since.
func (w *worker) record(add func(*progress)) Record {
	return func(ctx context.Context, txn KV) error {
		now, err := txn.Get(ctx, w.key)
		if err != nil {
			return err
		}
		low, _, _ := w.a.position()
		p := progress{Epoch: w.epoch, Low: low, Done: beyond(w.done, low.Seq)}
		add(&p)
		again := p.Accepted != "" && bytes.Equal(now, w.written) // a statement may change the schema in several steps
		if !bytes.Equal(now, w.stored) && !again {
			return ErrTakenOver
		}
		if w.written, err = json.Marshal(p); err != nil {
			return err
		}
		return txn.Set(w.key, w.written)
	}
}

// done adds transactions to a record.
func done(list []*job) func(*progress) {
	return func(p *progress) { p.Done = append(p.Done, named(list)...) }
}

func named(list []*job) []applied {
	out := make([]applied, len(list))
	for i, j := range list {
		out[i] = applied{j.End.Seq, j.ID}
	}
	return out
}

// committed notes that transactions are applied, and the record of that is written.
func (w *worker) committed(list []*job) {
	w.stored = w.written
	low, _, _ := w.a.position()
	w.done = append(beyond(w.done, low.Seq), named(list)...)
	w.a.mu.Lock()
	defer w.a.mu.Unlock()
	for _, j := range list {
		w.a.end(j)
	}
}
