package process

import (
	"bufio"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// requireServer checks the version and the default collation in the handshake and in a new session.
func requireServer(t *testing.T, p *process, number, collation string) {
	t.Helper()
	conn, err := net.Dial("tcp", p.mysql)
	require.NoError(t, err)
	defer conn.Close()
	const beforeVersion, beforeCollation = 4 + 1, 4 + 9 + 2
	r := bufio.NewReader(conn)
	_, err = r.Discard(beforeVersion)
	require.NoError(t, err)
	greeting, err := r.ReadString(0)
	require.NoError(t, err)
	rest, err := r.Peek(beforeCollation + 1)
	require.NoError(t, err)
	require.Equal(t, map[string]byte{"utf8mb4_bin": 46, "utf8mb4_0900_ai_ci": 255}[collation], rest[beforeCollation])

	var version, server string
	require.NoError(t, p.open(t).QueryRow("SELECT VERSION(), @@collation_server").Scan(&version, &server))
	require.True(t, strings.HasPrefix(version, number+"-Scree-"), version)
	require.Equal(t, []string{version + "\x00", collation}, []string{greeting, server})
}

// requireSettings checks the default collation, and the second column of EXPLAIN.
func requireSettings(t *testing.T, p *process, collation, explainColumn string) {
	t.Helper()
	requireServer(t, p, "8.4.0", collation)
	rows, err := p.open(t).Query("EXPLAIN SELECT 1")
	require.NoError(t, err)
	columns, err := rows.Columns()
	require.NoError(t, errors.Join(err, rows.Err(), rows.Close()))
	require.Equal(t, explainColumn, columns[1])
}

// The preset of a new cluster outlives the flag, and comes back from a backup, also into a cluster that is running.
func TestCompatibilityIsStored(t *testing.T) {
	parallel(t, light, 5)
	dir, offset, backup := t.TempDir(), freeOffset(t), filepath.Join(t.TempDir(), "backup")
	p := start(t, dir, "--port-offset", offset, "--compatibility", "none")
	requireSettings(t, p, "utf8mb4_bin", "estRows")
	mustExec(t, p.open(t), "CREATE TABLE login (name VARCHAR(20) PRIMARY KEY)", "INSERT INTO login VALUES ('admin'), ('Admin')")
	_, stderr, code := scree(t, "backup", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)
	require.Equal(t, 0, p.stop(t))
	require.NotContains(t, p.Stderr(), "WARNING")

	p = start(t, dir, "--port-offset", offset)
	requireSettings(t, p, "utf8mb4_bin", "estRows")
	require.Equal(t, 0, p.stop(t))
	require.NotContains(t, p.Stderr(), "WARNING")

	p = start(t, t.TempDir(), "--port-offset", offset, "--restore", backup)
	requireSettings(t, p, "utf8mb4_bin", "estRows")
	require.Equal(t, 0, p.stop(t))

	p = start(t, t.TempDir(), "--port-offset", offset)
	requireSettings(t, p, "utf8mb4_0900_ai_ci", "select_type")
	_, stderr, code = scree(t, "restore", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)
	requireSettings(t, p, "utf8mb4_bin", "estRows")
}

// The flag leaves an existing cluster as it is, and names the statement that changes it. server-version changes only the number.
func TestCompatibilityOfExistingCluster(t *testing.T) {
	parallel(t, light, 5)
	const adopt = "SET GLOBAL scree_default_collations = 'mysql', GLOBAL explain_format = 'TRADITIONAL'"
	dir, offset := t.TempDir(), freeOffset(t)
	p := start(t, dir, "--port-offset", offset, "--compatibility", "none", "--server-version", "8.0.36")
	requireServer(t, p, "8.0.36", "utf8mb4_bin")
	require.Equal(t, 0, p.stop(t))

	p = start(t, dir, "--port-offset", offset, "--compatibility", "mysql")
	requireSettings(t, p, "utf8mb4_bin", "estRows")
	mustExec(t, p.open(t), adopt)
	require.Equal(t, 0, p.stop(t))
	require.Contains(t, p.Stderr(), adopt)

	p = start(t, dir, "--port-offset", offset, "--compatibility", "mysql")
	requireSettings(t, p, "utf8mb4_0900_ai_ci", "select_type")
	require.Equal(t, 0, p.stop(t))
	require.NotContains(t, p.Stderr(), "WARNING")
}

// 0.8.0 did not record the default collations of views and stored programs. They keep those of the cluster that it has created as
// none: after a change of the defaults, after a restart, and as a part of a backup in a cluster with MySQL's.
func TestEarlierDefinitionsKeepCollations(t *testing.T) {
	parallel(t, light, 8)
	const (
		query = `SELECT CONCAT_WS(' ', (SELECT n FROM eight.of_introducer), (SELECT n FROM eight.of_convert),
			(SELECT n FROM eight.of_cast), (SELECT n FROM eight.of_system), eight.is_latin_ann('ANN'), MAX(known)) FROM eight.greeted`
		want   = "1 1 4 1 0 0"
		change = "SET GLOBAL scree_default_collations = 'mysql', GLOBAL default_collation_for_utf8mb4 = utf8mb4_0900_ai_ci"
	)
	check := func(p *process, collation string) {
		t.Helper()
		requireServer(t, p, "8.4.0", collation)
		db := p.open(t)
		mustExec(t, db, "REPLACE INTO eight.greeted (id, name) VALUES (2, 'ANN')")
		require.Equal(t, want, queryString(t, db, query))
		require.Equal(t, [][]string{{"3", "1"}}, sqltest.Query(t, db, "CALL eight.count_anns()").Texts("NULL"))
	}
	p, dir := startRecorded(t, "format-8")
	requireSettings(t, p, "utf8mb4_bin", "estRows")
	check(p, "utf8mb4_bin")
	_, err := p.open(t).Exec(change)
	require.ErrorContains(t, err, feature.FinalizeHint)
	backup := filepath.Join(t.TempDir(), "backup")
	_, stderr, code := scree(t, "backup", backup, "--pd", p.pd)
	require.Zero(t, code, stderr)

	finalizeRecorded(t, p)
	mustExec(t, p.open(t), change)
	check(p, "utf8mb4_0900_ai_ci")
	require.Equal(t, 0, p.stop(t))
	check(start(t, dir, "--port-offset", freeOffset(t)), "utf8mb4_0900_ai_ci")

	p = start(t, t.TempDir(), "--port-offset", freeOffset(t), "--secure-file-priv", filepath.Dir(backup))
	mustExec(t, p.open(t), "RESTORE DATABASE eight FROM '"+backup+"'")
	check(p, "utf8mb4_0900_ai_ci")
}

func TestCompatibilityRefusals(t *testing.T) {
	parallel(t, light, 1)
	for flags, want := range map[string]string{
		"--compatibility oracle":    `unknown compatibility "oracle": want none or mysql`,
		"--server-version 8.4":      `invalid server-version "8.4"`,
		"--default-collations none": `unknown default-collations "none"`,
	} {
		args := []string{"playground", "--data-dir", t.TempDir(), "--port-offset", freeOffset(t)}
		_, stderr, code := scree(t, append(args, strings.Fields(flags)...)...)
		require.NotZero(t, code)
		require.Contains(t, stderr, want)
	}
}
