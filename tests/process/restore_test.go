package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// TestGatewayStartsDuringRestore repeatedly starts a gateway during a restore, as a service manager would. The starts must not
// disturb the restore: tables created afterwards get unused IDs, so dropping them deletes no restored rows. A second restore is
// refused while the first holds its lease, even after the first was killed.
func TestGatewayStartsDuringRestore(t *testing.T) {
	parallel(t, light, 20)
	backup := makeBackup(t)
	dir, offset := t.TempDir(), freeOffset(t)
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	startRole(t, "store", filepath.Join(dir, "store"), "--pd", pd.pd, "--port-offset", offset)
	gateway := []string{"--pd", pd.pd, "--port-offset", offset}
	refused := func() {
		t.Helper()
		_, stderr, code := scree(t, append([]string{"gateway", "--data-dir", filepath.Join(dir, "gateway")}, gateway...)...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, "a backup is being restored")
	}

	slow := holdLastFile(t, backup)
	restoring := startCommand(t, "restore", backup, "--pd", pd.pd)
	require.True(t, slow.awaitReader(t, restoring), "the restore has ended")
	for range 3 {
		refused()
	}
	_, stderr, code := scree(t, "restore", backup, "--pd", pd.pd)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "another scree restore is running")
	restoring.kill(t)
	require.NoError(t, slow.pipe.Close())
	refused()

	for restoring = nil; restoring == nil; { // until the lease of the killed restore expires
		time.Sleep(commandTick)
		if next := startCommand(t, "restore", backup, "--pd", pd.pd); slow.awaitReader(t, next) {
			restoring = next
		}
	}
	refused()
	slow.release(t)
	require.Equal(t, 0, restoring.wait(t), restoring.Stderr())

	db := startRole(t, "gateway", filepath.Join(dir, "gateway"), gateway...).open(t)
	for i := range 10 {
		mustExec(t, db, fmt.Sprintf("CREATE TABLE fresh%d (id INT "+
			"PRIMARY KEY, v VARCHAR(20)) PARTITION BY HASH (id) PARTITIONS 3", i))
		require.Zero(t, sqltest.Value[int](t, db, fmt.Sprintf("SELECT COUNT(*) FROM fresh%d", i)))
		mustExec(t, db, fmt.Sprintf("DROP TABLE fresh%d", i))
	}
	for i := range backupTables {
		sum := sqltest.Value[int](t, db, fmt.Sprintf("SELECT SUM(v) FROM t%d", i))
		require.Equal(t, i*100, sum)
	}
}

const backupTables = 20

// makeBackup returns a backup of the tables t0, t1, ..., which have 100 rows each.
func makeBackup(t *testing.T) string {
	p := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t))
	db := p.open(t)
	for i := range backupTables {
		mustExec(t, db, fmt.Sprintf("CREATE TABLE t%d (id INT PRIMARY KEY, v INT)", i),
			fmt.Sprintf("INSERT INTO t%d WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) "+
				"SELECT i, %d FROM n", i, i))
	}
	backup := filepath.Join(t.TempDir(), "backup")
	_, stderr, code := scree(t, "backup", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)
	require.Equal(t, 0, p.stop(t))
	return backup
}

// heldFile is a file replaced by a named pipe, so that the test controls when its reader proceeds.
type heldFile struct {
	path    string
	content []byte
	pipe    *os.File // the write end; set once a reader has opened the pipe
}

// holdLastFile replaces the last file of a backup with a named pipe.
func holdLastFile(t *testing.T, backup string) *heldFile {
	files, err := filepath.Glob(filepath.Join(backup, "*.zst"))
	require.NoError(t, err)
	h := &heldFile{path: files[len(files)-1]}
	h.content, err = os.ReadFile(h.path)
	require.NoError(t, err)
	require.NoError(t, os.Remove(h.path))
	require.NoError(t, syscall.Mkfifo(h.path, 0o600))
	return h
}

// awaitReader waits until p opens the file. It returns false if p exits first.
func (h *heldFile) awaitReader(t *testing.T, p *process) bool {
	t.Helper()
	for begin := time.Now(); ; time.Sleep(time.Millisecond) {
		pipe, err := os.OpenFile(h.path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			h.pipe = pipe
			return true
		}
		require.ErrorIs(t, err, syscall.ENXIO)
		require.Less(t, time.Since(begin), patience)
		select {
		case <-p.Exited():
			return false
		default:
		}
	}
}

// release writes the file's content to the pipe and closes it.
func (h *heldFile) release(t *testing.T) {
	t.Helper()
	_, err := h.pipe.Write(h.content)
	require.NoError(t, errors.Join(err, h.pipe.Close()))
}
