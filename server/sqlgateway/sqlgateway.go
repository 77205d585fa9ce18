// Package sqlgateway assembles a SQL gateway from package sqlserver, the key-value client and the placement driver's client.
package sqlgateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway serves SQL until it is closed. The caller of Start owns it and must call Close once. Its fields do not change after
// Start.
type Gateway struct {
	SQL    *sqlserver.Server
	Client *kvclient.Client
	// Config is that of SQL, as Start has completed it.
	Config sqlserver.Config
	// Traffic counts the bytes that the gateway reads from and writes to the stores.
	Traffic *insight.Traffic
	changes *binaryLog // nil if the binary log is disabled
	serving chan error // receives the result of Serve
}

// Rows on their way to the stores are not charged to a query. Their buffers are fractions of the memory limit of all queries, and
// small ones, because a store holds several copies of each: as a request, a raft entry, and a batch of each engine.
const (
	ingestShare, ingestBytesMax = 8, 1 << 30
	flushShare, flushBytesMax   = 16, 32 << 20
	spillShare, spillBytesMax   = 4, 1 << 30
)

// ClientConfig has the arguments of kvclient.New.
type ClientConfig struct {
	Placement kvclient.Placement
	Dialer    kvclient.Dialer
	kvclient.Options
}

// Start starts a gateway for cluster, whose nodes are in this process or reachable from it. It fills in the fields of c that come
// from the cluster: the clients, the placement driver, the spill directory, and the memory budget unless c has one. Tests observe
// requests and inject faults through adjust, so that they need no assembly of their own.
func Start(cluster *node.Cluster, c sqlserver.Config, adjust ...func(*ClientConfig)) (*Gateway, error) {
	if err := checkVersion(cluster.PD().Features()); err != nil {
		return nil, fmt.Errorf("SQL gateway: %w", err)
	}
	etcd, err := cluster.PD().Etcd()
	if err != nil {
		return nil, err
	}
	g := &Gateway{Traffic: new(insight.Traffic), serving: make(chan error, 1)}
	c.Memory = cmp.Or(c.Memory, cluster.Memory())
	client := ClientConfig{cluster.Placement(), countingDialer{cluster.Dialer(), g.Traffic, cluster.Demand()}, kvclient.Options{
		Logger: c.Logger, Zone: cluster.Zone(), LocalStore: cluster.LocalStore(),
		IngestBytes: int(c.Memory.Share(ingestShare, ingestBytesMax)),
		FlushBytes:  int(c.Memory.Share(flushShare, flushBytesMax)),
		SpillBytes:  int(c.Memory.Share(spillShare, spillBytesMax)),
		Spill:       transaction.NewSpillSpace(cluster.Spill(), c.Memory),
	}}
	for _, f := range adjust {
		f(&client)
	}
	g.Client = kvclient.New(client.Placement, client.Dialer, client.Options)
	c.Client, c.Etcd, c.SafePoints, c.Cluster, c.Placement = g.Client, etcd, cluster.PD(), cluster.PD(), cluster.PD()
	c.ClusterID, c.Keyspaces, c.Backups = cluster.PD().ClusterID(), cluster.PD().Keyspaces, cluster.Backups()
	c.BackupOrigin = backup.Origin{Members: cluster.PD().Members, Random: rand.Uint64}
	c.Scheduler = cluster.Scheduler()
	c.DataDir, c.Spill, c.Modules, c.Clock = cluster.Dir(), cluster.Spill(), cluster.Modules(), cluster.Clock()
	c.Backfill, c.AutoIncrement = backfillStores(cluster, c.Logger), cluster.AutoIncrement()
	c.Backfill.UseLocal = c.LocalBackfill
	if c.LogBin {
		if g.changes, err = openBinaryLog(c.GatewayID, cluster, g.Client, c.Logger); err != nil {
			return nil, errors.Join(fmt.Errorf("SQL gateway: %w", err), g.Client.Close(), etcd.Close())
		}
		c.Changes = g.changes.store
	}
	if g.SQL, err = sqlserver.New(c); err != nil {
		return nil, errors.Join(fmt.Errorf("SQL gateway: %w", err), g.Client.Close(), etcd.Close())
	}
	g.Config = c
	g.changes.run(g.SQL)
	go func() { g.serving <- g.SQL.Serve(context.Background()) }()
	return g, nil
}

// checkVersion reads the cluster version, which a new cluster has only after its first store, and fails if it is too new.
func checkVersion(features *feature.Gate) error {
	ctx, cancel := context.WithTimeout(context.Background(), openTimeout)
	defer cancel()
	if err := features.Refresh(pdclient.WaitForLeader(ctx)); err != nil {
		return err
	}
	return features.Version().CheckSupported("the cluster")
}

// Ready returns nil if the gateway accepts clients, gets timestamps and can read the schema, and no restore is unfinished.
// Otherwise it returns the reason.
func (g *Gateway) Ready(ctx context.Context) error {
	if g.SQL.Stopping() {
		return errors.New("the gateway is stopping")
	}
	ts, err := g.Client.TS(ctx)
	if err != nil {
		return fmt.Errorf("the gateway gets no timestamp: %w", err)
	}
	err = catalog.CheckNotRestoringAt(ctx, catalog.FromClient(g.Client), ts) // reads from the region of the schema
	if err != nil && !errors.Is(err, coordination.ErrRestoring) {
		return fmt.Errorf("the gateway cannot read the schema: %w", err)
	}
	return err
}

// Close waits for open transactions to end and stops the gateway. It calls the functions in between after the SQL server has
// stopped and before it closes Client, so that they can stop other users of Client.
func (g *Gateway) Close(between ...func() error) error {
	err := errors.Join(g.SQL.Close(), <-g.serving)
	g.changes.close()
	for _, end := range between {
		err = errors.Join(err, end())
	}
	return errors.Join(err, g.Client.Close(), g.Config.Etcd.Close())
}
