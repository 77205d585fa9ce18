package coordination

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/zeebo/xxh3"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/internal/recoveryepoch"
)

const epochTimeout = 30 * time.Second

// RecoveryEpoch returns the epoch of the latest unsafe recovery that may have rolled the catalog back.
func RecoveryEpoch(ctx context.Context, etcd clientv3.KV) (epoch recoveryepoch.Epoch, err error) {
	ctx, cancel := context.WithTimeout(ctx, epochTimeout)
	defer cancel()
	resp, err := etcd.Get(ctx, recoveryepoch.Key)
	if err == nil && len(resp.Kvs) > 0 {
		err = json.Unmarshal(resp.Kvs[0].Value, &epoch)
	}
	if err != nil {
		return epoch, fmt.Errorf("read the recovery epoch from the placement driver: %w", err)
	}
	return epoch, nil
}

// HistoryID identifies the cluster's history of commits. It changes whenever an unsafe recovery or a TiKV client's range deletion
// may remove some, before it does so. It is empty until the first such event.
func HistoryID(ctx context.Context, etcd clientv3.KV) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, epochTimeout)
	defer cancel()
	var records []byte
	for _, key := range []string{recoveryepoch.Key, recoveryepoch.RecordKey, historytoken.ClientKeysKey} {
		resp, err := etcd.Get(ctx, key)
		if err != nil {
			return "", fmt.Errorf("read the cluster's history ID from the placement driver: %w", err)
		}
		for _, kv := range resp.Kvs {
			records = append(records, kv.Value...)
		}
	}
	if len(records) == 0 {
		return "", nil
	}
	return strconv.FormatUint(xxh3.Hash(records), 36), nil
}
