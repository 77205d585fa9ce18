package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/grpclog"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/logfile"
	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/consistency"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// startTimeout bounds the start of a process: beyond it something is wrong, not slow.
const startTimeout = 60 * time.Second

// Run starts the roles, prints how to use them, and serves until ctx is done or Options.Foreground returns. It changes
// process-wide state, such as the default logger and the GC settings, so a process calls it once.
func Run(ctx context.Context, c Config, o Options) (err error) {
	begin := time.Now()
	signal.Ignore(syscall.SIGPIPE) // who read the output may be gone before this process is to stop
	if err := checkFIPS(); err != nil {
		return err
	}
	if (o.Restore != nil || o.Prepare != nil || o.Foreground != nil) && !c.Storage.sql() {
		return errors.New("--restore, --load and --sql need SQL, which api-version 1 with enable-ttl does not serve")
	}
	restrictUmask()
	dir, err := openDataDir(ctx, &c)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.lock.Unlock()) }()
	level := new(slog.LevelVar)
	log, closeLog, err := openLog(c, dir, o.Build, level)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeLog()) }()
	settings := newOnline(c, level, log)
	if o.Roles == (Roles{PD: true, Stores: true, Gateway: true}) { // a playground
		shortenTimeSlices()
	}
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if o.Roles.Node { // nodes wait for each other, and may be started in any order
		starting = ctx
		if err := c.checkNodePorts(); err != nil {
			return err
		}
	}
	options := c.cluster(o.Roles, o.Build, settings.startLimit, log)
	options.PD.Process, options.AdminPages = settings.pages(setting.PD), settings.pages(setting.Store)
	options.Lock, options.Keys, options.MasterKey = dir.lock, dir.keys, c.Security.Encryption.MasterKey.load
	protected, err := c.protect(starting, o.Roles, log)
	if err == nil && c.isClosedFromStart(protected, o.Roles) {
		if err := c.markClosed(); err != nil { // as on a full disk
			log.Warn("cannot mark the data directory as closed", "err", err)
		}
	}
	if err != nil {
		return err
	}
	protected.apply(&c, &options)
	options.Plans, options.Functions = sqlgateway.CompilePlans, sqlgateway.Functions
	options.Backfill, options.Files = sqlgateway.ServeBackfill, sqlgateway.ScanFiles
	options.Hosts = c.names()
	options.BackupLocations = backuptask.Locations{Dir: c.SecureFilePriv, S3: c.Security.s3Policy()}
	defer startMaintenance(options.TLS, log)()
	cluster, err := startCluster(starting, options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	stopFollowing, err := c.followUpgrade(protected, cluster, log)
	if err != nil {
		return err
	}
	defer stopFollowing()
	if o.Roles == (Roles{PD: true}) { // stores and gateways show the clock on their own pages
		if err := prometheus.Register(cluster.Clock()); err != nil {
			return err
		}
		defer prometheus.Unregister(cluster.Clock())
	}
	settings.pacer.onPressure(cluster.SetMemoryPressure)
	defer settings.follow(cluster, o.Roles)()
	defer settings.activity.start(&c, o, dir, cluster, log)()
	var front *gateway
	if o.Roles.Gateway && c.Storage.sql() {
		if err := waitServing(starting, cluster); err != nil {
			return err
		}
		if o.Restore != nil {
			if err := o.Restore(ctx, cluster); err != nil {
				return err
			}
		}
		gracefulWait.Store(int64(c.GracefulWait))
		front, err = startAfterRestore(ctx, cluster, o.Roles, func() (*gateway, error) {
			return startGateway(cluster, c, o.Build, settings.pages(setting.Gateway), protected, log)
		})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, front.Close()) }()
	}
	ready := time.Since(begin)
	var warning string
	if front != nil {
		warning = front.SQL.IgnoredSettings()
	}
	if o.Prepare != nil {
		if err := o.Prepare(ctx, front.SQL.Addr().(*net.TCPAddr)); err != nil {
			return err
		}
	}
	if err := greet(o.Out, cluster, front, protected, ready); err != nil {
		log.Warn("nobody reads what this process prints", "err", err)
	}
	notifySystemd(daemon.SdNotifyReady, log)
	if warning != "" {
		fmt.Fprintln(os.Stderr, "scree: WARNING:", warning)
	}
	if o.Foreground != nil {
		err = o.Foreground(ctx)
	} else {
		select {
		case <-ctx.Done():
		case err = <-cluster.Refused():
			if errors.Is(err, node.ErrStoreRemoved) { // no failure: a service manager must not start it again
				fmt.Fprintln(o.Out, err)
				err = nil
			}
		}
	}
	log.Info("stopping")
	cluster.StopCheck().BeginStop()
	notifySystemd(daemon.SdNotifyStopping, log)
	if err == nil {
		fmt.Fprintln(o.Out, "stopping ...")
	}
	return err
}

