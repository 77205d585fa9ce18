package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// A manifest round-trips. Read rejects a backup that has no manifest or has the format of a later release.
func TestReadValidatesManifest(t *testing.T) {
	dir := t.TempDir()
	location, err := objectstore.Open(dir)
	require.NoError(t, err)
	_, err = Read(t.Context(), location)
	require.ErrorContains(t, err, "has no finished backup")
	m := &Manifest{
		TS:        470655682011463682,
		Variables: map[string]string{"max_connections": "7"},
		Files:     []File{{Name: "1", Pairs: 2, Bytes: 3}},
	}
	require.NoError(t, m.write(t.Context(), location))
	got, err := Read(t.Context(), location)
	require.NoError(t, err)
	require.Equal(t, m, got)
	file := filepath.Join(dir, manifestName)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	later := bytes.Replace(text, []byte(`"format": 1`), []byte(`"format": 3`), 1)
	require.NoError(t, os.WriteFile(file, later, 0o600))
	_, err = Read(t.Context(), location)
	require.ErrorContains(t, err, "has format 3; this release reads formats up to 2")
}
