package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// The first leader of this release raises an older cluster version to feature.Floor. Processes that do not support that version
// must have stopped by then, so a member checks that before it can lead. Once the version is stored, they refuse to start.
//
// Their records cannot tell a stopped process from a running one, so the member asks each. One that is cut off goes unnoticed.

// questionsMax bounds the processes that are asked at a time.
const questionsMax = 64

// checkFloor fails if the cluster version is below the floor, and a process that does not support this release is running.
func (s *Server) checkFloor(ctx context.Context) error {
	if s.o.SelfContained { // the recorded addresses are its own, or those of the directory that this one is a copy of
		return nil
	}
	below := func(prefix string) clientv3.Op { return clientv3.OpGet(prefix, clientv3.WithPrefix()) }
	resp, err := s.client.Txn(ctx).Then(clientv3.OpGet(keyVersion), below(keyStores), below(gatewayRecords)).Commit()
	if err != nil {
		return fmt.Errorf("read the cluster version from etcd: %w", err)
	}
	keys := func(i int) []*mvccpb.KeyValue { return resp.Responses[i].GetResponseRange().Kvs }
	version, stores, gateways := keys(0), keys(1), keys(2)
	if len(stores) == 0 || len(version) > 0 && feature.OfTiKV(string(version[0].Value)) >= feature.Floor {
		return nil
	}
	suspects, err := processesBelowFloor(stores, gateways)
	if err != nil {
		return err
	}
	var running []pdclient.Blocker
	var asking errgroup.Group
	asking.SetLimit(questionsMax)
	asking.Go(func() error { running = s.olderDrivers(ctx); return nil })
	for _, p := range suspects {
		asking.Go(func() error { p.running = s.isRunning(ctx, p); return ctx.Err() })
	}
	if err := asking.Wait(); err != nil {
		return err
	}
	running = slices.DeleteFunc(running, func(b pdclient.Blocker) bool { return b.Reason == releaseUnknown })
	for _, p := range suspects {
		if p.running {
			running = append(running, p.Blocker)
		}
	}
	if len(running) > 0 {
		return fmt.Errorf("%s: %w", joinBlockers(running), feature.ErrBelowFloor)
	}
	return ctx.Err()
}

// oldProcess is a store or gateway that has registered with a release below the floor.
type oldProcess struct {
	pdclient.Blocker
	statusAddr string
	store      uint64 // 0 for a gateway
	running    bool
}

func processesBelowFloor(stores, gateways []*mvccpb.KeyValue) (all []*oldProcess, err error) {
	for _, kv := range stores {
		var meta metapb.Store
		if err := meta.Unmarshal(kv.Value); err != nil {
			return nil, fmt.Errorf("stored %s: %w", kv.Key, err)
		}
		if feature.IsMember(&meta) && feature.OfTiKV(meta.Version) < feature.Floor && meta.StatusAddress != "" {
			all = append(all, &oldProcess{Blocker: olderStore(&meta), statusAddr: meta.StatusAddress, store: meta.Id})
		}
	}
	for _, kv := range gateways {
		g, err := parseGateway(string(kv.Key), kv.Value)
		if err != nil {
			return nil, err
		}
		if g.Supports < feature.Floor && g.StatusAddr != "" {
			all = append(all, &oldProcess{Blocker: g.older(), statusAddr: g.StatusAddr})
		}
	}
	return all, nil
}

// isRunning asks for /status, which every release serves. A process of this release serves it only after it has registered.
func (s *Server) isRunning(ctx context.Context, p *oldProcess) bool {
	ctx, cancel := context.WithTimeout(ctx, supportedTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.o.TLS.Scheme()+"://"+p.statusAddr+"/status", nil)
	var resp *http.Response
	if err == nil {
		resp, err = (&http.Transport{DialTLSContext: s.o.TLS.DialTLS, DisableKeepAlives: true}).RoundTrip(req)
	}
	if err != nil {
		s.o.Logger.Debug("a process of an earlier release does not answer", "address", p.statusAddr, "err", err)
		return false
	}
	defer resp.Body.Close()
	var status struct {
		Store uint64 `json:"store_id"`
	}
	return json.NewDecoder(resp.Body).Decode(&status) != nil || status.Store == p.store // a refusal is a sign of life too
}
