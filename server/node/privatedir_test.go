package node_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/node"
)

// Only its owner can enter a data directory, whether it is new, from an earlier release or the root of a tmpfs. The directory for
// temporary files is refused and left alone.
func TestDataDirectoriesArePrivate(t *testing.T) {
	requireMode := func(dir string, want fs.FileMode) {
		t.Helper()
		info, err := os.Stat(dir)
		require.NoError(t, err)
		require.Equal(t, want, info.Mode().Perm())
	}
	old, volume, shared := t.TempDir(), t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", shared)
	require.NoError(t, os.Chmod(volume, fs.ModeSticky|0o777))
	require.NoError(t, os.Chmod(old, 0o755))
	require.NoError(t, os.Chmod(shared, fs.ModeSticky|0o777))
	for _, dir := range []string{old, volume, filepath.Join(shared, "new")} {
		lock, err := node.LockDir(dir)
		require.NoError(t, err)
		require.NoError(t, lock.Unlock())
		requireMode(dir, 0o700)
	}
	_, err := node.LockDir(shared)
	require.ErrorContains(t, err, "shared by all users")
	requireMode(shared, 0o777)
}
