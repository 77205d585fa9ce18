package pd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/server/pd/claim"
	"github.com/scree-db/scree/server/pd/cluster"
)

// Config tunes the placement driver; zero values are replaced by defaults.
type Config struct {
	// MaxReplicas is the wanted number of voters of a region, as far as there are stores for them. Default 3.
	MaxReplicas int
	// MaxStoreDownTime is after how long without a heartbeat a store's replicas are replaced. Default 30 min.
	MaxStoreDownTime time.Duration
	// OperatorTimeout is after how long an order that shows no effect is forgotten. Default 1 min.
	OperatorTimeout time.Duration
	// LocationLabels are the labels of stores that tell where they are, the widest first: replicas of a region are kept apart by them.
	// Default region, zone, rack, host.
	LocationLabels []string
	// SplitMergeInterval is how long a region is not merged after it was split. Default 1 h.
	SplitMergeInterval time.Duration
	// MaxMergeRegionSize is the size in bytes up to which a region is merged into a neighbour, if both together have no more than
	// twice as much. Default 54 MiB.
	MaxMergeRegionSize uint64
	// MergeScheduleLimit is how many regions are merged at a time; negative: none are. Default 8.
	MergeScheduleLimit int
	// Keyspaces are made at the start where they are missing, beside the default one. They stay when they are no longer
	// named. See CheckKeyspaceName.
	Keyspaces []string
	// Process enables online configuration. It may be nil.
	Process Process
}

// DefaultLocationLabels are those of TiDB's placement policies.
func DefaultLocationLabels() []string { return []string{"region", "zone", "rack", "host"} }

func (c Config) withDefaults() Config {
	if c.MaxReplicas <= 0 {
		c.MaxReplicas = 3
	}
	if c.MaxStoreDownTime <= 0 {
		c.MaxStoreDownTime = 30 * time.Minute
	}
	if c.OperatorTimeout <= 0 {
		c.OperatorTimeout = time.Minute
	}
	if len(c.LocationLabels) == 0 {
		c.LocationLabels = DefaultLocationLabels()
	}
	c.SplitMergeInterval = cmp.Or(c.SplitMergeInterval, time.Hour)
	c.MaxMergeRegionSize = cmp.Or(c.MaxMergeRegionSize, 54<<20)
	c.MergeScheduleLimit = cmp.Or(c.MergeScheduleLimit, 8)
	return c
}

// Core is the placement driver's knowledge and decisions. It starts no goroutines and reads only the clock that it was
// given; whoever runs it calls Tick now and then. Safe for concurrent use.
//
// Its parts share one lock: storeRegistry has the members of the cluster, regionCache the regions, scheduling what is ordered for them.
type Core struct {
	*known
	storeRegistry
	regionCache
	scheduling

	cfg       Config
	clusterID uint64
	oracle    *Oracle
	ids       *idAllocator

	// protected by mu
	gc        gcState
	keyspaces keyspaces
	rescue    unsafeRecovery
	recovery  recoveryRecord
	// affected holds the regions that lost their quorum in the recovery, if this leader began it.
	affected  []*cluster.Region
	reports   pendingReports
	witnesses witnesses
	copies    oldCopies
	starts    map[uint64]claim.History // by store
	nodes     nodeRegistry
	// abandoned is set by preventBootstrap.
	abandoned bool
	// slewing is set from the warning that timestamps are ahead of the cluster's time until they no longer are.
	slewing bool

	restarts map[uint64]restart // by store

	heardTicks int // belongs to reviewHold
}

// known is what the parts of a Core share.
type known struct {
	state State
	// now measures intervals within this process. A time that is stored comes from clock.
	now   func() time.Time
	clock Clock
	log   *slog.Logger
	// features has the cluster version. Only raiseVersion advances it once it is loaded.
	features *feature.Gate

	mu sync.Mutex // protects what follows
	// cluster is nil until Bootstrap.
	cluster *metapb.Cluster
	stores  map[uint64]*cluster.Store
	dirs    directories
	regions *cluster.Regions
	loads   *cluster.Loads
	// affinities are the regions that single nodes use.
	affinities *cluster.Affinities
	// placement are the rules for ranges of keys.
	placement placement
}

