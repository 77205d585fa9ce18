package raftsim_test

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore/raftsim"
)

var (
	seed  = flag.Uint64("seed", 0, "replay this seed and print its trace")
	first = flag.Uint64("first", 1, "the first seed")
	same  = flag.Uint64("same", 3, "how many seeds are run twice")
	seeds = flag.Uint64("seeds", 20, "how many seeds")
)

// TestSeeds runs seeds of chaos: every answer that clients got fits one order of events, the cluster makes progress afterwards,
// and in the end all replicas are the same.
func TestSeeds(t *testing.T) {
	runSeeds(t, size{machines: 4, replicas: replicas})
}

// TestIngestions does the same where some writes come as tables.
func TestIngestions(t *testing.T) {
	runSeeds(t, size{machines: 4, replicas: replicas, ingests: true})
}

// TestMerges does the same where regions are split and merged all the time.
func TestMerges(t *testing.T) {
	t.Run("one store", func(t *testing.T) { runSeeds(t, size{machines: 1, replicas: 1, reshape: true}) })
	t.Run("three stores", func(t *testing.T) {
		runSeeds(t, size{machines: 3, replicas: replicas, reshape: true, ingests: true})
	})
}

// TestEncryption does the same with encrypted files. These seeds replay less exactly: files are written side by side, and their
// nonces are of the chance that raft uses, too.
func TestEncryption(t *testing.T) {
	runSeeds(t, size{machines: 4, replicas: replicas, encrypted: true})
}

// TestCorruptedReplica compares replicas throughout the chaos, which must raise no alarm. Afterwards one replica is corrupted, and
// must be replaced.
func TestCorruptedReplica(t *testing.T) {
	t.Run("moves", func(t *testing.T) { runSeeds(t, size{machines: 4, replicas: replicas, ingests: true, audited: true}) })
	t.Run("merges", func(t *testing.T) {
		runSeeds(t, size{machines: 3, replicas: replicas, reshape: true, ingests: true, audited: true})
	})
}

// repetitions returns how many of n seeds or rounds to run.
func repetitions(n uint64) uint64 {
	if testing.Short() {
		return min(n, 2)
	}
	return n
}

func runSeeds(t *testing.T, s size) {
	if *seed != 0 {
		runSeed(t, *seed, s)
		return
	}
	for n := range repetitions(*seeds) {
		t.Run(fmt.Sprint(*first+n), func(t *testing.T) { runSeed(t, *first+n, s) })
	}
}

