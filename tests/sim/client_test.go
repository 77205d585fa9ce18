package sim

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/kvservice"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
)

// client is the gateway's client on the simulated network. At some request it dies: from then on nothing that it sends
// arrives, and it just stops between two steps of the protocols.
type client struct {
	*kvclient.Client
	c     *cluster
	name  string
	tasks *raftsim.Tasks
	rng   *rand.Rand
	left  int    // requests to live; negative: for ever
	home  uint64 // the store in its process, or 0
	lossy bool
	dead  bool
	// paused holds back its messages. It is set by the message that counts pauseIn down to 0.
	paused  bool
	pauseIn int
	// scanned is the context of the last row scan request, which lists the locks whose outcome the client knows.
	scanned *kvrpcpb.Context
}

var (
	errDead = errors.New("the client is dead")
	errLost = errors.New("the message got lost")
	// errSilent is of calls to the placement driver.
	errSilent = errors.New("the placement driver does not respond")
)

func newClient(c *cluster, name string, tasks *raftsim.Tasks, rng *rand.Rand, left int) *client {
	cl := &client{c: c, name: name, tasks: tasks, rng: rng, left: left, lossy: left >= 0}
	if rng != nil {
		cl.home = 1 + rng.Uint64N(uint64(c.machines))
	}
	cl.Client = kvclient.New(cl, cl, kvclient.Options{
		Sleep: cl.sleep, Rand: func() float64 { return 0.5 }, Concurrency: 4, Logger: quiet, Slowdown: cl.slowdown,
		LocalStore: kvclient.LocalStore{ID: cl.home, AwaitAcknowledged: cl.awaitAcknowledged},
	})
	return cl
}

// slowdown is the overload factor of the client's process.
func (cl *client) slowdown() int {
	if cl.home == 0 {
		return 1
	}
	return cl.c.Machines()[cl.home-1].Slowdown()
}

// Features hides the method of the embedded client, which would ask its placement driver. All features are active.
func (*client) Features() *feature.Gate { return nil }

// travel is the way of a message.
func (cl *client) travel(ctx context.Context, what string) error {
	if cl.pauseIn > 0 {
		cl.pauseIn--
		cl.paused = cl.pauseIn == 0
	}
	cl.tasks.Await(raftsim.WithName(ctx, cl.name+" "+what), func() bool { return !cl.paused || cl.dead })
	if cl.dead {
		return errDead
	}
	return context.Cause(ctx)
}

// askPD is travel for a call to the placement driver, which fails if that does not respond.
func (cl *client) askPD(ctx context.Context, what string) error {
	if err := cl.travel(ctx, what); err != nil {
		return err
	}
	if cl.c.silent {
		return errors.Join(errSilent, cl.sleep(ctx, raftsim.SilentAfter))
	}
	return nil
}

func (cl *client) sleep(ctx context.Context, d time.Duration) error {
	if !cl.dead {
		cl.tasks.Sleep(raftsim.WithName(ctx, fmt.Sprintf("%s sleeps %v", cl.name, d)), d)
	}
	if cl.dead {
		return errDead
	}
	return context.Cause(ctx)
}

// TS implements kvclient.Placement.
func (cl *client) TS(ctx context.Context) (uint64, error) {
	if err := cl.askPD(ctx, "timestamp"); err != nil {
		return 0, err
	}
	ts, err := cl.c.pd.Oracle().Next(ctx, 1)
	return uint64(ts), err
}

// Region implements kvclient.Placement.
func (cl *client) Region(ctx context.Context, key []byte) (*metapb.Region, *metapb.Peer, error) {
	if err := cl.askPD(ctx, fmt.Sprintf("region of %x", key)); err != nil {
		return nil, nil, err
	}
	r, err := cl.c.pd.Region(key)
	return r.GetRegion(), r.GetLeader(), err
}

// ScanRegions implements kvclient.Placement.
func (cl *client) ScanRegions(ctx context.Context, start, end []byte, limit int) ([]*pdpb.Region, error) {
	if err := cl.askPD(ctx, fmt.Sprintf("regions from %x", start)); err != nil {
		return nil, err
	}
	return cl.c.pd.ScanRegions(start, end, limit)
}

// Store implements kvclient.Placement.
func (cl *client) Store(_ context.Context, id uint64) (*metapb.Store, error) { return meta(id), nil }

// Dial implements kvclient.Dialer.
func (cl *client) Dial(_ context.Context, addr string) (kvclient.Store, error) {
	id, err := strconv.ParseUint(addr, 10, 64)
	return &remote{cl: cl, store: id}, err
}

// fate is what happens to a request.
type fate uint8

const (
	through fate = iota
	lostBefore
	lostAfter
	deadBefore
	deadAfter
)

func (cl *client) fate() fate {
	switch {
	case cl.c.calm, cl.c.planned:
	case cl.left == 0:
		cl.dead = true
		return deadBefore + fate(cl.rng.IntN(2))
	case cl.lossy:
		cl.left--
		if n := cl.rng.IntN(60); n < 2 {
			return lostBefore + fate(n)
		}
	}
	return through
}

// remote is a store as the client calls it. What is not here is not used.
type remote struct {
	kvclient.Store
	cl    *client
	store uint64
}

type request interface{ Marshal() ([]byte, error) }

