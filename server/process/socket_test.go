package process

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A stale socket is replaced; the socket of a running server is not.
func TestOpenSocketReplacesOnlyStaleSocket(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	dead, err := net.Listen("unix", path)
	require.NoError(t, err)
	dead.(*net.UnixListener).SetUnlinkOnClose(false)
	require.NoError(t, dead.Close())
	own, err := openSocket(path)
	require.NoError(t, err)
	_, err = openSocket(path)
	require.ErrorContains(t, err, path+" is in use")
	require.NoError(t, own.Close())
	require.NoFileExists(t, path)
}

func TestOpenSocketKeepsRegularFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	require.NoError(t, os.WriteFile(path, []byte("data"), 0o600))
	_, err := openSocket(path)
	require.Error(t, err)
	require.FileExists(t, path)
}
