package coordination

import (
	"context"
	"math/rand/v2"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Cluster returns a random id that distinguishes this cluster from all others, including one whose backup it was restored from. The
// first call in the cluster generates it.
func (m *Member) Cluster(ctx context.Context) (uint64, error) {
	own := strconv.FormatUint(rand.Uint64()|1, 10)
	resp, err := m.etcd.Txn(ctx).If(absent(clusterKey)).Then(clientv3.OpPut(clusterKey, own)).Else(clientv3.OpGet(clusterKey)).Commit()
	if err != nil {
		return 0, err
	}
	if !resp.Succeeded {
		own = string(resp.Responses[0].GetResponseRange().Kvs[0].Value)
	}
	return strconv.ParseUint(own, 10, 64)
}
