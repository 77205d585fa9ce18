package node_test

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
)

// A store starts although the placement driver refuses the first call of each method, as it does during an election.
func TestStoreStartsDuringElection(t *testing.T) {
	var refused sync.Map
	electing := func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if _, before := refused.LoadOrStore(info.FullMethod, true); !before {
			return nil, status.Error(codes.Unavailable, "not leader")
		}
		return handle(ctx, req)
	}
	refused.Store("/pdpb.PD/GetMembers", true) // followers answer these
	refused.Store("/pdpb.PD/GetClusterInfo", true)
	driver, err := pd.Start(testContext(t), pd.Options{
		Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0",
		ServerOptions: []grpc.ServerOption{grpc.ChainUnaryInterceptor(electing)},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, driver.Close()) }()
	c, err := node.StartCluster(testContext(t), node.ClusterOptions{Dir: t.TempDir(), PDAddrs: []string{driver.Addr()}})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	require.NoError(t, c.WaitReady(testContext(t)))
}
