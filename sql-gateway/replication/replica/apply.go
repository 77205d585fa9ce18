package replica

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// KV is the key-value transaction in which changes are applied.
type KV interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
	Set(key, val []byte) error
}

// Record writes a worker's progress record into the transaction that applies the changes. It may be called more than once.
type Record func(ctx context.Context, txn KV) error

// Session applies row changes and statements to the cluster. Each worker has its own.
type Session interface {
	// Apply applies the row changes of t and writes record, in one transaction. If t is a part, record is nil, and the transaction
	// stays open for the next call. An error rolls back all parts.
	Apply(ctx context.Context, t *Transaction, record Record) error
	// Execute runs a statement and writes record atomically with its schema change. It does nothing if f excludes the objects of
	// the statement.
	Execute(ctx context.Context, s *Statement, f *Filter, record Record) error
	// Await waits for a DDL job that the cluster has already accepted for s. done is false if the job was rolled back and the
	// statement must be executed again.
	Await(ctx context.Context, s *Statement) (done bool, err error)
	// Schema returns the current schema. It may be called concurrently with the other methods.
	Schema() *schema.Snapshot
	Close()
}

// ErrTakenOver means that the channel was stopped or that another gateway has taken it over.
var ErrTakenOver = errors.New("the replication channel was stopped or taken over by another gateway")

const (
	// inFlightMax and inFlightBytes bound the number and the total size of the transactions beyond the low-water mark.
	inFlightMax   = 512
	inFlightBytes = 64 << 20
)

// applier schedules the transactions of a channel on parallel workers and tracks the low-water mark, before which every transaction
// is applied.
//
// The channel's goroutine owns the applier and submits transactions in source order. It uses workers[0] directly for statements,
// parts and saves, but only while nothing is in flight. mu guards the fields below it and the scheduling state of the jobs.
// inFlight is in source order, and its first job is never finished.
type applier struct {
	ch          *Channel
	table       func(db, name string) *schema.Table
	isTransient func(ctx context.Context, err error) bool
	workers     []*worker
	wg          sync.WaitGroup
	cancel      context.CancelCauseFunc
	// staged is the number of row changes that workers[0] has applied for the parts of the next transaction, and not committed. While
	// it is not 0, only further parts may use that worker.
	staged int

	mu         sync.Mutex
	progressed *sync.Cond // broadcast when a transaction finishes, on failure and on close
	queue      queue
	low        Position
	gtids      binlog.GTIDSet
	// inFlight holds the transactions beyond low, in source order. bytes is their total size.
	inFlight []*job
	bytes    int
	skip     map[string]bool // IDs of transactions beyond low that an earlier run has applied
	seq      uint64
	failed   error
	last     time.Time // source time of the last transaction before low
}

// startApplier takes over a channel, fencing its previous owner, and starts one worker per session. It also returns the merged
// progress of the previous workers.
func startApplier(
	ctx context.Context, edit func(func(*Edit) error) error, ch *Channel, o *Options, sessions []Session,
) (*applier, progress, error) {
	a := &applier{ch: ch, table: o.Table, isTransient: o.Passing, skip: make(map[string]bool)}
	a.progressed = sync.NewCond(&a.mu)
	a.queue.init(&a.mu)
	var p progress
	err := edit(func(e *Edit) (err error) {
		if p, err = e.fence(ch.Name); err != nil {
			return err
		}
		for i := 1; i < len(sessions); i++ {
			if err := kvutil.SetJSON(e.txn, progressKey(ch.Name, i), progress{Epoch: p.Epoch, Low: p.Low}); err != nil {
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
			own, w.done, w.accepted, w.acceptedJob = p, p.Done, p.Accepted, p.Job
		}
		if w.stored, err = json.Marshal(own); err != nil {
			return nil, p, err
		}
		a.workers = append(a.workers, w)
		a.wg.Go(func() { w.run(ctx) })
	}
	return a, p, nil
}

// parseGTIDs parses a MySQL or MariaDB GTID set. It returns nil for an empty text.
func parseGTIDs(text string) (binlog.GTIDSet, error) {
	switch {
	case text == "":
		return nil, nil
	case strings.Contains(text, ":"):
		return binlog.ParseMysqlGTIDSet(text)
	}
	return binlog.ParseMariadbGTIDSet(text)
}

// close stops the workers. The next applier of the channel applies what they have not committed.
func (a *applier) close() {
	a.cancel(ErrTakenOver)
	a.mu.Lock()
	a.progressed.Broadcast()
	a.queue.close()
	a.mu.Unlock()
	a.wg.Wait()
}

// add submits a transaction. It normally returns before the transaction is applied, and blocks only while too much is in flight. A
// statement, or a transaction that must run serially, is applied before add returns.
func (a *applier) add(ctx context.Context, t *Transaction) error {
	j := &job{Transaction: t}
	a.mu.Lock()
	a.seq++
	t.End.Seq = a.seq
	known := a.skip[t.ID]
	delete(a.skip, t.ID)
	a.mu.Unlock()
	switch {
	case a.staged > 0:
		return a.addLastPart(ctx, j)
	case known, t.isEmpty():
		return a.addNoop(ctx, j)
	case t.Refused != nil:
		if err := a.drain(ctx); err != nil {
			return err
		}
		return a.workers[0].diagnose(ctx, t.Refused)
	case t.Statement != nil:
		if err := a.wait(ctx, func() bool { return len(a.inFlight) == 0 }); err != nil {
			return err
		}
		return a.runStatement(ctx, j)
	}
	keys, serial := conflictKeys(t, a.table)
	room := func() bool { return len(a.inFlight) < inFlightMax && a.bytes < inFlightBytes }
	if serial {
		room = func() bool { return len(a.inFlight) == 0 }
	}
	if err := a.wait(ctx, room); err != nil {
		return err
	}
	a.schedule(j, keys)
	if serial {
		return a.wait(ctx, func() bool { return len(a.inFlight) == 0 })
	}
	return nil
}

// addPart waits until nothing is in flight and then applies one part of a large transaction, without committing it.
func (a *applier) addPart(ctx context.Context, t *Transaction) error {
	if err := a.drain(ctx); err != nil {
		return err
	}
	w := a.workers[0]
	if err := w.session.Apply(ctx, t, nil); err != nil {
		return w.diagnose(ctx, err)
	}
	a.staged = t.End.Rows
	return nil
}

// addLastPart applies the rest of a large transaction, and commits the whole. After an error, closing the session rolls it back.
func (a *applier) addLastPart(ctx context.Context, j *job) error {
	switch {
	case j.Refused != nil:
		return j.Refused
	case j.Statement != nil:
		return sqlerr.NotSupported("a statement after the rows of a large transaction of a replication source")
	}
	w, list := a.workers[0], []*job{j}
	err := w.session.Apply(ctx, j.Transaction, w.record(func(p *progress) {
		markDone(list)(p)
		p.Low.Rows = a.staged // parts have no ID by which a later run could skip them
	}))
	if err != nil {
		return w.diagnose(ctx, err)
	}
	a.staged = 0
	a.mu.Lock()
	a.inFlight, a.bytes = append(a.inFlight, j), a.bytes+j.size
	a.mu.Unlock()
	w.committed(list)
	return nil
}

// alreadyApplied reports whether an earlier run of the channel applied the upcoming transaction t.
func (a *applier) alreadyApplied(t *Transaction) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.skip[t.ID]
}

// schedule queues a transaction for the workers.
func (a *applier) schedule(j *job, keys writeSet) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.inFlight = append(a.inFlight, j)
	a.bytes += j.size
	a.queue.add(j, keys)
}

