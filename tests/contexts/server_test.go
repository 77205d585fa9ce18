package contexts

import (
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/launch"
	"github.com/scree-db/scree/tests/ports"
)

const (
	replicas   = 3
	flightPort = 8815
	systemZone = "Australia/Lord_Howe"
)

// server is a playground.
type server struct {
	process    *launch.Process
	dir        string
	db         *sql.DB
	flightAddr string
	// killed is set when a statement has exceeded its time limit.
	killed atomic.Bool
}

// startServer starts a server for the subtest t. It lasts until it is stopped or the test owner ends.
func startServer(owner, t *testing.T) *server {
	offset, dir := ports.Offset(owner), owner.TempDir()
	cmd := launch.Command(launch.Scree(t), "playground", "--data-dir", dir, "--port-offset", strconv.Itoa(offset),
		"--stores", strconv.Itoa(*stores), "--memory-limit", "2GiB")
	cmd.Env = append(cmd.Env, "TZ="+systemZone, "GOGC=900") // the default spends a fifth of the CPU time on collections
	process, err := launch.Start(cmd)
	require.NoError(t, err)
	owner.Cleanup(func() { require.NoError(owner, process.Kill()) })
	endpoints, err := process.Ready()
	require.NoError(t, err)
	db, err := sql.Open("mysql", "root@tcp("+endpoints.MySQL+")/")
	require.NoError(t, err)
	owner.Cleanup(func() { require.NoError(owner, db.Close()) })
	db.SetMaxIdleConns(0) // so that the state of a session does not outlive its use
	s := &server{process: process, dir: dir, db: db, flightAddr: net.JoinHostPort("127.0.0.1", strconv.Itoa(flightPort+offset))}

	c := s.connect(t)
	c.mustExec(createSink()...)
	c.await("every region has its replicas", fmt.Sprintf(`SELECT MIN(n) = %d FROM (SELECT COUNT(*) n
		FROM information_schema.tikv_region_peers WHERE NOT is_learner GROUP BY region_id) regions`, min(*stores, replicas)))
	return s
}

// stop kills the server and deletes its data.
func (s *server) stop(t *testing.T) {
	require.NoError(t, s.process.Kill())
	require.NoError(t, os.RemoveAll(s.dir))
}

// alive reports whether the server can run further statements.
func (s *server) alive() bool {
	select {
	case <-s.process.Exited():
		return false
	default:
		return !s.killed.Load()
	}
}

// session is a connection of each protocol, with equal settings.
type session struct {
	t      *testing.T
	server *server
	mysql  *mysqlClient
	flight *flightClient
	// history has the statements that have created the session's objects and settings.
	history []string
	// flightDiffers is set if Flight SQL has refused a setting, such as another character set.
	flightDiffers bool
}

func (s *server) connect(t *testing.T) *session {
	conn, err := s.db.Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() {
		if err := conn.Close(); s.alive() {
			require.NoError(t, err)
		}
	})
	return &session{t: t, server: s, mysql: &mysqlClient{conn}, flight: dialFlight(t, s)}
}

var errEndless = errors.New("a statement has not ended")

// limited runs a statement. If that exceeds the time limit, it kills the server, which may be unable to end the statement.
// SIGQUIT makes the server print its goroutines as it dies.
func (s *session) limited(text string, run func() result) result {
	timer := time.AfterFunc(*timeLimit, func() {
		s.server.killed.Store(true)
		assert.NoError(s.t, s.server.process.Signal(syscall.SIGQUIT))
	})
	r := run()
	if !timer.Stop() {
		require.NoError(s.t, s.server.process.Kill())
		return result{err: fmt.Errorf("%w after %v: %.100s", errEndless, *timeLimit, text)}
	}
	return r
}

func (s *session) exec(c client, text string) result {
	return s.limited(text, func() result { return c.exec(s.t.Context(), text) })
}

func (s *session) query(text string) result {
	return s.limited(text, func() result { return s.mysql.query(s.t.Context(), text, nil) })
}

func (s *session) mustExec(list ...string) {
	s.t.Helper()
	for _, text := range list {
		s.history = append(s.history, text)
		require.NoError(s.t, s.exec(s.mysql, text).err, "%.2000s", text)
	}
}

// mustSet changes the settings of both connections.
func (s *session) mustSet(list ...string) {
	s.t.Helper()
	s.mustExec(list...)
	for _, text := range list {
		require.NoError(s.t, s.exec(s.flight, text).err, text)
	}
}

// column returns the first column of a query.
func (s *session) column(text string) (values []string) {
	s.t.Helper()
	r := s.query(text)
	require.NoError(s.t, r.err, text)
	for _, row := range r.rows {
		values = append(values, row[0].String)
	}
	return values
}

// await repeats queries until the last one returns 1.
func (s *session) await(what string, queries ...string) {
	s.t.Helper()
	deadline := time.After(launch.Patience)
	for poll := time.Tick(20 * time.Millisecond); ; {
		var last []string
		for _, text := range queries {
			last = s.column(text)
		}
		if last[0] == "1" {
			return
		}
		select {
		case <-poll:
		case <-deadline:
			s.t.Fatalf("after %v, it is not true that %s", launch.Patience, what)
		}
	}
}