// startCluster starts the process's parts of a cluster, once the placement driver answers.
func startCluster(ctx context.Context, o node.ClusterOptions) (*node.Cluster, error) {
	var notice *waitNotice
	switch {
	case o.Node:
		notice = startWaitNotice("a majority of the placement drivers of the cluster at %s", strings.Join(o.JoinPD, ", "))
	case len(o.PDAddrs) > 0:
		notice = startWaitNotice("the placement driver at %s; --pd names another one", strings.Join(o.PDAddrs, ", "))
	default:
		return node.StartCluster(ctx, o)
	}
	defer notice.stop()
	o.Waiting = notice.change
	defer reportMismatch(ctx, o.TLS, slices.Concat(o.JoinPD, o.PDAddrs), o.Logger)()
	return node.StartCluster(ctx, o)
}

// waitServing returns when the cluster can serve SQL.
func waitServing(ctx context.Context, cluster *node.Cluster) error {
	defer startWaitNotice("a store of the cluster at %s", cluster.PDAddr()).stop()
	if err := cluster.WaitServing(ctx); err != nil {
		return fmt.Errorf("cluster did not become ready: %w", err)
	}
	return nil
}

// greet prints how to use what runs; front is nil if that has no SQL.
func greet(out io.Writer, cluster *node.Cluster, front *gateway, p protection, ready time.Duration) error {
	secure := p.tls
	var text []byte
	line := func(label, format string, args ...any) {
		text = fmt.Appendf(text, "%-18s%s\n", label+":", fmt.Sprintf(format, args...))
	}
	stores := cluster.Stores()
	if front != nil {
		host, port, err := net.SplitHostPort(dialled(front.SQL.Addr().String()))
		if err != nil {
			return err
		}
		line("Connect", "mysql --host %s --port %s -u root", host, port)
		if p.tls != nil && !p.insecure && front.SQL.Gateway().Catalog.Accounts().OpenRoot(host) != nil {
			line("Other machines", `are refused until root has a password: scree sql --host %s --port %s -e "%s"`,
				host, port, "ALTER USER root IDENTIFIED BY '...'")
		}
		line("Console", "%s://%s/", secure.Scheme(), dialled(front.pages[1].Addr()))
		if front.flight != nil {
			line("Flight SQL", "grpc://%s", dialled(front.flight.Addr().String()))
		}
	} else {
		for _, s := range stores {
			line("Store", "%s", s.Addr())
			line("Status", "%s://%s/status", secure.Scheme(), s.StatusAddr())
		}
	}
	if len(stores) > 0 {
		scheme := map[bool]string{true: "grpc+tcp", false: "grpc+tls"}[secure == nil]
		line("Flight", "%s://%s", scheme, stores[0].Addr())
	}
	line("PD (TiKV client)", "%s", cluster.PDAddr())
	if v := cluster.PD().Features().Version(); v != 0 && v < feature.Latest() {
		line("Upgrade", "the cluster has version %s; to activate %s, %s", v, feature.Latest(), feature.FinalizeHint)
	}
	if p.secret != "" {
		line("Secret", "in %s", p.secret)
	}
	line("Data directory", "%s", cluster.Dir())
	line("Stop", "Ctrl-C, or kill %d", os.Getpid())
	_, err := fmt.Fprintf(out, "%sready in %d ms\n", text, ready.Milliseconds())
	return err
}