// enter locks the cluster, unless there is none yet.
func (k *known) enter() error {
	k.mu.Lock()
	if k.cluster == nil {
		k.mu.Unlock()
		return errNotBootstrapped
	}
	return nil
}

// NewCore loads what state holds. rng gives a new cluster its id.
func NewCore(ctx context.Context, cfg Config, state State, clock Clock, rng *rand.Rand) (*Core, error) {
	clock.held = new(atomic.Bool)
	k := &known{state: state, now: clock.Now, clock: clock, stores: make(map[uint64]*cluster.Store)}
	k.regions, k.loads = cluster.NewRegions(), cluster.NewLoads()
	k.log, k.affinities = slog.New(slog.DiscardHandler), cluster.NewAffinities()
	k.features = feature.NewGate(0, nil)
	c := &Core{known: k, storeRegistry: storeRegistry{k}, regionCache: newRegionCache(k), cfg: cfg.withDefaults()}
	c.copies.waiting = map[uint64]waitingCopy{}
	c.scheduling = newScheduling(k, c.cfg, c.AllocID)
	for _, load := range []func(context.Context) error{
		func(ctx context.Context) error { return c.loadClusterID(ctx, rng) },
		func(ctx context.Context) error { return c.loadAllocators(ctx, clock) },
		c.loadCluster, c.loadStores, c.loadRegions, c.loadGC, c.loadKeyspaces, c.loadPlacement,
		c.loadSteering, c.loadOverrides, c.loadVersion,
		c.loadDirectories, c.loadRecovery, c.loadWitnesses, c.loadStarts, c.loadNodes, c.loadRestarts, c.expectReports,
	} {
		if err := load(ctx); err != nil {
			return nil, fmt.Errorf("load the placement driver's state: %w", err)
		}
	}
	return c, nil
}

// ClusterID names the cluster; it is chosen once and never 0.
func (c *Core) ClusterID() uint64 { return c.clusterID }

// Oracle hands out timestamps.
func (c *Core) Oracle() *Oracle { return c.oracle }

// AllocID reserves count ids and returns the last.
func (c *Core) AllocID(ctx context.Context, count uint32) (uint64, error) {
	return c.ids.next(ctx, count)
}

func (c *Core) loadClusterID(ctx context.Context, rng *rand.Rand) error {
	pairs, err := c.state.Load(ctx, keyClusterID)
	if err != nil {
		return err
	}
	if len(pairs) > 0 {
		c.clusterID, err = parseClusterID(string(pairs[0].Value))
		return err
	}
	c.clusterID = newClusterID(c.now(), rng)
	return c.state.Save(ctx, Pair{keyClusterID, strconv.AppendUint(nil, c.clusterID, 10)})
}

// newClusterID makes up an id. Seconds in the upper half keep ids of clusters apart even where the random numbers agree.
func newClusterID(now time.Time, rng *rand.Rand) uint64 {
	return uint64(now.Unix())<<32 | uint64(rng.Uint32())
}

func (c *Core) loadAllocators(ctx context.Context, clock Clock) (err error) {
	if c.oracle, err = newOracle(ctx, c.state, clock); err != nil {
		return err
	}
	c.ids, err = newIDAllocator(ctx, c.state)
	return err
}

func (c *Core) loadCluster(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, keyCluster)
	if err != nil {
		return err
	}
	for _, p := range pairs {
		if p.Key != keyCluster {
			continue
		}
		c.cluster = new(metapb.Cluster)
		if err := c.cluster.Unmarshal(p.Value); err != nil {
			return fmt.Errorf("stored cluster: %w", err)
		}
	}
	return nil
}

// IsBootstrapped reports whether the cluster has its first store and region.
func (c *Core) IsBootstrapped() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cluster != nil
}

