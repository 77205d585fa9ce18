package shell

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/signal"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/sqlclient"
)

// killWait bounds the connecting to a gateway to kill a statement.
const killWait = 5 * time.Second

// abandonAfter is how long a killed statement may go on before another Ctrl-C closes its connection.
const abandonAfter = time.Second

// errInterrupted matches the error of a killed statement.
var errInterrupted = &mysql.MySQLError{Number: 1317}

// backend is what a connection talks to. Connection ids are unique within a gateway, so a statement is killed only by way of a
// connection to the same one, which a load balancer may not give.
type backend struct {
	connection uint64
	host, port string
}

func backendOf(ctx context.Context, conn *sql.Conn) (b backend, err error) {
	err = conn.QueryRowContext(ctx, "SELECT CONNECTION_ID(), @@hostname, @@port LIMIT 1").Scan(&b.connection, &b.host, &b.port)
	return b, err
}

// takeInterrupts has Ctrl-C come to the shell alone for as long as it reads from the terminal.
func (s *shell) takeInterrupts() (stop func()) {
	s.interrupts = make(chan os.Signal, 1)
	signal.Reset(os.Interrupt)
	signal.Notify(s.interrupts, os.Interrupt)
	return func() { signal.Stop(s.interrupts) }
}

// interruptible returns a context for one statement, which Ctrl-C kills while the connection stays. Where it cannot be killed, or
// is still running at a later Ctrl-C, the context ends, and with it the connection. done must be called after the statement.
func (s *shell) interruptible(ctx context.Context) (_ context.Context, done func()) {
	select {
	case <-s.interrupts: // came too late for the statement before
	default:
	}
	ctx, cancel := context.WithCancel(ctx)
	ended, idle := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(idle)
		var killed time.Time
		for {
			select {
			case <-ended:
				return
			case <-s.interrupts:
			}
			if killed.IsZero() {
				killed = time.Now()
			} else if time.Since(killed) > abandonAfter && !s.paging.Load() {
				fmt.Fprintln(s.Out, "^C -- the query does not end, closing the connection")
				cancel()
				return
			}
			if err := s.killQuery(ctx); err != nil {
				fmt.Fprintln(s.Out, "^C -- cannot kill the query, closing the connection:", err)
				cancel()
				return
			}
			fmt.Fprintln(s.Out, "^C -- query aborted")
		}
	}()
	return ctx, func() {
		close(ended)
		<-idle
		cancel()
	}
}

// killQuery ends the statement that the shell's connection runs, by way of another connection.
func (s *shell) killQuery(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, killWait)
	defer cancel()
	server := s.server.Clone()
	server.DBName = "" // which may be gone
	db, err := sqlclient.Portable.Open(server)
	if err != nil {
		return err
	}
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	other, err := backendOf(ctx, conn)
	if err != nil {
		return err
	}
	if other.host != s.backend.host || other.port != s.backend.port {
		return fmt.Errorf("connected to another gateway, %s:%s", other.host, other.port)
	}
	_, err = conn.ExecContext(ctx, fmt.Sprintf("KILL QUERY %d", s.backend.connection))
	return err
}
