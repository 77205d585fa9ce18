package process

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The socket of a dead process is replaced, that of another server is left alone.
func TestOpenSocket(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	dead, err := net.Listen("unix", path)
	require.NoError(t, err)
	dead.(*net.UnixListener).SetUnlinkOnClose(false)
	require.NoError(t, dead.Close())
	own, err := openSocket(path)
	require.NoError(t, err)
	_, err = openSocket(path)
	require.ErrorContains(t, err, "listens at "+path+" already")
	require.NoError(t, own.Close())
	require.NoFileExists(t, path)
}
