// Package mariadbtest starts MariaDB servers for tests.
package mariadbtest

import (
	"database/sql"
	"net"
	"os/exec"
	"os/user"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
)

// Start starts a server with additional options and returns its address. The server is killed when the test ends. The test is
// skipped if MariaDB is not installed.
func Start(t *testing.T, options ...string) string {
	for _, name := range []string{"mariadbd", "mariadb-install-db"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
	me, err := user.Current()
	require.NoError(t, err)
	dir := t.TempDir() // a server that starts deletes the temporary tables in its tmpdir, so each needs its own
	data, socket := filepath.Join(dir, "data"), filepath.Join(dir, "s")
	out, err := exec.Command("mariadb-install-db", "--no-defaults", "--user="+me.Username, "--datadir="+data,
		"--tmpdir="+dir, "--auth-root-authentication-method=normal", "--skip-test-db").CombinedOutput()
	require.NoError(t, err, string(out))
	addr := ports.Addr(t)
	_, port, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	launch.Run(t, exec.Command("mariadbd", append([]string{"--no-defaults", "--user=" + me.Username, "--datadir=" + data,
		"--bind-address=127.0.0.1", "--port=" + port, "--tmpdir=" + dir,
		"--socket=" + socket, "--innodb-flush-log-at-trx-commit=0", "--innodb-buffer-pool-size=32M"}, options...)...))
	return addr
}

// Connect waits until a server accepts connections and returns a pool for it.
func Connect(t *testing.T, addr string) *sql.DB {
	cfg := mysql.NewConfig()
	cfg.Net, cfg.Addr, cfg.User, cfg.Logger, cfg.MultiStatements = "tcp", addr, "root", &mysql.NopLogger{}, true
	connector, err := mysql.NewConnector(cfg)
	require.NoError(t, err)
	db := sql.OpenDB(connector)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	require.Eventually(t, func() bool { return db.PingContext(t.Context()) == nil }, 30*time.Second, 20*time.Millisecond)
	return db
}
