package catalog

import (
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// A cluster is bootstrapped once. A second catalog would have no accounts, and would give new tables the ids, and so the rows, of
// old ones.

// ErrLost means that the cluster has had a catalog and has lost it, or a part of it.
var ErrLost = errors.New("the schema and the accounts of this cluster were lost with their region: " +
	"restore a backup into a new cluster (scree restore)")

// lostVersion is the value of the version key after MarkLost.
var lostVersion = []byte(ErrLost.Error())

// VitalRange returns the keys without which the catalog cannot be trusted. The state of replication and the binary log follow it.
func VitalRange() kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte("m"), End: append(slices.Clone(versionKey), 0)}
}

// MarkLost prevents gateways from using or bootstrapping the catalog, permanently.
func MarkLost(ctx context.Context, store Store) error {
	for {
		if err := inTxn(ctx, store, func(txn Txn) error { return txn.Set(versionKey, lostVersion) }); !kvutil.IsRace(err) {
			return err
		}
	}
}
