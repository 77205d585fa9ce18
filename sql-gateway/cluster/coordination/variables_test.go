package coordination_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// Gateways follow variables after the placement driver has returned to a lower revision.
func TestVariablesAfterOlderState(t *testing.T) {
	ctx, old := t.Context(), filepath.Join(t.TempDir(), "old")
	o := pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"}
	server, err := pd.Start(ctx, o)
	require.NoError(t, err)
	require.NoError(t, server.Close())
	require.NoError(t, os.CopyFS(old, os.DirFS(o.Dir)))
	server, err = pd.Start(ctx, o)
	require.NoError(t, err)
	client, err := pdclient.Connect(ctx, []string{server.Addr()}, pdclient.Options{})
	require.NoError(t, err)
	etcd, err := client.Etcd()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(etcd.Close(), client.Close(), server.Close())) })
	var seen [2]atomic.Value
	gateways := []*gateway{join(t, etcd, "a"), join(t, etcd, "b")}
	for i, g := range gateways {
		require.NoError(t, g.FollowVariables(ctx, func(vars map[string]coordination.Variable) { seen[i].Store(vars["v"].Value) }))
	}
	for i := range 300 {
		require.NoError(t, gateways[0].SetVariables(ctx, map[string]string{"v": strconv.Itoa(i)}))
	}
	require.Eventually(t, func() bool { return seen[1].Load() == "299" }, time.Minute, time.Millisecond)

	require.NoError(t, server.Close())
	o.Dir, o.ClientAddr = old, server.Addr()
	server, err = pd.Start(ctx, o)
	require.NoError(t, err)
	require.NoError(t, gateways[0].SetVariables(ctx, map[string]string{"v": "new"}))
	require.Equal(t, "new", seen[0].Load())
	require.Eventually(t, func() bool { return seen[1].Load() == "new" }, time.Minute, time.Millisecond)
}
