package views

import (
	"database/sql"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/sqlgateway"
	gateway "github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/tests/testcluster"
)

// Replicas get an ordinary view, and none of its stored rows. A backup has the definition, and the restored view is built again.
func TestBinaryLogAndBackup(t *testing.T) {
	t.Parallel()
	files, err := sqlgateway.OpenFiles(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, files.Close()) })
	g, err := sqlgateway.Start(testcluster.Start(t, testcluster.Options{}).Nodes, gateway.Config{
		Addr: "127.0.0.1:0", GatewayID: "logging", LogBin: true, Files: files, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, g.Close()) })
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test", g.SQL.Addr()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	s := connect(t, db)
	createTotals(s)
	backup := filepath.Join(files.Dir(), "backup")
	s.exec("UPDATE t SET x = 1", "REFRESH MATERIALIZED VIEW v", "BACKUP DATABASE test TO '"+backup+"'", "DROP MATERIALIZED VIEW v")

	var events string
	require.Eventually(t, func() bool {
		events = strings.Join(s.rows("SHOW BINLOG EVENTS"), "\n")
		return strings.Contains(events, "DROP VIEW `v`")
	}, time.Minute, 10*time.Millisecond)
	require.Contains(t, events, "CREATE ALGORITHM=TEMPTABLE")
	require.NotContains(t, events, "MATERIALIZED")
	require.Equal(t, 2, strings.Count(events, "Table_map"), "only the two changes of t have rows: %s", events)

	s.exec("DROP DATABASE test", "RESTORE DATABASE test FROM '"+backup+"'", "USE test")
	s.expect("SELECT * FROM v", "1|2|2", "2|1|1")
	s.await("v", "state = 'ready'")
	s.expectStored("v", "SELECT * FROM v", "1|2|2", "2|1|1")
}
