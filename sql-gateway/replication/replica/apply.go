package replica

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// KV is the transaction that changes are written in.
type KV interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
	Set(key, val []byte) error
}

// Record writes into a transaction what has been applied with it. It may be called more than once.
type Record func(ctx context.Context, txn KV) error

// Session changes rows and the schema. One worker uses it.
type Session interface {
	// Apply applies the changes of rows, and the record, in one transaction.
	Apply(ctx context.Context, t *Transaction, record Record) error
	// Execute runs a statement, and writes the record with what it changes of the schema. It does nothing if the filter leaves out what it is about.
	Execute(ctx context.Context, s *Statement, f *Filter, record Record) error
	// Await waits for the end of a schema change that the cluster has taken on. done is false if it was undone, and has to be executed again.
	Await(ctx context.Context, s *Statement) (done bool, err error)
	Close()
}

// ErrTakenOver says that another gateway runs the channel, or that it was stopped.
var ErrTakenOver = errors.New("the replication channel was stopped, or runs elsewhere")

const (
	// aheadMax is how many transactions may be applied or wait for that, and aheadBytes how large they are together.
	aheadMax   = 512
	aheadBytes = 64 << 20
)

// applier applies the transactions of a channel.
type applier struct {
	ch      *Channel
	table   func(db, name string) *schema.Table
	passing func(ctx context.Context, err error) bool
	workers []*worker
	ended   sync.WaitGroup
	cancel  context.CancelCauseFunc

	mu    sync.Mutex
	moved *sync.Cond // when a transaction is done
	queue queue
	low   Position
	gtids binlog.GTIDSet
	// ahead are the transactions beyond low in their order, and bytes their size.
	ahead  []*job
	bytes  int
	skip   map[string]bool // by ID: they are applied
	seq    uint64
	failed error
	last   time.Time // of the source, when the last transaction was applied
}

