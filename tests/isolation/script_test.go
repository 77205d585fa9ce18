package isolation

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

const pollInterval = 5 * time.Millisecond

// script is a run of statements in named sessions. Each new session connects to the next server.
type script struct {
	*testing.T
	site  *site
	admin *sql.Conn // creates the tables and watches the locks
	conns map[string]*session
}

func (s *site) newScript(t *testing.T) script {
	return script{T: t, site: s, admin: s.connect(t, 0), conns: map[string]*session{}}
}

// tables are the statements that prepare a script.
type tables struct{ create, fill []string }

// reset restores the rows of tables. It creates them only if necessary, because that costs more than a script.
func (r script) reset(to *tables) {
	if r.site.created != to {
		for _, text := range to.create {
			if *judge == "" || !strings.HasPrefix(text, "split ") {
				do(r.T, r.admin, text)
			}
		}
		r.site.created = to
	}
	do(r.T, r.admin, slices.Concat([]string{"begin"}, to.fill, []string{"commit"})...)
}

// session is a connection with a channel for the outcome of its running statement.
type session struct {
	*sql.Conn
	ctx     context.Context // ends a statement that still waits when the test ends
	outcome chan string
	waits   bool
}

func (r script) conn(name string) *session {
	if r.conns[name] == nil {
		r.conns[name] = &session{Conn: r.site.connect(r.T, len(r.conns)), ctx: r.Context(), outcome: make(chan string, 1)}
	}
	return r.conns[name]
}

// lasting matches the statements whose effect outlasts the rows: DDL, and large inserts, which change estimates and thus plans.
var lasting = regexp.MustCompile(`^(create|alter|drop|rename) |with recursive`)

// step runs a statement and checks its outcome. If statement is empty, it checks the outcome of the connection's waiting statement.
func (r script) step(c *session, statement, want string) {
	if lasting.MatchString(statement) {
		r.site.created = nil
	}
	if statement != "" {
		go func() { c.outcome <- c.run(statement) }()
	}
	c.waits = want == "waits"
	if c.waits {
		r.awaitWaits(c, statement)
		return
	}
	select {
	case got := <-c.outcome:
		if want != "" {
			require.Equal(r, want, got, statement)
		} else {
			require.Regexp(r, "^ok", got, statement)
		}
	case <-time.After(launch.Patience):
		require.Fail(r, "the statement did not finish", statement)
	}
}

// awaitWaits returns when the expected number of transactions are waiting for locks.
func (r script) awaitWaits(c *session, statement string) {
	want := 0
	for _, conn := range r.conns {
		if conn.waits {
			want++
		}
	}
	for deadline := time.Now().Add(launch.Patience); ; {
		var n int
		waiting := "select count(distinct trx_id) from information_schema.data_lock_waits"
		if *judge != "" {
			waiting = "select count(distinct requesting_engine_transaction_id) from performance_schema.data_lock_waits"
		}
		require.NoError(r, r.admin.QueryRowContext(r.Context(), waiting).Scan(&n))
		if n == want {
			return
		}
		select {
		case got := <-c.outcome:
			require.Fail(r, "the statement finished instead of waiting", "%s: %s", statement, got)
		case <-time.After(pollInterval):
		}
		require.True(r, time.Now().Before(deadline), "%s: %d transactions are waiting, want %d", statement, n, want)
	}
}

func (c *session) run(statement string) string {
	if !strings.HasPrefix(statement, "select") {
		res, err := c.ExecContext(c.ctx, statement)
		if err != nil {
			return errorOutcome(err)
		}
		n, err := res.RowsAffected()
		return fmt.Sprintf("ok %d", n) + errorOutcome(err)
	}
	rows, err := c.QueryContext(c.ctx, statement)
	if err != nil {
		return errorOutcome(err)
	}
	defer rows.Close()
	out := []string{"rows"}
	for rows.Next() {
		var v string
		if err := rows.Scan(&v); err != nil {
			return errorOutcome(err)
		}
		out = append(out, v)
	}
	return strings.Join(out, " ") + errorOutcome(rows.Err())
}

func errorOutcome(err error) string {
	var e *mysql.MySQLError
	switch {
	case err == nil:
		return ""
	case errors.As(err, &e):
		return fmt.Sprint(e.Number)
	}
	return err.Error()
}

// await repeats a query until it returns want. A waiting lock request is resent periodically, so it may be missing from one result.
func (r script) await(want []string, query string) {
	var got []string
	for deadline := time.Now().Add(launch.Patience); time.Now().Before(deadline); time.Sleep(pollInterval) {
		if got = lines(r.T, r.conn("y").Conn, query); slices.Equal(want, got) {
			return
		}
	}
	require.Equal(r, want, got, query)
}

// lines returns the rows of a query, with | between the values.
func lines(t *testing.T, conn *sql.Conn, query string) []string {
	t.Helper()
	return sqltest.Query(t, conn, query).Lines("|", "")
}

var do = sqltest.Exec
