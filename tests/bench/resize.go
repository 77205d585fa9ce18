package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// -resize adds three nodes to a cluster of three and removes them again, while clients on the first three run the tenants'
// transactions at a fixed rate. It fails if a statement does, or if a commit is missing afterwards.

const (
	resizeClientsPerNode = 8
	// resizePause is the time between the starts of a client's transactions.
	resizePause = 200 * time.Millisecond
	// steadyTime is the length of a phase without changes.
	steadyTime = 40 * time.Second
)

// resizeRun is the state of the clients. It is safe for concurrent use.
type resizeRun struct {
	stopped   atomic.Bool
	committed atomic.Int64

	mu        sync.Mutex
	latencies []time.Duration // of the current phase
}

// client alternates writes and reads. A latency counts from when the transaction was due, so a stall counts for all that it delays.
func (r *resizeRun) client(ctx context.Context, conn *sql.Conn) error {
	due := time.Now().Add(rand.N(resizePause))
	for i := rand.N(2); !r.stopped.Load(); i, due = i+1, due.Add(resizePause) {
		time.Sleep(time.Until(due))
		w := [...]*tenantWorkload{&tenantWrite, &tenantRead}[i%2]
		if err := w.runOnce(ctx, conn); err != nil {
			return err
		}
		if w == &tenantWrite {
			r.committed.Add(1)
		}
		r.mu.Lock()
		r.latencies = append(r.latencies, time.Since(due))
		r.mu.Unlock()
	}
	return nil
}

func measureResize(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	s, err := deploy(ctx, o, nodes, dir, "oltp")
	if err != nil {
		return err
	}
	defer func() { err = s.discard(err) }()
	if err := tenantWrite.createTables(ctx, s); err != nil {
		return err
	}
	var run resizeRun
	ports := s.cluster.ports()
	tasks, running := errgroup.WithContext(ctx)
	tasks.Go(func() error { return eachClient(running, ports, s.database, resizeClientsPerNode, run.client) })
	tasks.Go(func() error {
		defer run.stopped.Store(true)
		return run.resize(running, s.cluster, w)
	})
	if err := tasks.Wait(); err != nil {
		return err
	}
	return tenantWrite.checkWrites(ctx, s, run.committed.Load())
}

// resize runs the phases, and prints a line for each.
func (r *resizeRun) resize(ctx context.Context, d *deployment, w io.Writer) error {
	wait := func(context.Context) error { time.Sleep(steadyTime); return nil }
	fmt.Fprintln(w, "| phase | seconds | transactions | p50, ms | p99, ms | longest, ms | leaders of each store |\n"+
		"| --- | ---: | ---: | ---: | ---: | ---: | --- |")
	for _, phase := range []struct {
		name string
		run  func(context.Context) error
	}{{"warm-up", wait}, {"three nodes", wait}, {"growing", d.doubleNodes}, {"shrinking", d.removeAddedNodes}} {
		begin := time.Now()
		if err := errors.Join(phase.run(ctx), ctx.Err()); err != nil {
			return fmt.Errorf("%s: %w", phase.name, err)
		}
		r.mu.Lock()
		all := r.latencies
		r.latencies = nil
		r.mu.Unlock()
		regions, err := d.ctl(ctx, "regions")
		if err != nil {
			return err
		}
		leaders := map[uint64]int{}
		for _, region := range regions {
			leaders[region.Leader]++
		}
		fmt.Fprintf(w, "| %s | %.0f | %d | %.1f | %.1f | %s | %v |\n", phase.name, time.Since(begin).Seconds(), len(all),
			1000*quantile(all, 0.5).Seconds(), 1000*quantile(all, 0.99).Seconds(), ms(slices.Max(all)), slices.Sorted(maps.Values(leaders)))
	}
	return nil
}

// doubleNodes starts three more nodes, one after another, and waits until the regions have settled.
func (d *deployment) doubleNodes(ctx context.Context) error {
	for range productionStores {
		node := d.addNode()
		if err := node.start(); err != nil {
			return err
		}
		if err := execute(ctx, node, "DO 1"); err != nil {
			return err
		}
	}
	return d.awaitBalance(ctx)
}

// removeAddedNodes removes all but the first three nodes, one after another, and waits until the regions have settled.
func (d *deployment) removeAddedNodes(ctx context.Context) error {
	for len(d.gateways) >= productionStores {
		node := d.gateways[len(d.gateways)-1]
		address := "127.0.0.1:" + strconv.Itoa(node.port()-mysqlPort+pdPort)
		if _, err := command(ctx, 2*runMax, d.binary, append(d.ctlArgs(), "remove-node", address)...); err != nil {
			return err
		}
		select {
		case <-node.exited():
		case <-time.After(runMax):
			return fmt.Errorf("%s still runs after its removal", node.name())
		}
		d.gateways = d.gateways[:len(d.gateways)-1]
	}
	return d.awaitBalance(ctx)
}
