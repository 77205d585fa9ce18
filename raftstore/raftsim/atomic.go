package raftsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/storage"
)

// GatherLeaders keeps moving all leaders to the store that leads the first region, until end is called.
func (c *Cluster) GatherLeaders(pause time.Duration) (end func()) {
	over := false
	c.w.Every(func() time.Duration { return time.Duration(c.w.rng.Int64N(int64(pause))) }, func() {
		var hub *Machine
		for _, r := range c.Led() {
			switch m, _ := c.Leader(r.Region.Id); {
			case over || m == hub:
			case hub == nil:
				hub = m
			case peerOn(r.Region, hub.ID) != nil:
				to := &pdpb.TransferLeader{Peer: peerOn(r.Region, hub.ID)}
				c.give(r, "gather the leader", &pdpb.RegionHeartbeatResponse{TransferLeader: to})
			}
		}
	})
	return func() { over = true }
}

// AtomicWriters write new keys to several regions at once. Some writes depend on one that is still in progress.
type AtomicWriters struct {
	c        *Cluster
	tasks    *Tasks
	prefixes []string
	writes   []*atomicOp
	running  int
	stop     bool
}

// atomicOp is one write and what its client has been told.
type atomicOp struct {
	keys         []string
	orders       []*storage.WriteOrder // by key
	predecessor  *atomicOp             // that it depends on; may be nil
	acknowledged bool
	refused      bool
}

// NewAtomicWriters starts n writers. A key is one of the prefixes with a suffix of its own.
func NewAtomicWriters(c *Cluster, n int, prefixes []string) *AtomicWriters {
	ws := &AtomicWriters{c: c, tasks: c.w.NewTasks("atomic writers"), prefixes: prefixes}
	for range n {
		rng := c.w.Fork()
		ws.spawn(func() {
			for !ws.stop {
				ws.burst(rng)
				ws.tasks.Sleep(context.Background(), time.Duration(rng.Int64N(int64(100*time.Millisecond))))
			}
		})
	}
	return ws
}

func (ws *AtomicWriters) spawn(f func()) {
	ws.running++
	ws.tasks.Go(func() {
		f()
		ws.running--
	})
}

// Stop lets the writers finish. The result reports when they have.
func (ws *AtomicWriters) Stop() (done func() bool) {
	ws.stop = true
	return func() bool { return ws.running == 0 }
}

// Quit ends all writers, after their cluster is closed.
func (ws *AtomicWriters) Quit() {
	ws.stop = true
	ws.tasks.Drain()
}

// burst submits a chain of writes to a store that leads some region, each of which depends on the one before.
func (ws *AtomicWriters) burst(rng *rand.Rand) {
	led := ws.c.Led()
	if len(led) == 0 {
		return
	}
	m, _ := ws.c.Leader(led[rng.IntN(len(led))].Region.Id)
	var last *atomicOp
	prefixes := rng.Perm(len(ws.prefixes))
	for range 1 + rng.IntN(3) {
		rest := prefixes[1:] // the first prefix links the chain
		rng.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
		if last = ws.submit(m, prefixes[:1+rng.IntN(4)], last, rng); last == nil {
			return
		}
	}
}

// submit returns nil if the store refuses the write at once.
func (ws *AtomicWriters) submit(m *Machine, prefixes []int, predecessor *atomicOp, rng *rand.Rand) *atomicOp {
	op := &atomicOp{predecessor: predecessor}
	var writes []storage.RegionWrite
	for _, prefix := range prefixes {
		key := fmt.Sprintf("%s/%d", ws.prefixes[prefix], len(ws.writes))
		region := m.Raft.Locate([]byte(key))
		if region == nil || slices.ContainsFunc(writes, func(w storage.RegionWrite) bool { return w.At.ID == region.Id }) {
			continue
		}
		w := storage.RegionWrite{At: storage.Region{ID: region.Id, Epoch: region.RegionEpoch}}
		w.Mods = []storage.Modify{{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte(key), Value: []byte{1}}}
		w.Order = new(storage.WriteOrder)
		writes, op.keys, op.orders = append(writes, w), append(op.keys, key), append(op.orders, w.Order)
	}
	if len(writes) == 0 {
		return nil
	}
	if predecessor != nil {
		writes[0].After = predecessor.orders[:1]
	}
	rng.Shuffle(len(writes), func(i, j int) { writes[i], writes[j] = writes[j], writes[i] })
	follower := ws.c.machines[rng.IntN(len(ws.c.machines))]
	writes[0].Synced, writes[0].Follower = make(chan []storage.LogPosition, 1), follower.ID
	outcome, err := m.Raft.SubmitWhole(writes)
	if err != nil {
		return nil
	}
	ws.writes = append(ws.writes, op)
	over := m.Life()
	ws.spawn(func() { ws.await(op, outcome, writes[0].Synced, follower, over) })
	return op
}

// await notes the outcome of a write, and whether its follower has acknowledged it before.
func (ws *AtomicWriters) await(
	op *atomicOp, outcome <-chan error, synced chan []storage.LogPosition, follower *Machine, over func() bool,
) {
	ctx, cancel := context.WithTimeout(WithName(context.Background(), op.keys[0]), 5*time.Second)
	defer cancel()
	ws.tasks.Await(ctx, func() bool { return len(outcome)+len(synced) > 0 })
	if len(synced) > 0 && !over() && follower.Up() {
		store, gone := follower.Raft, follower.Life()
		missing := func(at storage.LogPosition) bool { return gone() || store.AwaitAcknowledged(ctx, at) != nil }
		op.acknowledged = !slices.ContainsFunc(<-synced, missing) && !gone()
	}
	if ws.tasks.Await(ctx, func() bool { return len(outcome) > 0 }); len(outcome) > 0 && !over() {
		err := <-outcome
		op.acknowledged, op.refused = op.acknowledged || err == nil, refused(err) || errors.Is(err, storage.ErrApart)
	}
}

// Check compares the data of a cluster whose replicas agree with what the writers have been told. It returns the number of applied
// writes that span regions.
func (ws *AtomicWriters) Check() (spanning int, err error) {
	present := map[string]bool{}
	for _, r := range ws.c.Led() {
		m, _ := ws.c.Leader(r.Region.Id)
		err = errors.Join(err, m.each(r.Region.StartKey, r.Region.EndKey, func(key, _ []byte) error {
			present[string(key)] = true
			return nil
		}))
	}
	for _, op := range ws.writes {
		switch applied := present[op.keys[0]]; {
		case slices.ContainsFunc(op.keys, func(key string) bool { return present[key] != applied }):
			return 0, fmt.Errorf("only some of %v are written", op.keys)
		case op.acknowledged && !applied:
			return 0, fmt.Errorf("%v are acknowledged and missing", op.keys)
		case op.refused && applied:
			return 0, fmt.Errorf("%v are refused and written", op.keys)
		case applied && op.predecessor != nil && !present[op.predecessor.keys[0]]:
			return 0, fmt.Errorf("%v are written without %v, which they depend on", op.keys, op.predecessor.keys)
		case applied && len(op.keys) > 1:
			spanning++
		}
	}
	return spanning, err
}
