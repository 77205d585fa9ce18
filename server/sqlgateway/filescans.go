package sqlgateway

import (
	"context"
	"time"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/peers"
	"github.com/scree-db/scree/sql-gateway/exec/filetable"
)

// ScanFiles is node.ClusterOptions.Files. The stores serve the requests that a registered gateway has signed.
func ScanFiles(c *node.Cluster, s3 objectstore.Policy) flight.FileGate {
	store := filetable.Store{S3: s3, IsSigned: func(ctx context.Context, signature, subject string) (bool, error) {
		etcd, err := c.PD().SharedEtcd()
		if err != nil {
			return false, err
		}
		return peers.IsSigned(signature, subject, time.Now(), func() ([]coordination.Gateway, error) {
			return coordination.ListGateways(ctx, etcd)
		})
	}}
	return func(ctx context.Context, req dag.Files) (flight.FileScan, error) { return store.Accept(ctx, req) }
}
