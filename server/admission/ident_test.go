package admission

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// A directory of the first release is format 1 without saying so; one of a later release is left alone.
func TestStorageFormat(t *testing.T) {
	dir := t.TempDir()
	write := func(text string) { require.NoError(t, os.WriteFile(filepath.Join(dir, "IDENT"), []byte(text), 0o644)) }
	write(`{"cluster_id":7,"store_id":1,"api_version":0}`)
	id, err := LoadIdent(vfs.Default, dir)
	require.NoError(t, err)
	require.Zero(t, id.Format)

	id.Format = storageFormat
	require.NoError(t, id.save(vfs.Default, dir))
	again, err := LoadIdent(vfs.Default, dir)
	require.NoError(t, err)
	require.Equal(t, id, again)

	write(`{"cluster_id":7,"store_id":1,"api_version":0,"format":99}`)
	_, err = LoadIdent(vfs.Default, dir)
	require.ErrorContains(t, err, "storage format 99")
}
