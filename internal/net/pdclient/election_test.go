package pdclient_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/tests/lib/ports"
)

// Until an election has ended, members name the leader that has stopped.
func TestConnectOutlastsStaleLeader(t *testing.T) {
	stopped := &pdpb.Member{MemberId: 1, ClientUrls: []string{"http://" + ports.Addr(t)}}
	var answers atomic.Int64
	stale := func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		resp, err := handle(ctx, req)
		if members, ok := resp.(*pdpb.GetMembersResponse); ok && answers.Add(1) <= 2 {
			members.Leader = stopped
		}
		return resp, err
	}
	server, err := pd.Start(t.Context(), pd.Options{
		Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0",
		ServerOptions: []grpc.ServerOption{grpc.ChainUnaryInterceptor(stale)},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, server.Close()) }()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	c, err := pdclient.Connect(ctx, []string{server.Addr()}, pdclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	ts, err := c.TS(ctx)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return c.EstimateTS() > ts }, time.Minute, time.Millisecond, "the estimate advances")
}
