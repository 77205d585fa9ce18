package browser

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/clientsuite/launch"
	"github.com/scree-db/scree/tests/lib/clientsuite/ports"
)

// node is one of three processes with all roles.
type node struct {
	args  []string
	store string // address
	*launch.Process
	launch.Endpoints
}

func startNodes(t *testing.T) (nodes [3]*node) {
	var offsets []int
	var drivers []string
	for i := range nodes {
		offsets = append(offsets, ports.Offset(t))
		drivers = append(drivers, fmt.Sprintf("127.0.0.1:%d", 2379+offsets[i]))
	}
	for i := range nodes {
		nodes[i] = &node{store: fmt.Sprintf("127.0.0.1:%d", 20160+offsets[i]), args: []string{
			"node", "--data-dir", t.TempDir(), "--port-offset", strconv.Itoa(offsets[i]), "--join", strings.Join(drivers, ","),
		}}
		nodes[i].start(t)
	}
	for _, n := range nodes {
		n.awaitReady(t)
	}
	return nodes
}

func (n *node) start(t *testing.T) {
	n.Process = launch.Run(t, launch.Command(launch.Scree(t), n.args...))
}

func (n *node) awaitReady(t *testing.T) {
	var err error
	n.Endpoints, err = n.Ready()
	require.NoError(t, err)
}

// client is one session.
type client struct {
	t  *testing.T
	db *sql.DB
}

func (n *node) connect(t *testing.T, user string) client {
	db, err := sql.Open("mysql", user+"@tcp("+n.MySQL+")/test?multiStatements=true")
	require.NoError(t, err)
	db.SetMaxOpenConns(1)
	t.Cleanup(func() { db.Close() }) // it fails if the node was killed
	return client{t, db}
}

func (c client) exec(text string) {
	c.t.Helper()
	_, err := c.db.Exec(text)
	require.NoError(c.t, err, text)
}

func (c client) value(query string) string {
	c.t.Helper()
	var v sql.NullString
	require.NoError(c.t, c.db.QueryRow(query).Scan(&v), query)
	return v.String
}

// await polls until a query returns 1.
func (c client) await(query string) {
	c.t.Helper()
	deadline := time.Now().Add(launch.Patience)
	for tick := time.Tick(500 * time.Millisecond); c.value(query) != "1"; <-tick {
		require.True(c.t, time.Now().Before(deadline), query)
	}
}

// begin runs a statement in the background.
func (c client) begin(text string) (wait func()) {
	done := make(chan error, 1)
	go func() {
		_, err := c.db.Exec(text)
		done <- err
	}()
	return func() { require.NoError(c.t, <-done, text) }
}

// repeat has clients run a statement, at most once in each interval. Failures are a part of the incidents, and are logged.
func repeat(clients []client, interval time.Duration, text string, arg func() int) (stop func()) {
	ctx, cancel := context.WithCancel(clients[0].t.Context())
	var running sync.WaitGroup
	for _, c := range clients {
		running.Go(func() {
			logged := false
			for tick := time.Tick(interval); ctx.Err() == nil; <-tick {
				if _, err := c.db.ExecContext(c.t.Context(), text, arg()); err != nil && !logged {
					c.t.Log(text, err)
					logged = true
				}
			}
		})
	}
	stop = func() { cancel(); running.Wait() }
	clients[0].t.Cleanup(stop)
	return stop
}
