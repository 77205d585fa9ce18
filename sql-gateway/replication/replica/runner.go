package replica

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// runner runs one channel on this gateway. The goroutine in loop owns its mutable state. The Manager only reads ch.Generation,
// calls cancel, and waits for ended to be closed.
type runner struct {
	m      *Manager
	ch     *Channel
	cancel context.CancelCauseFunc
	ended  chan struct{}

	state State
	// reported is the state that was last stored, and reportedAt the time of that.
	reported   State
	reportedAt time.Time
	// saved is the sequence number of the position that was last stored, and savedAt the time of that.
	saved   uint64
	savedAt time.Time
	// skippedParts is set if parts of the incoming transaction were skipped.
	skippedParts bool
	// The remaining fields belong to the current connection to the source.
	drift     *driftCheck
	verifier  *verifier
	fromScree bool
	hazards   hazards
	warned    map[string]bool // the messages that warnOnce has stored
	// defaulted has the tables for which warnOfDefaults has warned.
	defaulted map[object]bool
}

const (
	// reportInterval is how often a changed state is stored.
	reportInterval = time.Second
	// idleReportInterval is how often an unchanged state is stored, as a heartbeat of the gateway.
	idleReportInterval = 4 * time.Second
	// saveInterval is how often the position is stored while nothing is in flight.
	saveInterval = 5 * time.Second
	// finalReportTimeout bounds storing the final state when the channel stops.
	finalReportTimeout = 2 * time.Second
)

// loop runs the channel until ctx is done or a permanent error occurs. It reconnects if the connection to the source is lost.
func (r *runner) loop(ctx context.Context) {
	defer close(r.ended)
	log := r.m.o.Logger.With("channel", r.ch.Name, "source", r.ch.Addr())
	log.Info("replication started")
	for attempt := 0; ctx.Err() == nil; attempt++ {
		connected := false
		err := executor.Guarded(func() (err error) {
			connected, err = r.runOnce(ctx)
			return err
		})
		if connected {
			attempt = 0
		}
		if ctx.Err() != nil || errors.Is(err, ErrTakenOver) {
			break
		}
		r.state.Connected, r.state.Applying = false, false
		var srcErr *sourceError
		if !errors.As(err, &srcErr) {
			if r.m.o.Passing(ctx, err) {
				log.Warn("restarting replication after a transient error", "err", err)
				_ = clock.Sleep(ctx, restartPause) // the loop checks ctx
				continue
			}
			r.state.SQLError, r.state.Failed = r.m.failure(ctx, err), true
			log.Error("replication stopped", "err", err)
			break
		}
		r.state.IOError = sourceFailure(srcErr.cause, r.m.o.Now())
		log.Warn("cannot read from the replication source", "err", srcErr.cause)
		if srcErr.isPermanent() || r.ch.RetryCount > 0 && attempt+1 >= r.ch.RetryCount {
			r.state.Failed = true
			break
		}
		r.report(ctx)
		_ = clock.Sleep(ctx, time.Duration(r.ch.ConnectRetry)*time.Second) // the loop checks ctx
	}
	r.state.Connected, r.state.Applying = false, false
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalReportTimeout)
	defer cancel()
	r.report(ctx)
	log.Info("replication ended")
}

// restartPause is the delay before a restart after a transient error.
const restartPause = 500 * time.Millisecond

// sourceError is an error from the source or from the connection to it.
type sourceError struct{ cause error }

func (e *sourceError) Error() string { return e.cause.Error() }
func (e *sourceError) Unwrap() error { return e.cause }

// isPermanent reports whether retrying is useless. That is the case for error 1236, with which the source rejects the dump, for
// example because it has purged the log.
func (e *sourceError) isPermanent() bool {
	var answer *binlog.MyError
	return errors.As(e.cause, &answer) && answer.Code == binlog.ER_MASTER_FATAL_ERROR_READING_BINLOG
}

// codeConnect is MySQL's CR_CONN_HOST_ERROR, which a replica reports when it cannot connect.
const codeConnect = 2003

func sourceFailure(err error, now time.Time) *Failure {
	if answer, ok := errors.AsType[*binlog.MyError](err); ok {
		return &Failure{Code: answer.Code, Message: answer.Message, Time: now}
	}
	return &Failure{Code: codeConnect, Message: err.Error(), Time: now}
}

