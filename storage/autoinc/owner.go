package autoinc

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// attemptsMax bounds successive transactions that lose a race.
const attemptsMax = 1000

// Term is a period in which a placement driver leads.
type Term struct {
	// Valid reports whether no later term can have begun.
	Valid func() bool
}

// Options are the surroundings of an Owner.
type Options struct {
	Client *kvclient.Client
	Sleep  func(context.Context, time.Duration) error
	Logger *slog.Logger
}

// Owner serves the counters during one Term. It is safe for concurrent use.
//
// Each table in use has at most one goroutine, which runs its transactions. One more measures the demand.
type Owner struct {
	Options
	term   Term
	ctx    context.Context // of the goroutines
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	mu       sync.Mutex
	counters map[int64]*counter
	sweeping bool
	draining bool // no spare values are held
	closed   bool // no requests are accepted
}

// NewOwner returns the owner of a term. The caller must close it.
func NewOwner(o Options, term Term) *Owner {
	ctx, cancel := context.WithCancel(context.Background())
	return &Owner{Options: o, term: term, ctx: ctx, cancel: cancel, counters: make(map[int64]*counter)}
}

// Do serves a request. Its result is above all values that were generated or given before the call.
func (o *Owner) Do(ctx context.Context, r Request) (uint64, error) {
	first, waiting, err := o.submit(r)
	if waiting == nil {
		return first, err
	}
	select {
	case <-waiting.done:
		return waiting.first, waiting.err
	case <-ctx.Done():
		o.mu.Lock()
		defer o.mu.Unlock()
		waiting.abandoned = true
		return 0, context.Cause(ctx)
	}
}

// submit serves a request from memory, or else queues it.
func (o *Owner) submit(r Request) (first uint64, waiting *call, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed || !o.term.Valid() {
		return 0, nil, ErrNotOwner
	}
	c := o.counters[r.Table]
	if !r.onlyReads() {
		if c == nil {
			c = o.addCounter(r.Table)
		}
		c.spareMax = r.SpareMax
	}
	switch {
	case c == nil:
		return 0, nil, nil
	case len(c.calls) == 0 && c.covers(r):
		first, err = c.serve(r)
	default:
		waiting = &call{Request: r, done: make(chan struct{})}
		c.calls = append(c.calls, waiting)
	}
	o.schedule(c)
	return first, waiting, err
}

// addCounter requires mu.
func (o *Owner) addCounter(table int64) *counter {
	c := &counter{table: table}
	if o.counters[table] = c; !o.sweeping {
		o.sweeping = true
		o.tasks.Go(o.sweep)
	}
	return c
}

// spareLimit requires mu.
func (o *Owner) spareLimit(c *counter) uint64 {
	if o.draining {
		return 0
	}
	return c.spareLimit()
}

// needsTxn reports whether calls wait, or the stored counter should move. It requires mu.
func (o *Owner) needsTxn(c *counter) bool {
	return len(c.calls) > 0 || c.stored != 0 && (c.end != c.stored || c.endAfter(c.next, o.spareLimit(c)) != c.end)
}

// schedule starts the worker of a counter if it needs one. It requires mu.
func (o *Owner) schedule(c *counter) {
	if !c.working && o.ctx.Err() == nil && o.needsTxn(c) {
		c.working = true
		o.tasks.Go(func() { o.work(c) })
	}
}

// scheduleAll requires mu. The order is fixed for the sake of simulations.
func (o *Owner) scheduleAll() {
	for _, table := range slices.Sorted(maps.Keys(o.counters)) {
		o.schedule(o.counters[table])
	}
}

// work runs transactions for as long as a counter needs them. After a failure it goes on only for further calls.
func (o *Owner) work(c *counter) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for attempt, failed := 1, false; ; {
		for len(c.calls) > 0 && (c.calls[0].abandoned || c.covers(c.calls[0].Request) && o.term.Valid()) {
			c.answer(1, nil)
		}
		batch := len(c.calls)
		if batch == 0 && (failed || !o.needsTxn(c)) {
			break
		}
		o.mu.Unlock()
		err := o.transact(c, batch)
		o.mu.Lock()
		if err != nil && (o.ctx.Err() != nil || !o.term.Valid()) {
			err = ErrNotOwner
		}
		if isRace(err) && attempt < attemptsMax {
			attempt++
			continue
		}
		if attempt, failed = 1, err != nil; failed {
			o.Logger.Debug("cannot update an AUTO_INCREMENT counter", "table", c.table, "err", err)
			c.answer(batch, err)
		}
	}
	c.working = false
}

