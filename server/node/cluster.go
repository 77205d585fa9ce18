package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/kvclient"
)

// Cluster is what of a cluster runs in this process, with the means to reach the rest.
type Cluster struct {
	dir     string
	lock    *DirLock
	pd      *driver      // nil where it is elsewhere, and in a node
	node    *nodeDriver  // nil unless the process is a node
	book    *addressBook // nil unless the placement drivers may move away from the process
	pdAddr  string
	zone    string
	client  *pdclient.Client
	stores  []*Store
	dialer  *Dialer
	demand  *demandMeter // nil unless the process is a node
	whole   bool         // see ClusterOptions.isWhole
	spill   *spill.Dir
	memory  *executor.Memory
	modules wasm.Cache
	log     *slog.Logger

	access    authz.Config
	root      rootReader
	scheduler *scheduler.Scheduler
	clock     *clusterclock.Clock
	// connected is client, for goroutines that start before it is set.
	connected atomic.Pointer[pdclient.Client]

	// tasks run in the background until running ends, at the start of Close.
	tasks   sync.WaitGroup
	running context.Context
	end     context.CancelFunc

	autoInc            autoinc.Service
	closeAutoIncClient func() error // nil unless autoInc is running

	cacheCut atomic.Int64 // see SetMemoryPressure
	// stopRenewal ends the renewal of encryption keys.
	stopRenewal func()
	stop        stopcheck.Process
	stopSurveys func()       // nil until the stores serve
	closePlans  func() error // nil if the stores serve no JSON plans
	// refused receives the reason why this process is no longer a member. Its capacity is 1.
	refused chan error
}

