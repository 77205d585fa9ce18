package deployment

import (
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql" // the driver of Server.DB
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/leaks"
	"github.com/scree-db/scree/tests/lib/ports"
)

const (
	pdPort, mysqlPort, flightPort, storePort = 2379, 4000, 8815, 20160

	replicas = 3
	// systemZone has an offset, and a daylight saving time, that are no whole hours.
	systemZone = "Australia/Lord_Howe"
)

// Cluster is a running configuration.
type Cluster struct {
	Config
	Servers []*Server
	// Files is the secure-file-priv directory of all servers.
	Files string

	evicted []string // the IDs of the stores that gatherLeaders keeps free of leaders
}

// Server is a process that accepts clients.
type Server struct {
	*launch.Process
	// DB connects as root. It keeps no idle connections, so each connection is a new session.
	DB *sql.DB

	offset int
	args   []string
}

// Start starts a cluster, and waits until its regions have all replicas. When the test ends, its clients must have disconnected,
// and all processes must be running and return to the level of resources that they have now.
func Start(t *testing.T, config Config, flags ...string) *Cluster {
	t.Helper()
	c, offset := &Cluster{Config: config, Files: t.TempDir()}, ports.Offset(t)
	offsetOf := func(i int) int { return offset + 2*i } // a placement driver has two ports
	add := func(args ...string) {
		if config.Binary {
			args = append(args, "--default-collations", "binary")
		}
		args = append(args, flags...)
		c.Servers = append(c.Servers, newServer(t, offsetOf(len(c.Servers)), append(args, "--secure-file-priv", c.Files)))
	}
	var founders []string
	for i := range replicas {
		founders = append(founders, addr(pdPort+offsetOf(i)))
	}
	for range config.Nodes {
		add("node", "--join", strings.Join(founders, ","))
	}
	if config.Nodes == 0 {
		add("playground")
	}
	if config.Gateway {
		add("gateway", "--pd", founders[0])
	}
	for _, s := range c.Servers {
		s.awaitReady(t)
	}
	c.await(t, `SELECT MIN(n) >= ? FROM (SELECT COUNT(*) n FROM information_schema.tikv_region_peers
		WHERE NOT is_learner GROUP BY region_id) regions`, min(config.Nodes, replicas))
	c.await(t, "SELECT @@collation_server = ?", config.Collation())
	level := leaks.Measure(t, c.processes()...)
	t.Cleanup(func() {
		if !t.Failed() {
			level.Check(t, c.processes()...)
		}
	})
	return c
}

// Server returns the server of the i-th client. Consecutive clients have different ones.
func (c *Cluster) Server(i uint64) *Server { return c.Servers[i%uint64(len(c.Servers))] }

// Alive reports whether all processes are running.
func (c *Cluster) Alive() bool {
	for _, s := range c.Servers {
		if !s.alive() {
			return false
		}
	}
	return true
}

func (c *Cluster) processes() (list []*launch.Process) {
	for _, s := range c.Servers {
		list = append(list, s.Process)
	}
	return list
}

// await repeats a query until it returns true.
func (c *Cluster) await(t *testing.T, query string, args ...any) {
	t.Helper()
	deadline := time.Now().Add(launch.Patience)
	for poll := time.Tick(100 * time.Millisecond); ; <-poll {
		var holds sql.NullBool
		require.NoError(t, c.Servers[0].DB.QueryRow(query, args...).Scan(&holds), query)
		if holds.Bool {
			return
		}
		require.True(t, time.Now().Before(deadline), "still false after %v: %s %v", launch.Patience, query, args)
	}
}

func newServer(t *testing.T, offset int, args []string) *Server {
	args = append(args, "--data-dir", t.TempDir(), "--port-offset", strconv.Itoa(offset), "--memory-limit", "2GiB")
	s := &Server{offset: offset, args: args}
	var err error
	s.DB, err = sql.Open("mysql", s.DSN())
	require.NoError(t, err)
	s.DB.SetMaxIdleConns(0)
	s.launch(t)
	t.Cleanup(func() {
		if assert.True(t, s.alive(), "%s has ended: %.3000s", s.Name(), s.Stderr()); t.Failed() {
			t.Log(s.Report())
		}
		assert.NoError(t, errors.Join(s.DB.Close(), s.Kill()))
	})
	return s
}

func (s *Server) launch(t *testing.T) {
	cmd := launch.Command(launch.Scree(t), s.args...)
	cmd.Env = append(cmd.Env, "TZ="+systemZone, "GOGC=600") // the default spends a fifth of the CPU time on collections
	p, err := launch.Start(cmd)
	require.NoError(t, err)
	s.Process = p
}

func (s *Server) awaitReady(t *testing.T) {
	_, err := s.Ready()
	require.NoError(t, err)
}

// Restart starts a server that has ended, with the same data and ports.
func (s *Server) Restart(t *testing.T) {
	s.launch(t)
	s.awaitReady(t)
}

func (s *Server) alive() bool {
	select {
	case <-s.Exited():
		return false
	default:
		return true
	}
}

// Addr returns the address for MySQL clients.
func (s *Server) Addr() string { return addr(mysqlPort + s.offset) }

// FlightAddr returns the address for Flight SQL clients.
func (s *Server) FlightAddr() string { return addr(flightPort + s.offset) }

// DSN returns the data source name of root.
func (s *Server) DSN() string { return "root@tcp(" + s.Addr() + ")/" }

func addr(port int) string { return fmt.Sprint("127.0.0.1:", port) }
