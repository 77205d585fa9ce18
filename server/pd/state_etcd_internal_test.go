package pd

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// changingKV fails its first read as etcd does when its leader changes.
type changingKV struct {
	clientv3.KV
	reads int
}

func (kv *changingKV) Get(_ context.Context, key string, _ ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	if kv.reads++; kv.reads == 1 {
		return nil, rpctypes.ErrLeaderChanged
	}
	return &clientv3.GetResponse{Kvs: []*mvccpb.KeyValue{{Key: []byte(key), Value: []byte("v")}}}, nil
}

// A new leader that fails to load its state resigns, and there are no timestamps until the next election has ended.
func TestLoadOutlastsChangeOfEtcdLeader(t *testing.T) {
	state := etcdState{leadership: &leadership{elections: &elections{etcd: &clientv3.Client{KV: new(changingKV)}}}}
	pairs, err := state.Load(t.Context(), "k")
	require.NoError(t, err)
	require.Equal(t, []Pair{{"k", []byte("v")}}, pairs)
}
