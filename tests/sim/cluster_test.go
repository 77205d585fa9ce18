package sim

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/server/kvservice"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/txn"
)

var quiet = slog.New(slog.DiscardHandler)

func always() bool { return true }

// cluster is a placement driver and stores with all that serves transactions.
type cluster struct {
	committedSpans int // counted on each replica

	*raftsim.Cluster
	w     *raftsim.World
	pd    *pd.Core
	state *pd.MemoryState
	nodes map[uint64]*node // those that are up

	size
	joined map[uint64]bool // stores that the placement driver knows
	silent bool            // nothing gets to the placement driver, and nothing from it
	calm   bool            // clients no longer die or lose requests
	links  linkFaults
	oracle uint64 // the store that shares its process with the placement driver

	suspended bool // the operators of the placement driver are dropped
}

// node is what stands on a machine's store, from boot to crash.
type node struct {
	c       *cluster
	m       *raftsim.Machine
	locks   *txn.Concurrency
	manager *txn.Manager
	service *kvservice.Service
	ctx     context.Context
	cancel  context.CancelFunc
	columns *columnNode // nil without columnar replicas
}

const machines = 4

// size is that of a cluster.
type size struct {
	machines int
	joined   int             // machines whose stores are in the cluster from the beginning
	replicas int             // of a region
	regions  int             // at most
	down     time.Duration   // until a store is given up; 0: the usual time
	columns  *columnSetup    // nil: stores have no columnar replicas
	omitted  safetyCondition // removed on purpose; usually none
	watcher  watcher         // may be nil
	planned  bool            // the chaos has no failures; see raftsim.Mischief

	gate func(*cluster, *raftsim.Machine) raftstore.Gate // called at each boot; may be nil
}

// watcher follows the lives of stores. booted is called before raft starts.
type watcher interface {
	booted(c *cluster, m *raftsim.Machine)
	crashed(m *raftsim.Machine)
}

// newCluster starts machines, of which the first has the first region, and the placement driver that gives it replicas.
func newCluster(w *raftsim.World, sz size) (*cluster, error) {
	c := &cluster{w: w, nodes: map[uint64]*node{}, size: sz, joined: map[uint64]bool{}, oracle: 1}
	ctx := context.Background()
	c.state = pd.NewMemoryState()
	if err := c.startDriver(); err != nil {
		return nil, err
	}
	first := &metapb.Region{
		Id: 10 + w.Rand().Uint64N(90), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}, Peers: []*metapb.Peer{{Id: 2, StoreId: 1}},
	}
	if err := c.pd.Bootstrap(ctx, meta(1), first); err != nil {
		return nil, err
	}
	for id := range uint64(sz.joined) {
		c.joined[id+1] = true
		if err := c.pd.PutStore(ctx, meta(id+1)); err != nil {
			return nil, err
		}
	}
	if _, err := c.pd.AllocID(ctx, 100+w.Rand().Uint32N(100)); err != nil { // among them those above
		return nil, err
	}
	cfg := raftsim.RandomConfig(w.Rand(), 16<<10)
	cfg.PlacementInterval = time.Second
	if n := 1 + w.Rand().IntN(600); n <= 300 || sz.columns != nil {
		cfg.TableBytesMin = n // many writes become tables; the other seeds have the limit of production
	}
	c.Cluster = raftsim.NewCluster(w, raftsim.Options{Machines: sz.machines, Raft: cfg, Deps: c.deps, Booted: c.booted, Crashed: c.crashed})
	every := func(d time.Duration) func() time.Duration { return func() time.Duration { return d } }
	w.Every(every(time.Second), c.tick)
	return c, c.Start(first)
}

// startDriver starts the placement driver on c.state.
func (c *cluster) startDriver() (err error) {
	now := func() time.Time { return epoch.Add(c.w.Now() + c.links.skew) }
	cfg := pd.Config{MaxReplicas: c.replicas, MaxStoreDownTime: c.down}
	c.pd, err = pd.NewCore(context.Background(), cfg, c.state, pd.Clock{Now: now, Elapsed: c.w.Now}, c.w.Fork())
	return err
}

// epoch is the world's beginning as the placement driver has it.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func meta(id uint64) *metapb.Store {
	return &metapb.Store{Id: id, Address: fmt.Sprint(id), Version: feature.Latest().TiKV()}
}

// tick is what the placement driver and the stores do once a second.
func (c *cluster) tick() {
	c.w.Fail(c.pd.Tick(context.Background()))
	if c.silent {
		return
	}
	for _, m := range c.Machines() {
		if !m.Up() || !c.joined[m.ID] || c.lacksDriver(m.ID) {
			continue
		}
		health := m.Raft.Health()
		_, err := c.pd.StoreHeartbeat(&pdpb.StoreStats{StoreId: m.ID, IsBusy: health.Busy(), SlowScore: health.SlowScore})
		if meta, _, _ := c.pd.Store(m.ID); meta.GetState() != metapb.StoreState_Tombstone {
			c.w.Fail(err)
		}
	}
	orders, err := c.pd.Patrol(context.Background())
	c.w.Fail(err)
	for _, o := range orders {
		c.order(c.nodes[o.Store], o.Message)
	}
}