// addNoop records a transaction that needs no work, so that the low-water mark can pass it.
func (a *applier) addNoop(ctx context.Context, j *job) error {
	if err := a.wait(ctx, func() bool { return len(a.inFlight) < inFlightMax }); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.inFlight = append(a.inFlight, j)
	a.bytes += j.size
	a.markApplied(j)
	return nil
}

// wait blocks until the condition holds, a worker fails or ctx is done. It calls until with mu held.
func (a *applier) wait(ctx context.Context, until func() bool) error {
	stop := context.AfterFunc(ctx, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.progressed.Broadcast()
	})
	defer stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.failed == nil && ctx.Err() == nil && !until() {
		a.progressed.Wait()
	}
	if a.failed != nil {
		return a.failed
	}
	return context.Cause(ctx)
}

// drain waits until all submitted transactions are applied.
func (a *applier) drain(ctx context.Context) error {
	return a.wait(ctx, func() bool { return len(a.inFlight) == 0 })
}

// markApplied records that j is applied and advances the low-water mark. The caller holds mu.
func (a *applier) markApplied(j *job) {
	a.queue.finish(j)
	a.low.Last.advance(j.End.Last)
	for len(a.inFlight) > 0 && a.inFlight[0].finished {
		first := a.inFlight[0]
		a.inFlight = a.inFlight[1:]
		a.bytes -= first.size
		a.low.Seq, a.low.File, a.low.Pos, a.low.Rows, a.last = first.End.Seq, first.End.File, first.End.Pos, 0, first.Time
		a.low.Reloading = first.End.Reloading
		a.addGTID(first.GTID)
	}
	a.failAtLimit()
	a.progressed.Broadcast()
}

// reject records that j cannot be applied. The applier stops once all earlier transactions are applied, so that the transaction
// that it reports is the first one when the channel resumes, and the one that sql_replica_skip_counter skips.
func (a *applier) reject(j *job, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if j.err = err; !a.queue.beyondLimit(j) {
		a.queue.limit = j
	}
	a.failAtLimit()
}

// failAtLimit stops the applier if the oldest transaction in flight was rejected. The caller holds mu.
func (a *applier) failAtLimit() {
	if j := a.queue.limit; j != nil && j == a.inFlight[0] {
		a.failLocked(j.err)
	}
}

// addGTID adds gtid to the applied set. The caller holds mu.
func (a *applier) addGTID(gtid string) {
	if gtid == "" {
		return
	}
	if a.gtids == nil {
		a.gtids, _ = parseGTIDs(gtid) // cannot fail: the assembler formatted it
	} else if err := a.gtids.Update(gtid); err != nil {
		a.failed = err
	}
	a.low.GTIDs = ""
}

// position returns the low-water mark, the source time of the last transaction before it, and the number of transactions in flight.
func (a *applier) position() (Position, time.Time, int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.low.GTIDs == "" && a.gtids != nil {
		a.low.GTIDs = a.gtids.String()
	}
	return a.low, a.last, len(a.inFlight)
}

// fail stops the applier. Only the first error is kept.
func (a *applier) fail(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failLocked(err)
}

func (a *applier) failLocked(err error) {
	if a.failed == nil {
		a.failed = err
	}
	a.progressed.Broadcast()
	a.cancel(err)
}
