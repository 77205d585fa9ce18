package node_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/node"
)

// Stores and placement drivers open tunnels only for the cluster's own processes, and only to members.
func TestRelayAccess(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	open := func(name string) *certificate.Mutual {
		cert, key, err := ca.Make(dir, name, []string{"127.0.0.1"}, time.Hour, now)
		require.NoError(t, err)
		m, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		return m
	}
	member, client := open("node"), open("app")
	access := authz.Config{AllowedCN: []string{"node"}, Clients: []authz.Client{{Name: "app", Write: []string{"*"}, Admin: true}}}
	c, err := node.StartCluster(testContext(t), node.ClusterOptions{Dir: t.TempDir(), TLS: member, Access: access})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	tunnel := func(caller *certificate.Mutual, relay, target string) codes.Code {
		conn, err := channel.Dial(relay, grpc.WithTransportCredentials(caller.Credentials()))
		require.NoError(t, err)
		defer conn.Close()
		ctx := metadata.AppendToOutgoingContext(testContext(t), "scree-relay-target", target)
		desc := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
		stream, err := conn.NewStream(ctx, desc, "/scree.Relay/Tunnel", grpc.WaitForReady(true))
		require.NoError(t, err)
		return status.Code(stream.RecvMsg(new(wrapperspb.BytesValue)))
	}
	store := c.Stores()[0]
	for relay, target := range map[string]string{store.Addr(): c.PDAddr(), c.PDAddr(): store.Addr()} {
		require.Equal(t, codes.OK, tunnel(member, relay, target))
		require.Equal(t, codes.PermissionDenied, tunnel(client, relay, target))
		require.Equal(t, codes.NotFound, tunnel(member, relay, store.StatusAddr()))
	}
}
