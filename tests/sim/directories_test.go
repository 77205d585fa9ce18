package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/admission"
	"github.com/scree-db/scree/server/pd"
)

// TestDirectories adds empty, stale and duplicated directories to the usual faults. The current directory of a store is always
// admitted, and no other one. Ids and timestamps stay unique when the placement driver returns to an older state. In the end every
// region has all of its replicas, and no data is lost.
func TestDirectories(t *testing.T) {
	eachSeed(t, runDirectories)
}

// TestDirectoriesAfterClockSteps sets the clock back after faults that include older states of the placement driver. The lock of a
// dead client must still expire.
func TestDirectoriesAfterClockSteps(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	eachOfSeeds(t, max(*seeds/8, 1), func(w *raftsim.World) error { return runDirectoriesWith(w, true) })
}

// directories runs package admission for each store, and injects the faults.
type directories struct {
	c         *cluster
	rng       *rand.Rand
	processes map[uint64]*process // of the machines that are up, except those that know of their removal
	address   map[uint64]string   // where it differs from the usual one
	copies    map[uint64]oldCopy
	spares    []*raftsim.Machine // powered off, and never registered
	latest    uint64             // the last result of now
	// oldState is a copy of the placement driver's state, or nil.
	oldState *pd.MemoryState
}

// process is a store from its boot to its crash.
type process struct {
	*admission.Member
	serving bool // admitted, and not refused since
}

// oldCopy is a copy of a store's directory.
type oldCopy struct {
	raftsim.Image
	over       func() bool // reports whether the process has ended that ran at the time
	logChanges uint64
}

func newDirectories(w *raftsim.World) *directories {
	d := &directories{rng: w.Fork(), processes: map[uint64]*process{}, address: map[uint64]string{}, copies: map[uint64]oldCopy{}}
	w.Every(func() time.Duration { return admission.StepEvery }, d.stepAll)
	return d
}

const members, spares = 4, 2

func runDirectories(w *raftsim.World) error { return runDirectoriesWith(w, false) }

func runDirectoriesWith(w *raftsim.World, clockStep bool) error {
	d := newDirectories(w)
	c, err := newCluster(w, size{
		machines: members + spares, joined: members, replicas: 3, regions: 8, down: storeDown, watcher: d, gate: d.gate,
	})
	if err != nil {
		return err
	}
	for _, m := range c.Machines()[members:] {
		m.PowerOff()
		d.spares = append(d.spares, m)
	}
	acts := []func(*raftsim.Machine){d.copy, d.copy, d.startStale, d.startStale, d.startDuplicate, d.startEmpty}
	if d.rng.IntN(3) == 0 || clockStep {
		acts[len(acts)-1] = d.restoreDriver
	}
	over := false
	w.Every(func() time.Duration { return time.Duration(d.rng.Int64N(int64(1500 * time.Millisecond))) }, func() {
		if m := c.Machines()[d.rng.IntN(members)]; !over && d.isServing(m) && !d.isRemoved(m) && len(c.Led()) > 0 {
			acts[d.rng.IntN(len(acts))](m)
		}
	})
	wl := newWorkload(c)
	calm := func() {
		over = true
		if clockStep {
			wl.task(func() { w.Fail(wl.inheritLockAfterClockStep()) })
		}
		for _, m := range d.spares {
			c.joined[m.ID] = true
			m.PowerOn(raftsim.EmptyImage())
		}
	}
	return wl.runChaos(calm, d.checkReplicas)
}

func (d *directories) describe(id uint64) *metapb.Store {
	m := meta(id)
	if addr, ok := d.address[id]; ok {
		m.Address = addr
	}
	return m
}

func (d *directories) isRemoved(m *raftsim.Machine) bool {
	s, _, err := d.c.pd.Store(m.ID)
	return err == nil && s.State == metapb.StoreState_Tombstone
}

func (d *directories) isServing(m *raftsim.Machine) bool {
	p := d.processes[m.ID]
	return m.Up() && p != nil && p.serving
}

// check fails the run for any error except the refusal of a removed store.
func (d *directories) check(err error) {
	if !errors.Is(err, admission.ErrStoreRemoved) && !pdclient.IsRemovedStore(asClientError(err)) {
		d.c.w.Fail(err)
	}
}