func (c *cluster) order(n *node, o *pdpb.RegionHeartbeatResponse) {
	if n != nil && o != nil && !c.suspended && !c.lacksDriver(n.m.ID) {
		c.w.After(c.w.Delay(), func() {
			if n.ctx.Err() == nil {
				n.m.Raft.Operator(o)
			}
		})
	}
}

// deps are a machine's collaborators.
func (c *cluster) deps(m *raftsim.Machine) raftstore.Deps {
	n := &node{c: c, m: m, locks: txn.NewConcurrency()}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	c.nodes[m.ID] = n
	if c.columns != nil {
		n.openColumns()
	}
	d := raftstore.Deps{Placement: n, Observer: n, Guard: txn.NewReplicaGuard(n.locks)}
	if c.gate != nil {
		d.Gate = c.gate(c, m)
	}
	return d
}

// deltaValueMin is txn.ManagerOptions.DeltaValueMin.
const deltaValueMin = 600

func (c *cluster) booted(m *raftsim.Machine) {
	n := c.nodes[m.ID]
	tasks := m.Tasks // of this life
	options := txn.ManagerOptions{
		Logger: quiet, DeltaValueMin: deltaValueMin, Resume: func(ctx context.Context) { tasks.Await(ctx, always) },
	}
	endpoint := coprocessor.NewEndpoint(store{n.m.Raft, n.m.Tasks}, n.locks, coprocessor.Options{})
	if n.columns != nil {
		endpoint = n.startColumns()
		options.Defer, options.AfterLargeWrite = n.admitCommit, n.afterLargeWrite
		options.LockMemory = c.columns.lockMemory
	}
	n.manager = txn.NewManager(committingStore{store{n.m.Raft, n.m.Tasks}, c.omitted}, n.locks, options)
	n.service = kvservice.New(kvservice.Deps{
		ClusterID: c.pd.ClusterID(), StoreID: m.ID, API: kvrpcpb.APIVersion_V1, Txn: n.manager, Splitter: m.Raft, Logger: quiet,
		Coprocessor: endpoint, LocalTS: n.localTS, Oracle: remoteOracle{n, tasks},
	})
	if c.watcher != nil {
		c.watcher.booted(c, m)
	}
}

func (c *cluster) crashed(m *raftsim.Machine) {
	n := c.nodes[m.ID]
	if n.cancel(); n.columns != nil {
		n.closeColumns()
	}
	delete(c.nodes, m.ID)
	if c.watcher != nil {
		c.watcher.crashed(m)
	}
}

// RegionHeartbeat implements raftstore.Placement.
func (n *node) RegionHeartbeat(req *pdpb.RegionHeartbeatRequest) {
	n.m.Tasks.Then(fmt.Sprintf("heartbeat of region %d", req.Region.Id), always, func() {
		if n.c.lacksDriver(n.m.ID) {
			return
		}
		resp, err := n.c.pd.RegionHeartbeat(n.ctx, req)
		if err == nil { // else it is stale
			n.c.order(n, resp)
		}
	})
}

// AskBatchSplit implements raftstore.Placement.
func (n *node) AskBatchSplit(ctx context.Context, region *metapb.Region, count int) ([]*pdpb.SplitID, error) {
	ctx = raftsim.WithName(ctx, fmt.Sprintf("split of %d", region.Id))
	n.m.Tasks.Await(ctx, always)
	if n.c.lacksDriver(n.m.ID) {
		n.m.Tasks.Sleep(ctx, raftsim.SilentAfter)
		return nil, errSilent
	}
	return n.c.pd.AskBatchSplit(ctx, region, count)
}

// RegionByID implements raftstore.Placement.
func (n *node) RegionByID(ctx context.Context, id uint64) (*metapb.Region, error) {
	n.m.Tasks.Await(raftsim.WithName(ctx, fmt.Sprintf("region %d", id)), always)
	if n.c.lacksDriver(n.m.ID) {
		return nil, errSilent
	}
	r, err := n.c.pd.RegionByID(id)
	return r.GetRegion(), err
}

// ScanRegions implements raftstore.Placement.
func (n *node) ScanRegions(_ context.Context, start, end []byte) ([]*pdpb.Region, error) {
	if n.c.lacksDriver(n.m.ID) {
		return nil, errSilent
	}
	return n.c.pd.ScanRegions(start, end, 0)
}

// ReportSplit implements raftstore.Placement.
func (n *node) ReportSplit(_ context.Context, regions []*metapb.Region) {
	if !n.c.lacksDriver(n.m.ID) { // else heartbeats will tell
		n.c.w.Fail(n.c.pd.ReportSplit(regions))
	}
}

