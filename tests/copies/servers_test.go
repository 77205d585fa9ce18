package copies

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/mariadbtest"
	"github.com/scree-db/scree/tests/ports"
)

type serverKind int

const (
	scree serverKind = iota
	mySQL
	mariaDB
)

// The zones of Scree's processes. Neither is a whole number of hours from UTC, and the first has daylight saving time.
const (
	clusterZone = "America/St_Johns"
	otherZone   = "Asia/Kathmandu"
)

// timeout bounds every wait.
const timeout = time.Minute

type server struct {
	kind serverKind
	addr string
	pd   string // the address of Scree's placement driver
	db   *sql.DB
}

func connect(t *testing.T, kind serverKind, addr string) *server {
	s := &server{kind: kind, addr: addr, db: mariadbtest.Connect(t, addr)}
	s.db.SetMaxIdleConns(0) // so that session variables do not outlive their use
	return s
}

// startScree starts a playground in a time zone. It is killed when the test ends.
func startScree(t *testing.T, zone string, flags ...string) *server {
	offset := ports.Offset(t)
	logPath := filepath.Join(t.ArtifactDir(), "scree.log")
	log, err := os.Create(logPath)
	require.NoError(t, err)
	defer log.Close()
	args := []string{"playground", "--data-dir", t.TempDir(), "--port-offset", fmt.Sprint(offset)}
	cmd := exec.Command(*binary, append(args, flags...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "TZ="+zone), log
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	ready := make(chan bool, 2)
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "ready in") {
				ready <- true
			}
		}
		close(ready)
	}()
	t.Cleanup(func() {
		assert.NoError(t, cmd.Process.Kill())
		assert.Error(t, cmd.Wait()) // it was killed
	})
	select {
	case ok := <-ready:
		if !ok {
			text, err := os.ReadFile(logPath)
			require.NoError(t, err)
			t.Fatalf("scree ended before it was ready:\n%s", text)
		}
	case <-time.After(timeout):
		t.Fatal("scree is not ready")
	}
	s := connect(t, scree, fmt.Sprint("127.0.0.1:", 4000+offset))
	s.pd = fmt.Sprint("127.0.0.1:", 2379+offset)
	require.NotEqual(t, "0", s.records(t, "SELECT TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(), NOW()) AS n")[0]["n"], "Scree runs in UTC")
	return s
}

// command runs a command of the binary, which must succeed.
func command(t *testing.T, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, *binary, args...)
	cmd.Env = append(os.Environ(), "TZ="+otherZone)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("scree %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// exec also works in cleanup functions, where the test's context is canceled.
func (s *server) exec(t *testing.T, statement string) {
	t.Helper()
	_, err := s.db.ExecContext(context.WithoutCancel(t.Context()), statement)
	require.NoError(t, err, statement)
}

// records returns the rows of a result as maps from column names to values.
func (s *server) records(t *testing.T, query string) (result []map[string]string) {
	t.Helper()
	rows, err := s.db.QueryContext(t.Context(), query)
	require.NoError(t, err, query)
	columns, values := scan(t, rows)
	for _, row := range values {
		record := map[string]string{}
		for i, name := range columns {
			record[name] = row[i]
		}
		result = append(result, record)
	}
	return result
}
