package pd

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The etcd of a removed member stops by itself. Its database stays readable until the member's tasks have returned.
func TestDatabaseOutlivesTasks(t *testing.T) {
	s, err := Start(t.Context(), Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"})
	require.NoError(t, err)
	_, err = s.client.Put(t.Context(), "key", "value")
	require.NoError(t, err)
	s.runAttached(t.Context(), func(ctx context.Context) {
		go s.etcd.Server.HardStop()
		<-ctx.Done()
		require.Never(t, func() bool {
			select {
			case <-s.etcd.Server.StopNotify():
				return true
			default:
				return false
			}
		}, time.Second, 10*time.Millisecond, "etcd has closed its database")
		resp, err := s.client.Get(t.Context(), "key", clientv3.WithSerializable())
		require.NoError(t, err)
		require.Len(t, resp.Kvs, 1)
	})
	<-s.etcd.Server.StopNotify()
	s.runAttached(t.Context(), func(context.Context) { t.Error("a task has started after etcd stopped") })
	require.ErrorContains(t, s.Close(), "stopped", "the leader cannot resign")
}
