package pd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// This file completes a finalization: it waits until the gateways use the new cluster version. A gateway works only under an epoch
// of its lease, and each epoch announces its version; see package sql-gateway/cluster/liveness. The epoch of a gateway that is dead
// or cut off expires instead, and its next one begins with the new version.
const (
	gatewayEpochs   = "/scree/sql/epoch/"
	gatewayVersions = "/scree/sql/uses/" // + cluster version + "/"

	// gatewaysWait exceeds the interval at which gateways read the version. With supportedTimeout, it is less than clients wait.
	gatewaysWait = 6 * time.Second
	gatewaysPoll = 100 * time.Millisecond
)

// awaitGateways returns the gateways that may still work without version v after gatewaysWait. v must be stored already.
func (s *Server) awaitGateways(ctx context.Context, v feature.Version) ([]pdclient.Blocker, error) {
	for end := time.Now().Add(gatewaysWait); ; {
		lagging, err := s.laggingGateways(ctx, v)
		if err != nil || len(lagging) == 0 || time.Now().After(end) {
			return lagging, err
		}
		if err := clock.Sleep(ctx, gatewaysPoll); err != nil {
			return lagging, err
		}
	}
}

// laggingGateways returns a Blocker for each epoch that has not announced v. The keys of an epoch share an etcd lease.
func (s *Server) laggingGateways(ctx context.Context, v feature.Version) (lagging []pdclient.Blocker, err error) {
	below := func(prefix string) clientv3.Op { return clientv3.OpGet(prefix, clientv3.WithPrefix()) }
	resp, err := s.client.Txn(ctx).Then(below(gatewayEpochs), below(gatewayVersions+v.String()+"/"), below(gatewayRecords)).Commit()
	if err != nil {
		return nil, fmt.Errorf("the cluster has version %s, but it is unknown whether all gateways use it: %w", v, err)
	}
	keys := func(i int) []*mvccpb.KeyValue { return resp.Responses[i].GetResponseRange().Kvs }
	epochs, announcements, records := keys(0), keys(1), keys(2)
	for _, epoch := range epochs {
		ofEpoch := func(kv *mvccpb.KeyValue) bool { return kv.Lease == epoch.Lease }
		if slices.ContainsFunc(announcements, ofEpoch) {
			continue
		}
		var g gatewayRecord
		if i := slices.IndexFunc(records, ofEpoch); i >= 0 { // a gateway that is starting has none
			if g, err = parseGateway(string(records[i].Key), records[i].Value); err != nil {
				return nil, err
			}
		}
		lagging = append(lagging, pdclient.Blocker{Process: "gateway", Address: g.Addr, Reason: "has not confirmed the new version"})
	}
	return lagging, nil
}
