// Package resourcegroup holds statements to the limits of their resource groups: request units by the second, priority, and bounds for single
// statements.
//
// A request unit (RU) is, as in TiDB, a common measure of what a statement takes: see Cost. A group may use RU_PER_SEC of them in the whole
// cluster. Each gateway gives out an equal part of that; a statement waits while its group has used more than its part.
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
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Options of a Governor.
type Options struct {
	Now    func() time.Time
	Sleep  func(ctx context.Context, d time.Duration) error
	Logger *slog.Logger
}

// Governor knows what the resource groups have used at one gateway. Safe for concurrent use.
type Governor struct {
	opts       Options
	priorities *priority.Scheduler
	gateways   atomic.Int64

	mu      sync.Mutex
	buckets map[string]*bucket // by lower-case name of the group
	running int                // statements
}

// New makes a Governor for a cluster with one gateway.
func New(o Options) *Governor {
	g := &Governor{opts: o, priorities: priority.NewScheduler(o.Now, o.Sleep), buckets: make(map[string]*bucket)}
	g.gateways.Store(1)
	return g
}

// SetGateways says how many gateways share the limits.
func (g *Governor) SetGateways(n int) { g.gateways.Store(int64(max(n, 1))) }

// bucket has the request units that a group may still use. It fills with time, up to those of a second.
type bucket struct {
	units   ratelimit.Bucket
	running int // statements
}

// debtMax bounds for how long a group pays for a statement that has used more than anybody could foresee.
const debtMax = 30 * time.Second

// waitStep is how often a waiting statement checks whether its group's limit has changed.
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

// enter and leave count the statements of a group.
func (g *Governor) enter(group *schema.ResourceGroup, n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running += n
	g.bucket(group.Name).running += n
}

// delay returns how long a statement of the group has to wait for request units.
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
		if err := g.opts.Sleep(ctx, min(d, waitStep)); err != nil {
			return err
		}
	}
	return ctx.Err()
}
