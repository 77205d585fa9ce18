package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/kvservice"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// TestNodes runs seeds of chaos on three nodes, whose clients use all optimizations that save round trips. The history has no
// cycle, also with the order of real time.
func TestNodes(t *testing.T) {
	eachOfSeeds(t, max(*seeds/8, 1), func(w *raftsim.World) error { return runNodes(w, "") })
}

// safetyCondition names a check that an optimization depends on.
type safetyCondition string

const (
	barrierMaxTS    safetyCondition = "a barrier raises max_ts"
	barrierPending  safetyCondition = "a barrier has the pending writes"
	barrierPosition safetyCondition = "a follower applies the log up to the barrier"
	commitFloor     safetyCondition = "a store commits above a new timestamp"
	followerSync    safetyCondition = "a commit waits for the follower"
	readValidation  safetyCondition = "a speculative read is validated"
	atomicParts     safetyCondition = "a part of a commit waits for the other parts"
	storeValidation safetyCondition = "a store validates the reads"
	rangeValidation safetyCondition = "a lost range is validated"
	commitMap       safetyCondition = "a prepared version counts from its commit timestamp"
)

// TestNodesNeedEachSafetyCondition shows that the checker of TestNodes fails when a condition is removed. Each search begins at a
// seed that has shown it, and goes on if a change of the code has altered that run.
func TestNodesNeedEachSafetyCondition(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const searched = 40
	for condition, start := range map[safetyCondition]uint64{
		barrierMaxTS: 1, barrierPending: 1, barrierPosition: 1, commitFloor: 1, followerSync: 37, readValidation: 2, atomicParts: 17,
		storeValidation: 1, rangeValidation: 17, commitMap: 1,
	} {
		t.Run(string(condition), func(t *testing.T) {
			run := runNodes
			switch condition {
			case atomicParts:
				run = runMultiRegion
			case storeValidation:
				run = runValidatingStores
			case rangeValidation:
				run = runRangeLocks
			case commitMap:
				run = runPrepared
			}
			var found *listappend.Anomaly
			for n := start; n < start+searched && found == nil; n++ {
				runSeed(t, n, func(w *raftsim.World) error {
					if err := run(w, condition); errors.As(err, &found) {
						t.Logf("seed %d: %s", n, found.Kind)
					} else if condition != atomicParts { // a partial commit can fail other checks first
						return err
					}
					return nil
				})
			}
			require.NotNil(t, found)
		})
	}
}

func runNodes(w *raftsim.World, omitted safetyCondition) error {
	c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, regions: 6, omitted: omitted})
	if err != nil {
		return err
	}
	wl := newWorkload(c)
	split := false
	wl.transact = func(cl *client, rng *rand.Rand) {
		cl.left, cl.lossy = -1, false // a new client knows no shortcuts
		if !split {
			split = true
			w.Note("split: %v", cl.Split(context.Background(), [][]byte{[]byte(list(1)), []byte(list(3))}))
		}
		if rng.IntN(3) == 0 {
			wl.onNode(cl, rng, lists, false)
			return
		}
		for range 3 {
			wl.onNode(cl, rng, 1+rng.IntN(5)/4, rng.IntN(4) > 0)
		}
	}
	return wl.runChaos(func() {}, func() error { return nil })
}

// onNode runs a transaction that reads n lists, or appends to them.
func (wl *workload) onNode(cl *client, rng *rand.Rand, n int, appends bool) {
	out := listappend.Txn{Begin: wl.now(), Status: listappend.Aborted}
	defer func() {
		out.End = cmp.Or(out.End, wl.now())
		wl.history = append(wl.history, out)
		wl.c.w.Note("%s: %v", cl.name, out)
	}()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	o := kvclient.TxnOptions{
		Pessimistic: appends && rng.IntN(2) == 0, PiggybackTimestamps: true, FollowerAcknowledgement: true,
		LocalReads: rng.IntN(3) > 0, DeferSnapshot: n < lists, MultiRegionCommit: true,
	}
	wl.adjust(&o)
	txn, err := cl.BeginWith(ctx, o)
	if err != nil {
		return
	}
	defer txn.Rollback()
	txn.Internal().AcceptEarlyLocks()
	if n == lists { // the snapshot is fixed, so the transaction precedes all that begin from now on
		out.End = wl.now()
		wl.onNode(cl, rng, 1, true)
	}
	for _, i := range rng.Perm(lists)[:n] {
		op := listappend.Op{Key: list(i)}
		if appends {
			wl.values++
			op.Append = wl.values
		} else if n == lists {
			wl.tasks.Sleep(ctx, upTo(rng, 40*time.Millisecond)) // lets others commit within the snapshot
		}
		if op.Read, err = step(ctx, txn, op, o.Pessimistic); err != nil {
			return
		}
		out.Ops = append(out.Ops, op)
	}
	if appends || wl.c.omitted != readValidation {
		err = txn.Commit(ctx)
	}
	out.Status = status(err)
}