// TestSameSeedSameRun shows that a seed is all that chance depends on.
func TestSameSeedSameRun(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	s := size{machines: 4, replicas: replicas}
	previous := ""
	for n := range *same {
		n += 1_000_000
		trace := traceSeed(t, n, s)
		require.Empty(t, firstDifference(trace, traceSeed(t, n, s)), "seed %d", n)
		require.NotEqual(t, previous, trace)
		previous = trace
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
func runSeed(t *testing.T, n uint64, s size) {
	var trace *strings.Builder
	if *seed != 0 {
		trace = new(strings.Builder)
	}
	runInBubble(t, n, trace, s)
}

// traceSeed runs a seed and returns its trace.
func traceSeed(t *testing.T, n uint64, s size) string {
	var trace strings.Builder
	runInBubble(t, n, &trace, s)
	return trace.String()
}

// runInBubble runs a seed in a bubble of its own, with raft's own chance from it too. trace may be nil.
func runInBubble(t *testing.T, n uint64, trace *strings.Builder, s size) {
	cryptotest.SetGlobalRandom(t, n)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // tasks run one at a time; a second processor only adds wake-ups
	synctest.Test(t, func(t *testing.T) {
		w := raftsim.NewWorld(n, raftsim.Bubble{Wait: synctest.Wait, Sleep: time.Sleep, Now: time.Now})
		w.TraceTo(trace)
		defer func() {
			if *seed != 0 {
				fmt.Print(trace)
			}
			if err := recover(); err != nil {
				fmt.Printf("seed %d panics; to replay it: make sim SEED=%d\n", n, n)
				panic(err)
			}
		}()
		err := run(w, s)
		require.NoError(t, err, "seed %d; to replay it: make sim SEED=%d", n, n)
	})
}

const (
	replicas = 3
	clients  = 4
	chaos    = 12 * time.Second
)

// size is that of a cluster.
type size struct {
	machines int
	replicas int  // of a region that has all, and of the first from the beginning
	reshape  bool // split and merge regions all the time
	// encrypted has the machines encrypt their files.
	encrypted bool
	ingests   bool // clients write some pairs as tables
	atomic    bool // further clients write to several regions at once
	audited   bool // replicas are compared all the time, and one is corrupted in the end
}

var keys = func() (keys []string) {
	for i := range 10 {
		keys = append(keys, fmt.Sprintf("key%d", i))
	}
	return keys
}()

// run is chaos for a while, and then quiet.
func run(w *raftsim.World, s size) (err error) {
	damages := !s.reshape && !s.ingests
	c := raftsim.NewCluster(w, raftsim.Options{
		Machines: s.machines, Encrypted: s.encrypted, Ingests: s.ingests, Uncached: damages, Raft: raftsim.RandomConfig(w.Rand(), 4<<10),
	})
	region := regionOn(s.replicas)
	region.Id = 100 + w.Rand().Uint64N(900)
	if err := c.Start(region); err != nil {
		return err
	}
	cs := raftsim.NewClients(c, clients, keys)
	var writers *raftsim.AtomicWriters
	defer func() {
		err = errors.Join(err, c.Close())
		if cs.Quit(); writers != nil {
			writers.Quit()
		}
	}()
	finishWriters := func() error { return nil }
	if s.atomic {
		if writers, finishWriters, err = startAtomicWriters(w, c); err != nil {
			return err
		}
	}
	mischief := raftsim.Mischief{Replicas: s.replicas, RegionsMax: 5, Pause: 500 * time.Millisecond, SplitKey: func(rng *rand.Rand) []byte {
		return []byte(keys[rng.IntN(len(keys))])
	}}
	var audit *raftsim.Audit
	if s.audited {
		audit = c.Audit(200 * time.Millisecond)
	}
	end := c.Torment(mischief)
	if s.reshape {
		torment := end
		reshape := c.Reshape(mischief)
		end = func() { torment(); reshape() }
	}
	if err := w.Run("the end of the chaos", chaos+time.Second, func() bool { return w.Now() > chaos }); err != nil {
		return err
	}
	end()
	if err := progress(c, cs, mischief); err != nil {
		return err
	}
	if damages {
		if err := damage(w, c, mischief); err != nil {
			return err
		}
	}
	if s.audited {
		if err := corrupt(w, c, audit, mischief); err != nil {
			return err
		}
	}
	cs.Stop()
	if err := w.Run("the clients", time.Minute, func() bool { return cs.Running() == 0 }); err != nil {
		return err
	}
	if err := finishWriters(); err != nil {
		return err
	}
	if err := w.Run("the last reads", time.Minute, cs.ReadAll()); err != nil {
		return err
	}
	if err := waitFor(w, "replicas to agree", c.Agree); err != nil {
		return err
	}
	return judge(cs.History)
}

// progress checks liveness, and repairs regions in the place of a placement driver.
func progress(c *raftsim.Cluster, cs *raftsim.Clients, o raftsim.Mischief) error {
	_, end := c.Restore(o)
	defer end()
	return c.CheckProgress(o, cs.WriteAll)
}

// damage has a store lose a part of its data while clients go on, and waits until the cluster is whole again.
func damage(w *raftsim.World, c *raftsim.Cluster, o raftsim.Mischief) error {
	whole, end := c.Restore(o)
	defer end()
	if err := waitFor(w, "all replicas", whole); err != nil {
		return err
	}
	if err := c.Damage(); err != nil {
		return err
	}
	return waitFor(w, "damaged replicas to be replaced", whole)
}

// corrupt changes the data of a replica while clients go on, and waits until a check has had it replaced.
func corrupt(w *raftsim.World, c *raftsim.Cluster, audit *raftsim.Audit, o raftsim.Mischief) error {
	defer audit.End()
	whole, end := c.Restore(o)
	defer end()
	if err := waitFor(w, "all replicas", whole); err != nil {
		return err
	}
	remains, err := audit.Corrupt()
	if err != nil {
		return err
	}
	if err := waitFor(w, "the corrupted replica to be replaced", func() error { return errors.Join(remains(), whole()) }); err != nil {
		return err
	}
	w.Note("%d checks, %d replicas discarded", audit.Compared, audit.Discarded)
	return nil
}

// waitFor runs the world until missing returns nil, and tells what it returned last if that takes too long.
func waitFor(w *raftsim.World, what string, missing func() error) error {
	return w.Await(what, time.Minute, missing)
}

func firstRegion() *metapb.Region { return regionOn(replicas) }

// regionOn covers all keys and has peers on the first machines.
func regionOn(stores int) *metapb.Region {
	r := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := range uint64(stores) {
		r.Peers = append(r.Peers, &metapb.Peer{Id: id + 11, StoreId: id + 1})
	}
	return r
}

// register is a key that holds the last value written.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, len(keys))
		for _, op := range history {
			for i, key := range keys {
				if op.Input.(raftsim.Op).Key == key {
					parts[i] = append(parts[i], op)
				}
			}
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		if op := input.(raftsim.Op); op.Write {
			return true, op.Value
		} else {
			return op.Value == state.(string), state
		}
	},
}

// judge tells whether a history is linearizable.
func judge(history []raftsim.Op) error {
	var ops []porcupine.Operation
	for i, op := range history {
		o := porcupine.Operation{ClientId: op.Client, Input: op, Call: int64(op.Called), Return: int64(op.Answered)}
		if op.Undetermined {
			o.ClientId, o.Return = clients+1+i, math.MaxInt64
		}
		ops = append(ops, o)
	}
	if result := porcupine.CheckOperationsTimeout(register, ops, time.Minute); result != porcupine.Ok {
		return fmt.Errorf("the history of %d operations is %s: not linearizable", len(ops), result)
	}
	return nil
}
