package process

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// restorePoll is how often a node checks whether a restore has ended.
const restorePoll = time.Second

// startAfterRestore calls start, which fails during a restore that began before the cluster's first gateway. A node then waits and
// calls it again, because the restore needs its store and its placement driver.
func startAfterRestore(ctx context.Context, cluster *node.Cluster, roles Roles, start func() (*gateway, error)) (*gateway, error) {
	for {
		g, err := start()
		if !roles.Node || !errors.Is(err, coordination.ErrRestoring) {
			return g, err
		}
		if err := waitRestored(ctx, cluster); err != nil {
			return nil, err
		}
	}
}

func waitRestored(ctx context.Context, cluster *node.Cluster) error {
	defer startWaitNotice("the end of a restore; if it has failed, run scree restore again").stop()
	etcd, err := cluster.PD().Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	for {
		if err := clock.Sleep(ctx, restorePoll); err != nil {
			return err
		}
		if marker, err := coordination.FindRestore(ctx, etcd); err != nil || marker == nil {
			return nil //nolint:nilerr // the next start of the gateway reports what is wrong
		}
	}
}