// call takes a request to the store, and its answer back. The store does not learn of what becomes of its client.
func call[Q request, R any](r *remote, ctx context.Context, method string, req Q, do func(*kvservice.Service, context.Context, Q) (*R, error)) (*R, error) {
	raw, err := req.Marshal()
	if err != nil {
		return nil, err
	}
	h := fnv.New64a()
	_, _ = h.Write(raw)
	what := fmt.Sprintf("%s on %d, %x", method, r.store, h.Sum64())
	if err := r.cl.travel(ctx, what); err != nil {
		return nil, err
	}
	f := r.cl.fate()
	if f == through {
		f = r.cl.c.links.clients[r.store]
	}
	n := r.cl.c.nodes[r.store]
	if f == lostBefore || f == deadBefore || n == nil || !n.m.Up() {
		return nil, errors.Join(errLost, r.cl.sleep(ctx, 100*time.Millisecond))
	}
	over := n.m.Life()
	resp, err := do(n.service, raftsim.WithName(context.WithoutCancel(ctx), r.cl.name+" "+what), req)
	if e := r.cl.travel(ctx, "answer to "+what); e != nil {
		return nil, e
	}
	if f != through || over() {
		return nil, errLost
	}
	return resp, err
}

func (r *remote) KvGet(ctx context.Context, q *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	return call(r, ctx, "get", q, (*kvservice.Service).KvGet)
}

func (r *remote) KvBatchGet(ctx context.Context, q *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	return call(r, ctx, "batch get", q, (*kvservice.Service).KvBatchGet)
}

func (r *remote) KvScan(ctx context.Context, q *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	r.cl.scanned = q.Context
	return call(r, ctx, "scan", q, (*kvservice.Service).KvScan)
}

func (r *remote) KvPrewrite(ctx context.Context, q *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if p := storage.PiggybackOf(ctx); p != nil && r.cl.c.omitted == commitFloor {
		p.Floor = false
	} else if p != nil && (r.cl.c.omitted == storeValidation || r.cl.c.omitted == rangeValidation) {
		p.Reads = nil
	}
	return call(r, ctx, "prewrite", q, (*kvservice.Service).KvPrewrite)
}

func (r *remote) KvFlush(ctx context.Context, q *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	return call(r, ctx, "flush", q, (*kvservice.Service).KvFlush)
}

func (r *remote) KvBufferBatchGet(ctx context.Context, q *kvrpcpb.BufferBatchGetRequest) (*kvrpcpb.BufferBatchGetResponse, error) {
	return call(r, ctx, "buffer get", q, (*kvservice.Service).KvBufferBatchGet)
}

func (r *remote) KvCommit(ctx context.Context, q *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	return call(r, ctx, "commit", q, (*kvservice.Service).KvCommit)
}

func (r *remote) KvBatchRollback(ctx context.Context, q *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return call(r, ctx, "roll back", q, (*kvservice.Service).KvBatchRollback)
}

func (r *remote) KvPessimisticLock(ctx context.Context, q *kvrpcpb.PessimisticLockRequest) (*kvrpcpb.PessimisticLockResponse, error) {
	if r.cl.c.omitted == rangeValidation && q.Mutations[0].Op == storage.OpCheckRanges && q.ForUpdateTs != 0 {
		return &kvrpcpb.PessimisticLockResponse{}, nil
	}
	return call(r, ctx, "lock", q, (*kvservice.Service).KvPessimisticLock)
}

func (r *remote) KVPessimisticRollback(ctx context.Context, q *kvrpcpb.PessimisticRollbackRequest) (*kvrpcpb.PessimisticRollbackResponse, error) {
	return call(r, ctx, "unlock", q, (*kvservice.Service).KVPessimisticRollback)
}

func (r *remote) KvTxnHeartBeat(ctx context.Context, q *kvrpcpb.TxnHeartBeatRequest) (*kvrpcpb.TxnHeartBeatResponse, error) {
	return call(r, ctx, "heartbeat", q, (*kvservice.Service).KvTxnHeartBeat)
}

func (r *remote) KvCheckTxnStatus(ctx context.Context, q *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return call(r, ctx, "check", q, (*kvservice.Service).KvCheckTxnStatus)
}

func (r *remote) KvCheckSecondaryLocks(ctx context.Context, q *kvrpcpb.CheckSecondaryLocksRequest) (*kvrpcpb.CheckSecondaryLocksResponse, error) {
	return call(r, ctx, "check secondaries", q, (*kvservice.Service).KvCheckSecondaryLocks)
}

func (r *remote) KvResolveLock(ctx context.Context, q *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	return call(r, ctx, "resolve", q, (*kvservice.Service).KvResolveLock)
}

func (r *remote) Coprocessor(ctx context.Context, q *coprocessor.Request) (*coprocessor.Response, error) {
	return call(r, ctx, "coprocessor", q, (*kvservice.Service).Coprocessor)
}

func (r *remote) KvScanLock(ctx context.Context, q *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
	return call(r, ctx, "scan locks", q, (*kvservice.Service).KvScanLock)
}

func (r *remote) SplitRegion(ctx context.Context, q *kvrpcpb.SplitRegionRequest) (*kvrpcpb.SplitRegionResponse, error) {
	return call(r, ctx, "split", q, (*kvservice.Service).SplitRegion)
}

func (r *remote) KvPrepareFlashbackToVersion(
	ctx context.Context, q *kvrpcpb.PrepareFlashbackToVersionRequest,
) (*kvrpcpb.PrepareFlashbackToVersionResponse, error) {
	return call(r, ctx, "prepare flashback", q, (*kvservice.Service).KvPrepareFlashbackToVersion)
}

func (r *remote) KvFlashbackToVersion(
	ctx context.Context, q *kvrpcpb.FlashbackToVersionRequest,
) (*kvrpcpb.FlashbackToVersionResponse, error) {
	return call(r, ctx, "flashback", q, (*kvservice.Service).KvFlashbackToVersion)
}
