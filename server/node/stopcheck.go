package node

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/stopcheck"
)

// toleranceInterval is how often the leader of the placement drivers surveys the cluster for a metric.
const toleranceInterval = 30 * time.Second

// StopCheck answers whether this process may be stopped.
func (c *Cluster) StopCheck() *stopcheck.Process { return &c.stop }

// startStopCheck lets StopCheck answer, and keeps the metric up to date until the returned function is called.
func (c *Cluster) startStopCheck(o ClusterOptions) (stop func()) {
	checker := stopcheck.New(c.client, o.TLS)
	c.stop.Start(func(ctx context.Context) (string, error) { return checker.Check(ctx, c.stopTarget()) })
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		clock.Every(ctx, toleranceInterval, func() { c.measureTolerance(ctx, checker) })
	}()
	return func() { cancel(); <-done }
}

func (c *Cluster) stopTarget() (t stopcheck.Target) {
	if c.node != nil {
		t.Driver = c.node.options.AdvertiseAddr
	} else if c.pd != nil {
		t.Driver = c.pd.current().Addr()
	}
	for _, s := range c.stores {
		t.Stores = append(t.Stores, s.id)
	}
	return t
}

// measureTolerance sets stopcheck.FailuresTolerated if this process has the leader of the placement drivers, and otherwise
// removes it. A playground is a single process and has no such metric.
func (c *Cluster) measureTolerance(ctx context.Context, checker *stopcheck.Checker) {
	if driver := c.runningDriver(); c.whole || driver == nil || driver.Core() == nil {
		stopcheck.FailuresTolerated.Reset()
		return
	}
	t, err := checker.Tolerance(ctx)
	if err != nil {
		if ctx.Err() == nil {
			c.log.Warn("cannot determine how many failures the cluster tolerates", "err", err)
		}
		t = stopcheck.Tolerance{} // none is known to be tolerated
	}
	stopcheck.FailuresTolerated.WithLabelValues("placement_drivers").Set(float64(t.Drivers))
	stopcheck.FailuresTolerated.WithLabelValues("stores").Set(float64(t.Stores))
}
