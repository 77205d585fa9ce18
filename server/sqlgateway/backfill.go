package sqlgateway

import (
	"log/slog"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// ServeBackfill is a node.ClusterOptions.Backfill: with it, stores build indexes and table copies for DDL jobs.
func ServeBackfill(h node.TaskHost) {
	backfill.Register(h.Registrar, backfill.ServerOptions{
		Stores: backfill.Stores{Cluster: h.Cluster, Logger: h.Logger},
		Client: h.Client, StoreID: h.StoreID, Slots: h.Slots, Space: dml.SortSpace{Memory: h.Memory, Spill: h.Spill},
	})
}

// backfillStores returns a sqlserver.Config.Backfill for a cluster. log may be nil.
func backfillStores(cluster *node.Cluster, log *slog.Logger) *backfill.Stores {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &backfill.Stores{Cluster: cluster.Backups(), Logger: log}
}
