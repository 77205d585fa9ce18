package main

import (
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestForeignDirectoryIsRefused(t *testing.T) {
	parent := t.TempDir()
	own := filepath.Join(parent, "own")
	require.NoError(t, claimDir(own))
	require.NoError(t, os.Mkdir(filepath.Join(own, "rows"), 0o755))
	require.NoError(t, claimDir(own))
	require.ErrorContains(t, claimDir(parent), "choose an empty directory")
}

func TestForeignServerIsRefused(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer other.Close()
	p := &process{mysql: other.Addr().(*net.TCPAddr).Port}
	require.ErrorIs(t, p.start(), syscall.EADDRINUSE)
}