// runOnce takes over the channel, connects to the source and applies its transactions. It always returns an error.
func (r *runner) runOnce(ctx context.Context) (connected bool, err error) {
	sessions := make([]Session, r.m.o.Workers())
	for i := range sessions {
		sessions[i] = r.m.o.Session()
	}
	defer func() {
		for _, s := range sessions {
			s.Close()
		}
	}()
	a, p, err := startApplier(ctx, r.edit(ctx), r.ch, &r.m.o, sessions)
	if err != nil {
		return false, err
	}
	defer a.close()
	stream, err := r.m.o.Dial(ctx, r.ch, p.Low)
	if err != nil {
		return false, &sourceError{err}
	}
	defer stream.Close()
	if err := r.storeExpiresRows(ctx, stream.ExpiresRows()); err != nil {
		return true, err
	}
	if err := r.startChecks(ctx, a, stream, p); err != nil {
		return true, err
	}
	r.defaulted, r.warned, r.hazards = make(map[object]bool), make(map[string]bool), hazards{}
	r.fromScree = stream.ExpiresRows() // no other source has row TTL
	if err := r.checkHazards(ctx, a); err != nil {
		return true, err
	}
	r.state.Connected, r.state.Applying, r.state.IOError = true, true, nil
	r.state.ServerID, r.state.ServerUUID = stream.Server()
	r.saved, r.savedAt = p.Low.Seq, r.m.o.Now()
	return true, r.applyStream(ctx, a, stream, p.Low)
}

// storeExpiresRows updates Channel.SourceExpiresRows.
func (r *runner) storeExpiresRows(ctx context.Context, expires bool) error {
	return r.edit(ctx)(func(e *Edit) error {
		ch, err := e.Get(r.ch.Name)
		if err != nil || ch.SourceExpiresRows == expires {
			return err
		}
		ch.SourceExpiresRows = expires
		return e.Put(ch)
	})
}

func (r *runner) edit(ctx context.Context) func(func(*Edit) error) error {
	return func(do func(*Edit) error) error { return EditChannels(ctx, r.m.o.Client, do) }
}

// applyStream applies the transactions of a stream that starts at from, and stores the channel's state periodically.
func (r *runner) applyStream(ctx context.Context, a *applier, stream Stream, from Position) error {
	stop, err := newStopCondition(r.ch.Until, from)
	if err != nil {
		return err
	}
	if stop.reachedAt(from) {
		return r.stopAtUntil(ctx, a)
	}
	type next struct {
		t   *Transaction
		err error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	incoming := make(chan next)
	go func() {
		for {
			var t *Transaction
			err := executor.Guarded(func() (err error) {
				t, err = stream.Next(ctx)
				return err
			})
			select {
			case incoming <- next{t, err}:
			case <-ctx.Done():
				return
			}
			if err != nil {
				return
			}
		}
	}()
	tick := time.NewTicker(reportInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
			if err := r.tick(ctx, a, stream); err != nil {
				return err
			}
		case err := <-r.verifier.scans():
			r.verifier.current.scanEnded(err)
			if err := r.tick(ctx, a, stream); err != nil {
				return err
			}
		case n := <-incoming:
			if n.err != nil {
				return r.handleStreamError(ctx, a, n.err)
			}
			if stop.stopsBefore(n.t) {
				return r.stopAtUntil(ctx, a)
			}
			at := n.t.End
			err := r.verifier.around(ctx, n.t, func() error { return r.applyOrSkip(ctx, a, n.t) })
			if err == nil && !n.t.Part {
				err = stop.observe(n.t)
			}
			if err == nil && !n.t.Part && stop.reachedAt(at) {
				err = r.stopAtUntil(ctx, a)
			}
			if err != nil {
				return err
			}
		}
	}
}

// applyOrSkip applies a transaction or a part of one, unless Channel.Skip requires skipping it.
func (r *runner) applyOrSkip(ctx context.Context, a *applier, t *Transaction) error {
	switch {
	case t.Part && r.ch.Skip > 0:
		r.skippedParts = true
		return nil
	case r.ch.Skip > 0 && (r.skippedParts || !t.isEmpty()) && !a.alreadyApplied(t):
		r.skippedParts = false
		return r.skip(ctx, a, t)
	}
	if err := r.warnOfDefaults(ctx, t); err != nil {
		return err
	}
	if err := r.warnOnce(ctx, r.hazards.skippedWrites(t, &r.ch.Filter)); err != nil {
		return err
	}
	if t.Part {
		return a.addPart(ctx, t)
	}
	if t.Statement == nil {
		return a.add(ctx, t)
	}
	r.drift.noteRenames(t.Statement)
	if err := r.drift.note(ctx, t.Statement); err != nil {
		return err
	}
	if err := a.add(ctx, t); err != nil {
		return err
	}
	if err := r.checkHazards(ctx, a); err != nil {
		return err
	}
	return r.drift.note(ctx, t.Statement) // other tables may refer to the new names
}

