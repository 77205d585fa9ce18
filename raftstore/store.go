package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/raftstore/slowstore"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// Store is the regions of one node. Safe for concurrent use.
//
// Store opens, starts and stops its parts, and creates peers. Each part owns its state and refers only to the parts that
// assemble creates before it. Only peers and their loops refer back to the Store.
type Store struct {
	cfg       Config
	data      *engine.Engine
	raftLog   *raftlog.Log
	transport Transport
	placement Placement
	observer  Observer
	writes    WriteObserver
	guard     ReadGuard
	clock     Clock
	rand      *rand.Rand // of the housekeeper
	log       *slog.Logger
	metrics   *metrics

	applyLoops []*applyLoop
	openedAt   time.Time
	slowdown   func() int
	prober     prober

	sup       *supervisor     // goroutines, background jobs, shutdown
	disk      *regionStorage  // persistent state of regions
	flusher   *flusher        // flushes for moves of replicas
	leaders   *leaderNotifier // calls of Observer.OnLeader
	admission *admission      // write flow control
	health    *health         // disk space and latency
	repairs   *repairs        // corrupt SSTables

	// The embedded parts provide most of the exported methods.
	*router      // region registry, write loops, message delivery
	*reader      // reads
	*writer      // writes, ingestion, flashback
	*ingester    // SSTables for ingestion
	*snapshotter // raft snapshots
	*splitter    // size checks and splits
	*merger      // merges
	*checker     // consistency checks
}

var _ storage.Store = (*Store)(nil)

// Open loads the regions of a store: descriptors and applied indexes as far as the data is durable, and the logs, which
// hold what comes after. Entries are applied again once Start has found out that they are committed.
func Open(cfg Config, d Deps) (*Store, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if d.Data == nil || d.Log == nil {
		return nil, errors.New("raftstore: Data and Log are required")
	}
	d = d.withDefaults()
	s := assemble(cfg, d)
	s.openedAt = s.clock.Now()
	for range cfg.WriteLoops {
		s.writeLoops = append(s.writeLoops, newWriteLoop(s))
	}
	for range cfg.ApplyLoops {
		s.applyLoops = append(s.applyLoops, newApplyLoop(s))
	}
	if err := s.recover(); err != nil {
		return nil, errors.Join(fmt.Errorf("raftstore: open: %w", err), s.closeBatches())
	}
	s.transport.Bind(s)
	return s, nil
}

// assemble creates a store and its parts, in dependency order. It does no I/O.
func assemble(config Config, d Deps) *Store {
	log := d.Logger.With("store", config.StoreID)
	s := &Store{
		cfg: config, data: d.Data, raftLog: d.Log, transport: d.Transport, placement: d.Placement, observer: d.Observer,
		writes: d.Writes, guard: d.Guard, clock: d.Clock, rand: d.Rand, log: log, metrics: newMetrics(), slowdown: d.Slowdown,
	}
	cfg := &s.cfg
	s.sup = newSupervisor(cfg.StoreID, d.Tasks, log)
	s.router = &router{cfg: cfg, sup: s.sup, gate: d.Gate, sender: d.Transport, now: d.Clock.Now, regions: newRegistry()}
	s.detector = slowstore.New(cfg.StoreID, uint64(d.Clock.Now().UnixNano()), cfg.Name)
	s.prober = prober{cpuDelay: d.CPUDelay, evicts: d.EvictsSlow}
	s.disk = &regionStorage{cfg: cfg, data: d.Data, raftLog: d.Log, observer: d.Observer, writes: d.Writes}
	s.flusher = &flusher{data: d.Data, sup: s.sup, regions: s.regions}
	s.leaders = &leaderNotifier{sup: s.sup, observer: d.Observer, box: newMailbox[leaderNotice]()}
	s.admission = &admission{cfg: cfg, log: log}
	s.health = &health{cfg: cfg, clock: d.Clock, log: log, data: d.Data, raftLog: d.Log, knowsLow: d.KnowsLowSpace}
	s.health.staging.Store(math.MaxUint64)
	s.repairs = &repairs{log: log, data: d.Data, sup: s.sup, regions: s.regions}
	s.ingester = &ingester{cfg: cfg, log: log, data: d.Data}
	s.reader = &reader{cfg: cfg, clock: d.Clock, data: d.Data, sup: s.sup, router: s.router}
	s.writer = &writer{
		cfg: cfg, sup: s.sup, router: s.router, admission: s.admission, health: s.health, ingester: s.ingester,
	}
	s.snapshotter = &snapshotter{
		cfg: cfg, raftLog: d.Log, sup: s.sup, router: s.router, health: s.health, sending: make(chan struct{}, snapshotsOut),
	}
	s.splitter = &splitter{
		cfg: cfg, log: log, data: d.Data, placement: d.Placement, observer: d.Observer,
		sup: s.sup, router: s.router,
	}
	s.merger = &merger{
		cfg: cfg, log: log, data: d.Data, observer: d.Observer,
		sup: s.sup, router: s.router, disk: s.disk,
	}
	s.checker = &checker{
		log: log, sup: s.sup, router: s.router, reader: s.reader, repairs: s.repairs,
		checkpoints: &checkpoints{clock: d.Clock, log: log, data: d.Data},
	}
	return s
}

