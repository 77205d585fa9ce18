package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"slices"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/server/pd/colocate"
)

// This file measures what the transactions of one cluster cost, for -capacity.

const (
	clientsPerNode = 16
	// hibernationTime is how long after the last statement the regions of a table hibernate.
	hibernationTime = 12 * time.Second
)

// cost is the work of one transaction, or of one pass over queries, less that of the idle cluster.
type cost struct {
	total, busiest   float64 // CPU time in µs
	writes, requests float64 // system calls that write to sockets and files; requests to stores
	onePhase         float64 // commits in one phase
}

// meteredCluster is a cluster of nodes. One goroutine uses it at a time.
type meteredCluster struct {
	s         *deployedEngine
	idleRate  counts // in a second
	committed int64  // transactions of the workload that writes
}

// counts are cumulative: the work of each node, and metrics summed over all.
type counts struct {
	work               workShares
	requests, onePhase float64
}

func (r *meteredCluster) count(ctx context.Context) (c counts, err error) {
	for _, port := range r.s.cluster.ports() {
		page, err := httpGet(ctx, r.s.cluster.metricsURL(fmt.Sprint("127.0.0.1:", port-mysqlPort+gatewayStatusPort)))
		if err != nil {
			return c, err
		}
		for prefix, sum := range map[string]*float64{
			"tidb_tikvclient_request_seconds_count": &c.requests, `tidb_tikvclient_one_pc_txn_counter{type="ok"}`: &c.onePhase,
		} {
			n, err := sumOfLines(page, prefix)
			if err != nil {
				return c, err
			}
			*sum += n
		}
	}
	return c, nil
}

// during returns what the nodes have done while f ran, and how long that took.
func (r *meteredCluster) during(ctx context.Context, f func() error) (used counts, took time.Duration, err error) {
	before, err := r.count(ctx)
	if err == nil {
		before.work, err = r.s.cluster.work()
	}
	begin := time.Now()
	if err == nil {
		err = f()
	}
	if err != nil {
		return used, 0, err
	}
	work, err := r.s.cluster.work()
	if took = time.Since(begin); err != nil {
		return used, 0, err
	}
	after, err := r.count(ctx)
	return counts{work.plus(before.work, -1), after.requests - before.requests, after.onePhase - before.onePhase}, took, err
}

// measureIdle keeps the rates of the quietest of several intervals.
func (r *meteredCluster) measureIdle(ctx context.Context) error {
	const intervals, length = 4, 3 * time.Second
	time.Sleep(hibernationTime)
	r.idleRate = counts{}
	for range intervals {
		used, took, err := r.during(ctx, func() error { time.Sleep(length); return nil })
		if err != nil {
			return err
		}
		perSecond := func(n float64) float64 { return n / took.Seconds() }
		rate := counts{requests: perSecond(used.requests), onePhase: perSecond(used.onePhase)}
		for _, w := range used.work {
			rate.work = append(rate.work, work{cpu: time.Duration(perSecond(float64(w.cpu))), writes: int64(perSecond(float64(w.writes)))})
		}
		if r.idleRate.work == nil || rate.work.total().cpu < r.idleRate.work.total().cpu {
			r.idleRate = rate
		}
	}
	return nil
}

// idleShares returns the share of a core that each idle node uses.
func (r *meteredCluster) idleShares() (shares []float64) {
	for _, w := range r.idleRate.work {
		shares = append(shares, w.cpu.Seconds())
	}
	return shares
}

// measure returns the cost of a transaction. run returns their number.
func (r *meteredCluster) measure(ctx context.Context, run func() (float64, error)) (c cost, err error) {
	var n float64
	used, took, err := r.during(ctx, func() (err error) { n, err = run(); return err })
	if err != nil {
		return c, err
	}
	net := func(count, idle float64) float64 { return (count - idle*took.Seconds()) / n }
	c.requests, c.onePhase = net(used.requests, r.idleRate.requests), net(used.onePhase, r.idleRate.onePhase)
	for i, w := range used.work {
		idle := r.idleRate.work[i]
		cpu := 1e6 * net(w.cpu.Seconds(), idle.cpu.Seconds())
		c.total, c.busiest, c.writes = c.total+cpu, max(c.busiest, cpu), c.writes+net(float64(w.writes), float64(idle.writes))
	}
	return c, nil
}

// saturate runs a workload without pauses on all nodes, and returns its number of transactions.
func (r *meteredCluster) saturate(ctx context.Context, w *tenantWorkload, length time.Duration) (float64, error) {
	var done atomic.Int64
	end := time.Now().Add(length)
	err := eachClient(ctx, r.s.cluster.ports(), r.s.database, clientsPerNode, func(ctx context.Context, conn *sql.Conn) error {
		for time.Now().Before(end) {
			if err := w.runOnce(ctx, conn); err != nil {
				return err
			}
			done.Add(1)
		}
		return nil
	})
	if len(w.tables) > 0 {
		r.committed += done.Load()
	}
	return float64(done.Load()), err
}

// settle repeats a short run of a workload until the regions have followed it, and stay where they are, for at least first. After a
// split, the placement driver still has older samples for the length of its window.
func (r *meteredCluster) settle(ctx context.Context, first time.Duration, run func(length time.Duration) error) error {
	const step, most = 12 * time.Second, 6 * time.Minute
	var last []ctlRow
	var split time.Time
	for begin := time.Now(); time.Since(begin) < most; {
		if err := run(step); err != nil {
			return err
		}
		regions, err := r.s.cluster.ctl(ctx, "regions")
		if err != nil {
			return err
		}
		if last != nil && len(regions) > len(last) {
			split = time.Now()
		}
		if slices.Equal(regions, last) && time.Since(begin) > first && time.Since(split) > colocate.WindowLength+step {
			log.Printf("%d nodes: the regions have settled after %.0f s", r.s.cluster.stores(), (time.Since(begin) - step).Seconds())
			return nil
		}
		last = regions
	}
	log.Printf("%d nodes: regions are still moving after %s", r.s.cluster.stores(), most)
	return nil
}
