package sqlgateway

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/storage/kvclient"
)

// binaryLog is the part of a gateway in writing the cluster's log of changes.
type binaryLog struct {
	store   *changes.Store
	server  *session.Server // once run is called
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// barrierTime is for how long changes that are not in the log are kept from garbage collection when no gateway writes it.
const barrierTime = 24 * time.Hour

// openTimeout bounds the wait for a cluster that does not answer.
const openTimeout = time.Minute

// openBinaryLog begins the log of the cluster, or finds the one that there is.
func openBinaryLog(id string, cluster *node.Cluster, client *kvclient.Client, log *slog.Logger) (*binaryLog, error) {
	ctx, cancel := context.WithTimeout(context.Background(), openTimeout)
	defer cancel()
	meta := catalog.FromClient(client)
	if err := catalog.CheckLogged(ctx, meta, id); err != nil {
		return nil, err
	}
	b := new(binaryLog)
	b.store = changes.Open(changes.Options{
		ID: id, Client: client, Sizer: new(binlog.Writer), Logger: log, Memory: cluster.Memory(), Spill: cluster.Spill(),
		Schema:  func(ctx context.Context, ts uint64) (*schema.Snapshot, error) { return catalog.ReadAt(ctx, meta, ts) },
		Virtual: func(t *schema.Table) (changes.Compute, error) { return dml.VirtualColumns(t) },
		Barrier: func(ctx context.Context, ts uint64) error {
			return cluster.PD().SetGCBarrier(ctx, "binary log", ts, barrierTime)
		},
		Settings: func() changes.Settings { return b.server.LogSettings() },
	})
	return b, b.store.Start(ctx)
}

// run has the gateway write the log whenever no other one does, by the settings of its server.
func (b *binaryLog) run(server *session.Server) {
	if b == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	b.server, b.cancel = server, cancel
	b.running.Go(func() { b.store.Run(ctx) })
}

// close hands the log over to another gateway.
func (b *binaryLog) close() {
	if b != nil && b.cancel != nil {
		b.cancel()
		b.running.Wait()
	}
}
