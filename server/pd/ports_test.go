package pd

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// A port that was chosen for a placement driver stays reserved until the placement driver listens on it.
func TestChosenPortIsHeld(t *testing.T) {
	addr := "127.0.0.1:0"
	var ports heldPorts
	require.NoError(t, ports.choose(&addr))
	require.NotEqual(t, "127.0.0.1:0", addr)
	_, err := net.Listen("tcp", addr)
	require.Error(t, err)

	s, err := listen(t.Context(), Options{Dir: t.TempDir(), ClientAddr: addr, PeerAddr: "127.0.0.1:0"})
	require.NoError(t, err, "etcd shares the port while it is held")
	s.abandon()
	require.NoError(t, ports.release())
	l, err := net.Listen("tcp", addr)
	require.NoError(t, err, "a port that was released is free")
	require.NoError(t, l.Close())
}
