// Package sqlgateway puts the SQL gateway of a cluster together: what its sessions, its client of the stores and the placement driver share.
package sqlgateway

import (
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway serves SQL until it is closed.
type Gateway struct {
	SQL    *session.Server
	Client *kvclient.Client
	// Traffic is what the gateway reads from the stores and writes to them.
	Traffic *insight.Traffic
	changes *binaryLog // nil: this gateway has no part in a log
	etcd    *clientv3.Client
	serving chan error // what Serve returned
}

// Start serves SQL for a cluster whose parts are in this process, or reached from it. It fills in what of the configuration comes from there:
// clients, the placement driver, memory and temporary files.
func Start(cluster *node.Cluster, c session.Config) (*Gateway, error) {
	etcd, err := cluster.PD().Etcd()
	if err != nil {
		return nil, err
	}
	g := &Gateway{etcd: etcd, Traffic: new(insight.Traffic), serving: make(chan error, 1)}
	g.Client = kvclient.New(cluster.Placement(), countingDialer{cluster.Dialer(), g.Traffic}, kvclient.Options{Logger: c.Logger, Zone: cluster.Zone()})
	c.Client, c.Etcd, c.SafePoints, c.Cluster, c.Placement = g.Client, etcd, cluster.PD(), cluster.PD(), cluster.PD()
	c.ClusterID, c.Keyspaces = cluster.PD().ClusterID(), cluster.PD().Keyspaces
	c.DataDir, c.Spill, c.Memory = cluster.Dir(), cluster.Spill(), cluster.Memory()
	if c.LogBin {
		if g.changes, err = openBinaryLog(c.GatewayID, cluster, g.Client, c.Logger); err != nil {
			return nil, errors.Join(fmt.Errorf("SQL gateway: %w", err), g.Client.Close(), etcd.Close())
		}
		c.Changes = g.changes.store
	}
	if g.SQL, err = session.NewServer(c); err != nil {
		return nil, errors.Join(fmt.Errorf("SQL gateway: %w", err), g.Client.Close(), etcd.Close())
	}
	g.changes.run(g.SQL)
	go func() { g.serving <- g.SQL.Serve(context.Background()) }()
	return g, nil
}

// Close lets transactions come to an end, and stops. What else uses the gateway's client ends in between.
func (g *Gateway) Close(between ...func() error) error {
	err := errors.Join(g.SQL.Close(), <-g.serving)
	g.changes.close()
	for _, end := range between {
		err = errors.Join(err, end())
	}
	return errors.Join(err, g.Client.Close(), g.etcd.Close())
}
