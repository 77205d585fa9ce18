// Package gcworker moves the safe points of a cluster, so that its stores can drop what nobody reads any more.
//
// Every gateway runs a Worker. Each tells the placement driver of its oldest transaction, as a barrier that safe points
// do not pass; and one of them, which holds a lease in the cluster, does the rest each time that tidb_gc_run_interval
// has passed:
//
//	txn safe point   now - tidb_gc_life_time, or the lowest barrier: what began below is refused from now on
//	locks            of transactions that began below are resolved, wherever they are
//	dropped tables   of the time below lose their rows
//	gc safe point    is raised to the same: the stores follow it
//
// The placement driver takes the same steps when a TiKV client proposes a safe point, after it has asked each Worker for an Answer.
//
// The lease, the last run and the settings are records in the meta key space, under m_gc, written by transactions.
// Timestamps of the cluster are the only clock.
package gcworker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/gcquery"
	"github.com/scree-db/scree/sql-gateway/cluster/clockjump"
	"github.com/scree-db/scree/storage/kvclient"
)

// SafePoints are the placement driver's.
type SafePoints interface {
	GCState(ctx context.Context) (*pdpb.GCState, error)
	// AdvanceTxnSafePoint raises the txn safe point as far as barriers allow, tells how far, and what held it.
	AdvanceTxnSafePoint(ctx context.Context, target uint64) (ts uint64, blocker string, err error)
	AdvanceGCSafePoint(ctx context.Context, target uint64) error
	SetGCBarrier(ctx context.Context, id string, ts uint64, ttl time.Duration) error
	DeleteGCBarrier(ctx context.Context, id string) error
	// HasFullDisk reports whether a store refuses new data because its disk is full.
	HasFullDisk(ctx context.Context) (bool, error)
}

// Options of a Worker. All but Abstains, Jumps, Logger and Tick are needed.
type Options struct {
	// ID tells this gateway from others.
	ID         string
	Client     *kvclient.Client
	SafePoints SafePoints
	// OldestTS is the least start timestamp of the transactions that run here and began at or above a timestamp, 0 if
	// there are none.
	OldestTS func(from uint64) uint64
	// IsGone is coordination.Election.IsGone.
	IsGone func(ctx context.Context, gateway string) bool
	// Abstains, if not nil, reports whether this gateway leaves the collection to others. It still protects its transactions.
	Abstains func() bool
	Jumps    *clockjump.Guard
	// Apply receives the settings of the cluster whenever they are read.
	Apply func(Settings)
	// Purge removes the rows of tables that were dropped before a safe point.
	Purge  func(ctx context.Context, safePoint uint64) error
	Logger *slog.Logger
	// Tick is how often the worker looks at everything, 10 s by default.
	Tick time.Duration
}

// Worker is run by one goroutine.
type Worker struct {
	o       Options
	barrier bool // is set
	leads   bool // has held the lease since it last resigned
}