// anyOptions enables each optimization for most transactions.
func anyOptions(rng *rand.Rand, pessimistic bool) kvclient.TxnOptions {
	on := func() bool { return rng.IntN(4) > 0 }
	return kvclient.TxnOptions{
		Pessimistic: pessimistic, PiggybackTimestamps: on(), LocalReads: on(), FollowerAcknowledgement: on(), DeferSnapshot: on(),
		MultiRegionCommit: on(), OnePhaseValidation: on(), WritePrepared: !on(), AlwaysLarge: true,
	}
}

// moveOracle is an election among the placement drivers, as far as stores notice it.
func (c *cluster) moveOracle(_ *rand.Rand, store uint64) {
	c.w.Note("store %d: has the placement driver", store)
	c.oracle = store
}

// localTS is kvservice.Deps.LocalTS.
func (n *node) localTS(ctx context.Context) (uint64, bool, error) {
	if n.c.oracle != n.m.ID || n.c.lacksDriver(n.m.ID) {
		return 0, false, nil
	}
	n.m.Tasks.Await(ctx, always)
	ts, err := n.c.pd.Oracle().Next(ctx, 1)
	return uint64(ts), true, err
}

// remoteOracle is kvservice.Deps.Oracle in one life of a node. It takes no timestamp for one of the future.
type remoteOracle struct {
	n     *node
	tasks *raftsim.Tasks
}

func (remoteOracle) LatestTS() uint64   { return 1 << 62 }
func (remoteOracle) EstimateTS() uint64 { return 0 }

func (o remoteOracle) TS(ctx context.Context) (uint64, error) {
	const latency = 5 * time.Millisecond
	if o.tasks.Sleep(ctx, latency); o.n.c.lacksDriver(o.n.m.ID) {
		return 0, errSilent
	}
	ts, err := o.n.c.pd.Oracle().Next(ctx, 1)
	o.tasks.Sleep(ctx, latency)
	return uint64(ts), err
}

// awaitAcknowledged is that of kvclient.LocalStore.
func (cl *client) awaitAcknowledged(ctx context.Context, at storage.LogPosition) error {
	n := cl.c.nodes[cl.home]
	switch {
	case cl.c.omitted == followerSync:
		return nil
	case n == nil || !n.m.Up():
		return errLost
	}
	return n.m.Raft.AwaitAcknowledged(raftsim.WithName(ctx, fmt.Sprintf("%s awaits %v", cl.name, at)), at)
}

// barrierRequest gives a request the encoding by which call names it.
type barrierRequest storage.BarrierRequest

func (q *barrierRequest) Marshal() ([]byte, error) { return fmt.Append(nil, *q), nil }

func (r *remote) ReadBarrier(ctx context.Context, q *storage.BarrierRequest) (*storage.BarrierResponse, error) {
	sent, omitted := barrierRequest(*q), r.cl.c.omitted
	if omitted == barrierMaxTS {
		sent.TS, sent.Timestamps = 0, 0
	}
	serve := func(s *kvservice.Service, ctx context.Context, q *barrierRequest) (*storage.BarrierResponse, error) {
		return s.ReadBarrier(ctx, (*storage.BarrierRequest)(q))
	}
	resp, err := call(r, ctx, "barrier", &sent, serve)
	if err != nil {
		return nil, err
	}
	switch b := &resp.Barrier; omitted {
	case barrierMaxTS:
		b.TS = q.TS
	case barrierPending:
		b.Pending = nil
	case barrierPosition:
		for i := range b.Positions {
			b.Positions[i].Index--
		}
	}
	return resp, nil
}