func (d *directories) now() uint64 {
	ts, err := d.c.pd.Oracle().Next(context.Background(), 1)
	d.c.w.Fail(err)
	d.latest = uint64(ts)
	return d.latest
}

// open begins a process of a store on a disk. It gives up where a real one would wait and ask again.
func (d *directories) open(store uint64, disk vfs.FS, lost func() bool) (*admission.Member, error) {
	return admission.Open(context.Background(), admission.Deps{
		FS: disk, Dir: "/", Driver: driverLink{d, store, lost}, Embedded: true, Logger: quiet,
		Now:   func() time.Time { return epoch.Add(d.c.w.Now()) },
		Sleep: func(context.Context, time.Duration) error { return errors.New("the store does not wait") },
		Exposed: func(exposed uint64) { // only current directories are admitted here
			d.c.w.Fail(fmt.Errorf("store %d takes the current directory of store %d for an older copy", store, exposed))
		},
	})
}

// gate begins the process of a machine that boots, and returns its witness. A boot cannot wait, so it always reaches the placement
// driver.
func (d *directories) gate(c *cluster, m *raftsim.Machine) raftstore.Gate {
	d.c = c
	p, over := new(process), m.Life()
	var err error
	p.Member, err = d.open(m.ID, m.FS, func() bool { return over() || p.serving && c.lacksDriver(m.ID) })
	if d.check(err); err != nil {
		return nil
	}
	d.processes[m.ID] = p
	return p.Witness()
}

// booted implements watcher.
func (d *directories) booted(c *cluster, m *raftsim.Machine) {
	p := d.processes[m.ID]
	if p == nil {
		return
	}
	if c.w.Fail(p.Bind(m.Raft)); c.joined[m.ID] {
		err := p.Join(context.Background(), d.describe(m.ID))
		d.check(err)
		p.serving = err == nil
	}
}

// crashed implements watcher. The placement driver sees the end of the store's stream.
func (d *directories) crashed(m *raftsim.Machine) {
	if p := d.processes[m.ID]; p != nil && p.serving {
		_, err := d.c.pd.StoreHeartbeat(&pdpb.StoreStats{StoreId: m.ID, IsStopping: true})
		d.check(err)
	}
	delete(d.processes, m.ID)
}

// stepAll lets each store write and report its stamp.
func (d *directories) stepAll() {
	d.now() // as the resolved timestamps of a real store do
	for _, m := range d.c.Machines() {
		if d.isServing(m) {
			d.step(m)
		}
		d.leaveIfRemoved(m)
	}
}

func (d *directories) step(m *raftsim.Machine) {
	p := d.processes[m.ID]
	err := p.Step(context.Background(), m.Log.Changes(), 0)
	d.check(err)
	p.serving = err == nil
}

// leaveIfRemoved makes a removed store give up its leaders, whose heartbeats the placement driver refuses. A real process would
// exit. This one stays for the final checks.
func (d *directories) leaveIfRemoved(m *raftsim.Machine) {
	if m.Up() && d.isRemoved(m) && !m.Raft.Health().Leaving {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		m.Raft.EvacuateLeaders(ctx)
	}
}

func (d *directories) copy(m *raftsim.Machine) {
	d.c.w.Note("store %d: its directory is copied", m.ID)
	d.copies[m.ID] = oldCopy{m.Copy(), m.Life(), m.Log.Changes()}
}

// requireRefusal starts a process on a directory that must not be admitted.
func (d *directories) requireRefusal(m *raftsim.Machine, image raftsim.Image, store *metapb.Store, wanted func(error) bool) {
	err := m.Inspect(image, func(s *raftstore.Store, disk vfs.FS) error {
		member, err := d.open(m.ID, disk, func() bool { return false })
		if err == nil {
			err = member.Bind(s)
		}
		if err != nil {
			return err
		}
		return member.Join(context.Background(), store)
	})
	if !wanted(err) {
		d.c.w.Fail(errors.Join(fmt.Errorf("store %d at %s is not refused on a copy of its directory", m.ID, store.Address), err))
	}
}

