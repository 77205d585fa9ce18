// Package resourcegroup enforces the limits of resource groups on statements: request units per second, priority, and per-statement
// limits for runaway queries.
//
// As in TiDB, a request unit (RU) is a single measure of the resources that a statement consumes; see Cost. RU_PER_SEC limits a
// group across the whole cluster. Each gateway enforces an equal share of that rate with a token bucket. A statement waits while
// its group's bucket is in debt.
package resourcegroup

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Options configures a Governor.
type Options struct {
	Now    func() time.Time
	Sleep  func(ctx context.Context, d time.Duration) error
	Logger *slog.Logger
}

// Governor tracks the consumption of the resource groups on one gateway. It is shared by all sessions and safe for concurrent use.
//
// mu guards buckets, their contents and running. running is the sum of the running counts of all buckets.
type Governor struct {
	opts       Options
	priorities *priority.Scheduler
	gateways   atomic.Int64

	mu      sync.Mutex
	buckets map[string]*bucket // by lower-case group name
	running int                // running statements of all groups
}

// New returns a Governor. It assumes a single gateway until SetGateways is called.
func New(o Options) *Governor {
	g := &Governor{opts: o, priorities: priority.NewScheduler(o.Now, o.Sleep), buckets: make(map[string]*bucket)}
	g.gateways.Store(1)
	return g
}

// SetGateways sets the number of gateways that share each group's rate.
func (g *Governor) SetGateways(n int) { g.gateways.Store(int64(max(n, 1))) }

// bucket is the token bucket of a group. It holds at most one second's worth of request units.
type bucket struct {
	units   ratelimit.Bucket
	running int // running statements of the group
}

// debtMax bounds how long a group waits to repay the debt of an unexpectedly expensive statement.
const debtMax = 30 * time.Second

// waitStep is the interval at which a waiting statement recomputes its delay, so that it notices a changed limit.
const waitStep = 100 * time.Millisecond

func (g *Governor) bucket(name string) *bucket {
	key := strings.ToLower(name)
	b := g.buckets[key]
	if b == nil {
		b = new(bucket)
		g.buckets[key] = b
	}
	return b
}

// addRunning adds n to the number of running statements of group.
func (g *Governor) addRunning(group *schema.ResourceGroup, n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running += n
	g.bucket(group.Name).running += n
}

// delay returns how long a statement of the group has to wait for request units. A burstable group does not wait while no other
// group has running statements.
func (g *Governor) delay(group *schema.ResourceGroup) time.Duration {
	if group.RUPerSec == 0 {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	b := g.bucket(group.Name)
	d := b.units.Consume(g.opts.Now(), g.limit(group), 0)
	if group.Burstable && g.running == b.running {
		return 0
	}
	return d
}

// limit returns this gateway's share of the group's rate limit.
func (g *Governor) limit(group *schema.ResourceGroup) ratelimit.Limit {
	rate := float64(group.RUPerSec) / float64(g.gateways.Load())
	return ratelimit.Limit{Rate: rate, Burst: rate, MaxWait: debtMax}
}

// charge deducts request units that the group has used.
func (g *Governor) charge(group *schema.ResourceGroup, units float64) {
	if group.RUPerSec == 0 || units <= 0 {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.bucket(group.Name).units.Consume(g.opts.Now(), g.limit(group), units)
}

// await waits until the group may use request units.
func (g *Governor) await(ctx context.Context, group *schema.ResourceGroup) error {
	for d := g.delay(group); d > 0; d = g.delay(group) {
		span := waits.Enter(ctx, waits.Admission)
		err := g.opts.Sleep(ctx, min(d, waitStep))
		if span.Leave(); err != nil {
			return err
		}
	}
	return ctx.Err()
}