// transact reads the stored counter, moves it if need be, and answers the first batch calls, which arrived before it began. After
// an error it has answered none. Only the worker writes the fields of c that transact reads without mu.
func (o *Owner) transact(c *counter, batch int) error {
	txn, err := begin(o.ctx, o.Client)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if !o.term.Valid() {
		return ErrNotOwner
	}
	key := Key(c.table)
	found, own, err := o.read(txn, key, c)
	if err != nil {
		return err
	}
	end, writes := o.plan(c, batch, found, own)
	if writes {
		if err := txn.Set(key, EncodeCounter(end)); err != nil {
			return err
		}
		if err := txn.Commit(o.ctx); err != nil {
			return err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if own || writes {
		c.stored, c.end = end, end
	}
	if batch > 0 {
		c.schema = c.calls[batch-1].Schema
	}
	c.answer(batch, nil)
	return nil
}

// read returns the stored counter, and whether its last writer is this Owner.
func (o *Owner) read(txn *kvclient.Txn, key []byte, c *counter) (found uint64, own bool, err error) {
	val, err := txn.Get(o.ctx, key)
	if err != nil {
		return 0, false, err
	}
	found, err = DecodeCounter(key, val)
	found = min(found, Limit)
	return found, found != 0 && found == c.stored, err
}

// plan returns the value that the stored counter needs for a batch, and whether to write it. It gives up the spare values that
// another writer has voided, and those that the write will return.
func (o *Owner) plan(c *counter, batch int, found uint64, own bool) (end uint64, writes bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !own {
		c.next, c.end, c.stored = found, found, 0
	}
	next, onlyReads := c.next, true
	for _, call := range c.calls[:batch] {
		_, next, _ = call.apply(next)
		onlyReads = onlyReads && call.onlyReads()
	}
	if !own && (onlyReads || next == 0) { // the table may have been dropped
		return found, false
	}
	end = c.endAfter(next, o.spareLimit(c))
	writes = !own || end != c.end || end != found
	c.end, c.addsSpares = min(c.end, end), end > next
	return end, writes
}

// sweep ends a demandWindow periodically, for as long as there are counters. It returns the spare values of idle tables, and then
// forgets those.
func (o *Owner) sweep() {
	for more := true; more && o.Sleep(o.ctx, demandWindow) == nil; {
		o.mu.Lock()
		for table, c := range o.counters {
			if c.used == 0 && !c.working && (c.stored == 0 || c.next == c.stored) {
				delete(o.counters, table)
			}
			c.used, c.usedBefore = 0, c.used
		}
		o.scheduleAll()
		more = len(o.counters) > 0
		o.sweeping = more
		o.mu.Unlock()
	}
}

// ErrValuesSkipped means that an Owner could not return all of its spare values. They will never be generated.
var ErrValuesSkipped = errors.New("spare AUTO_INCREMENT values could not be returned")

// holdNoSpares makes every later batch of requests commit the counter.
func (o *Owner) holdNoSpares() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.draining = true
	o.scheduleAll()
}

// Drain returns all spare values, and holds none from then on. The Owner goes on serving, but no longer skips values if its
// process ends. Drain fails with ErrValuesSkipped if it has not succeeded when ctx ends.
func (o *Owner) Drain(ctx context.Context) error {
	for o.holdNoSpares(); o.holdsSpares(); o.holdNoSpares() {
		if !o.term.Valid() || o.Sleep(ctx, drainPoll) != nil {
			return ErrValuesSkipped
		}
	}
	return nil
}

const drainPoll = 5 * time.Millisecond

func (o *Owner) holdsSpares() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range o.counters {
		if c.next < c.stored || c.working && (o.closed || c.addsSpares) {
			return true
		}
	}
	return false
}

// Close refuses further requests, answers those that wait, and returns the spare values. It stops trying when ctx ends.
func (o *Owner) Close(ctx context.Context) error {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	err := o.Drain(ctx)
	o.mu.Lock()
	o.cancel() // under mu, so that nothing starts after Wait
	o.mu.Unlock()
	o.tasks.Wait()
	return err
}
