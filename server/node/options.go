package node

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/consistency"
	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/engine/encryption"
	"github.com/scree-db/scree/storage/kvclient"
)

// ClusterOptions describe what of a cluster runs in one process: by default all that it needs, a placement driver and one
// store.
type ClusterOptions struct {
	// Waiting is told what the start waits for, unless the process is a whole cluster. It may be nil.
	Waiting func(what string)
	Dir     string
	// Lock is that of Dir, which the cluster gives back when it is closed; nil: it locks Dir itself.
	Lock *DirLock
	// Keys encrypt what is written to Dir; nil: it is plain. MasterKey is asked for the master key every now and then; nil: it does
	// not change.
	Keys      *encryption.Keyring
	MasterKey func(ctx context.Context) (*encryption.MasterKey, error)
	// Labels tell where the stores are, see pd.CheckLabel.
	Labels map[string]string
	// Stores is the number of stores; default 1. A directory that holds more keeps them all.
	Stores int
	// NoStores leaves the stores to other processes.
	NoStores bool
	// PDAddrs are where the placement driver of a cluster is that runs elsewhere; empty: this process has it.
	PDAddrs []string
	// JoinPD are members that the placement driver of this process joins; empty: it is the cluster's first, or has joined before.
	JoinPD []string
	// Node makes the process one node of a cluster of several. It has one store, and a placement driver while the cluster wants
	// one from it. JoinPD has addresses of any nodes, or all founders of a new cluster. PDAddrs is not used.
	Node bool
	// Host is where everything listens; default 127.0.0.1. AdvertiseHost is what others are told to dial; default Host.
	Host, AdvertiseHost string
	Ports               Ports
	PD                  pd.Config
	Etcd                pd.EtcdConfig
	// FS is what the stores' databases are on; nil: the operating system's.
	FS vfs.FS
	// RaftClock drives the stores' raft groups; nil: the operating system's.
	RaftClock raftstore.Clock
	// Clock is the machine's clock as the process compares it with others; nil: the operating system's.
	Clock clusterclock.Source
	// MemoryBytes and CacheBytes are those of StoreOptions, for all stores together.
	MemoryBytes, CacheBytes int64
	Raft                    raftstore.Config
	Coprocessor             coprocessor.Options
	// Plans returns the compiler of the JSON plans that Flight clients send to the stores; nil: such plans are refused.
	Plans func(*Cluster, *kvclient.Client) flight.PlanCompiler
	// Files returns what accepts the stores' requests for files; nil: they are refused.
	Files func(c *Cluster, s3 objectstore.Policy) flight.FileGate
	// Functions returns the catalog from which the stores load WebAssembly functions; nil: calls of them fail.
	Functions func(*kvclient.Client) wasm.Catalog
	// Load says when a region is split for its load.
	Load hotspot.Options
	// Columns bounds the columnar segments of all stores together. A DiskMax of 0 is a quarter of what is free on the disk at
	// the start. With NoColumns there are none.
	Columns   columnar.Options
	NoColumns bool
	// NoFollowerColumns is that of StoreOptions.
	NoFollowerColumns bool
	Consistency       consistency.Options
	GC                garbage.Options
	AdminPages        http.Handler // that of StoreOptions
	API               APIOptions
	// BackupLocations and Backfill are those of StoreOptions.
	BackupLocations backuptask.Locations
	Backfill        func(TaskHost)
	// ResolveInterval is how often stale reads at followers are let closer to the present, see resolvedts.
	ResolveInterval time.Duration
	// AheadMax is by how much timestamps of clients may be ahead of the placement driver's; 0: a minute.
	AheadMax time.Duration
	Release  string
	// RootIsOpen reports whether the SQL account root needs no password. With it and without TLS, the ports admit other Unix users
	// only while that holds.
	RootIsOpen func(context.Context, *kvclient.Client) (bool, error)
	TLS        *certificate.Mutual // between the processes of the cluster; nil: plain text
	Access     authz.Config        // which certificates may do what; by default only those with the name of TLS
	Hosts      []string            // the names of the process, for its HTTP ports
	Dial       channel.DialFunc    // opens direct connections to stores and to the client ports of placement drivers; nil: TCP
	Logger     *slog.Logger
}

// Ports are those of the first of each kind; a store's count up with its number. Zero ports are free ones.
type Ports struct{ PDClient, PDPeer, Store, StoreStatus int }

// DefaultPorts are the ones that users of such systems expect, moved by offset.
func DefaultPorts(offset int) Ports {
	return Ports{PDClient: 2379 + offset, PDPeer: 2380 + offset, Store: 20160 + offset, StoreStatus: 20180 + offset}
}

func (o *ClusterOptions) setDefaults() error {
	if o.Host == "" {
		o.Host = "127.0.0.1"
	}
	if o.AdvertiseHost == "" {
		o.AdvertiseHost = o.Host
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.FS == nil {
		o.FS = hostFS()
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	o.Dir = dir
	if o.NoStores {
		o.Stores = 0
		return nil
	}
	o.Stores = max(o.Stores, 1)
	// Regions of three replicas need their stores, so those that are there are started too.
	for _, err := os.Stat(o.storeDir(o.Stores)); err == nil; _, err = os.Stat(o.storeDir(o.Stores)) {
		o.Stores++
	}
	if o.Node && o.Stores > 1 {
		return fmt.Errorf("a node has one store, but %s has %d", o.Dir, o.Stores)
	}
	return nil
}

// driverDir is the directory of the placement driver.
func (o *ClusterOptions) driverDir() string { return filepath.Join(o.Dir, "pd") }

// isWhole reports whether the process is a whole cluster, which no other process is expected to outlive.
func (o *ClusterOptions) isWhole() bool { return !o.Node && !o.NoStores && len(o.PDAddrs) == 0 }

// storeDir is the directory of the i-th store, counted from 0; their names count from 1.
func (o *ClusterOptions) storeDir(i int) string {
	return filepath.Join(o.Dir, "store-"+strconv.Itoa(i+1))
}

// columns are the bounds of one store's columnar segments.
func (o *ClusterOptions) columns() (columnar.Options, error) {
	c, stores := o.Columns, int64(o.Stores)
	if c.DiskMax == 0 && !o.NoColumns {
		disk, err := diskUsage(o.FS, o.Dir)
		if err != nil {
			return c, fmt.Errorf("space for columnar segments: %w", err)
		}
		c.DiskMax = int64(disk.AvailBytes / 4)
	}
	c.DiskMax, c.CacheMax = c.DiskMax/stores, c.CacheMax/stores
	return c, nil
}

// addr is where the i-th of a kind listens.
func (o *ClusterOptions) addr(port, i int) string { return hostPort(o.Host, port, i) }

// advertise is where others find what listens at addr(port, i); empty where that is the same, or only known once it listens.
func (o *ClusterOptions) advertise(port, i int) string {
	if o.AdvertiseHost == o.Host || port == 0 {
		return ""
	}
	return hostPort(o.AdvertiseHost, port, i)
}

func hostPort(host string, port, i int) string {
	if port != 0 {
		port += i
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
