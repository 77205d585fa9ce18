package objectstore

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A listing follows symbolic links, at the root and below it, and Delete keeps them.
func TestDirFollowsLinks(t *testing.T) {
	disk, logs, root := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(disk, root))
	require.NoError(t, os.Symlink(logs, filepath.Join(disk, "log")))
	require.NoError(t, os.Symlink(disk, filepath.Join(logs, "cycle")))
	require.NoError(t, os.Mkdir(filepath.Join(disk, lostAndFound), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(disk, lostAndFound, "#12"), nil, 0o600))
	s, err := Open(root)
	require.NoError(t, err)
	require.Empty(t, names(t, s, ""))
	put(t, s, "a", nil)
	put(t, s, "log/day/b", nil)
	require.Equal(t, []string{"a", "log/day/b"}, names(t, s, ""))
	require.NoError(t, s.Delete(t.Context(), "log/day/b"))
	put(t, s, "log/c", nil)
	require.FileExists(t, filepath.Join(logs, "c"))

	for _, target := range []string{logs, disk} {
		require.NoError(t, os.RemoveAll(target))
		_, err = Match(t.Context(), s, "*")
		require.ErrorContains(t, err, "is a symbolic link to "+target+", which does not exist")
	}
}
