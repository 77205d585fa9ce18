package transport_test

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/server/transport"
)

// Appends move from gRPC to the multiplexed connection. There they stay in order, whichever goroutine sends them, and delayed ones
// leave without a flush.
func TestMultiplexedAppends(t *testing.T) {
	overGRPC, overMux := &inbox{}, &inbox{}
	bind := func(i *inbox, resolve transport.Resolver) *transport.Transport {
		tr := transport.New(resolve, transport.Options{})
		tr.Bind(i)
		t.Cleanup(func() { require.NoError(t, tr.Close()) })
		return tr
	}
	multiplexed := mux.NewServer(mux.ServerOptions{})
	defer multiplexed.Close()
	bind(overMux, nil).RegisterMux(multiplexed)
	creds := multiplexed.Credentials(insecure.NewCredentials(), func(net.Conn, *tls.ConnectionState) error { return nil })
	server := grpc.NewServer(append(channel.ServerOptions(), grpc.Creds(creds))...)
	defer server.Stop()
	tikvpb.RegisterTikvServer(server, service{t: bind(overGRPC, nil)})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = server.Serve(l) }() // it returns after Stop
	sender := bind(&inbox{}, func(context.Context, uint64) (string, error) { return l.Addr().String(), nil })

	var sent atomic.Uint64
	next := func(bytes int) *raft_serverpb.RaftMessage {
		return &raft_serverpb.RaftMessage{ToPeer: &metapb.Peer{StoreId: 2}, Message: &eraftpb.Message{
			MsgType: eraftpb.MessageType_MsgAppend, Index: sent.Add(1), Entries: []*eraftpb.Entry{{Data: make([]byte, bytes)}},
		}}
	}
	require.Eventually(t, func() bool { sender.Send(next(1)); return overMux.count() > 0 }, time.Minute, time.Millisecond)
	for i := range 300 {
		switch msg := next([]int{1, 1000, 1, 200 << 10}[i%4]); i % 3 {
		case 0:
			sender.Send(msg)
		case 1:
			sender.Queue(msg)
			sender.Flush(2)
		default:
			sender.SendLater(msg)
		}
	}
	arrived := func() bool { return uint64(overGRPC.count()+overMux.count()) == sent.Load() }
	require.Eventually(t, arrived, time.Minute, time.Millisecond)
	sender.SendLater(next(1))
	require.Eventually(t, arrived, time.Minute, time.Millisecond)
	require.Positive(t, overGRPC.count())
	for i, msg := range overMux.messages {
		require.EqualValues(t, overGRPC.count()+i+1, msg.Message.Index)
	}
}