// New makes a Worker; Run is its life.
func New(o Options) *Worker {
	if o.Tick <= 0 {
		o.Tick = 10 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Worker{o: o}
}

// Run works until ctx is done. Then barrier and lease are given up.
func (w *Worker) Run(ctx context.Context) {
	tick := time.NewTicker(w.o.Tick)
	defer tick.Stop()
	for {
		if err := w.Step(ctx); err != nil && ctx.Err() == nil {
			w.o.Logger.Warn("cannot update the safe point", "err", err)
		}
		select {
		case <-ctx.Done():
			w.leave(context.WithoutCancel(ctx))
			return
		case <-tick.C:
		}
	}
}

// Step does what there is to do now.
func (w *Worker) Step(ctx context.Context) error {
	now, err := w.o.Client.TS(ctx)
	if err != nil {
		return err
	}
	settings, err := LoadSettings(ctx, w.o.Client)
	if err != nil {
		return err
	}
	w.o.Apply(settings)
	if err := w.hold(ctx, now, settings); err != nil {
		return err
	}
	if w.o.Abstains != nil && w.o.Abstains() {
		return w.resign(ctx)
	}
	state, leads, err := w.lead(ctx, now)
	w.leads = w.leads || leads
	if err != nil || !leads || !settings.Enable {
		return err
	}
	if err := w.makeSpace(ctx, now); err != nil {
		return err
	}
	if state.LastRun != 0 && tso.Sub(now, settings.RunInterval) < state.LastRun {
		return nil
	}
	return w.collect(ctx, now, settings)
}

// makeSpace removes the rows of all dropped tables at once if a disk is full.
func (w *Worker) makeSpace(ctx context.Context, now uint64) error {
	full, err := w.o.SafePoints.HasFullDisk(ctx)
	if !full || err != nil {
		return err
	}
	return w.o.Purge(ctx, now)
}

// A barrier outlives the gateway that set it by barrierTicks, or by barrierMin where ticks are so short that one delay would
// let it expire.
const (
	barrierTicks = 12
	barrierMin   = 10 * time.Second
)

// hold keeps safe points below the transactions of this gateway. One that is younger than a tick needs no barrier, as no life time
// is that short.
func (w *Worker) hold(ctx context.Context, now uint64, s Settings) error {
	oldest, err := w.oldest(ctx, tso.Sub(now, s.MaxWait), tso.Sub(now, w.o.Tick))
	if err != nil {
		return err
	}
	if oldest == 0 {
		return w.letGo(ctx)
	}
	if err := w.o.SafePoints.SetGCBarrier(ctx, w.barrierID(), oldest, max(barrierTicks*w.o.Tick, barrierMin)); err != nil {
		return fmt.Errorf("keep the versions that transaction %d reads: %w", oldest, err)
	}
	w.barrier = true
	return nil
}

// oldest returns the least start timestamp in [from, to] of the transactions of this gateway, or 0. A transaction that is below the
// safe point already is given up; its next request will tell the client.
func (w *Worker) oldest(ctx context.Context, from, to uint64) (uint64, error) {
	if ts := w.o.OldestTS(from); ts == 0 || ts > to {
		return 0, nil
	}
	state, err := w.o.SafePoints.GCState(ctx)
	if err != nil {
		return 0, err
	}
	if ts := w.o.OldestTS(max(from, state.TxnSafePoint)); ts <= to {
		return ts, nil
	}
	return 0, nil
}

// Answer says how far a client's proposal may move the safe points: up to the oldest transaction of this gateway. A life time that
// was raised above the default binds clients too. It may be called concurrently with Run.
func (w *Worker) Answer(ctx context.Context) (gcquery.Answer, error) {
	s, err := LoadSettings(ctx, w.o.Client)
	if err != nil {
		return gcquery.Answer{}, err
	}
	now, err := w.o.Client.TS(ctx)
	if err != nil {
		return gcquery.Answer{}, err
	}
	limit := now
	if s.LifeTime > DefaultSettings().LifeTime {
		limit = tso.Sub(now, s.LifeTime)
	}
	oldest, err := w.oldest(ctx, tso.Sub(now, s.MaxWait), limit)
	return gcquery.Answer{AsOf: now, Needs: cmp.Or(oldest, limit)}, err
}

// letGo takes the barrier away.
func (w *Worker) letGo(ctx context.Context) error {
	if !w.barrier {
		return nil
	}
	w.barrier = false
	return w.o.SafePoints.DeleteGCBarrier(ctx, w.barrierID())
}

func (w *Worker) barrierID() string { return "gateway/" + w.o.ID }

// collect moves the safe points. What a run that ended halfway has left is done by the next.
func (w *Worker) collect(ctx context.Context, now uint64, s Settings) error {
	state, err := w.o.SafePoints.GCState(ctx)
	if err != nil {
		return err
	}
	safePoint, blocker := state.TxnSafePoint, ""
	target, err := w.o.Jumps.DiscountTS(ctx, tso.Sub(now, s.LifeTime))
	if err != nil {
		return err
	}
	if target > safePoint {
		if safePoint, blocker, err = w.o.SafePoints.AdvanceTxnSafePoint(ctx, target); err != nil {
			return err
		}
	}
	if blocker != "" {
		w.o.Logger.Info("safe point blocked", "at", safePoint, "by", blocker)
	}
	if err := w.o.Purge(ctx, safePoint); err != nil { // the next run goes on
		w.o.Logger.Warn("cannot remove the rows of dropped tables", "err", err)
	}
	if safePoint > state.GcSafePoint {
		if err := w.release(ctx, safePoint); err != nil {
			return err
		}
	}
	return w.ran(ctx, now, safePoint)
}

// release lets the stores collect up to the txn safe point.
func (w *Worker) release(ctx context.Context, safePoint uint64) error {
	locks, err := w.o.Client.ResolveBelow(ctx, safePoint)
	if err != nil {
		return fmt.Errorf("resolve locks below safe point %d: %w", safePoint, err)
	}
	if err := w.o.SafePoints.AdvanceGCSafePoint(ctx, safePoint); err != nil {
		return err
	}
	w.o.Logger.Info("safe point moved", "safe_point", safePoint, "locks_resolved", locks)
	return nil
}

// leaveMax bounds the time for giving up barrier and lease.
const leaveMax = 2 * time.Second

func (w *Worker) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveMax)
	defer cancel()
	if err := errors.Join(w.letGo(ctx), w.election().Resign(ctx)); err != nil {
		w.o.Logger.Debug("garbage collection lease not released; it will expire", "err", err)
	}
}