// Bootstrap creates the first region of a new cluster, durably. It must come before Start.
func (s *Store) Bootstrap(region *metapb.Region) error {
	me := peerOnStore(region, s.cfg.StoreID)
	if me == nil || region.RegionEpoch == nil {
		return fmt.Errorf("raftstore: bootstrap: region %d has no epoch, or no peer on store %d", region.GetId(), s.cfg.StoreID)
	}
	if s.regions.get(region.Id) != nil {
		return fmt.Errorf("raftstore: bootstrap: region %d exists", region.Id)
	}
	log, err := s.disk.createDurably(region)
	if err != nil {
		return fmt.Errorf("raftstore: bootstrap: %w", err)
	}
	return s.load(regionState{RegionLocalState: raft_serverpb.RegionLocalState{Region: region}, at: initialApplied}, log)
}

// Bootstrapped returns the region that Bootstrap has made, as long as the store has never been started with it; nil otherwise. Such a
// region has its first epoch, which a split changes, and an empty log, which its first election ends. It must come before Start.
func (s *Store) Bootstrapped() *metapb.Region {
	for _, p := range s.regions.all() {
		last, err := p.log.LastIndex()
		if epoch := p.current.RegionEpoch; err == nil && last == initialIndex && epoch.Version == 1 && epoch.ConfVer == 1 {
			return p.current
		}
	}
	return nil
}

// Unbootstrap removes that region, as another store was faster to make one for the cluster. It must come before Start.
func (s *Store) Unbootstrap() error {
	region := s.Bootstrapped()
	if region == nil {
		return errors.New("raftstore: the store has no region that was never started")
	}
	p := s.regions.get(region.Id)
	m := mark{state: markTombstone, peerID: p.id, confVer: region.RegionEpoch.ConfVer, region: region}
	raw, err := m.encode()
	if err != nil {
		return err
	}
	b := s.raftLog.NewBatch()
	p.log.Destroy(b)
	b.SetMark(region.Id, raw)
	if err := errors.Join(b.Commit(), b.Close()); err != nil {
		return err
	}
	delete(p.loop.peers, region.Id)
	s.regions.remove(p)
	return s.disk.clearData(region.Id, m)
}

func putRegion(b *engine.Batch, region *metapb.Region, at applied) error {
	raw, err := encodeRegionState(region)
	if err != nil {
		return err
	}
	b.Put(cfLocal, regionStateKey(region.Id), raw)
	b.Put(cfLocal, appliedKey(region.Id), encodeApplied(nil, at))
	return nil
}

// Start runs the store's goroutines. Regions without other voters are served at once; others hold an election first.
func (s *Store) Start() error {
	if err := s.sup.markStarted(); err != nil {
		return err
	}
	for _, l := range s.writeLoops {
		s.sup.goRun(l.run)
		s.sup.goRun(l.startLog)
		s.sup.goRun(l.syncLog)
	}
	for _, l := range s.applyLoops {
		s.sup.goRun(l.run)
	}
	for range s.cfg.Workers {
		s.sup.goRun(s.sup.runWorker)
	}
	s.sup.goRun(s.leaders.run)
	s.sup.goRun(s.keepTime)
	s.sup.goRun(s.housekeep)
	s.sup.goRun(s.watch)
	s.wakeAll()
	return nil
}

// wakeAll starts the peers that were loaded, in order: elections are drawn by lot.
func (s *Store) wakeAll() {
	for _, p := range s.regions.sortedPeers() {
		p.loop.post(func(l *writeLoop) { l.wakeUp(p) })
	}
}

// AwaitFailure returns the fatal error that has stopped the store. It returns nil when ctx is done, or after an orderly stop.
func (s *Store) AwaitFailure(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-s.sup.stopping:
		return s.sup.failure()
	}
}

// Stop ends the goroutines and waits for them. Writes under way end with ErrUndetermined. It returns what made the store
// fail, if anything did.
func (s *Store) Stop() error {
	s.sup.halt()
	s.sup.wg.Wait()
	for _, l := range s.writeLoops {
		for _, p := range l.peers {
			p.snapshots.closeOutbound(s.log)
		}
	}
	return errors.Join(s.sup.failure(), s.closeBatches(), s.checkpoints.close())
}

func (s *Store) closeBatches() error {
	var errs []error
	for _, l := range s.writeLoops {
		if l.batch != nil {
			errs = append(errs, l.closeWrites(), l.batch.Close())
			l.batch = nil
		}
	}
	for _, l := range s.applyLoops {
		if l.batch != nil {
			errs = append(errs, l.batch.Close())
			l.batch = nil
		}
	}
	return errors.Join(errs...)
}

// keepTime delivers ticks to the loops that have use for them.
func (s *Store) keepTime() {
	ticks, stop := s.clock.NewTicker(s.cfg.TickInterval)
	defer stop()
	for {
		select {
		case <-s.sup.stopping:
			return
		case <-ticks:
			s.tick()
		}
	}
}

func (s *Store) tick() {
	s.tickProbes()
	for _, l := range s.writeLoops {
		if l.ticking.Load()+l.sharing.Load() > 0 {
			l.ticks.Store(true)
			l.box.poke()
		}
	}
}
