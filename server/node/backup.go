package node

import (
	"context"
	"errors"
	"log/slog"
	"runtime"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// TaskHost has the resources of a store for the tasks that gateways send it.
type TaskHost struct {
	Registrar grpc.ServiceRegistrar
	// Client calls this store directly, and its scans bypass the block cache.
	Client  *kvclient.Client
	Cluster *backuptask.Cluster
	StoreID uint64
	// Slots is the number of cores that tasks may use.
	Slots  int
	Memory *executor.Memory
	Spill  *spill.Dir
	Logger *slog.Logger
}

// serveTasks lets the store run the tasks of backups, restores and DDL jobs. It must be called before the gRPC server starts.
func (s *Store) serveTasks() {
	dialer := NewDialer(s)
	dialer.UseTLS(s.opts.TLS)
	dialer.UseRouter(s.opts.PD.Router())
	client := kvclient.New(s.opts.PD, backupDialer{dialer, s.ctx}, kvclient.Options{Logger: s.log, IngestBytes: s.sizes.IngestBytes})
	s.opened(func() error { return errors.Join(client.Close(), dialer.Close()) })
	locations := s.opts.BackupLocations
	if s.opts.TLS == nil && !backuptask.IsLoopback(s.listener.Addr().String()) {
		locations.S3.AllowUnlisted = false // callers on other machines are not authenticated
	}
	slots := runtime.GOMAXPROCS(0)
	if !s.opts.Embedded {
		slots /= 2 // the rest is for the store's clients
	}
	slots = max(slots, 2)
	backuptask.Register(s.grpc, backuptask.ServerOptions{
		Client: client, Locations: locations, Slots: slots, Rate: s.limits.snapshotRate.Load, Logger: s.log,
	})
	if s.opts.Backfill != nil {
		s.opts.Backfill(TaskHost{
			Registrar: s.grpc, Client: client, Cluster: dialer.Backups(s.opts.PD), StoreID: s.id, Slots: slots,
			Memory: s.opts.Coprocessor.Memory, Spill: s.opts.Coprocessor.Spill, Logger: s.log,
		})
	}
}

// backupDialer returns backupStores.
type backupDialer struct {
	*Dialer
	running context.Context
}

// Dial implements kvclient.Dialer.
func (d backupDialer) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return backupStore{st, st.(kvclient.Importer), d.running}, nil
}

// backupStore is a store as the tasks of backups call it.
type backupStore struct {
	kvclient.Store
	importer kvclient.Importer
	running  context.Context // of the calling store
}

// KvScan implements kvclient.Store. A backup reads each block once, so it bypasses the block cache.
func (s backupStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	req.Context.NotFillCache = true
	return s.Store.KvScan(ctx, req)
}

// ImportPairs implements kvclient.Importer. The client never cancels an ingestion in flight, but one without a quorum must not
// delay the stop of the calling store.
func (s backupStore) ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, p *kvbatch.Pairs) (*errorpb.Error, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.running, cancel)()
	return s.importer.ImportPairs(ctx, at, ts, p)
}

// Backups returns what a backup or restore needs to have the stores of pd do its work.
func (d *Dialer) Backups(pd *pdclient.Client) *backuptask.Cluster {
	return &backuptask.Cluster{PD: pd, Conns: &d.conns}
}

// Backups is Dialer.Backups for this cluster.
func (c *Cluster) Backups() *backuptask.Cluster { return c.dialer.Backups(c.client) }
