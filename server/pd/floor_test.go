package pd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
)

// A placement driver does not start on the state of 0.7.0 while a store or gateway of that release runs. Once they have stopped, it
// raises the cluster version to the floor.
func TestFloorNeedsFullStop(t *testing.T) {
	ctx := t.Context()
	serve := func(status string) *httptest.Server {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, status) }))
		t.Cleanup(s.Close)
		return s
	}
	oldStore, oldGateway := serve(`{"store_id":1}`), serve(`{}`)
	server, err := pd.Start(ctx, pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"})
	require.NoError(t, err)
	require.NoError(t, server.Core().Bootstrap(ctx, storeN(1), region(1, 101, 1)))
	client, err := pdclient.Connect(ctx, []string{server.Addr()}, pdclient.Options{})
	require.NoError(t, err)
	etcd, err := client.SharedEtcd()
	require.NoError(t, err)
	store := storeOfVersion(1, 7)
	store.StatusAddress = oldStore.Listener.Addr().String()
	record, err := store.Marshal()
	require.NoError(t, err)
	gateway := fmt.Sprintf(`{"addr":"g:4000","status_addr":%q,"supported_version":"0.7"}`, oldGateway.Listener.Addr())
	for key, value := range map[string]string{
		versionKey: store.Version, fmt.Sprintf("/scree/pd/store/%020d", 1): string(record), "/scree/sql/gateway/1": gateway,
	} {
		_, err := etcd.Put(ctx, key, value)
		require.NoError(t, err)
	}
	require.NoError(t, client.Close())

	_, err = server.Restart(ctx)
	require.ErrorIs(t, err, feature.ErrBelowFloor)
	require.ErrorContains(t, err, "store 1 at 127.0.0.1:20161 runs an earlier release; gateway at g:4000 runs an earlier release")
	oldStore.Close()
	_, err = server.Restart(ctx)
	require.ErrorContains(t, err, "gateway at g:4000")
	require.NotContains(t, err.Error(), "store 1")
	oldGateway.Close()
	server, err = server.Restart(ctx)
	require.NoError(t, err)
	require.Equal(t, feature.Floor, server.Core().Features().Version())
	require.NoError(t, server.Close())
}
