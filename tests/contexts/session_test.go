package contexts

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/launch"
)

// session is a connection of each protocol, with equal settings.
type session struct {
	t       *testing.T
	cluster *deployment.Cluster
	mysql   *mysqlClient
	flight  *flightClient
	// history has the statements that have created the session's objects and settings.
	history []string
	// flightDiffers is set if Flight SQL has refused a setting, such as another character set.
	flightDiffers bool
}

// connect opens a session at the n-th server. Its Flight SQL connection goes to the next one.
func connect(t *testing.T, c *deployment.Cluster, n uint64) *session {
	conn, err := c.Server(n).DB.Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() {
		if err := conn.Close(); c.Alive() {
			require.NoError(t, err)
		}
	})
	return &session{t: t, cluster: c, mysql: &mysqlClient{conn}, flight: dialFlight(t, c.Server(n+1).FlightAddr())}
}

var errEndless = errors.New("a statement has not ended")

// limited runs a statement. If that exceeds the time limit, it kills the servers, which may be unable to end the statement.
// SIGQUIT makes them print their goroutines as they die.
func (s *session) limited(text string, run func() result) result {
	timer := time.AfterFunc(*timeLimit, func() {
		for _, server := range s.cluster.Servers {
			assert.NoError(s.t, server.Signal(syscall.SIGQUIT))
		}
	})
	r := run()
	if !timer.Stop() {
		for _, server := range s.cluster.Servers {
			<-server.Exited()
		}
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
