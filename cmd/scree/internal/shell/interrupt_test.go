package shell

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// interactive returns a session as one at a terminal, with interrupts from the test.
func interactive(t *testing.T, c *testcluster.Cluster) (s *shell, out *bytes.Buffer) {
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	out = new(bytes.Buffer)
	s, err := connect(context.Background(), Options{Server: server, Batch: true, NoNames: true, Out: out, Err: out})
	require.NoError(t, err)
	t.Cleanup(s.close)
	s.interrupts = make(chan os.Signal, 1)
	return s, out
}

// TestInterrupt: Ctrl-C ends the statement in the gateway, and the session goes on with its variables. One that came too late for a
// statement does nothing to the next.
func TestInterrupt(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	s, out := interactive(t, c)
	ctx := context.Background()
	require.NoError(t, s.runInteractive(ctx, statement{first: "SET", text: "SET @kept = 7"}))
	go func() {
		running := 0
		for running == 0 {
			if err := c.DB.QueryRow("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO = 'DO SLEEP(1000)'").Scan(&running); err != nil {
				break // the statement's end fails the test
			}
		}
		s.interrupts <- os.Interrupt
	}()
	require.ErrorContains(t, s.runInteractive(ctx, statement{first: "DO", text: "DO SLEEP(1000)"}), "ERROR 1317 (70100)")
	require.Contains(t, out.String(), "query aborted")
	out.Reset()
	s.interrupts <- os.Interrupt
	require.NoError(t, s.runInteractive(ctx, statement{first: "SELECT", text: "SELECT @kept"}))
	require.Equal(t, "7\n", out.String())
}

// TestConnectionLost: a session whose connection breaks gets a new one.
func TestConnectionLost(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	s, out := interactive(t, c)
	ctx := context.Background()
	_, err := c.DB.Exec(fmt.Sprintf("KILL %d", s.backend.connection))
	require.NoError(t, err)
	require.ErrorContains(t, s.runInteractive(ctx, statement{first: "DO", text: "DO 1"}), "Reconnected")
	require.NoError(t, s.runInteractive(ctx, statement{first: "SELECT", text: "SELECT 1"}))
	require.Equal(t, "1\n", out.String())
}

// A statement that survives its kill does not hold the shell: a later Ctrl-C ends its context.
func TestRepeatedInterrupt(t *testing.T) {
	s, out := interactive(t, testcluster.Start(t, testcluster.Options{}))
	ctx, done := s.interruptible(context.Background())
	for ctx.Err() == nil {
		select {
		case s.interrupts <- os.Interrupt:
		case <-ctx.Done():
		}
	}
	done()
	require.Contains(t, out.String(), "the query does not end")
}
