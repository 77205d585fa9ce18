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
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/kvclient"
)

// binaryLog runs this gateway's candidate for writer of the cluster's binary log. The Gateway owns it. run sets server and cancel
// before it starts the only goroutine; close stops that goroutine.
type binaryLog struct {
	store   *changes.Store
	server  *sqlserver.Server // set by run
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// barrierTTL is how long unlogged changes are protected from garbage collection while no gateway writes the log.
const barrierTTL = 24 * time.Hour

// openTimeout bounds each step of the start if the cluster does not respond.
const openTimeout = time.Minute

// openBinaryLog opens the cluster's binary log, creating it if it does not exist.
func openBinaryLog(id string, cluster *node.Cluster, client *kvclient.Client, log *slog.Logger) (*binaryLog, error) {
	ctx, cancel := context.WithTimeout(context.Background(), openTimeout)
	defer cancel()
	meta := catalog.FromClient(client)
	b := new(binaryLog)
	b.store = changes.Open(changes.Options{
		ID: id, Client: client, Sizer: new(binlog.Writer), Logger: log, Memory: cluster.Memory(), Spill: cluster.Spill(),
		Schema:  (&catalog.History{Store: meta}).At,
		Virtual: func(t *schema.Table) (changes.Compute, error) { return dml.VirtualColumns(t) },
		Barrier: func(ctx context.Context, ts uint64) error {
			return cluster.PD().SetGCBarrier(ctx, "binary log", ts, barrierTTL)
		},
		Settings: func() changes.Settings { return b.server.LogSettings() },
		Discount: func(ctx context.Context, cutoff uint64) (uint64, error) {
			return b.server.Gateway().Jumps.DiscountTS(ctx, cutoff)
		},
		BeginExpiry: func() (func(), bool) { return b.server.BeginLogExpiry() },
		IsGone:      func(ctx context.Context, id string) bool { return b.server.Gateway().Peers.Member.IsGone(ctx, id) },
	})
	return b, b.store.Start(ctx)
}

// run starts a goroutine that writes the log whenever no other gateway does. The log settings come from server.
func (b *binaryLog) run(server *sqlserver.Server) {
	if b == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	b.server, b.cancel = server, cancel
	b.running.Go(func() { b.store.Run(ctx) })
}

// close stops writing, so that another gateway can take over.
func (b *binaryLog) close() {
	if b != nil && b.cancel != nil {
		b.cancel()
		b.running.Wait()
	}
}
