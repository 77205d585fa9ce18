package process

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// While tidb_snapshot is set, BACKUP reads that snapshot, and RESTORE is rejected like any other write.
func TestBackupReadsSessionSnapshot(t *testing.T) {
	parallel(t, light, 3)
	location := t.TempDir()
	db := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--secure-file-priv", location).open(t)
	db.SetMaxOpenConns(1)
	mustExec(t, db, "CREATE TABLE t (id INT)", "INSERT INTO t VALUES (7)", "BEGIN", "SELECT * FROM t")
	ts := queryString(t, db, "SELECT @@tidb_current_ts")
	mustExec(t, db, "COMMIT", "UPDATE t SET id = 8", "SET tidb_snapshot = '"+ts+"'", "BACKUP TABLE t TO '"+location+"/b'")

	restore := "RESTORE TABLE t AS old FROM '" + location + "/b'"
	_, err := db.Exec(restore)
	require.ErrorContains(t, err, "tidb_snapshot")
	mustExec(t, db, "SET tidb_snapshot = ''", restore)
	require.Equal(t, "7", queryString(t, db, "SELECT id FROM old"))
}
