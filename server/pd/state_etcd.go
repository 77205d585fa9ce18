package pd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// etcdState keeps State in etcd. It writes only as long as its member leads.
type etcdState struct {
	*leadership
	requests *lostRequests
}

var _ State = etcdState{}

func (s etcdState) Load(ctx context.Context, prefix string) ([]Pair, error) {
	resp, err := s.etcd.Get(ctx, prefix, clientv3.WithPrefix())
	for errors.Is(err, rpctypes.ErrLeaderChanged) { // a predecessor that stops gives up etcd's leadership too, while this one loads
		resp, err = s.etcd.Get(ctx, prefix, clientv3.WithPrefix())
	}
	if err != nil {
		return nil, fmt.Errorf("read %s from etcd: %w", prefix, err)
	}
	out := make([]Pair, len(resp.Kvs))
	for i, kv := range resp.Kvs {
		out[i] = Pair{string(kv.Key), kv.Value}
	}
	return out, nil
}

func (s etcdState) Save(ctx context.Context, pairs ...Pair) error {
	ops := make([]clientv3.Op, len(pairs))
	for i, p := range pairs {
		if p.Value == nil {
			ops[i] = clientv3.OpDelete(p.Key)
		} else {
			ops[i] = clientv3.OpPut(p.Key, string(p.Value))
		}
	}
	err := s.requests.guard(ctx, func(ctx context.Context) error { return s.write(ctx, ops...) })
	switch {
	case errors.Is(err, errNotLeader), errors.Is(err, errLostRequest):
		s.signalLost() // a lost write could overtake later ones of this term, whereas the next term fences it
		return errNotLeader
	case err != nil:
		return fmt.Errorf("write to etcd: %w", err)
	}
	return nil
}

// clusterID is the id of the cluster whose etcd this is, which gets one if it is new: members need it before one of them leads.
func clusterID(ctx context.Context, etcd clientv3.KV, now time.Time, rng *rand.Rand) (uint64, error) {
	id := strconv.FormatUint(newClusterID(now, rng), 10)
	resp, err := etcd.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(keyClusterID), "=", 0)).
		Then(clientv3.OpPut(keyClusterID, id)).Else(clientv3.OpGet(keyClusterID)).Commit()
	if err != nil {
		return 0, fmt.Errorf("read the cluster's id from etcd: %w", err)
	}
	if !resp.Succeeded {
		id = strings.TrimSuffix(string(resp.Responses[0].GetResponseRange().Kvs[0].Value), encryptedNote)
	}
	return parseClusterID(id)
}
