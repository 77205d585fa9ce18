package node_test

import (
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/node"
)

// Stores and placement drivers serve multiplexed connections over TLS, and only to the cluster's own processes.
func TestMuxAccess(t *testing.T) {
	dir, now, ctx := t.TempDir(), time.Now(), testContext(t)
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	open := func(name string) *certificate.Mutual {
		cert, key, err := ca.Make(dir, name, []string{"127.0.0.1"}, time.Hour, now)
		require.NoError(t, err)
		m, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		return m
	}
	member, client, unknown := open("node"), open("app"), open("other")
	access := authz.Config{AllowedCN: []string{"node"}, Clients: []authz.Client{{Name: "app", Write: []string{"*"}, Admin: true}}}
	c, err := node.StartCluster(ctx, node.ClusterOptions{Dir: t.TempDir(), TLS: member, Access: access})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	require.NoError(t, c.WaitReady(ctx))

	call := func(addr, name string, req, resp any) error {
		conn := mux.NewClient(addr, mux.ClientOptions{TLS: member})
		defer conn.Close()
		require.Eventually(t, func() bool { _, ok := conn.Method(name); return ok }, time.Minute, time.Millisecond)
		method, _ := conn.Method(name)
		return method.Call(ctx, req, resp)
	}
	var timestamp pdpb.TsoResponse
	request := &pdpb.TsoRequest{Header: &pdpb.RequestHeader{ClusterId: c.PD().ClusterID()}, Count: 1}
	require.NoError(t, call(c.PDAddr(), pdclient.TimestampMethod, request, &timestamp))
	require.Positive(t, timestamp.Timestamp.Physical)
	request.Header.ClusterId++
	require.Error(t, call(c.PDAddr(), pdclient.TimestampMethod, request, &timestamp))
	var got kvrpcpb.GetResponse
	get := &kvrpcpb.GetRequest{Context: &kvrpcpb.Context{RegionId: 1 << 40}, Key: []byte("k"), Version: 1}
	require.NoError(t, call(c.Stores()[0].Addr(), "/tikvpb.Tikv/KvGet", get, &got))
	require.NotNil(t, got.RegionError.GetRegionNotFound())

	for _, addr := range []string{c.PDAddr(), c.Stores()[0].Addr()} {
		for _, caller := range []*certificate.Mutual{client, unknown} {
			config := caller.Client()
			config.NextProtos = []string{"http/1.1"}
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+addr+mux.Path, nil)
			require.NoError(t, err)
			req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"scree-mux/1"}, "Scree-Cluster-Id": {"0"}}
			resp, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(req)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			require.Contains(t, []int{http.StatusUnauthorized, http.StatusForbidden}, resp.StatusCode, addr)
		}
	}
}