// dialled is where this machine reaches an address that is listened on: that of all interfaces is none.
func dialled(addr string) string {
	listen, err := netip.ParseAddrPort(addr)
	if err != nil || !listen.Addr().IsUnspecified() {
		return addr
	}
	return netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), listen.Port()).String()
}

// cluster is what the configuration says of the parts of a cluster; limit is the process's memory.
func (c *Config) cluster(p Roles, build Build, limit int64, log *slog.Logger) node.ClusterOptions {
	memory := c.shares(limit)
	o := node.ClusterOptions{
		Dir: c.DataDir, Stores: c.Stores, NoStores: !p.Stores, Host: c.Host, AdvertiseHost: c.AdvertiseHost, Ports: node.DefaultPorts(c.PortOffset),
		PD: c.PD.driver(c.Raft.RegionMaxSize), JoinPD: c.PD.Join, Node: p.Node,
		Etcd: pd.EtcdConfig{
			ElectionTimeout: time.Duration(c.PD.ElectionTimeout), Lease: time.Duration(c.PD.Lease),
			QuotaBytes: int64(c.PD.QuotaBackendBytes),
		},
		MemoryBytes: memory.stores, CacheBytes: int64(c.Storage.BlockCache),
		API: node.APIOptions{Version: c.Storage.api(), SweepEvery: time.Duration(c.Storage.TTLCheckPollInterval)},
		Raft: raftstore.Config{
			SplitBytes: uint64(c.Raft.RegionSplitSize), MaxBytes: uint64(c.Raft.RegionMaxSize),
			DiskReserveBytes: uint64(c.Storage.ReserveSpace),
		},
		Load: c.Raft.load(),
		GC:   garbage.Options{Share: c.Storage.gcShare()},
		Consistency: consistency.Options{
			Interval: time.Duration(c.Raft.ConsistencyCheckInterval), Rate: int64(c.Raft.ConsistencyCheckRate),
		},
		Coprocessor: coprocessor.Options{
			Concurrency: c.Coprocessor.Concurrency, MemoryMax: memory.request, Memory: executor.NewMemory(memory.queries),
			Columnar: replicas.Options{RowsMin: int64(c.Columnar.MinRows)},
		},
		Columns:   columnar.Options{CacheMax: int64(c.Columnar.Cache), DiskMax: int64(c.Columnar.Disk)},
		NoColumns: !c.Columnar.Enabled, NoFollowerColumns: !c.Columnar.Followers,
		Labels:  c.Server.Labels,
		Release: build.Version, Logger: log,
	}
	switch {
	case !p.PD:
		o.PDAddrs, o.Stores = c.PD.Endpoints, 1
	case c.listensEverywhere() && c.AdvertiseHost == "": // all that dials is in this process
		o.AdvertiseHost = "127.0.0.1"
	}
	return o
}

// openLog sends all logging of the process, libraries included, to the log file. The terminal stays clean, but for what
// the Go runtime says when the process dies.
func openLog(c Config, dir *dataDir, build Build, level *slog.LevelVar) (*slog.Logger, func() error, error) {
	initial, err := c.Log.level()
	if err != nil {
		return nil, nil, err
	}
	level.Set(initial)
	f, err := dir.openLog(int64(c.Log.FileSize))
	if err != nil {
		return nil, nil, fmt.Errorf("log file: %w", err)
	}
	file := logfile.NewWriter(f)
	log := slog.New(file.Handler(level))
	slog.SetDefault(log)
	zaplog.ReplaceGlobals(log)
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, slog.NewLogLogger(log.Handler(), slog.LevelError).Writer()))
	log.Info("starting scree", "version", build.Version, "commit", build.Revision, "pid", strconv.Itoa(os.Getpid()))
	return log, file.Close, nil
}
