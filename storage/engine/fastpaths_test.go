package engine

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A disabled structure answers no read, and answers again once it is enabled.
func TestFastPathSwitches(t *testing.T) {
	e := openMem(t)
	require.NoError(t, e.Survey())
	key := numberedVersion(1, 7)[1:]
	put(t, e, storage.CFWrite, string(key), "v")
	lower, upper := numberedKey(5)[1:], numberedKey(9)[1:]
	read := func() {
		s := e.NewSnapshot()
		points, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
		require.NoError(t, err)
		require.True(t, points.SeekGE(key))
		require.Equal(t, "v", string(points.Value()))
		points.(storage.VersionLog).LoggedVersions(7, 8)
		require.NoError(t, points.(storage.VersionLog).LogVersions(7))
		scan, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite})
		require.NoError(t, err)
		scan.(storage.DeadSpans).FindDead(lower, 9)
		scan.(storage.DeadSpans).ReportDead(lower, upper, 9)
		lock, err := s.Get(storage.CFLock, key)
		require.NoError(t, err)
		require.Nil(t, lock)
		s.Absent(storage.CFLock, key)
		for _, closer := range []interface{ Close() error }{points, scan, s} {
			require.NoError(t, closer.Close())
		}
	}
	for disabled := AllFastPaths; ; disabled >>= 1 {
		e.DisableFastPaths(disabled)
		for range 3 {
			read()
		}
		require.Equal(t, (AllFastPaths &^ disabled).String(), e.AppliedFastPaths().String())
		if disabled == 0 {
			break
		}
	}
}

func TestManualListsEveryFastPath(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/optimizations.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## Storage fast paths")
	var listed []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(section, -1) {
		listed = append(listed, row[1])
	}
	require.ElementsMatch(t, fastPathNames, listed)
	set, err := ParseFastPaths(listed)
	require.NoError(t, err)
	require.Equal(t, AllFastPaths, set)
}
