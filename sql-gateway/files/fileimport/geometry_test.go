package fileimport_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// Geometries reach the server unchanged, and WKT gets the SRID of its column.
func TestGeometryColumn(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	load := func(mode fileimport.Mode, text string) {
		path := filepath.Join(t.TempDir(), "places")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		o := fileimport.Options{Server: server, Database: "test", Mode: mode, Files: []tabular.File{tabular.OnDisk(path)}}
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		require.NoError(t, plan.Import(t.Context(), o))
	}
	load(fileimport.Create, `{"type": "FeatureCollection", "features": [
		{"type": "Feature", "id": 1, "properties": {}, "geometry": {"type": "Point", "coordinates": [13.4, 52.5]}}]}`)
	load(fileimport.Append, "id,geometry\n2,POINT(139.7 35.7)\n3,0xE61000000101000000000000000000F03F0000000000000040\n")
	var got string
	require.NoError(t, c.DB.QueryRow("SELECT GROUP_CONCAT(ST_AsText(geometry) ORDER BY id) FROM test.places").Scan(&got))
	require.Equal(t, "POINT(52.5 13.4),POINT(35.7 139.7),POINT(2 1)", got)
}
