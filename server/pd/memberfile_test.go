package pd

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestDiscardDeletesOnlyMemberData(t *testing.T) {
	for name, c := range map[string]struct {
		files   fstest.MapFS
		foreign bool
	}{
		"nothing":       {fstest.MapFS{}, false},
		"member":        {fstest.MapFS{"pd/MEMBER": {}, "pd/member/wal/0.wal": {}}, false},
		"no member":     {fstest.MapFS{"pd/notes": {}}, true},
		"both":          {fstest.MapFS{"pd/MEMBER": {}, "pd/member/wal/0.wal": {}, "pd/notes": {}}, true},
		"after a crash": {fstest.MapFS{"pd.removed/MEMBER": {}, "pd.removed/notes": {}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "pd")
			require.NoError(t, os.CopyFS(filepath.Dir(dir), c.files))
			require.NoError(t, Discard(dir))
			require.NoDirExists(t, dir+".removed")
			if !c.foreign {
				require.NoDirExists(t, dir)
				return
			}
			left, err := filepath.Glob(filepath.Join(dir, "*"))
			require.NoError(t, err)
			require.Equal(t, []string{filepath.Join(dir, "notes")}, left)
		})
	}
}