// startStale restarts a store on an older copy of its directory, or without its raft log, and then on its own directory. A copy is
// older if the store has restarted since, or has changed its raft log and had the chance to report that.
func (d *directories) startStale(m *raftsim.Machine) {
	old, ok := d.copies[m.ID]
	for range 2 { // the first step may have to repeat a report
		if d.step(m); !d.isServing(m) { // a write has cut the power
			return
		}
	}
	if older := ok && (old.over() || old.logChanges != m.Log.Changes() && !d.c.lacksDriver(m.ID)); !older {
		old.Image = raftsim.EmptyImage()
	}
	current := m.PowerOff()
	d.requireRefusal(m, old.Image, d.describe(m.ID), pdclient.IsOutdatedDirectory)
	d.c.w.After(time.Duration(d.rng.Int64N(int64(time.Second))), func() { m.PowerOn(current) })
}

// startDuplicate starts a second process on a fresh copy of a running store's directory.
func (d *directories) startDuplicate(m *raftsim.Machine) {
	_, err := d.c.pd.StoreHeartbeat(&pdpb.StoreStats{StoreId: m.ID})
	d.check(err)
	second := meta(m.ID)
	second.Address = "elsewhere"
	d.requireRefusal(m, m.Copy(), second, pdclient.IsDuplicatedAddress)
}

// startEmpty restarts a store without its disk, so that a new store has its address. Later the disk is mounted, and the new store
// moves to an address of its own.
func (d *directories) startEmpty(m *raftsim.Machine) {
	if len(d.spares) == 0 {
		return
	}
	spare, current := d.spares[0], m.PowerOff()
	d.spares, d.address[spare.ID], d.c.joined[spare.ID] = d.spares[1:], d.describe(m.ID).Address, true
	spare.PowerOn(raftsim.EmptyImage())
	d.c.w.After(time.Duration(d.rng.Int64N(int64(5*time.Second))), func() {
		if delete(d.address, spare.ID); spare.Up() {
			spare.Crash()
		}
		m.PowerOn(current)
		if s, _, err := d.c.pd.Store(m.ID); err != nil || s.State == metapb.StoreState_Offline {
			d.c.w.Fail(errors.Join(fmt.Errorf("store %d is back with its data, and still being removed", m.ID), err))
		}
	})
}

// restoreDriver copies the placement driver's state or, if there is a copy, restarts the placement driver on it.
func (d *directories) restoreDriver(*raftsim.Machine) {
	c, ctx := d.c, context.Background()
	if d.oldState == nil {
		pairs, err := c.state.Load(ctx, "")
		d.oldState = pd.NewMemoryState()
		c.w.Fail(errors.Join(err, d.oldState.Save(ctx, pairs...)))
		_, err = c.pd.AllocID(ctx, 2000) // as a restart does, so that the copy has not reserved the next ids
		c.w.Fail(err)
		return
	}
	if slices.ContainsFunc(c.Machines()[:members], func(m *raftsim.Machine) bool { return !d.isServing(m) }) {
		return // a real placement driver would wait for the missing reports
	}
	c.w.Note("the placement driver returns to an older state")
	last, used := d.now(), uint64(0)
	c.state, d.oldState = d.oldState, nil
	clear(d.copies)
	c.w.Fail(c.startDriver())
	silent, cut := c.silent, c.links.drivers
	c.silent, c.links.drivers = false, nil // for the same reason
	for _, m := range c.Machines()[:members] {
		id, _ := m.Raft.Inventory()
		used = max(used, id)
		d.processes[m.ID].RequestFullClaim()
		d.step(m)
	}
	c.silent, c.links.drivers = silent, cut
	if id, err := c.pd.AllocID(ctx, 1); err != nil || id <= used || d.now() <= last {
		c.w.Fail(errors.Join(fmt.Errorf("the placement driver continues at id %d, although %d is in use, or in the past", id, used), err))
	}
}

// checkReplicas returns nil if every region has all of its replicas, on stores that are Up.
func (d *directories) checkReplicas() error {
	for _, r := range d.c.Led() {
		if len(r.Region.Peers) != d.c.replicas {
			return fmt.Errorf("region %v does not have %d replicas", r.Region, d.c.replicas)
		}
		for _, p := range r.Region.Peers {
			if s, _, err := d.c.pd.Store(p.StoreId); err != nil || s.State != metapb.StoreState_Up {
				return errors.Join(fmt.Errorf("region %d has a replica on store %v", r.Region.Id, s), err)
			}
		}
	}
	return nil
}
