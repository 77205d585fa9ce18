package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// TestColumns runs columnar replicas under chaos, while clients change a table and its index. Every columnar scan must return what
// a row scan at the same timestamp does. In the end, all replicas must serve scans from columns alone, and have empty deltas.
func TestColumns(t *testing.T) {
	eachOfSeeds(t, *columnSeeds, func(w *raftsim.World) error { return runColumns(t, w) })
}

func runColumns(t *testing.T, w *raftsim.World) error {
	rng := w.Fork()
	setup := &columnSetup{options: columnar.Options{
		BlockRows: 8 << rng.IntN(3), SegmentBlocks: 3 + rng.IntN(6), DeltaMax: 8 << 10 << rng.IntN(7), CacheMax: 2 << 20,
		DiskReserve: uint64(rng.IntN(2)) << 20,
	}}
	if rng.IntN(2) == 0 {
		setup.lockMemory = -1 // pessimistic locks are stored, as those of large transactions are
	}
	sz := size{machines: machines, joined: machines, replicas: 3, regions: 6, columns: setup}
	if rng.IntN(6) == 0 {
		sz.replicas = 1
	}
	setup.workers = 1 + rng.IntN(4)
	c, err := newCluster(w, sz)
	if err != nil {
		return err
	}
	wl := newTableWorkload(c)
	if err := errors.Join(wl.run(), c.Close(), wl.quit()); err != nil {
		return err
	}
	sum := setup.totals
	t.Logf("%+v %+v", sum, wl.counts)
	if sum.fromBlocks == 0 || sum.fromDeltas == 0 || sum.merged == 0 || sum.attached == 0 {
		return fmt.Errorf("the run has not exercised the columnar replicas: %+v", sum)
	}
	return nil
}

func (wl *tableWorkload) run() error {
	c, w := wl.c, wl.c.w
	if err := w.Run("all replicas", time.Minute, func() bool {
		led := c.Led()
		return len(led) == 1 && len(led[0].Region.Peers) == c.replicas
	}); err != nil {
		return err
	}
	if err := wl.await("a full table", wl.fillTable); err != nil {
		return err
	}
	for id, role := range []func(*client, *rand.Rand){wl.change, wl.change, wl.change, wl.scan, wl.scan, wl.scan} {
		wl.repeat(fmt.Sprint(id), 100*time.Millisecond, role)
	}
	wl.repeat("collector", 3*time.Second, wl.collectGarbage)
	wl.flashBackOnce()
	if err := wl.torment(); err != nil {
		return err
	}
	wl.stop = true
	if err := w.Run("the clients", 10*time.Minute, wl.done); err != nil {
		return err
	}
	if err := wl.await("scans from columns alone", wl.scanAllReplicas); err != nil {
		return err
	}
	c.markScanned()
	if err := w.Run("deltas to be merged", time.Minute, c.deltasAreEmpty); err != nil {
		return err
	}
	for _, m := range c.Machines() {
		m.RestartAfter(0)
	}
	return wl.await("scans from columns alone after a restart", wl.scanAllReplicas)
}

// torment runs the usual chaos, with more splits and with clean restarts, after a calm start in which the replicas are built.
// Then it checks progress.
func (wl *tableWorkload) torment() error {
	c, w := wl.c, wl.c.w
	wait := func(d time.Duration) error {
		until := w.Now() + d
		return w.Run("time to pass", 2*d, func() bool { return w.Now() > until })
	}
	if err := wait(2 * time.Second); err != nil {
		return err
	}
	mischief, over := c.mischief(), false
	mischief.Pause, mischief.SplitKey = time.Second, func(rng *rand.Rand) []byte { return memcmp.AppendBytes(nil, anySplitKey(rng)) }
	end := c.Torment(mischief)
	w.Every(func() time.Duration { return time.Duration(w.Rand().Int64N(int64(8 * time.Second))) }, func() {
		if m := c.Machines()[w.Rand().IntN(machines)]; !over && m.Up() {
			m.RestartAfter(time.Duration(w.Rand().Int64N(int64(time.Second))))
		}
	})
	wl.repeat("splitter", 5*time.Second, func(cl *client, rng *rand.Rand) {
		if len(c.Led()) < c.regions {
			w.Note("split: %v", cl.Split(context.Background(), [][]byte{anySplitKey(rng)}))
		}
	})
	err := wait(chaos)
	over = true
	end()
	if err != nil {
		return err
	}
	return wl.checkProgress(mischief, func() func() bool {
		before := wl.counts.commits
		return func() bool { return wl.counts.commits > before }
	})
}

// await runs f as the only task.
func (wl *tableWorkload) await(what string, f func() error) error {
	wl.task(func() { wl.c.w.Fail(f()) })
	return wl.c.w.Run(what, 10*time.Minute, wl.done)
}

// repeat runs act with random pauses until the workload stops, with clients that die.
func (wl *tableWorkload) repeat(name string, pause time.Duration, act func(*client, *rand.Rand)) {
	rng := wl.c.w.Fork()
	wl.task(func() {
		var cl *client
		for life := 0; !wl.stop; {
			if cl == nil || cl.dead {
				life++
				cl = wl.client(fmt.Sprintf("%s.%d", name, life), rng, rng.IntN(5*livesMax))
			}
			wl.tasks.Sleep(raftsim.WithName(context.Background(), cl.name), time.Duration(rng.Int64N(int64(pause))))
			act(cl, rng)
		}
	})
}

func (c *cluster) deltasAreEmpty() bool {
	for _, n := range c.nodes {
		for _, g := range n.columns.store.Segments(nil, nil) {
			if g.DeltaRows+g.DeltaLocks > 0 {
				return false
			}
		}
	}
	return true
}

// markScanned reports a large scan of every key space. A store may have too few rows for its own scans to count, and an idle store
// merges only what is scanned.
func (c *cluster) markScanned() {
	for _, m := range c.Machines() {
		n := c.nodes[m.ID]
		for _, g := range n.columns.store.Segments(nil, nil) {
			if space, ok := replicas.SpaceAt(g.Start); ok {
				large := replicas.ScanCounts{RowsSkipped: columnsRowsMin}
				n.columns.endpoint.Replicas().NoteScan([]replicas.KeySpace{space}, nil, large)
			}
		}
	}
}