// handleStreamError applies the transactions received before a stream error, and then classifies the error.
func (r *runner) handleStreamError(ctx context.Context, a *applier, err error) error {
	if derr := a.drain(ctx); derr != nil {
		return derr
	}
	low, last, _ := a.position()
	if low.Seq > r.saved && !r.verifier.busy() { // a statement's own record does not say that it has ended
		if serr := a.save(ctx, r.edit(ctx)); serr != nil {
			return serr
		}
	}
	r.state.advance(last)
	var (
		refused *sqlerr.Error
		bug     *executor.PanicError
	)
	if errors.As(err, &refused) || errors.As(err, &bug) { // caused by the log's contents, not by the connection
		return err
	}
	return &sourceError{err}
}

// skip skips a transaction. It stores the decremented Channel.Skip atomically with the position after the transaction.
func (r *runner) skip(ctx context.Context, a *applier, t *Transaction) error {
	t.Changes, t.Statement, t.Refused = nil, nil, nil
	if err := a.add(ctx, t); err != nil {
		return err
	}
	err := r.saveWith(ctx, a, func(e *Edit, ch *Channel) error {
		ch.Skip = r.ch.Skip - 1
		return e.Warn(r.m.o.Logger, ch, r.m.o.Now(), skipAction(t))
	})
	if err == nil {
		r.ch.Skip--
	}
	return err
}

// saveWith waits for all submitted transactions, and stores the position atomically with a change of the channel.
func (r *runner) saveWith(ctx context.Context, a *applier, change func(*Edit, *Channel) error) error {
	if err := a.drain(ctx); err != nil {
		return err
	}
	return a.save(ctx, func(do func(*Edit) error) error {
		return r.edit(ctx)(func(e *Edit) error {
			ch, err := e.Get(r.ch.Name)
			if err != nil {
				return err
			}
			return errors.Join(change(e, ch), e.Put(ch), do(e))
		})
	})
}

// tick compares altered tables, and updates and stores the state. It also stores the position if nothing is in flight. It returns
// the applier's error, if any.
func (r *runner) tick(ctx context.Context, a *applier, stream Stream) error {
	low, last, inFlight := a.position()
	if a.staged > 0 {
		inFlight++
	}
	if err := r.drift.run(ctx, a, low); err != nil { // first, so that whoever waits for a position also sees the result
		return err
	}
	if err := r.verifier.run(ctx); err != nil {
		return err
	}
	now, verifying := r.m.o.Now(), r.verifier.busy()
	if r.state.Read, r.state.Behind = stream.Read(), 0; !verifying { // likewise
		r.state.Applied = low
	}
	if inFlight > 0 && !last.IsZero() {
		r.state.Behind = max(now.Sub(last), 0)
	}
	r.state.advance(last)
	if complete, idle := stream.Idle(); idle && inFlight == 0 {
		r.state.advance(cmp.Or(complete, now))
	}
	if !verifying && inFlight == 0 && low.Seq > r.saved && now.Sub(r.savedAt) > saveInterval {
		if err := a.drain(ctx); err != nil {
			return err
		}
		if err := a.save(ctx, r.edit(ctx)); err != nil {
			return err
		}
		r.saved, r.savedAt = low.Seq, now
	}
	if now.Sub(r.reportedAt) > idleReportInterval || !reflect.DeepEqual(r.reported, r.state) {
		r.report(ctx)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failed
}

// report stores the state. A failure is logged and does not stop the channel.
func (r *runner) report(ctx context.Context) {
	r.reported, r.reportedAt = r.state, r.m.o.Now()
	r.state.Updated = r.reportedAt
	defer func() { r.state.Updated = time.Time{} }()
	err := EditChannels(ctx, r.m.o.Client, func(e *Edit) error {
		if _, err := e.Get(r.ch.Name); err != nil {
			return err
		}
		return kvutil.SetJSON(e.txn, stateKey(r.ch.Name), r.state)
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoChannel) {
		r.m.o.Logger.Warn("cannot store the state of a replication channel", "channel", r.ch.Name, "err", err)
	}
}
