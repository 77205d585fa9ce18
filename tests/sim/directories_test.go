package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

// TestDirectories adds empty, stale and duplicated directories to the usual faults. The current directory of a store is always
// admitted, and no other one. Ids and timestamps stay unique when the placement driver returns to an older state. In the end every
// region has all of its replicas, and no data is lost.
func TestDirectories(t *testing.T) {
	eachSeed(t, runDirectories)
}

// directories runs the admission protocol of each store, as server/node does, and injects the faults.
type directories struct {
	c         *cluster
	rng       *rand.Rand
	open      map[uint64]*claim.Directory // of the stores that are up
	address   map[uint64]string           // where it differs from the usual one
	copies    map[uint64]oldCopy
	witnesses map[uint64]*claim.Witness // of the latest process of each store
	spares    []*raftsim.Machine        // powered off, and never registered
	// oldState is a copy of the placement driver's state, or nil.
	oldState *pd.MemoryState
}

// oldCopy is a copy of a store's directory. It is outdated once the store has reported a later stamp.
type oldCopy struct {
	raftsim.Image
	outdated bool
}

const members, spares = 4, 2

func runDirectories(w *raftsim.World) error {
	d := &directories{
		rng: w.Fork(), open: map[uint64]*claim.Directory{}, address: map[uint64]string{}, copies: map[uint64]oldCopy{},
		witnesses: map[uint64]*claim.Witness{},
	}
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
	if d.rng.IntN(3) == 0 {
		acts[len(acts)-1] = d.restoreDriver
	}
	over := false
	w.Every(func() time.Duration { return time.Second }, d.stampAll)
	w.Every(func() time.Duration { return time.Duration(d.rng.Int64N(int64(1500 * time.Millisecond))) }, func() {
		if m := c.Machines()[d.rng.IntN(members)]; !over && m.Up() && !d.isRemoved(m) && len(c.Led()) > 0 {
			acts[d.rng.IntN(len(acts))](m)
		}
	})
	calm := func() {
		over = true
		for _, m := range d.spares {
			c.joined[m.ID] = true
			m.PowerOn(raftsim.EmptyImage())
		}
	}
	return runChaos(c, calm, d.checkReplicas)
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

func refusedAs(err error, t pdpb.ErrorType) bool {
	var refusal *pd.Error
	return errors.As(err, &refusal) && refusal.Type == t
}

// check fails the run for any error except the refusal of a removed store.
func (d *directories) check(err error) {
	if !refusedAs(err, pdpb.ErrorType_STORE_TOMBSTONE) {
		d.c.w.Fail(err)
	}
}

func (d *directories) now() uint64 {
	ts, err := d.c.pd.Oracle().Next(context.Background(), 1)
	d.c.w.Fail(err)
	return uint64(ts)
}

// admit asks the placement driver to admit a process on a directory.
func (d *directories) admit(store *metapb.Store, dir *claim.Directory) error {
	c := dir.FullClaim()
	c.Starting, c.Embedded = true, true
	return d.c.pd.Admit(context.Background(), store, &c)
}

// gate returns the witness of a new process. Only current directories are admitted here, so it must never expose one.
func (d *directories) gate(m *raftsim.Machine) raftstore.Gate {
	var known claim.Knowledge
	if former := d.witnesses[m.ID]; former != nil {
		known = former.Knowledge()
	}
	d.witnesses[m.ID] = claim.NewWitness(m.ID, known, func(store uint64) {
		d.c.w.Fail(fmt.Errorf("store %d takes the current directory of store %d for an older copy", m.ID, store))
	})
	return d.witnesses[m.ID]
}

// booted implements watcher.
func (d *directories) booted(c *cluster, m *raftsim.Machine) {
	d.c = c
	dir, err := claim.Open(m.Raft)
	c.w.Fail(err)
	if d.witnesses[m.ID].Bind(dir); !c.joined[m.ID] {
		return
	}
	err = d.admit(d.describe(m.ID), dir)
	if d.check(err); err != nil {
		return
	}
	d.open[m.ID] = dir
	d.check(dir.Begin(d.now(), false))
	d.report(m, dir.Claim())
}

// crashed implements watcher. The placement driver sees the end of the store's stream.
func (d *directories) crashed(m *raftsim.Machine) {
	if d.open[m.ID] != nil {
		delete(d.open, m.ID)
		_, err := d.c.pd.StoreHeartbeat(&pdpb.StoreStats{StoreId: m.ID, IsStopping: true})
		d.check(err)
	}
}

func (d *directories) report(m *raftsim.Machine, c claim.Claim) {
	d.check(d.c.pd.ReportClaim(context.Background(), m.ID, c))
	if old, ok := d.copies[m.ID]; ok {
		d.copies[m.ID] = oldCopy{old.Image, true}
	}
}

func (d *directories) stampAll() {
	for _, m := range d.c.Machines() {
		if dir := d.open[m.ID]; dir != nil && m.Up() {
			if d.check(dir.Advance(d.now(), 0)); m.Up() && !d.c.silent { // the write may have cut the power
				d.report(m, dir.Claim())
			}
		}
	}
}

func (d *directories) copy(m *raftsim.Machine) {
	d.c.w.Note("store %d: its directory is copied", m.ID)
	d.copies[m.ID] = oldCopy{Image: m.Copy()}
}

// requireRefusal starts a process on a directory that must not be admitted.
func (d *directories) requireRefusal(m *raftsim.Machine, image raftsim.Image, store *metapb.Store, want pdpb.ErrorType) {
	err := m.Inspect(image, func(s *raftstore.Store) error {
		dir, err := claim.Open(s)
		if err != nil {
			return err
		}
		return d.admit(store, dir)
	})
	if !refusedAs(err, want) {
		d.c.w.Fail(fmt.Errorf("store %d on a copy of its directory: want %v, got: %w", m.ID, want, err))
	}
}

// startStale restarts a store on an older copy of its directory, or without its raft log, and then on its own directory.
func (d *directories) startStale(m *raftsim.Machine) {
	old := d.copies[m.ID]
	if !old.outdated {
		old.Image = raftsim.EmptyImage()
	}
	current := m.PowerOff()
	d.requireRefusal(m, old.Image, d.describe(m.ID), pdpb.ErrorType_DATA_COMPACTED)
	d.c.w.After(time.Duration(d.rng.Int64N(int64(time.Second))), func() { m.PowerOn(current) })
}

// startDuplicate starts a second process on a fresh copy of a running store's directory.
func (d *directories) startDuplicate(m *raftsim.Machine) {
	_, err := d.c.pd.StoreHeartbeat(&pdpb.StoreStats{StoreId: m.ID})
	d.check(err)
	second := meta(m.ID)
	second.Address = "elsewhere"
	d.requireRefusal(m, m.Copy(), second, pdpb.ErrorType_DUPLICATED_ENTRY)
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
	if len(d.open) < members {
		return // a real placement driver would wait for the missing reports
	}
	c.w.Note("the placement driver returns to an older state")
	last, used := d.now(), uint64(0)
	c.state, d.oldState = d.oldState, nil
	clear(d.copies)
	c.w.Fail(c.startDriver())
	for _, m := range c.Machines()[:members] {
		cl := d.open[m.ID].FullClaim()
		cl.Stamp.Time, used = last, max(used, cl.Inventory.MaxID)
		if m.Up() {
			d.report(m, cl)
		} else { // its power is cut, and its last stamp may not be durable
			cl.Stamp = claim.Stamp{Time: last}
			if err := c.pd.ReportClaim(ctx, m.ID, cl); !refusedAs(err, pdpb.ErrorType_DATA_COMPACTED) {
				d.check(err)
			}
		}
	}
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
