package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/resolvedts"
)

// TestRecovery loses two of three stores after the third has fallen behind in some way, and runs an unsafe recovery. Every
// transaction that was committed before the time that the recovery reports must be there.
func TestRecovery(t *testing.T) {
	eachSeed(t, runRecovery)
}

// recovery runs the stores' resolved timestamps and their part of an unsafe recovery, as server/node does.
type recovery struct {
	*directories
	wl       *workload
	trackers map[uint64]*resolvedts.Tracker
	commits  []commit
}

// commit is an acknowledged transaction.
type commit struct {
	keys []string
	ts   uint64 // from after the acknowledgement
}

func runRecovery(w *raftsim.World) (err error) {
	r := &recovery{directories: newDirectories(w), trackers: map[uint64]*resolvedts.Tracker{}}
	c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, watcher: r, gate: r.gate})
	if err != nil {
		return err
	}
	r.wl = newWorkload(c)
	defer func() { err = errors.Join(err, c.Close(), r.wl.quit()) }()
	if err := w.Run("all replicas", time.Minute, r.isReplicated); err != nil {
		return err
	}
	for id := range 2 {
		rng := w.Fork()
		r.wl.task(func() { r.write(id, rng) })
	}
	for range 3 {
		r.split()
		if err := r.pass(time.Second); err != nil {
			return err
		}
	}
	order := r.rng.Perm(3)
	survivor, lost := c.Machines()[order[0]], []*raftsim.Machine{c.Machines()[order[1]], c.Machines()[order[2]]}
	if err := w.Run("safe timestamps", time.Minute, func() bool { return r.isReplicated() && knowsSafeTS(survivor) }); err != nil {
		return err
	}
	mustKnow, err := r.loseMajority(survivor, lost)
	if err != nil {
		return err
	}
	if _, err := c.pd.GiveUpStores(context.Background(), []uint64{lost[0].ID, lost[1].ID}); err != nil {
		return err
	}
	c.ForgetLeaders()
	w.Every(func() time.Duration { return time.Second }, func() { r.followPlan(survivor) })
	if err := w.Run("the recovery", 2*time.Minute, func() bool { return c.pd.RescueStatus().Done && r.wl.done() }); err != nil {
		return err
	}
	complete := c.pd.RescueStatus().Complete
	if mustKnow && complete == 0 {
		return errors.New("the recovery reports no time, although the survivor has known one for all regions")
	}
	r.wl.task(func() { w.Fail(r.verify(complete)) })
	return w.Run("the last reads", 5*time.Minute, r.wl.done)
}

// loseMajority has the survivor fall behind while clients write, and then powers the others off. mustKnow is set if the survivor
// has had no reason to lose its safe timestamps.
func (r *recovery) loseMajority(survivor *raftsim.Machine, lost []*raftsim.Machine) (mustKnow bool, err error) {
	comeBack, mustKnow := func() {}, true
	switch r.rng.IntN(4) {
	case 0:
		comeBack = survivor.Isolate()
	case 1:
		image := survivor.PowerOff()
		comeBack, mustKnow = func() { survivor.PowerOn(image) }, false
	case 2:
		r.c.SetWeather(raftsim.Weather{Loss: 200, Late: 300, LateBy: 2 * time.Second})
		comeBack = func() { r.c.SetWeather(raftsim.Weather{}) }
	}
	if r.rng.IntN(3) == 0 {
		r.split()
		mustKnow = false
	}
	for _, m := range lost {
		if err := r.pass(time.Duration(r.rng.Int64N(int64(4 * time.Second)))); err != nil {
			return false, err
		}
		m.PowerOff()
	}
	r.wl.stop = true
	comeBack()
	return mustKnow, r.pass(3 * time.Second)
}

func (r *recovery) pass(d time.Duration) error {
	until := r.c.w.Now() + d
	return r.c.w.Run("time to pass", d+time.Minute, func() bool { return r.c.w.Now() >= until })
}

