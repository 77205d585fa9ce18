package process

import (
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
)

// askOnce runs a query for one value on a new connection. from is the client's IP address.
func askOnce(t *testing.T, from, dsn, query string) (value string, err error) {
	cfg, err := mysql.ParseDSN(dsn)
	require.NoError(t, err)
	cfg.DialFunc = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).DialContext
	connector, err := mysql.NewConnector(cfg)
	require.NoError(t, err)
	db := sql.OpenDB(connector)
	defer db.Close()
	err = db.QueryRow(query).Scan(&value)
	return value, err
}

// requireTLSOffered waits until the gateways offer TLS or do not, and checks that have_ssl agrees.
func requireTLSOffered(t *testing.T, want bool, gateways ...*process) {
	t.Helper()
	for _, g := range gateways {
		require.Eventually(t, func() bool {
			_, err := askOnce(t, "127.0.0.1", "root@tcp("+g.mysql+")/?tls=skip-verify", "SELECT 1")
			return want && err == nil || !want && errors.Is(err, mysql.ErrNoTLS)
		}, patience, tick)
		have, err := askOnce(t, "127.0.0.1", "root@tcp("+g.mysql+")/?tls=preferred", "SELECT @@have_ssl")
		require.NoError(t, err)
		require.Equal(t, want, have == "YES")
	}
}

// TestFirstLogin checks that each node of a new cluster admits a password with and without TLS, also after a restart, and that
// scree_auto_tls switches the certificate at all of them. The nodes then serve behind HAProxy.
func TestFirstLogin(t *testing.T) {
	parallel(t, light, 8)
	page := readPage(t, "guides/applications.md")
	c := newNodeCluster(t)
	config := filepath.Join(c.dir, "scree.toml")
	settings := strings.ReplaceAll(codeBlock(t, page, "toml"), "10.0.0.5", "127.0.0.1")
	require.NoError(t, os.WriteFile(config, []byte(settings), 0o600))
	join := c.addr(2379, 0) + "," + c.addr(2379, 1) + "," + c.addr(2379, 2)
	c.flags = []string{"--config", config, "--join", join}
	c.prepare = func(_ int, cmd *exec.Cmd) { cmd.Env = append(cmd.Env, "SCREE_SECRET="+strings.Repeat("5", 64)) }
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	root := nodes[0].open(t)
	mustExec(t, root, "CREATE USER secure IDENTIFIED BY 'secret' REQUIRE SSL", "CREATE USER plain IDENTIFIED BY 'secret'")
	for _, n := range nodes {
		for _, dsn := range []string{"secure:secret@tcp(%s)/?tls=preferred", "plain:secret@tcp(%s)/"} {
			_, err := askOnce(t, "127.0.0.1", fmt.Sprintf(dsn, n.mysql), "SELECT 1")
			require.NoError(t, err, dsn)
		}
	}

	t.Run("HAProxy", func(t *testing.T) { testHAProxy(t, c, root, codeBlock(t, page, "haproxy")) })

	mustExec(t, root, "SET GLOBAL scree_auto_tls = OFF")
	requireTLSOffered(t, false, nodes...)
	_, err := root.Exec("SET GLOBAL require_secure_transport = ON")
	require.ErrorContains(t, err, "Error 3160")
	require.Equal(t, 0, nodes[2].stop(t))
	nodes[2] = c.launch(2)
	c.await(nodes[2])
	requireTLSOffered(t, false, nodes[2])
	mustExec(t, root, "SET GLOBAL scree_auto_tls = ON")
	requireTLSOffered(t, true, nodes...)
	_, err = askOnce(t, "127.0.0.1", "secure:secret@tcp("+nodes[2].mysql+")/?tls=preferred", "SELECT 1")
	require.NoError(t, err)

	conn, err := root.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	mustExec(t, conn, "SET GLOBAL require_secure_transport = ON", "SET GLOBAL scree_auto_tls = DEFAULT")
	requireTLSOffered(t, true, nodes[0])
}

// testHAProxy runs the guide's configuration with both versions of the PROXY protocol. The client has an address of its own.
func testHAProxy(t *testing.T, c *nodeCluster, root *sql.DB, config string) {
	if _, err := exec.LookPath("haproxy"); err != nil {
		t.Skip("haproxy is not installed")
	}
	const client = "127.0.0.9"
	mustExec(t, root, "CREATE USER web@'"+client+"' IDENTIFIED BY 'secret'", "GRANT PROCESS ON *.* TO web@'"+client+"'")
	for _, option := range []string{"send-proxy", "send-proxy-v2"} {
		front, file := ports.Addr(t), filepath.Join(t.TempDir(), "haproxy.cfg")
		text := strings.NewReplacer("10.0.0.5:4000", front, "send-proxy-v2", option).Replace(config)
		for i := range 3 {
			text = strings.Replace(text, fmt.Sprintf("10.0.0.%d:4000", i+1), c.addr(4000, i), 1)
			text = strings.Replace(text, "port 10080\n", fmt.Sprintln("port", c.port(10080, i)), 1)
		}
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		launch.Run(t, exec.Command("haproxy", "-db", "-n", "100", "-f", file))
		require.Eventually(t, func() bool {
			_, err := askOnce(t, client, "root@tcp("+front+")/", "SELECT 1")
			return err == nil
		}, patience, tick)

		for _, secure := range []string{"false", "skip-verify"} {
			dsn := "web:secret@tcp(" + front + ")/?tls=" + secure
			// The gateways ask each other from the proxy's address, without a header.
			got, err := askOnce(t, client, dsn, `SELECT CONCAT_WS(' ', USER(), CURRENT_USER(), SUBSTRING_INDEX(host, ':', 1))
				FROM information_schema.cluster_processlist WHERE id = CONNECTION_ID()`)
			require.NoError(t, err)
			require.Equal(t, "web@"+client+" web@"+client+" "+client, got)
			_, err = askOnce(t, "127.0.0.8", dsn, "SELECT 1")
			require.ErrorContains(t, err, "Access denied for user 'web'@'127.0.0.8'")
		}
	}
	var audited []byte
	for i := range 3 {
		text, err := os.ReadFile(filepath.Join(c.dirOf(i), "scree-audit.log"))
		require.NoError(t, err)
		audited = append(audited, text...)
	}
	require.Equal(t, 4, strings.Count(string(audited), `"user":"web","account":"web@`+client+`","client":"`+client+":"), "%s", audited)
	require.Equal(t, 4, strings.Count(string(audited), `"client":"127.0.0.8:`), "%s", audited)
}
