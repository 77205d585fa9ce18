package pd

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/authz"
)

// Every RPC on the placement driver's port, including etcd's, has an explicit authorization rule.
func TestEveryMethodHasRule(t *testing.T) {
	s, err := Start(context.Background(), Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"})
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	require.Eventually(t, func() bool { // etcd registers its services asynchronously
		s.grpcMu.Lock()
		defer s.grpcMu.Unlock()
		return s.grpc != nil && s.grpc.GetServiceInfo()["pdpb.PD"].Methods != nil
	}, 60e9, 1e6)
	for service, info := range s.grpc.GetServiceInfo() {
		for _, m := range info.Methods {
			require.True(t, authz.HasRule("/"+service+"/"+m.Name), "server/authz/methods.go has no rule for %s of %s", m.Name, service)
		}
	}
}