// OnLeader implements raftstore.Observer, as server/node does.
func (n *node) OnLeader(region *metapb.Region, term uint64) {
	ctx := raftsim.WithName(n.ctx, fmt.Sprintf("timestamp for region %d", region.Id))
	n.m.Tasks.Await(ctx, always)
	for n.c.lacksDriver(n.m.ID) && n.ctx.Err() == nil {
		n.m.Tasks.Sleep(ctx, raftsim.SilentAfter)
	}
	if n.locks.Synced(region.Id, term) || n.ctx.Err() != nil {
		return
	}
	ts, err := n.c.pd.Oracle().Next(n.ctx, 1)
	n.c.w.Fail(err)
	n.locks.SetSynced(region.Id, term, uint64(ts))
}

// HandOver implements raftstore.Observer.
func (n *node) HandOver(regionID, term uint64) (func(), error) {
	if n.c.omitted == rangeValidation { // the more locks are lost, the sooner the anomaly shows
		return func() {}, nil
	}
	named := raftsim.WithName(n.ctx, fmt.Sprintf("hand-over of region %d", regionID))
	ctx, cancel := context.WithTimeout(named, 10*time.Second)
	defer cancel()
	resume, err := n.manager.HandOver(ctx, regionID, term)
	return func() { resume(named) }, err
}

// OnSuccession implements raftstore.Observer.
func (n *node) OnSuccession(s storage.Succession) { n.manager.Succeed(s) }

// OnSplit implements raftstore.Observer.
func (n *node) OnSplit(s raftstore.Split) {
	n.manager.Split(s.RegionID, s.Term, s.Regions, s.FirstTerm)
}

// OnLoss implements raftstore.Observer.
func (n *node) OnLoss(regionID uint64, left *metapb.Region) { n.manager.Lose(regionID, left) }

// store is a machine's store as transactions see it: each call is a step of its own, and so is each answer.
type store struct {
	*raftstore.Store
	tasks *raftsim.Tasks
}

// Snapshot implements storage.Store. The name includes the region, because one caller may read several, in the order of a map.
func (s store) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	ctx = raftsim.WithName(ctx, fmt.Sprintf("%s reads region %d", raftsim.Name(ctx), at.ID))
	s.tasks.Await(ctx, always)
	return s.Store.Snapshot(ctx, at, o)
}

// HandOver implements storage.HandoverStore.
func (s store) HandOver(ctx context.Context, at storage.Region, state []byte) error {
	s.tasks.Await(ctx, always)
	return s.Store.HandOver(ctx, at, state)
}

// WithdrawHandover implements storage.HandoverStore.
func (s store) WithdrawHandover(ctx context.Context, at storage.Region) error {
	s.tasks.Await(ctx, always)
	return s.Store.WithdrawHandover(ctx, at)
}

// Write implements storage.Store.
func (s store) Write(ctx context.Context, at storage.Region, mods []storage.Modify, o storage.WriteOptions) error {
	s.tasks.Await(ctx, always)
	return s.Store.Write(ctx, at, mods, o)
}

// Submit implements storage.Store. The name is what the write says, as it is not told who asks.
func (s store) Submit(at storage.Region, mods []storage.Modify, o storage.WriteOptions) (<-chan error, error) {
	return s.submit("write"+names(mods), func() ([]<-chan error, error) {
		outcome, err := s.Store.Submit(at, mods, o)
		return []<-chan error{outcome}, err
	})
}

func names(mods []storage.Modify) (name string) {
	for _, m := range mods {
		name += fmt.Sprintf(" %c%c%x", '0'+m.Op, m.CF, m.Key)
	}
	return name
}

// submit makes a step of the submission of writes, and another of their joint outcome.
func (s store) submit(name string, submit func() ([]<-chan error, error)) (<-chan error, error) {
	s.tasks.Await(raftsim.WithName(context.Background(), name), always)
	outcomes, err := submit()
	if err != nil {
		return nil, err
	}
	told := make(chan error, 1)
	finished := func() bool { return !slices.ContainsFunc(outcomes, func(o <-chan error) bool { return len(o) == 0 }) }
	s.tasks.Then(name, finished, func() {
		var err error
		for _, outcome := range outcomes {
			err = cmp.Or(err, <-outcome)
		}
		told <- err
	})
	return told, nil
}

// mischief is what the cluster suffers.
func (c *cluster) mischief() raftsim.Mischief {
	return raftsim.Mischief{
		Replicas: c.replicas, RegionsMax: c.regions, Pause: 1500 * time.Millisecond, Planned: c.planned,
		Silence:  func(silent bool) { c.silent = silent },
		Suspend:  func(suspended bool) { c.suspended = suspended },
		SplitKey: func(rng *rand.Rand) []byte { return encoded(anyKey(rng)) },
		NewPeer: func() uint64 {
			id, err := c.pd.AllocID(context.Background(), 1)
			c.w.Fail(err)
			return id
		},
	}
}
