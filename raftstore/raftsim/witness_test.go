package raftsim_test

import (
	"errors"
	"runtime"
	"slices"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/pd/claim"
)

// One store lags, a second returns on an older copy of its directory, and the only one with all writes is away. Stores are away
// by a stall, a partition or a power cut. The placement driver admits everyone. The copy is exposed, and no write is lost.
func TestOlderCopyWithAbsentWitnesses(t *testing.T) {
	for seed := range repetitions(18) {
		require.NoError(t, restoreCopy(t, seed, true), "seed %d", seed)
	}
}

// If the lagging store left before the copy was made, nothing exposes the copy in time. The store with the lost writes then fails
// when it returns, instead of acknowledging entries that it does not have.
func TestForkedLogStopsStore(t *testing.T) {
	for seed := range uint64(2) {
		require.ErrorContains(t, restoreCopy(t, seed, false), "acknowledged writes are missing", "seed %d", seed)
	}
}

// witnesses runs the stamps and witnesses of stores, as server/node does.
type witnesses struct {
	w    *raftsim.World
	c    *raftsim.Cluster
	of   map[uint64]*claim.Witness
	dirs map[uint64]*claim.Directory
	runs uint64
}

func (ws *witnesses) deps(m *raftsim.Machine) raftstore.Deps {
	var known claim.Knowledge
	if former := ws.of[m.ID]; former != nil {
		known = former.Knowledge()
	}
	ws.of[m.ID] = claim.NewWitness(m.ID, known, func(uint64) {})
	return raftstore.Deps{Gate: ws.of[m.ID]}
}

func (ws *witnesses) booted(m *raftsim.Machine) {
	dir, err := claim.Open(m.Raft)
	ws.w.Fail(err)
	ws.runs++
	ws.w.Fail(dir.Begin(ws.runs, false))
	ws.dirs[m.ID] = dir
	ws.of[m.ID].Bind(dir)
}

// stamp advances the stamps of all stores that are up, and reports them to the given ones.
func (ws *witnesses) stamp(told ...*raftsim.Machine) {
	peers := claim.Peers{Stamps: map[uint64]claim.Stamp{}}
	for _, m := range ws.c.Machines() {
		if m.Up() {
			ws.w.Fail(ws.dirs[m.ID].Advance(0, 0))
			peers.Stamps[m.ID] = ws.dirs[m.ID].Claim().Stamp
		}
	}
	for _, m := range told {
		ws.of[m.ID].Learn(peers)
	}
}

// takeAway stalls a machine, isolates it or cuts its power, for d.
func takeAway(m *raftsim.Machine, how uint64, w *raftsim.World, d time.Duration) {
	switch how % 3 {
	case 0:
		m.Stall(d)
	case 1:
		heal := m.Isolate()
		w.After(d, heal)
	default:
		m.CrashFor(d)
	}
}

func restoreCopy(t *testing.T, seed uint64, witnessed bool) (err error) {
	cryptotest.SetGlobalRandom(t, seed)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(*testing.T) {
		w := raftsim.NewWorld(seed, raftsim.Bubble{Wait: synctest.Wait, Sleep: time.Sleep, Now: time.Now})
		ws := &witnesses{w: w, of: map[uint64]*claim.Witness{}, dirs: map[uint64]*claim.Directory{}}
		cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second}
		ws.c = raftsim.NewCluster(w, raftsim.Options{Machines: replicas, Raft: cfg, Deps: ws.deps, Booted: ws.booted})
		if err = ws.c.Start(firstRegion()); err != nil {
			return
		}
		cs := raftsim.NewClients(ws.c, clients, keys)
		err = errors.Join(ws.restore(cs, seed, witnessed), ws.c.Close())
		cs.Quit()
	})
	return err
}

func (ws *witnesses) restore(cs *raftsim.Clients, seed uint64, witnessed bool) error {
	w, all := ws.w, slices.Clone(ws.c.Machines())
	w.Rand().Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	restored, lagging, current := all[0], all[1], all[2]
	var image raftsim.Image
	w.After(2*time.Second, func() {
		if witnessed {
			image = restored.Copy()
			ws.stamp(all...)
			takeAway(lagging, seed, w, 5*time.Second)
			return
		}
		lagging.CrashFor(5 * time.Second)
		image = restored.Copy()
		ws.stamp(current)
	})
	w.After(6*time.Second, func() {
		if witnessed {
			takeAway(current, seed/3, w, 6*time.Second)
		} else {
			current.CrashFor(6 * time.Second)
		}
		restored.PowerOff()
		restored.PowerOn(image)
		if seed >= 9 { // a second start, and a placement driver that has announced both
			ws.stamp(lagging)
			restored.PowerOn(restored.PowerOff())
			ws.stamp(lagging)
		}
	})
	w.After(7*time.Second+time.Millisecond, func() {
		if witnessed && seed/3%3 == 1 { // the lagging store's return has healed a link of this one
			takeAway(current, 1, w, 4*time.Second)
		}
	})
	if err := pass(w, 17*time.Second); err != nil {
		return err
	}
	exposed := ws.of[restored.ID].ExposedBy() != 0
	restored.PowerOff()
	cs.Stop()
	if err := w.Run("the clients", time.Minute, func() bool { return cs.Running() == 0 }); err != nil {
		return err
	}
	if err := w.Run("the last reads", time.Minute, cs.ReadAll()); err != nil {
		return err
	}
	if err := judge(cs.History); err != nil || exposed {
		return err
	}
	return errors.New("the older copy has not been told")
}