// Bootstrap creates the cluster's first store and region.
func (c *Core) Bootstrap(ctx context.Context, store *metapb.Store, region *metapb.Region) error {
	if err := checkBootstrap(store, region); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster != nil {
		return refuse(pdpb.ErrorType_ALREADY_BOOTSTRAPPED, "cluster is already bootstrapped")
	}
	if err := c.checkStoreVersion(store); err != nil {
		return err
	}
	if c.abandoned {
		return refuse(pdpb.ErrorType_UNKNOWN, "this placement driver has started without its data, and is stopping")
	}
	store = cloneStore(store)
	store.State, store.NodeState = metapb.StoreState_Up, metapb.NodeState_Serving
	described := &metapb.Cluster{Id: c.clusterID, MaxPeerCount: uint32(c.cfg.MaxReplicas)}
	pairs, err := marshalPairs(
		message{keyCluster, described}, message{storeKey(store.Id), store}, message{regionKey(region.Id), region})
	if err != nil {
		return err
	}
	if err := c.raiseVersion(ctx, feature.OfTiKV(store.Version), pairs...); err != nil {
		return err
	}
	c.cluster = described
	c.stores[store.Id] = &cluster.Store{Meta: store, LastHeartbeat: c.now(), Heard: true}
	c.regions.Put(&cluster.Region{Meta: region})
	return nil
}

func checkBootstrap(store *metapb.Store, region *metapb.Region) error {
	invalid := func(what string) error {
		return refuse(pdpb.ErrorType_INVALID_VALUE, "invalid bootstrap request: %s", what)
	}
	switch {
	case store.GetId() == 0:
		return invalid("store id is 0")
	case region.GetId() == 0:
		return invalid("region id is 0")
	case len(region.StartKey) > 0 || len(region.EndKey) > 0:
		return invalid("the first region must have empty bounds")
	case len(region.Peers) != 1:
		return invalid("the first region must have one peer")
	case region.Peers[0].GetStoreId() != store.Id || region.Peers[0].GetId() == 0:
		return invalid("the first peer must be on the first store and have an id")
	}
	return nil
}

// Tick does what time asks for: it moves the bound of timestamps ahead, lets go of stores that have been emptied, and writes what is
// known of regions. Call it about once a second.
func (c *Core) Tick(ctx context.Context) error {
	if err := c.oracle.refresh(ctx); err != nil {
		return err
	}
	c.tickReports()
	c.reviewHold()
	c.logLead()
	return errors.Join(c.updateStoreStates(ctx), c.replaceLostRegions(ctx), c.flushRegions(ctx), c.flushDirectories(ctx),
		c.completeState(ctx))
}

// logLead logs when timestamps get ahead of the cluster's time by more than a second, and when it has caught up.
func (c *Core) logLead() {
	lead := c.oracle.lead()
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !c.slewing && lead > time.Second:
		c.slewing = true
		c.log.Warn("timestamps are ahead of the cluster's time; they advance more slowly until it has caught up",
			"ahead", lead.Round(time.Millisecond))
	case c.slewing && lead == 0:
		c.slewing = false
		c.log.Info("timestamps follow the cluster's time again")
	}
}

// Close writes what Tick would have written later, and takes the bound of timestamps back to what was handed out, so
// that after an orderly stop time does not stand still.
func (c *Core) Close(ctx context.Context) error {
	return errors.Join(c.flushRegions(ctx), c.flushDirectories(ctx), c.oracle.release(ctx))
}

type marshaler interface{ Marshal() ([]byte, error) }

type message struct {
	key string
	m   marshaler
}

func marshalPairs(msgs ...message) ([]Pair, error) {
	pairs := make([]Pair, len(msgs))
	for i, m := range msgs {
		b, err := m.m.Marshal()
		if err != nil {
			return nil, fmt.Errorf("marshal %s: %w", m.key, err)
		}
		pairs[i] = Pair{m.key, b}
	}
	return pairs, nil
}

func storeKey(id uint64) string  { return fmt.Sprintf("%s%020d", keyStores, id) }
func regionKey(id uint64) string { return fmt.Sprintf("%s%020d", keyRegions, id) }
