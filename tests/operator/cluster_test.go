// Package operator runs the unmodified programs of a MySQL operator against a cluster of processes: three stores, two gateways, a
// binary log and a time zone other than UTC. install.sh installs the programs, and `make operator` runs the tests.
package operator

import (
	"context"
	"database/sql"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql" // the driver
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var (
	tableRows = flag.Int("rows", 0, "the rows of the tables whose schema is changed; 0 skips all tests")
	ghost     = flag.String("gh-ost", "", "the path of gh-ost, which Debian lacks")
)

const (
	user, password = "operator", "secret"
	// programTimeout bounds one run of a program.
	programTimeout = 30 * time.Minute
	pollInterval   = 10 * time.Millisecond
)

// cluster is a running cluster. Programs connect to its first gateway.
type cluster struct {
	host, port string
	gateways   [2]*sql.DB
}

func TestPrograms(t *testing.T) {
	if *tableRows == 0 {
		t.Skip("needs -rows")
	}
	c := startCluster(t)
	t.Run("pt-online-schema-change", c.testPerconaSchemaChange)
	t.Run("cut-over", c.testCutOver)
	t.Run("gh-ost", c.testGhost)
	t.Run("mysqld_exporter", c.testExporter)
	t.Run("mysqladmin", c.testAdmin)
	t.Run("percona-toolkit", c.testToolkit)
	t.Run("mydumper", c.testDumper)
	t.Run("monitors", c.testMonitors)
	t.Run("skeema", c.testSkeema)
}

func startCluster(t *testing.T) *cluster {
	dir, offset := t.TempDir(), ports.Offset(t)
	start := func(role string, i int, flags ...string) launch.Endpoints {
		flags = append([]string{role, "--data-dir", filepath.Join(dir, role+strconv.Itoa(i)), "--port-offset", strconv.Itoa(offset + i)},
			flags...)
		cmd := launch.Command(launch.Scree(t), flags...)
		cmd.Env = append(cmd.Env, "TZ=America/New_York", "SCREE_INVARIANTS=0")
		_, at := launch.Serve(t, cmd)
		return at
	}
	pd := start("pd", 0).PD
	for i := range 3 {
		start("store", i, "--pd", pd)
	}
	c := &cluster{}
	for i := range c.gateways {
		addr := start("gateway", i, "--pd", pd, "--log-bin").MySQL
		db, err := sql.Open("mysql", "root@tcp("+addr+")/test?interpolateParams=true")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		if c.gateways[i] = db; i == 0 {
			c.host, c.port, err = net.SplitHostPort(addr)
			require.NoError(t, err)
		}
	}
	require.Eventually(t, func() bool {
		const query = `SELECT MIN(n) FROM (SELECT SUM(NOT is_learner) n FROM information_schema.tikv_region_peers GROUP BY region_id) r`
		var replicas int
		return c.gateways[0].QueryRow(query).Scan(&replicas) == nil && replicas == 3
	}, launch.Patience, 10*pollInterval)
	// This is the setting of docs/guides/migrate-from-mysql.md.
	c.exec(t, "SET GLOBAL max_connections = 10000",
		"CREATE USER "+user+" IDENTIFIED BY '"+password+"'", "GRANT ALL ON *.* TO "+user+" WITH GRANT OPTION")
	return c
}

func (c *cluster) exec(t *testing.T, statements ...string) {
	t.Helper()
	sqltest.Exec(t, c.gateways[0], statements...)
}

// value returns the single value of a query at the second gateway.
func (c *cluster) value(t *testing.T, query string) string {
	t.Helper()
	return sqltest.Value[string](t, c.gateways[1], query)
}

// words splits a command line. It replaces HOST, PORT, USER and PASSWORD, and DSN with the connection in percona-toolkit's format.
func (c *cluster) words(line string) []string {
	line = strings.ReplaceAll(line, "DSN", "h=HOST,P=PORT,u=USER,p=PASSWORD")
	return strings.Fields(strings.NewReplacer("HOST", c.host, "PORT", c.port, "USER", user, "PASSWORD", password).Replace(line))
}

// try runs a program in a directory, without the user's option files. more are arguments that contain spaces.
func (c *cluster) try(t *testing.T, dir, line string, more ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(t.Context(), programTimeout)
	defer cancel()
	words := append(c.words(line), more...)
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+t.TempDir())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs a program that must succeed, and returns its output.
func (c *cluster) run(t *testing.T, line string, more ...string) string {
	t.Helper()
	out, err := c.try(t, t.TempDir(), line, more...)
	require.NoError(t, err, "%s\n%s", line, out)
	return out
}
