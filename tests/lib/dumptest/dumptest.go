// Package dumptest copies databases with the programs mysqldump and mysql, as the manual describes. It uses the first on the PATH,
// which may be MySQL's or MariaDB's.
package dumptest

import (
	"bytes"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// Dump returns the dump of a database, without comments. The test is skipped if the programs are not installed.
func Dump(t *testing.T, dsn, database string, flags ...string) string {
	t.Helper()
	for _, name := range []string{"mysqldump", "mysql"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
	args := append([]string{"--single-transaction", "--routines", "--events", "--skip-comments", database}, flags...)
	version, err := exec.CommandContext(t.Context(), "mysqldump", "--version").Output()
	require.NoError(t, err)
	if !strings.Contains(string(version), "MariaDB") {
		args = append(args, "--set-gtid-purged=OFF") // otherwise, loading changes a global variable
	}
	return run(t, dsn, "", "mysqldump", args...)
}

// WithoutDefiners makes the loading account the definer of what root has defined, for a server that may have no 'root'@'%'.
func WithoutDefiners(dump string) string {
	return strings.ReplaceAll(dump, "DEFINER=`root`@`%`", "DEFINER=CURRENT_USER")
}

// Load runs a dump in an existing database.
func Load(t *testing.T, dsn, database, dump string) {
	t.Helper()
	run(t, dsn, dump, "mysql", "--binary-mode", database)
}

func run(t *testing.T, dsn, input, program string, args ...string) string {
	t.Helper()
	config, err := mysql.ParseDSN(dsn)
	require.NoError(t, err)
	host, port, err := net.SplitHostPort(config.Addr)
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), program, append([]string{
		"--no-defaults", "--protocol=tcp", "--host=" + host, "--port=" + port, "--user=" + config.User, "--default-character-set=utf8mb4",
	}, args...)...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stdin, cmd.Stderr = append(cmd.Environ(), "MYSQL_PWD="+config.Passwd), strings.NewReader(input), &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s at %s: %.2000s", program, config.Addr, &stderr)
	return string(out)
}
