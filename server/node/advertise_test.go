package node

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

// A store that listens on all interfaces registers the advertised host for both its service and its status address.
func TestStoreRegistersAdvertisedHost(t *testing.T) {
	o := ClusterOptions{Stores: 1, Host: "0.0.0.0", AdvertiseHost: "db", Ports: DefaultPorts(0), Logger: slog.New(slog.DiscardHandler)}
	s := &Store{opts: new(Cluster).storeOptions(o, 0)}
	require.Equal(t, "db:20160", s.describe().Address)
	require.Equal(t, "db:20180", s.describe().StatusAddress)
}
