package peeruser

import (
	"net"
	"net/netip"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func addrPort(a net.Addr) netip.AddrPort { return a.(*net.TCPAddr).AddrPort() }

// A connection has a user only while a process holds its other end. The kernel calls the rest root's.
func TestOf(t *testing.T) {
	require.NoError(t, Available())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	server, err := l.Accept()
	require.NoError(t, err)
	defer server.Close()
	local, remote := addrPort(server.LocalAddr()), addrPort(server.RemoteAddr())

	uid, err := Of(local, remote)
	require.NoError(t, err)
	require.Equal(t, os.Geteuid(), uid)

	_, err = Of(netip.AddrPortFrom(local.Addr(), 1), local)
	require.Error(t, err, "a socket that only listens")
	require.NoError(t, client.Close())
	_, err = Of(local, remote)
	require.Error(t, err, "a closed socket")
}
