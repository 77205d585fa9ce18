package replica

import (
	"context"
	"errors"
	"reflect"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// run is a channel that runs here.
type run struct {
	m      *Manager
	ch     *Channel
	cancel context.CancelCauseFunc
	ended  chan struct{}

	state State
	// reported is the state that was stored last, at the time of reportedAt.
	reported   State
	reportedAt time.Time
	// saved is the position that is stored, at the time of savedAt.
	saved   uint64
	savedAt time.Time
	// leavesOut: parts of the transaction that comes were skipped.
	leavesOut bool
}

const (
	// reportEvery is how often the state of a channel is stored.
	reportEvery = time.Second
	// idleReportEvery is the same for a state that has not changed: it also tells that the gateway is alive.
	idleReportEvery = 4 * time.Second
	// saveEvery is how often the position of a channel is stored that has nothing to apply.
	saveEvery = 5 * time.Second
	// lastWords bounds the time for that when the channel ends.
	lastWords = 2 * time.Second
)

// loop runs the channel until ctx ends or it cannot go on. A lost source is connected to again.
func (r *run) loop(ctx context.Context) {
	defer close(r.ended)
	log := r.m.o.Logger.With("channel", r.ch.Name, "source", r.ch.Addr())
	r.state = State{Gateway: r.m.o.ID, Generation: r.ch.Generation}
	log.Info("replication started")
	for attempt := 0; ctx.Err() == nil; attempt++ {
		connected := false
		err := executor.Guarded(func() (err error) {
			connected, err = r.once(ctx)
			return err
		})
		if connected {
			attempt = 0
		}
		if ctx.Err() != nil || errors.Is(err, ErrTakenOver) {
			break
		}
		r.state.Connected, r.state.Applying = false, false
		var lost *sourceError
		if !errors.As(err, &lost) {
			if r.m.o.Passing(ctx, err) {
				log.Warn("replication starts over", "err", err)
				_ = clock.Sleep(ctx, restartPause) // the loop checks ctx
				continue
			}
			r.state.SQLError, r.state.Failed = r.m.failure(ctx, err), true
			log.Error("replication stopped", "err", err)
			break
		}
		r.state.IOError = sourceFailure(lost.cause, r.m.o.Now())
		log.Warn("cannot read from the replication source", "err", lost.cause)
		if lost.final() || r.ch.RetryCount > 0 && attempt+1 >= r.ch.RetryCount {
			r.state.Failed = true
			break
		}
		r.report(ctx)
		_ = clock.Sleep(ctx, time.Duration(r.ch.ConnectRetry)*time.Second) // the loop checks ctx
	}
	r.state.Connected, r.state.Applying = false, false
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWords)
	defer cancel()
	r.report(ctx)
	log.Info("replication ended")
}

// restartPause is between attempts to apply what failed for a passing reason.
const restartPause = 500 * time.Millisecond

// sourceError is one of the source or the way to it.
type sourceError struct{ cause error }

func (e *sourceError) Error() string { return e.cause.Error() }
func (e *sourceError) Unwrap() error { return e.cause }

// final reports whether trying again is of no use: the source has no such log any more, or refuses the user.
func (e *sourceError) final() bool {
	var answer *binlog.MyError
	return errors.As(e.cause, &answer) && answer.Code == binlog.ER_MASTER_FATAL_ERROR_READING_BINLOG
}

// codeConnect is MySQL's error of a replica that cannot connect: CR_CONN_HOST_ERROR.
const codeConnect = 2003

func sourceFailure(err error, now time.Time) *Failure {
	var answer *binlog.MyError
	if errors.As(err, &answer) {
		return &Failure{Code: answer.Code, Message: answer.Message, Time: now}
	}
	return &Failure{Code: codeConnect, Message: err.Error(), Time: now}
}

// once takes the channel over, connects to the source and applies what it sends. It ends with an error.
func (r *run) once(ctx context.Context) (connected bool, err error) {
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
	r.state.Connected, r.state.Applying, r.state.IOError = true, true, nil
	r.state.ServerID, r.state.ServerUUID = stream.Server()
	r.saved, r.savedAt = p.Low.Seq, r.m.o.Now()
	return true, r.follow(ctx, a, stream, p.Low)
}

