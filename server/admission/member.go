// Package admission is a store's side of its membership in a cluster. It keeps the store's identity, bootstraps a new cluster, and
// proves to the placement driver and the other stores that the directory is the current one. Package claim describes the protocol.
//
// The package starts no goroutines, and is given its clock, files and placement driver, so that simulations run it unchanged:
//
//	Open -> open raft with Member.Witness -> Member.Bind -> Member.Join -> start raft -> Member.Step, Member.Step, ...
package admission

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/server/pd/claim"
)

// Driver is the placement driver. Its refusals are *pdclient.Error.
type Driver interface {
	ClusterID() uint64
	// AllocID reserves count ids and returns the first.
	AllocID(ctx context.Context, count uint32) (uint64, error)
	TS(ctx context.Context) (uint64, error)
	// LatestTS returns the greatest timestamp that the process has received.
	LatestTS() uint64
	IsBootstrapped(ctx context.Context) (bool, error)
	Bootstrap(ctx context.Context, store *metapb.Store, first *metapb.Region) error
	// Region returns the region of an encoded key and its leader.
	Region(ctx context.Context, key []byte) (*metapb.Region, *metapb.Peer, error)
	// Admit registers a store.
	Admit(ctx context.Context, store *metapb.Store, c claim.Claim) error
	// ReportClaim reports the claim of a registered store, and returns what the placement driver knows of all stores.
	ReportClaim(ctx context.Context, store uint64, c claim.Claim) (claim.Peers, error)
}

// Replicas is the replicated state of a store: *raftstore.Store.
type Replicas interface {
	claim.Replicas
	Bootstrap(first *metapb.Region) error
	// Bootstrapped returns the region of a Bootstrap that has never been started, or nil.
	Bootstrapped() *metapb.Region
	Unbootstrap() error
	// SendHeader sends a store an empty raft message.
	SendHeader(store uint64)
	// ReportRegions sends the heartbeats of all regions that the store leads.
	ReportRegions()
}

// Deps are the settings and collaborators of a Member.
type Deps struct {
	FS     vfs.FS
	Dir    string
	Driver Driver
	// Features has the cluster version. The store records it, and reports it to a placement driver that may have lost it.
	Features *feature.Gate
	// API is the API version of a new store.
	API kvrpcpb.APIVersion
	// Embedded is set if a placement driver runs in the same process.
	Embedded bool
	// Waiting, if not nil, lets Join wait for other stores after a recovery, and is told for what.
	Waiting func(what string)
	// Exposed is called with a store that runs on an older copy of its directory, which may be this one. It must not block or use
	// the Member.
	Exposed func(store uint64)
	Now     func() time.Time
	Sleep   func(ctx context.Context, d time.Duration) error
	Logger  *slog.Logger
}

// Member is a process on a store's directory. Once Join has returned, it is safe for concurrent use, but calls of Step must not
// overlap.
type Member struct {
	d       Deps
	log     *slog.Logger
	ident   Ident
	identMu sync.Mutex // guards the version and format in ident, and the file, once Join has returned
	witness *claim.Witness

	replicas  Replicas
	directory *claim.Directory
	meta      *metapb.Store // as registered

	claiming sync.Mutex // held while a claim is sent; guards others
	others   *peersFile

	fullClaimDue atomic.Bool
	wake         chan struct{} // capacity 1

	// These belong to Step.
	stamped  uint64 // changes of the raft log at the last stamp
	reported time.Time
}

// Open reads the identity of the store in a directory that exists, or has an id allocated for a new one.
func Open(ctx context.Context, d Deps) (*Member, error) {
	id, err := LoadIdent(d.FS, d.Dir)
	if err != nil {
		return nil, err
	}
	if id.Removed {
		return nil, removedError(id.StoreID, d.Dir)
	}
	if err := checkParts(d.FS, d.Dir, id); err != nil {
		return nil, err
	}
	others, err := loadPeersFile(d.FS, d.Dir)
	if err != nil {
		return nil, err
	}
	cluster := d.Driver.ClusterID()
	if id.StoreID == 0 {
		if id.StoreID, err = d.Driver.AllocID(ctx, 1); err != nil {
			return nil, fmt.Errorf("allocate a store id: %w", err)
		}
		id.ClusterID, id.API = cluster, d.API
		id = id.at(d.Features.Version())
		if err := id.save(d.FS, d.Dir); err != nil {
			return nil, err
		}
	}
	if id.ClusterID != cluster {
		return nil, fmt.Errorf("store in %s belongs to cluster %d, want %d: check --pd, and that the placement driver has its data. "+
			"If all placement drivers are lost, stop this one and run: scree ctl recover pd NEW_DIRECTORY --cluster-id %[2]d",
			d.Dir, id.ClusterID, cluster)
	}
	d.Features.Advance(id.ClusterVersion)
	m := &Member{d: d, log: d.Logger.With("store", id.StoreID), ident: id, others: others, wake: make(chan struct{}, 1)}
	m.witness = claim.NewWitness(id.StoreID, others.saved, func(store uint64) {
		d.Exposed(store)
		m.RequestFullClaim() // the next Step reports it, or finds that it is this store
	})
	return m, nil
}

// Ident returns the identity of the store.
func (m *Member) Ident() Ident {
	m.identMu.Lock()
	defer m.identMu.Unlock()
	return m.ident
}

// SetAPI records the API version of the data. It must come before Join.
func (m *Member) SetAPI(version kvrpcpb.APIVersion) error {
	m.ident.API = version
	return m.ident.save(m.d.FS, m.d.Dir)
}

// recordVersion writes a new cluster version to the directory. A later Step retries after a failure, such as that of a full disk.
// Until then, only the placement driver refuses earlier releases.
func (m *Member) recordVersion() {
	m.identMu.Lock()
	defer m.identMu.Unlock()
	next := m.ident.at(m.d.Features.Version())
	if next == m.ident {
		return
	}
	if err := next.save(m.d.FS, m.d.Dir); err != nil {
		m.log.Warn("cannot record the cluster version", "err", err)
		return
	}
	m.ident.ClusterVersion, m.ident.Format = next.ClusterVersion, next.Format
}

// Witness returns the gate for the store's raft messages.
func (m *Member) Witness() *claim.Witness { return m.witness }

// Bind reads the directory's stamp from the store's replicas. It must come before Join.
func (m *Member) Bind(r Replicas) (err error) {
	if m.directory, err = claim.Open(r); err != nil {
		return err
	}
	m.replicas = r
	m.witness.Bind(m.directory)
	return nil
}
