package liveness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/overload"
)

const (
	// A renewal extends the epoch to between ttlMin and ttlMax from now; see Lease.ttl.
	ttlMin, ttlMax = 3 * time.Second, 12 * time.Second
	// A renewal is due after renewEvery. From then on another attempt starts every tick, without waiting for the earlier ones: they
	// may have gone to a dead placement driver.
	renewEvery, tick = 700 * time.Millisecond, 250 * time.Millisecond
	// recordTTL is the TTL of the etcd lease. It exceeds keepAliveEvery + ttlMax, so a record outlives its expiry.
	recordTTL, keepAliveEvery = 20 * time.Second, 5 * time.Second
	// releaseMax bounds Close.
	releaseMax = 2 * time.Second
)

// Options configure a Lease.
type Options struct {
	Records Records
	// Timestamp returns a new timestamp of the cluster.
	Timestamp func(context.Context) (uint64, error)
	// Features is the gateway's gate, whose version each epoch announces.
	Features *feature.Gate
	Logger   *slog.Logger
}

// Lease renews the epoch of this gateway, begins another when it has ended, and watches the epochs that the gateway waits for. It
// is safe for concurrent use.
type Lease struct {
	records  Records
	features *feature.Gate
	log      *slog.Logger
	clock    clusterClock
	current  atomic.Pointer[Epoch]
	latency  atomic.Int64 // of the last renewal, as a time.Duration
	catchUp  atomic.Pointer[func(context.Context) error]

	ctx   context.Context
	stop  context.CancelCauseFunc
	tasks sync.WaitGroup

	mu      sync.Mutex
	changed chan struct{} // closed and replaced after each attempt to renew or begin an epoch
	failure error         // of the last such attempt
	// Renewals have succeeded without a gap from steadySince to renewedAt.
	steadySince, renewedAt time.Time
	watched                map[ID]*watch
}

// Acquire begins the first epoch of a gateway. It retries until ctx ends.
func Acquire(ctx context.Context, o Options) (*Lease, error) {
	l := &Lease{records: o.Records, features: o.Features, log: o.Logger, changed: make(chan struct{}), watched: make(map[ID]*watch)}
	l.clock.timestamp, l.clock.origin = o.Timestamp, time.Now()
	l.ctx, l.stop = context.WithCancelCause(context.Background())
	if err := l.begin(ctx); err != nil {
		l.stop(ErrEnded)
		return nil, fmt.Errorf("acquire the gateway's lease from the placement driver: %w", err)
	}
	l.tasks.Go(func() { clock.Every(l.ctx, tick, l.maintain) })
	l.tasks.Go(func() { clock.Every(l.ctx, renewEvery, l.syncClock) })
	return l, nil
}

// Close ends the current epoch, which releases all that depends on it. No work may be running under it.
func (l *Lease) Close() {
	l.mu.Lock()
	l.stop(ErrEnded) // under mu, so that Ended starts no task from now on
	l.mu.Unlock()
	l.tasks.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), releaseMax)
	defer cancel()
	if _, err := l.records.Expire(ctx, l.Current().id, math.MaxUint64); !errors.Is(err, ErrEnded) {
		l.log.Debug("gateway lease not released; it will expire", "err", err)
	}
}

// Current returns the latest epoch, which may have expired or ended. It returns nil if l is nil.
func (l *Lease) Current() *Epoch {
	if l == nil {
		return nil
	}
	return l.current.Load()
}

// Await returns the current epoch once it is valid. Its errors are those of Epoch.Cover.
func (l *Lease) Await(ctx context.Context) (e *Epoch, err error) {
	err = l.await(ctx, func() bool { e = l.Current(); return e.Valid() })
	return e, err
}

// BeforeResuming sets a function that must succeed before the gateway has a valid epoch again, after it has had none.
func (l *Lease) BeforeResuming(catchUp func(context.Context) error) { l.catchUp.Store(&catchUp) }

func (l *Lease) resume(ctx context.Context) error {
	if catchUp := l.catchUp.Load(); catchUp != nil && !l.Current().Valid() {
		return (*catchUp)(ctx)
	}
	return nil
}

// ttl returns the time that a renewal asks for. It grows if the process lacks CPU time, or etcd is slow.
func (l *Lease) ttl() time.Duration {
	return min(overload.Stretch(ttlMin)+2*time.Duration(l.latency.Load()), ttlMax)
}