func (r *run) edit(ctx context.Context) func(func(*Edit) error) error {
	return func(do func(*Edit) error) error { return EditChannels(ctx, r.m.o.Client, do) }
}

// follow applies the transactions of a stream that begins at a position, and reports now and then.
func (r *run) follow(ctx context.Context, a *applier, stream Stream, from Position) error {
	end, err := newGoal(r.ch.Until, from)
	if err != nil {
		return err
	}
	if end.reachedAt(from) {
		return r.arrive(ctx, a)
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
	tick := time.NewTicker(reportEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
			if err := r.tick(ctx, a, stream); err != nil {
				return err
			}
		case n := <-incoming:
			if n.err != nil {
				return r.lost(ctx, a, n.err)
			}
			if end.excludes(n.t) {
				return r.arrive(ctx, a)
			}
			at := n.t.End
			err := r.take(ctx, a, n.t)
			if err == nil && !n.t.Part {
				err = end.pass(n.t)
			}
			if err == nil && !n.t.Part && end.reachedAt(at) {
				err = r.arrive(ctx, a)
			}
			if err != nil {
				return err
			}
		}
	}
}

// take applies a transaction, or leaves it out.
func (r *run) take(ctx context.Context, a *applier, t *Transaction) error {
	switch {
	case t.Part && r.ch.Skip > 0:
		r.leavesOut = true
		return nil
	case t.Part:
		return a.addPart(ctx, t)
	case r.ch.Skip > 0 && (r.leavesOut || t.Statement != nil || len(t.Changes) > 0) && !a.has(t):
		r.leavesOut = false
		return r.skip(ctx, a, t)
	}
	return a.add(ctx, t)
}

// lost ends the channel after an error of the stream. What has come before it is applied first.
func (r *run) lost(ctx context.Context, a *applier, err error) error {
	if derr := a.drained(ctx); derr != nil {
		return derr
	}
	var (
		refused *sqlerr.Error
		bug     *executor.PanicError
	)
	if errors.As(err, &refused) || errors.As(err, &bug) { // what it has sent, not the way to it
		return err
	}
	return &sourceError{err}
}

// skip leaves a transaction out, and stores that together with the position behind it.
func (r *run) skip(ctx context.Context, a *applier, t *Transaction) error {
	t.Changes, t.Statement = nil, nil
	if err := a.add(ctx, t); err != nil {
		return err
	}
	if err := a.drained(ctx); err != nil {
		return err
	}
	err := a.save(ctx, func(do func(*Edit) error) error {
		return r.edit(ctx)(func(e *Edit) error {
			ch, err := e.Get(r.ch.Name)
			if err != nil {
				return err
			}
			ch.Skip = r.ch.Skip - 1
			return errors.Join(e.Put(ch), do(e))
		})
	})
	if err == nil {
		r.ch.Skip--
	}
	return err
}

// tick reports, and stores the position of a channel that has nothing to apply.
func (r *run) tick(ctx context.Context, a *applier, stream Stream) error {
	low, last, ahead := a.position()
	now := r.m.o.Now()
	r.state.Read, r.state.Applied, r.state.Behind = stream.Read(), low, 0
	if ahead > 0 && !last.IsZero() {
		r.state.Behind = max(now.Sub(last), 0)
	}
	if ahead == 0 && low.Seq > r.saved && now.Sub(r.savedAt) > saveEvery {
		if err := a.drained(ctx); err != nil {
			return err
		}
		if err := a.save(ctx, r.edit(ctx)); err != nil {
			return err
		}
		r.saved, r.savedAt = low.Seq, now
	}
	if now.Sub(r.reportedAt) > idleReportEvery || !reflect.DeepEqual(r.reported, r.state) {
		r.report(ctx)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failed
}

// report stores the state. That it could not be is no reason to stop.
func (r *run) report(ctx context.Context) {
	r.reported, r.reportedAt = r.state, r.m.o.Now()
	r.state.Updated = r.reportedAt
	defer func() { r.state.Updated = time.Time{} }()
	err := EditChannels(ctx, r.m.o.Client, func(e *Edit) error {
		if _, err := e.Get(r.ch.Name); err != nil {
			return err
		}
		return setJSON(e.txn, stateKey(r.ch.Name), r.state)
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNoChannel) {
		r.m.o.Logger.Warn("cannot store the state of a replication channel", "channel", r.ch.Name, "err", err)
	}
}
