package isolation

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

const duplicateKey, deadlock = 1062, 1213

var errDisconnected = errors.New("the connection is lost")

func isDisconnection(err error) bool { return errors.Is(err, errDisconnected) }

// link is a connection that opens on demand. After it is lost, the next statement connects to the next server.
type link struct {
	ctx     context.Context
	servers []*sql.DB
	next    int
	setup   []string
	conn    *sql.Conn
	thread  atomic.Uint64 // identifies the connection in performance_schema
}

func (l *link) open() (err error) {
	if l.conn != nil {
		return nil
	}
	for range l.servers {
		l.next++
		if l.conn, err = l.servers[l.next%len(l.servers)].Conn(l.ctx); err == nil {
			break
		}
	}
	if err != nil {
		return l.classify(err)
	}
	for _, text := range l.setup {
		if _, err := l.conn.ExecContext(l.ctx, text); err != nil {
			l.close()
			return l.classify(err)
		}
	}
	query := "SELECT CONNECTION_ID()"
	if *judge != "" {
		query = "SELECT PS_CURRENT_THREAD_ID()"
	}
	thread, err := l.run(query)
	l.thread.Store(uint64(thread))
	return err
}

func (l *link) close() {
	if l.conn != nil {
		_ = l.conn.Close() // a lost connection is closed already
		l.conn = nil
	}
}

// classify turns an error that is not the server's answer into errDisconnected.
func (l *link) classify(err error) error {
	if err == nil || sqltest.Code(err) != 0 {
		return err
	}
	l.close()
	return fmt.Errorf("%w: %w", errDisconnected, err)
}

// query returns the rows of a statement, with | between the values.
func (l *link) query(text string) ([]string, error) {
	if err := l.open(); err != nil {
		return nil, err
	}
	r, err := sqltest.Read(l.conn.QueryContext(l.ctx, text))
	return r.Lines("|", ""), l.classify(err)
}

func isQuery(text string) bool { return strings.HasPrefix(text, "SELECT") }

// run returns the number of affected rows, or the integer in the first row of a query. That is 0 for NULL and for no row.
func (l *link) run(text string) (int, error) {
	if isQuery(text) {
		rows, err := l.query(text)
		if err != nil || len(rows) == 0 || rows[0] == "" {
			return 0, err
		}
		return strconv.Atoi(rows[0])
	}
	if err := l.open(); err != nil {
		return 0, err
	}
	result, err := l.conn.ExecContext(l.ctx, text)
	if err != nil {
		return 0, l.classify(err)
	}
	n, err := result.RowsAffected()
	return int(n), err
}
