package coordination

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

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
