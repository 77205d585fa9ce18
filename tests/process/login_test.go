package process

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

// TestPasswordFromEnvironment checks that commands read root's password from MYSQL_PWD, mention that variable when a login fails,
// and never log the password.
func TestPasswordFromEnvironment(t *testing.T) {
	parallel(t, light, 4)
	const password = "kingfisher-17"
	dir, offset := t.TempDir(), freeOffset(t)
	p := start(t, dir, "--port-offset", offset)
	queryShell(t, p, "ALTER USER root IDENTIFIED BY '"+password+"'")
	_, stderr, code := scree(t, shellArgs(t, p, "-e", "SELECT 1")...)
	require.NotZero(t, code)
	require.Contains(t, stderr, "Access denied for user 'root'")
	require.Contains(t, stderr, "MYSQL_PWD")
	require.Equal(t, 0, p.stop(t))

	playground := func(password string, flags ...string) (string, error) {
		cmd := launch.Command(launch.Scree(t), append([]string{"playground", "--data-dir", dir, "--port-offset", offset}, flags...)...)
		cmd.Env = append(cmd.Env, "MYSQL_PWD="+password)
		cmd.Stdin = strings.NewReader("SELECT COUNT(*) AS n FROM tpch.region;\n")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := playground(password, "--load", "tpch:0.001", "--sql")
	require.NoError(t, err, out)
	require.Contains(t, out, "| 5 |")
	for _, flag := range []string{"--load=tpch:0.001", "--sql"} {
		out, err = playground("", flag)
		require.Error(t, err, flag)
		require.Contains(t, out, "MYSQL_PWD", flag)
	}
	logs, err := filepath.Glob(filepath.Join(dir, "*.log*"))
	require.NoError(t, err)
	require.NotEmpty(t, logs)
	for _, path := range logs {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NotContains(t, string(text), password, path)
	}
}

// TestFIPS checks that GODEBUG=fips140=only, in which the SHA-1 of a login would crash the process, is rejected at startup, and
// that fips140=on works.
func TestFIPS(t *testing.T) {
	parallel(t, light, 1)
	dir, offset := t.TempDir(), freeOffset(t)
	playground := func(mode string) (string, error) {
		cmd := launch.Command(launch.Scree(t), "playground", "--sql", "--data-dir", dir, "--port-offset", offset)
		cmd.Env = append(cmd.Env, "GODEBUG=fips140="+mode)
		cmd.Stdin = strings.NewReader("SELECT MD5('a') AS digest;\n")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	out, err := playground("only")
	require.Error(t, err)
	require.Contains(t, out, "fips140=only is not supported")
	out, err = playground("on")
	require.NoError(t, err, out)
	require.Contains(t, out, "0cc175b9c0f1b6a831c399e269772661")
}
