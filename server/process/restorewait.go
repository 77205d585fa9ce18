package process

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// restorePoll is how often a node checks whether a restore has ended.
const restorePoll = time.Second

// startAfterRestore calls start, which fails during a restore that began before the cluster's first gateway. A node then waits and
// calls it again, because the restore needs its store and its placement driver. It also calls it again if the cluster is too slow:
// if the node exited, the others could lose their majority.
func startAfterRestore(ctx context.Context, cluster *node.Cluster, roles Roles, start func() (*gateway, error)) (*gateway, error) {
	for {
		g, err := start()
		if roles.Node && isTimeout(err) {
			slog.Warn("the cluster is too slow for the start of the gateway; retrying", "err", err)
			if late := clock.Sleep(ctx, restorePoll); late != nil {
				return nil, errors.Join(err, late)
			}
			continue
		}
		if !roles.Node || !errors.Is(err, coordination.ErrRestoring) {
			return g, err
		}
		if err := waitRestored(ctx, cluster); err != nil {
			return nil, err
		}
	}
}

// isTimeout reports whether an operation has failed because the placement driver or a region did not answer in time.
func isTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, new(*kvclient.PlacementTimeoutError)) ||
		errors.As(err, new(*kvclient.RegionUnavailableError))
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