func (l *Lease) syncClock() {
	if _, err := l.clock.sync(l.ctx); err != nil {
		l.log.Debug("no timestamp for the gateway's lease; estimating it", "err", err)
	}
}

// maintain starts a renewal if one is due, or replaces an epoch that has ended.
func (l *Lease) maintain() {
	e := l.Current()
	if e.ctx.Err() != nil && l.ctx.Err() == nil {
		l.log.Warn("gateway lease lost; open transactions fail, and connections that hold locks are closed", "epoch", e.id)
		_ = l.begin(l.ctx) // it fails only after Close
		return
	}
	l.mu.Lock()
	due := time.Since(l.renewedAt)+time.Duration(l.latency.Load()) >= renewEvery
	l.mu.Unlock()
	if due || -e.Overdue() <= l.ttl()-renewEvery { // the cluster's time can jump
		l.attempt(e, l.renew)
	}
	if l.clock.estimate() >= tso.Add(e.keptAt.Load(), keepAliveEvery) {
		l.attempt(e, l.keepAlive)
	}
	if feature.Version(e.announced.Load()) < l.features.Version() {
		l.attempt(e, l.announce)
	}
}

// begin makes attempts to begin an epoch until one succeeds or ctx ends.
func (l *Lease) begin(ctx context.Context) error {
	for timeout := time.Second; ; timeout = min(timeout+tick, ttlMax) {
		attempt, cancel := context.WithTimeout(ctx, overload.Stretch(timeout))
		err := l.tryBegin(attempt)
		cancel()
		if l.publish(err); err == nil || clock.Sleep(ctx, tick) != nil {
			return err
		}
	}
}

func (l *Lease) tryBegin(ctx context.Context) error {
	now, err := l.clock.sync(ctx)
	if err != nil {
		return err
	}
	e := &Epoch{lease: l, id: rand.N[ID](math.MaxUint32) + 1}
	e.keptAt.Store(now)
	e.expiry.Store(tso.Add(now, l.ttl()))
	if err := l.records.Create(ctx, e.id, e.Expiry()); err != nil {
		return err
	}
	if err := l.features.Refresh(ctx); err != nil { // after Create: a finalization waits for this epoch, or is seen here
		return err
	}
	if err := l.announce(ctx, e); err != nil {
		return err
	}
	if err := l.resume(ctx); err != nil {
		return err
	}
	e.ctx, e.end = context.WithCancelCause(l.ctx)
	l.current.Store(e)
	return nil
}

// attempt runs a request about an epoch in the background. Several may run at once, and finish in any order.
func (l *Lease) attempt(e *Epoch, request func(context.Context, *Epoch) error) {
	l.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(e.ctx, ttlMax)
		defer cancel()
		err := request(ctx, e)
		if errors.Is(err, ErrEnded) {
			e.end(ErrEnded)
		}
		l.publish(err)
	})
}

func (l *Lease) keepAlive(ctx context.Context, e *Epoch) error {
	now := l.clock.estimate()
	if err := l.records.KeepAlive(ctx, e.id); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	e.keptAt.Store(max(e.keptAt.Load(), now))
	return nil
}

// announce records which cluster version the gateway uses.
func (l *Lease) announce(ctx context.Context, e *Epoch) error {
	v := l.features.Version()
	if err := l.records.Announce(ctx, e.id, v); err != nil {
		return err
	}
	e.announced.Store(uint32(v))
	return nil
}

func (l *Lease) renew(ctx context.Context, e *Epoch) error {
	sent, expiry := time.Now(), min(tso.Add(l.clock.estimate(), l.ttl()), tso.Add(e.keptAt.Load(), keepAliveEvery+ttlMax))
	if err := l.records.Extend(ctx, e.id, expiry); err != nil {
		return err
	}
	latency := time.Since(sent)
	if err := l.resume(ctx); err != nil {
		return err
	}
	if invariants.Enabled && expiry >= tso.Add(e.keptAt.Load(), recordTTL) {
		invariants.Failf("epoch %s expires at %d, after its record", e.id, expiry)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.hasGap(now) || !e.Valid() {
		l.steadySince = now
	}
	l.renewedAt = now
	l.latency.Store(int64(latency))
	e.expiry.Store(max(e.Expiry(), expiry))
	return nil
}

// publish wakes the callers of await after an attempt.
func (l *Lease) publish(failure error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.changed)
	l.changed, l.failure = make(chan struct{}), failure
}