// startApplier takes over a channel with a session for each worker.
func startApplier(ctx context.Context, edit func(func(*Edit) error) error, ch *Channel, o *Options, sessions []Session) (*applier, progress, error) {
	a := &applier{ch: ch, table: o.Table, passing: o.Passing, skip: make(map[string]bool)}
	a.moved = sync.NewCond(&a.mu)
	a.queue.init(&a.mu)
	var p progress
	err := edit(func(e *Edit) (err error) {
		if p, err = e.seize(ch.Name); err != nil {
			return err
		}
		for i := 1; i < len(sessions); i++ {
			if err := setJSON(e.txn, progressKey(ch.Name, i), progress{Epoch: p.Epoch, Low: p.Low}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, p, err
	}
	if a.gtids, err = parseGTIDs(p.Low.GTIDs); err != nil {
		return nil, p, err
	}
	a.low, a.seq = p.Low, p.Low.Seq
	for _, d := range p.Done {
		a.skip[d.ID] = true
	}
	ctx, a.cancel = context.WithCancelCause(ctx)
	for i, s := range sessions {
		w := &worker{a: a, session: s, key: progressKey(ch.Name, i), epoch: p.Epoch}
		own := progress{Epoch: p.Epoch, Low: p.Low}
		if i == 0 {
			own, w.done, w.accepted = p, p.Done, p.Accepted
		}
		if w.stored, err = json.Marshal(own); err != nil {
			return nil, p, err
		}
		a.workers = append(a.workers, w)
		a.ended.Go(func() { w.run(ctx) })
	}
	return a, p, nil
}

// parseGTIDs reads a set; nil if there is none yet.
func parseGTIDs(text string) (binlog.GTIDSet, error) {
	switch {
	case text == "":
		return nil, nil
	case strings.Contains(text, ":"):
		return binlog.ParseMysqlGTIDSet(text)
	}
	return binlog.ParseMariadbGTIDSet(text)
}

// close ends the workers. What they have not committed is applied by whoever goes on.
func (a *applier) close() {
	a.cancel(ErrTakenOver)
	a.mu.Lock()
	a.moved.Broadcast()
	a.queue.close()
	a.mu.Unlock()
	a.ended.Wait()
}

// add applies a transaction when those before it allow it. It returns before that, unless too many are on their way.
func (a *applier) add(ctx context.Context, t *Transaction) error {
	j := &job{Transaction: t}
	a.mu.Lock()
	a.seq++
	t.End.Seq = a.seq
	known := a.skip[t.ID]
	delete(a.skip, t.ID)
	a.mu.Unlock()
	switch {
	case known, t.Statement == nil && len(t.Changes) == 0:
		return a.finish(ctx, j)
	case t.Statement != nil:
		if err := a.wait(ctx, func() bool { return len(a.ahead) == 0 }); err != nil {
			return err
		}
		return a.runStatement(ctx, j)
	}
	keys, alone := keysOf(t, a.table)
	room := func() bool { return len(a.ahead) < aheadMax && a.bytes < aheadBytes }
	if alone {
		room = func() bool { return len(a.ahead) == 0 }
	}
	if err := a.wait(ctx, room); err != nil {
		return err
	}
	a.schedule(j, keys)
	if alone {
		return a.wait(ctx, func() bool { return len(a.ahead) == 0 })
	}
	return nil
}

// addPart applies a part of a transaction when everything before is applied, and stores with it how much of the transaction is there.
func (a *applier) addPart(ctx context.Context, t *Transaction) error {
	if err := a.drained(ctx); err != nil {
		return err
	}
	w := a.workers[0]
	if err := w.session.Apply(ctx, t, w.record(func(p *progress) { p.Low.Rows = t.End.Rows })); err != nil {
		return w.explain(ctx, err)
	}
	w.stored = w.written
	a.mu.Lock()
	defer a.mu.Unlock()
	a.low.Rows, a.last = t.End.Rows, t.Time
	return nil
}

// has reports whether a transaction that comes next was applied before the channel was started.
func (a *applier) has(t *Transaction) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.skip[t.ID]
}

// schedule hands a transaction to the workers.
func (a *applier) schedule(j *job, keys []uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ahead = append(a.ahead, j)
	a.bytes += j.size
	a.queue.add(j, keys)
}

// finish notes a transaction that there is nothing to do for.
func (a *applier) finish(ctx context.Context, j *job) error {
	if err := a.wait(ctx, func() bool { return len(a.ahead) < aheadMax }); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ahead = append(a.ahead, j)
	a.bytes += j.size
	a.end(j)
	return nil
}

// wait returns when a condition holds, or a worker has failed.
func (a *applier) wait(ctx context.Context, until func() bool) error {
	stop := context.AfterFunc(ctx, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.moved.Broadcast()
	})
	defer stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.failed == nil && ctx.Err() == nil && !until() {
		a.moved.Wait()
	}
	if a.failed != nil {
		return a.failed
	}
	return context.Cause(ctx)
}

// drained waits until all is applied.
func (a *applier) drained(ctx context.Context) error {
	return a.wait(ctx, func() bool { return len(a.ahead) == 0 })
}

// end notes that a transaction is applied. The caller holds mu.
func (a *applier) end(j *job) {
	a.queue.end(j)
	for len(a.ahead) > 0 && a.ahead[0].ended {
		first := a.ahead[0]
		a.ahead = a.ahead[1:]
		a.bytes -= first.size
		a.low.Seq, a.low.File, a.low.Pos, a.low.Rows, a.last = first.End.Seq, first.End.File, first.End.Pos, 0, first.Time
		a.count(first.GTID)
	}
	a.moved.Broadcast()
}

// count adds a GTID to those that are applied.
func (a *applier) count(gtid string) {
	if gtid == "" {
		return
	}
	if a.gtids == nil {
		a.gtids, _ = parseGTIDs(gtid) // it was made of a number here
	} else if err := a.gtids.Update(gtid); err != nil {
		a.failed = err
	}
	a.low.GTIDs = ""
}

// position is how far everything is applied, and the time of the last transaction.
func (a *applier) position() (Position, time.Time, int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.low.GTIDs == "" && a.gtids != nil {
		a.low.GTIDs = a.gtids.String()
	}
	return a.low, a.last, len(a.ahead)
}

// fail ends the applier with the first error.
func (a *applier) fail(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed == nil {
		a.failed = err
	}
	a.moved.Broadcast()
	a.cancel(err)
}
