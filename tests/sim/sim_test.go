// Package sim runs whole clusters in one order of events that a seed determines: the placement driver's core, stores with
// their transaction layer, and the gateway's transaction client, in the machine room of raftsim. Clients append to lists and
// move money while machines lose power and stand still, messages get lost, regions split, leaders and replicas move, and the
// clients themselves die between any two steps of the protocols.
//
// Transactions wait in many places (latches, locks, groups of requests), so more than one goroutine may run in a step. They
// meet the rest of the world only where the simulation has them wait, one after the other and in an order of their names:
// when they ask a client's network, a store, or the placement driver for something (see store, client and raftsim.Tasks).
// Commands that one step has woken from a wait for a latch or a lock continue in that order too (txn.ManagerOptions.Resume), and
// so does columnar maintenance (coprocessor.Options.Resume).
//
// Left out are the SQL gateway above the transaction client but for the log of changes, gRPC, and the placement driver's etcd. Deadlocks
// are found on one store; others end by the limits of waits.
package sim

import (
	"errors"
	"flag"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/tests/lib/listappend"
)

var (
	seed  = flag.Uint64("seed", 0, "replay this seed and print its trace")
	first = flag.Uint64("first", 1, "the first seed")
	seeds = flag.Uint64("seeds", 16, "how many seeds")
	same  = flag.Uint64("same", 1, "how many seeds of each simulation are run twice")

	columnSeeds  = flag.Uint64("column-seeds", 4, "how many seeds of TestColumns")
	autoIncSeeds = flag.Uint64("autoinc-seeds", 8, "how many seeds of TestAutoIncrement")
)

// TestSeeds runs seeds of chaos: what transactions have seen is possible under snapshot isolation, no money is lost, and in
// the end all replicas are the same.
func TestSeeds(t *testing.T) {
	eachSeed(t, run)
}

func eachSeed(t *testing.T, run func(*raftsim.World) error) { eachOfSeeds(t, *seeds, run) }

func eachOfSeeds(t *testing.T, count uint64, run func(*raftsim.World) error) {
	if *seed != 0 {
		runSeed(t, *seed, run)
		return
	}
	if testing.Short() {
		count = min(count, 1)
	}
	for n := range count {
		t.Run(fmt.Sprint(*first+n), func(t *testing.T) { runSeed(t, *first+n, run) })
	}
}

// TestSameSeedSameRun shows that the seeds of each simulation replay, however their goroutines are scheduled.
func TestSameSeedSameRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for name, run := range map[string]func(*raftsim.World) error{
		"transactions": run, "stores": runStores, "directories": runDirectories, "recovery": runRecovery, "log": runLog,
		"auto increment": runAutoIncrement,
		"prepared":       func(w *raftsim.World) error { return runPrepared(w, "") },
		"nodes":          func(w *raftsim.World) error { return runNodes(w, "") },
		"multi-region":   func(w *raftsim.World) error { return runMultiRegion(w, "") },
		"serializable":   func(w *raftsim.World) error { return runSets(w, true) },
		"range locks":    func(w *raftsim.World) error { return runRangeLocks(w, "") },
		"columns":        func(w *raftsim.World) error { return runColumns(t, w) },
	} {
		for n := range *same {
			n += 1_000_001 // seeds that the other tests do not have
			t.Run(fmt.Sprint(name, "/", n), func(t *testing.T) {
				perturbed := func(w *raftsim.World) error {
					w.Perturb()
					return run(w)
				}
				require.Empty(t, firstDifference(traceSeed(t, n, run), traceSeed(t, n, perturbed)))
			})
		}
	}
}

// firstDifference shows where two traces part, with what was before.
func firstDifference(a, b string) string {
	one, other := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(one), len(other)) {
		if one[i] != other[i] {
			return strings.Join(append(one[max(0, i-5):i+1], "or:", other[i]), "\n")
		}
	}
	return strings.TrimPrefix(a, b) + strings.TrimPrefix(b, a)
}

// runSeed runs a seed, and prints its trace if it is being replayed.
func runSeed(t *testing.T, n uint64, run func(*raftsim.World) error) {
	var trace *strings.Builder
	if *seed != 0 {
		trace = new(strings.Builder)
	}
	runInBubble(t, n, trace, run)
}

// traceSeed runs a seed and returns its trace.
func traceSeed(t *testing.T, n uint64, run func(*raftsim.World) error) string {
	var trace strings.Builder
	runInBubble(t, n, &trace, run)
	return trace.String()
}

// runInBubble runs a seed in a bubble of its own, with raft's own chance from it too. trace may be nil.
func runInBubble(t *testing.T, n uint64, trace *strings.Builder, run func(*raftsim.World) error) {
	cryptotest.SetGlobalRandom(t, n)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		w := raftsim.NewWorld(n, raftsim.Bubble{Wait: synctest.Wait, Sleep: time.Sleep, Now: time.Now})
		w.TraceTo(trace)
		defer func() {
			if *seed != 0 {
				fmt.Print(trace)
			}
			if err := recover(); err != nil {
				fmt.Printf("seed %d panics; to replay it: make sim-txn SEED=%d\n", n, n)
				panic(err)
			}
		}()
		err := run(w)
		require.NoError(t, err, "seed %d; to replay it: make sim-txn SEED=%d", n, n)
	})
}

const chaos = 15 * time.Second

func run(w *raftsim.World) error {
	sz := size{machines: machines, joined: machines, replicas: 3, regions: 6}
	if w.Fork().IntN(4) == 0 {
		sz.replicas = 1 // transactions over regions of one store commit in one phase
	}
	c, err := newCluster(w, sz)
	if err != nil {
		return err
	}
	return runChaos(c, func() {}, func() error { return nil })
}

// runChaos has clients write while the cluster suffers, and after calm is called while it must make progress. In the end all has to
// be there, and placed to be nil.
func runChaos(c *cluster, calm func(), placed func() error) error {
	return newWorkload(c).runChaos(calm, placed)
}

func (wl *workload) runChaos(calm func(), placed func() error) (err error) {
	c, w := wl.c, wl.c.w
	defer func() {
		err = errors.Join(err, c.Close())
		err = errors.Join(err, wl.quit())
	}()
	if err := w.Run("all replicas", time.Minute, func() bool {
		led := c.Led()
		return len(led) == 1 && len(led[0].Region.Peers) == c.replicas
	}); err != nil {
		return err
	}
	wl.fill()
	if err := w.Run("a full bank", time.Minute, wl.done); err != nil {
		return err
	}
	wl.write()
	repairLinks := c.breakLinks()
	end, until := c.Torment(c.mischief()), w.Now()+chaos
	if err := w.Run("the end of the chaos", 2*chaos, func() bool { return w.Now() > until }); err != nil {
		return err
	}
	end()
	repairLinks()
	calm()
	if c.omitted == "" && !c.planned { // other runs only look for an anomaly, or must have no failure
		if err := wl.checkProgress(c.mischief(), wl.writeEverywhere); err != nil {
			return err
		}
	}
	wl.stop = true
	if err := w.Run("the writers", 5*time.Minute, wl.done); err != nil {
		return err
	}
	wl.look()
	if err := w.Run("the last look", 5*time.Minute, wl.done); err != nil {
		return err
	}
	if err := w.Await("replicas at their places", evenWithin, placed); err != nil {
		return err
	}
	if err := w.Await("replicas to agree", time.Minute, c.Agree); err != nil {
		return err
	}
	return listappend.Check(wl.history)
}
