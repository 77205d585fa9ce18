package process

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// TestBackup backs up a cluster to a directory and to S3 during concurrent transfers, and restores it into a new cluster. Transfers
// are atomic in the backup, and schemas, users, auto-increment counters and global variables are restored. A restore rejects a
// non-empty cluster and a damaged backup, and gateways do not start until an interrupted restore has been completed.
func TestBackup(t *testing.T) {
	parallel(t, light, 5)
	offset := freeOffset(t)
	p := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", offset)
	db := p.open(t)
	mustExec(t, db,
		"CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT)",
		"INSERT INTO accounts WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i, 100 FROM n",
		"CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(99) COLLATE utf8mb4_general_ci, "+
			"at TIMESTAMP DEFAULT NOW(), UNIQUE (text))",
		"INSERT INTO notes (text) VALUES ('é'), ('😀')",
		"CREATE VIEW loud AS SELECT UPPER(text) AS text FROM notes",
		"CREATE TABLE log (id INT)", "CREATE TRIGGER noted AFTER INSERT ON notes FOR EACH ROW INSERT INTO log VALUES (NEW.id)",
		"CREATE FUNCTION twice (n INT) RETURNS INT DETERMINISTIC RETURN 2 * n",
		"CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2040-01-01' DO DELETE FROM log",
		"CREATE PLACEMENT POLICY near FOLLOWERS=2", "ALTER TABLE log PLACEMENT POLICY=near",
		"CREATE ROLE reader", "GRANT SELECT ON mysql.* TO reader",
		"CREATE USER joe IDENTIFIED BY 'secret'", "GRANT reader TO joe", "GRANT SELECT ON test.* TO joe",
		"SET GLOBAL max_connections = 77")
	stop := startTransfers(t, db)
	bucket := objectstoretest.Start(t).URL("bucket/backups/monday")
	_, stderr, code := scree(t, "backup", bucket, "--pd", p.pd)
	require.Zero(t, code, stderr)
	backup := filepath.Join(t.TempDir(), "backup")
	out, stderr, code := scree(t, "backup", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)
	require.Contains(t, out, "backed up")
	require.NotZero(t, stop())

	_, stderr, code = scree(t, "backup", backup, "--pd", p.pd)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "is not empty")
	_, stderr, code = scree(t, "restore", backup, "--pd", p.pd)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "has tables or users already")

	checkRestored(t, start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--restore", bucket))
	testInterruptedRestore(t, backup)
}

// startTransfers moves money between accounts in the background. stop ends the transfers and returns their number.
func startTransfers(t *testing.T, db *sql.DB) (stop func() int) {
	done, moved := make(chan struct{}), make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-done:
				moved <- n
				return
			default:
			}
			_, err := db.Exec("UPDATE accounts SET balance = balance + IF(id = ?, 1, -1) WHERE id IN (?, ?)", n%999+1,
				n%999+1, n%999+2)
			if err != nil {
				t.Error(err)
			}
		}
	}()
	return func() int { close(done); return <-moved }
}

func checkRestored(t *testing.T, p *process) {
	db := p.open(t)
	for query, want := range map[string]string{
		"SELECT CONCAT(COUNT(*), ' ', SUM(balance)) FROM accounts":                   "1000 100000",
		"SELECT GROUP_CONCAT(text ORDER BY LENGTH(text)) FROM loud":                  "É,😀",
		"SELECT @@max_connections":                                                   "77",
		"SELECT COUNT(*) FROM notes WHERE text = 'E'":                                "1",
		"SELECT COUNT(*) FROM mysql.user WHERE user = 'joe'":                         "1",
		"SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'test'": "4",
		"SELECT twice(21)": "42",
		"SELECT CONCAT(event_name, ' ', status) FROM information_schema.events": "nightly ENABLED",
		"SELECT policy_name FROM information_schema.placement_policies":         "near",
		"SELECT CONCAT(from_user, ' ', to_user) FROM mysql.role_edges":          "reader joe",
	} {
		var got string
		require.NoError(t, db.QueryRow(query).Scan(&got), query)
		require.Equal(t, want, got, query)
	}
	mustExec(t, db, "INSERT INTO notes (text) VALUES ('new')", "ADMIN CHECK TABLE notes, accounts")
	require.Equal(t, "1", queryString(t, db, "SELECT COUNT(*) FROM log"), "the trigger must fire for the new row only")
	joe, err := sql.Open("mysql", "joe:secret@tcp("+p.mysql+")/test")
	require.NoError(t, err)
	require.NoError(t, joe.Ping())
	require.NoError(t, joe.Close())
}

// testInterruptedRestore makes a restore fail by truncating the last backup file, repairs the file, and resumes the restore.
func testInterruptedRestore(t *testing.T, backup string) {
	dir, offset := t.TempDir(), freeOffset(t)
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	startRole(t, "store", filepath.Join(dir, "store"), "--pd", pd.pd, "--port-offset", offset)
	files, err := filepath.Glob(filepath.Join(backup, "*.zst"))
	require.NoError(t, err)
	last := files[len(files)-1]
	whole, err := os.ReadFile(last)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(last, whole[:len(whole)/2], 0o600))
	_, stderr, code := scree(t, "restore", backup, "--pd", pd.pd)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "the backup is damaged")

	_, stderr, code = scree(t, "gateway", "--data-dir", filepath.Join(dir, "gateway"), "--pd", pd.pd, "--port-offset", offset)
	require.Equal(t, 1, code)
	require.True(t, strings.Contains(stderr, "run scree restore again"), stderr)

	require.NoError(t, os.WriteFile(last, whole, 0o600))
	out, stderr, code := scree(t, "restore", backup, "--pd", pd.pd)
	require.Zero(t, code, stderr)
	require.Contains(t, out, "restored")
	checkRestored(t, startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", pd.pd, "--port-offset", offset))
}