func (r *recovery) isReplicated() bool {
	led := r.c.Led()
	return len(led) > 0 && !slices.ContainsFunc(led, func(s raftstore.RegionStatus) bool {
		isLearner := func(p *metapb.Peer) bool { return p.Role != metapb.PeerRole_Voter }
		return len(s.Region.Peers) != 3 || slices.ContainsFunc(s.Region.Peers, isLearner)
	})
}

func knowsSafeTS(m *raftsim.Machine) bool {
	return !slices.ContainsFunc(m.Raft.Regions(), func(s raftstore.RegionStatus) bool { return s.SafeTS == 0 })
}

func (r *recovery) split() {
	key := encoded(anyKey(r.rng))
	for _, m := range r.c.Machines() {
		if !m.Up() {
			continue
		}
		if s, _ := m.Raft.RegionAt(key); s.IsLeader {
			order := &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{key}}
			m.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: s.Region.Id, SplitRegion: order})
		}
	}
}

// booted implements watcher.
func (r *recovery) booted(c *cluster, m *raftsim.Machine) {
	r.directories.booted(c, m)
	n := c.nodes[m.ID]
	tracker := resolvedts.New(resolvedts.Deps{
		StoreID: m.ID, Regions: store{m.Raft, m.Tasks}, Locks: n.locks,
		TS: func(context.Context) (uint64, error) { return r.now(), nil },
		Tell: func(ctx context.Context, to uint64, req *kvrpcpb.CheckLeaderRequest) error {
			m.Tasks.Await(raftsim.WithName(ctx, fmt.Sprintf("resolved timestamps for %d", to)), always)
			if other := r.trackers[to]; other != nil && n.ctx.Err() == nil { // also across a partition, ahead of the log
				other.CheckLeaders(req.Regions)
			}
			return nil
		},
	})
	r.trackers[m.ID] = tracker
	tasks, ctx := m.Tasks, raftsim.WithName(n.ctx, "resolved timestamps")
	tasks.Go(func() {
		for tasks.Sleep(ctx, 200*time.Millisecond); ctx.Err() == nil; tasks.Sleep(ctx, 200*time.Millisecond) {
			c.w.Fail(tracker.Advance(ctx))
		}
	})
}

// crashed implements watcher.
func (r *recovery) crashed(m *raftsim.Machine) {
	r.directories.crashed(m)
	delete(r.trackers, m.ID)
}

func (r *recovery) followPlan(m *raftsim.Machine) {
	lost := r.c.pd.RescuePlan(m.ID).GetForceLeader().GetFailedStores()
	orphans := m.Raft.Orphans(lost)
	if len(orphans) == 0 {
		return
	}
	r.c.w.Fail(r.processes[m.ID].ReportComplete(context.Background(), m.Raft.CompleteTS(orphans)))
	for _, region := range orphans {
		m.Raft.Forsake(region.Id, lost)
	}
}

// write commits pairs of new keys until the workload stops.
func (r *recovery) write(id int, rng *rand.Rand) {
	cl := r.wl.client(fmt.Sprint(id), nil, -1)
	for n := 0; !r.wl.stop; n++ {
		r.wl.tasks.Sleep(context.Background(), time.Duration(rng.Int64N(int64(200*time.Millisecond))))
		keys := []string{fmt.Sprintf("%s/%d.%d", anyKey(rng), id, n), fmt.Sprintf("%s/%d.%d", anyKey(rng), id, n)}
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		txn, err := cl.Begin(ctx)
		if err == nil {
			err = errors.Join(txn.Set([]byte(keys[0]), []byte("v")), txn.Set([]byte(keys[1]), []byte("v")), txn.Commit(ctx))
		}
		if cancel(); err == nil {
			r.commits = append(r.commits, commit{keys, r.now()})
		}
	}
}

// verify reads the transactions that were committed up to a timestamp.
func (r *recovery) verify(complete uint64) error {
	ctx := context.Background()
	txn, err := r.wl.client("last", nil, -1).Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	for _, c := range r.commits {
		if c.ts > complete {
			break
		}
		for _, key := range c.keys {
			if value, err := txn.Get(ctx, []byte(key)); err != nil || value == nil {
				return errors.Join(fmt.Errorf("%s was committed by %d and is missing; the recovery reports %d", key, c.ts, complete), err)
			}
		}
	}
	return nil
}