// StartCluster starts a new cluster in o.Dir, or the one that is there, or takes part in one that others run. It returns an
// *InUseError if another process has the directory. ctx bounds the start only.
func StartCluster(ctx context.Context, o ClusterOptions) (*Cluster, error) {
	if err := o.setDefaults(); err != nil {
		return nil, err
	}
	c := &Cluster{dir: o.Dir, lock: o.Lock, log: o.Logger, zone: o.Labels["zone"], whole: o.isWhole(), stopRenewal: func() {}}
	c.refused = make(chan error, 1)
	c.running, c.end = context.WithCancel(context.Background())
	c.access = c.completeAccess(o)
	o.Access = c.access
	var err error
	if c.lock == nil {
		if c.lock, err = LockDir(o.Dir); err != nil {
			return nil, err
		}
	}
	if err := awaitRoom(ctx, o.FS, o.Dir, o.Logger); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if err := o.Keys.Begin(); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if o.Keys != nil {
		c.stopRenewal = renewKeys(o)
	}
	if c.spill, err = OpenSpill(filepath.Join(o.Dir, "spill"), o.Keys, o.Raft.DiskReserveBytes); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	o.Coprocessor.Spill, o.Coprocessor.Modules, c.memory = c.spill, &c.modules, o.Coprocessor.Memory
	c.scheduler = o.Coprocessor.NewScheduler()
	o.Coprocessor.Scheduler = c.scheduler
	for _, step := range []func(context.Context, ClusterOptions) error{
		checkCertificate, c.startClock, c.startPD, c.connect, c.startSharedAutoInc, c.compareClocks, c.rememberDrivers,
		c.startStores, c.followOrders,
	} {
		if err := step(pdclient.WaitForLeader(ctx), o); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	c.dialer = NewDialer(c.stores...)
	c.dialer.UseTLS(o.TLS)
	c.dialer.UseRouter(c.client.Router())
	if c.whole {
		c.startAutoInc(o, c.stores...)
	}
	c.servePlans(o)
	c.root.setServing(true)
	c.stopSurveys = c.startStopCheck(o)
	return c, nil
}

// checkCertificate fails if other processes would refuse the certificate of this one's store or placement driver.
func checkCertificate(_ context.Context, o ClusterOptions) error {
	if o.Stores == 0 && len(o.PDAddrs) > 0 {
		return nil
	}
	return o.TLS.CheckHost(o.AdvertiseHost)
}

func (c *Cluster) startPD(ctx context.Context, o ClusterOptions) (err error) {
	if o.Node || len(o.PDAddrs) > 0 {
		if c.book, err = openAddressBook(o.Dir); err != nil {
			return err
		}
	}
	switch {
	case o.Node:
		return c.startNode(ctx, o)
	case len(o.PDAddrs) > 0:
		c.pdAddr = strings.Join(o.PDAddrs, ",")
		return nil
	}
	return c.startDriver(ctx, o)
}

func (c *Cluster) startDriver(ctx context.Context, o ClusterOptions) error {
	options, err := c.driverOptions(o)
	if err != nil {
		return err
	}
	reserve := ""
	if o.NoStores {
		reserve = o.Dir
	}
	if c.pd, err = startDriver(ctx, options, reserve, c.Refuse); err != nil {
		return err
	}
	c.pdAddr = c.pd.current().Addr()
	return nil
}

func (c *Cluster) driverOptions(o ClusterOptions) (pd.Options, error) {
	guard, err := authz.New(o.Access, nil, o.Logger)
	return pd.Options{
		Config: o.PD, Etcd: o.Etcd, Dial: o.Dial, Dir: o.driverDir(),
		ClientAddr: o.addr(o.Ports.PDClient, 0), PeerAddr: o.addr(o.Ports.PDPeer, 0),
		AdvertiseAddr: o.advertise(o.Ports.PDClient, 0), AdvertisePeerAddr: o.advertise(o.Ports.PDPeer, 0),
		Join:          o.JoinPD,
		SelfContained: c.whole,
		Clock:         c.clock,
		IsLocalStore:  o.isLocalStore,
		ServerOptions: append(channel.ServerKeepalive(), grpc.ForceServerCodecV2(channel.Codec())),
		TLS:           o.TLS,
		Guard:         guard,
		Hosts:         o.Hosts,
		StopCheck:     &c.stop,
		AutoIncrement: &c.autoInc,
		PeerNames:     o.Access.AllowedCN,
		Keys:          o.Keys,
		Logger:        o.Logger.With("role", "pd"),
	}, err
}

// runningDriver returns the placement driver that the process runs at the moment, or nil.
func (c *Cluster) runningDriver() *pd.Server {
	switch {
	case c.node != nil:
		return c.node.server()
	case c.pd != nil:
		return c.pd.current()
	}
	return nil
}

// connect opens the client that all stores share. Timestamps of the own placement driver do not take the way over the network.
func (c *Cluster) connect(ctx context.Context, o ClusterOptions) error {
	opts := pdclient.Options{TLS: o.TLS, Dial: o.Dial, Logger: o.Logger.With("role", "pd-client"), Outdated: c.Refuse}
	locate := func(context.Context) ([]string, error) { return []string{c.pdAddr}, nil }
	switch {
	case c.node != nil:
		opts.TS, opts.Driver, locate = c.node.TS, c.node.report.Addr, c.node.enter
	case c.pd == nil:
		locate = func(ctx context.Context) ([]string, error) { return chooseDrivers(ctx, o, o.PDAddrs, c.book.get()) }
	case o.NoStores:
		opts.TS, opts.Driver = c.pd.TS, pdclient.DriverAlone
	default:
		opts.TS = c.pd.TS
	}
	for {
		addrs, err := locate(ctx)
		if err != nil {
			return err
		}
		if c.client, err = pdclient.Connect(ctx, addrs, opts); err == nil {
			return c.confirmCluster(ctx)
		} else if errors.Is(err, feature.ErrBelowFloor) {
			return err
		}
		o.Logger.Info("waiting for the placement driver", "err", err)
		select {
		case <-ctx.Done():
			return err
		case <-time.After(connectRetry):
		}
	}
}

// connectRetry is how long a placement driver that does not answer is left in peace.
const connectRetry = 200 * time.Millisecond

// startStores opens all stores at the same time, registers them in order, so that the first one bootstraps, and lets
// them serve when all are known.
func (c *Cluster) startStores(ctx context.Context, o ClusterOptions) error {
	if o.Stores == 0 {
		return nil
	}
	columns, err := o.columns()
	if err != nil {
		return err
	}
	c.stores = make([]*Store, o.Stores)
	var opening errgroup.Group
	for i := range c.stores {
		opening.Go(func() (err error) {
			own := c.storeOptions(o, i)
			own.Columns = columns
			if own.Embedded = c.whole; !own.Embedded { // a whole cluster goes on without the store
				own.Refused = c.Refuse
			}
			if !own.Embedded && o.Stores == 1 { // stores of one process register in turn, and would wait for each other
				own.Waiting = o.Waiting
			}
			own.borrowed = func() int64 {
				m := o.Coprocessor.Memory
				return (m.Used() + m.Values().Used() + c.cacheCut.Load()) / int64(o.Stores)
			}
			c.stores[i], err = prepareStore(ctx, own)
			return err
		})
	}
	if err := opening.Wait(); err != nil {
		return err
	}
	for _, s := range c.stores {
		if err := s.join(ctx); err != nil {
			return err
		}
	}
	for _, s := range c.stores {
		if err := s.serve(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) storeOptions(o ClusterOptions, i int) StoreOptions {
	if c.node != nil {
		o.Raft.Name = c.node.report.Addr
	}
	return StoreOptions{
		Dir: o.storeDir(i), PD: c.client, FS: o.FS, RaftClock: o.RaftClock, Clock: c.clock, Keys: o.Keys,
		Labels: o.Labels, Hosts: o.Hosts, AdvertiseStatusAddr: o.advertise(o.Ports.StoreStatus, i),
		Addr: o.addr(o.Ports.Store, i), StatusAddr: o.addr(o.Ports.StoreStatus, i), AdvertiseAddr: o.advertise(o.Ports.Store, i),
		CacheBytes: o.CacheBytes / int64(o.Stores), MemoryBytes: o.MemoryBytes / int64(o.Stores), Raft: o.Raft, Coprocessor: o.Coprocessor,
		NoColumns: o.NoColumns, NoFollowerColumns: o.NoFollowerColumns,
		GC: o.GC, API: o.API, Load: o.Load, AdminPages: o.AdminPages, Consistency: o.Consistency,
		ResolveInterval: o.ResolveInterval, AheadMax: o.AheadMax, TLS: o.TLS, Access: o.Access, BackupLocations: o.BackupLocations,
		Backfill: o.Backfill, Release: o.Release, Logger: o.Logger.With("role", "store"), demand: c.demand, stop: &c.stop,
	}
}

// readyPoll is how often WaitReady and WaitServing look.
const readyPoll = 5 * time.Millisecond

// WaitReady returns when every key has a region with a leader.
func (c *Cluster) WaitReady(ctx context.Context) error { return poll(ctx, c.allLed) }

// WaitServing returns when the first region, which has the schema, has a leader. The others follow; requests wait for them one
// by one, so that a start takes no longer for their number.
func (c *Cluster) WaitServing(ctx context.Context) error {
	return poll(ctx, func(ctx context.Context) error {
		_, leader, err := c.client.Region(ctx, nil)
		if err == nil && leader.GetId() == 0 {
			err = errors.New("the first region has no leader")
		}
		return err
	})
}

// poll calls check until it succeeds or ctx is done.
func poll(ctx context.Context, check func(context.Context) error) error {
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(readyPoll):
		}
	}
}

// allLed returns an error unless every key has a region with a leader.
func (c *Cluster) allLed(ctx context.Context) error {
	const atOnce = 1000
	for start := []byte(nil); ; {
		regions, err := c.client.ScanRegions(ctx, start, nil, atOnce)
		if err != nil {
			return err
		}
		for _, r := range regions {
			if !bytes.Equal(r.Region.StartKey, start) || r.Leader.GetId() == 0 {
				return fmt.Errorf("region at key %x has no leader", start)
			}
			if start = r.Region.EndKey; len(start) == 0 {
				return nil
			}
		}
		if len(regions) == 0 {
			return fmt.Errorf("no region found at key %x", start)
		}
	}
}

// Close stops stores, client and placement driver, and unlocks the directory. Callers of stores come to an end first:
// that is theirs to see to.
func (c *Cluster) Close() error {
	var err error
	c.end()
	c.root.setServing(false)
	c.tasks.Wait()
	if c.stop.BeginStop(); c.stopSurveys != nil {
		c.stopSurveys()
	}
	if c.drainAutoInc(); c.whole {
		err = c.closeAutoInc()
	}
	if c.dialer != nil {
		err = errors.Join(err, c.dialer.Close())
		if !c.whole && len(c.stores) == 1 { // others go on
			c.stores[0].evacuate()
		}
	}
	var closing errgroup.Group
	errs := make([]error, len(c.stores))
	for i, s := range c.stores {
		if s != nil {
			closing.Go(func() error { errs[i] = s.Close(); return nil })
		}
	}
	err = errors.Join(err, closing.Wait(), errors.Join(errs...), c.closeAutoInc())
	if c.closePlans != nil {
		err = errors.Join(err, c.closePlans())
	}
	if c.client != nil {
		err = errors.Join(err, c.client.Close())
	}
	if c.pd != nil {
		err = errors.Join(err, c.pd.Close())
	}
	if c.node != nil {
		err = errors.Join(err, c.node.Close())
	}
	c.stopRenewal()
	return errors.Join(err, c.lock.Unlock())
}

// Refused delivers the reason when the placement driver or the store of this process is no longer a member of the cluster.
func (c *Cluster) Refused() <-chan error { return c.refused }

// Refuse has Refused deliver a reason, unless it has one already.
func (c *Cluster) Refuse(reason error) {
	select {
	case c.refused <- reason:
	default:
	}
}

// PDAddr is where TiKV clients connect: addresses with commas between them.
func (c *Cluster) PDAddr() string { return c.pdAddr }

// HasPD reports whether the process runs a placement driver, or as a node may come to.
func (c *Cluster) HasPD() bool { return c.pd != nil || c.node != nil }

// Zone is the label zone of this process, "" if it has none.
func (c *Cluster) Zone() string { return c.zone }

// Dir is the data directory, as an absolute path.
func (c *Cluster) Dir() string { return c.dir }

// Scheduler shares the cores among the stores' requests and a gateway's statements.
func (c *Cluster) Scheduler() *scheduler.Scheduler { return c.scheduler }

// Spill is where the stores' requests, and a gateway's statements, put rows that exceed their memory. It lives in Dir.
func (c *Cluster) Spill() *spill.Dir { return c.spill }

// Modules returns the cache of WebAssembly modules, which the stores and a gateway of the process share.
func (c *Cluster) Modules() *wasm.Cache { return &c.modules }

// Memory is what the stores' requests draw on, and may be a gateway's; nil: there is no common bound.
func (c *Cluster) Memory() *executor.Memory { return c.memory }

// Stores are the stores in the order of their directories.
func (c *Cluster) Stores() []*Store { return c.stores }

// Placement is the placement driver as a transaction client asks it.
func (c *Cluster) Placement() kvclient.Placement { return c.client }

// PD is the placement driver as stores and the gateway's background work ask it.
func (c *Cluster) PD() *pdclient.Client { return c.client }

// Dialer reaches the cluster's own stores by direct calls, and others over gRPC.
func (c *Cluster) Dialer() kvclient.Dialer { return c.dialer }
