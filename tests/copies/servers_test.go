package copies

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
	"github.com/scree-db/scree/tests/lib/ports"
	"github.com/scree-db/scree/tests/lib/sqltest"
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

func (s *server) dsn() string { return "root@tcp(" + s.addr + ")/" }

// startScree starts a playground in a time zone. It is killed when the test ends.
func startScree(t *testing.T, zone string, flags ...string) *server {
	args := []string{"playground", "--data-dir", t.TempDir(), "--port-offset", fmt.Sprint(ports.Offset(t))}
	cmd := launch.Command(launch.Scree(t), append(args, flags...)...)
	cmd.Env = append(cmd.Env, "TZ="+zone)
	_, endpoints := launch.Serve(t, cmd)
	s := connect(t, scree, endpoints.MySQL)
	s.pd = endpoints.PD
	require.NotEqual(t, "0", s.records(t, "SELECT TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(), NOW()) AS n")[0]["n"], "Scree runs in UTC")
	return s
}

// command runs a command of the binary, which must succeed.
func command(t *testing.T, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := launch.CommandContext(ctx, launch.Scree(t), args...)
	cmd.Env = append(cmd.Env, "TZ="+otherZone)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("scree %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// exec also works in cleanup functions, where the test's context is canceled.
func (s *server) exec(t *testing.T, statement string) {
	t.Helper()
	sqltest.Exec(t, s.db, statement)
}

// records returns the rows of a result as maps from column names to values.
func (s *server) records(t *testing.T, query string) []map[string]string {
	t.Helper()
	return sqltest.Query(t, s.db, query).Records(null)
}
