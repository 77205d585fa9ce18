package sqlgateway

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

func TestFilesKeepPartitionDirectories(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "y=2026"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "y=2026", "a.csv"), []byte("v\n1\n"), 0o600))
	files, err := OpenFiles(dir)
	require.NoError(t, err)
	defer func() { require.NoError(t, files.Close()) }()
	found, err := files.Find("*/*.csv")
	require.NoError(t, err)
	table, err := tabular.Survey(t.Context(), found, tabular.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{"a.csv: if the directory y=2026 is a partition, its column y is not in the file and not imported"},
		table.Warnings())
}
