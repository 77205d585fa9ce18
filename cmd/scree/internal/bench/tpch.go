package bench

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/tpch"
)

// TPCH runs queries of TPC-H over the rows of a scale.
type TPCH struct {
	Database string
	Scale    tpch.Scale
	Queries  []string // of tpch.Queries, such as q01; empty: all
	Runs     int      // of each
	// Limit stops a query that takes longer; 0: none is.
	Limit time.Duration
}

// QueryResult is what the runs of a query have measured.
type QueryResult struct {
	Name        string
	Rows        int
	First, Best time.Duration
	Checked     bool // the answer is known, and was given each time
	Stopped     bool // a run took longer than the limit, which stands for its time
}

// Run runs the queries one after the other, each Runs times, and hands each result to done. A wrong answer ends the
// run with ErrWrong.
func (b TPCH) Run(ctx context.Context, db *sql.DB, done func(QueryResult)) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.ExecContext(ctx, "USE `"+b.Database+"`"); err != nil {
		return err
	}
	if err := b.limit(ctx, conn); err != nil {
		return err
	}
	queries := tpch.Queries()
	for _, name := range b.Queries {
		if !slices.ContainsFunc(queries, func(q tpch.Query) bool { return q.Name == name }) {
			return fmt.Errorf("unknown query %q: want q01 to q22", name)
		}
	}
	for _, q := range queries {
		if len(b.Queries) > 0 && !slices.Contains(b.Queries, q.Name) {
			continue
		}
		r, err := b.query(ctx, conn, q)
		if err != nil {
			return fmt.Errorf("%s: %w", q.Name, err)
		}
		done(r)
	}
	return nil
}

func (b TPCH) query(ctx context.Context, conn *sql.Conn, q tpch.Query) (QueryResult, error) {
	r := QueryResult{Name: q.Name}
	for i := range max(b.Runs, 1) {
		begin := time.Now()
		rows, err := tpch.Rows(ctx, conn, q.Text)
		if b.Limit > 0 && isStopped(err) {
			r.First, r.Best, r.Stopped = b.Limit, b.Limit, true
			return r, nil
		}
		if err != nil {
			return r, err
		}
		took := time.Since(begin)
		if i == 0 {
			r.Rows, r.First, r.Best = len(rows), took, took
		}
		r.Best = min(r.Best, took)
		known, err := tpch.CheckAnswer(b.Scale, q.Name, rows)
		if err != nil {
			return r, fmt.Errorf("%w: %w", ErrWrong, err)
		}
		r.Checked = known
	}
	return r, nil
}

// limit has the server stop queries. MariaDB's variable has another name, and takes seconds.
func (b TPCH) limit(ctx context.Context, conn *sql.Conn) error {
	if b.Limit <= 0 {
		return nil
	}
	_, err := conn.ExecContext(ctx, fmt.Sprintf("SET max_execution_time = %d", b.Limit.Milliseconds()))
	if isCode(err, codeUnknownVariable) {
		_, err = conn.ExecContext(ctx, fmt.Sprintf("SET max_statement_time = %g", b.Limit.Seconds()))
	}
	return err
}

// codeUnknownVariable is ER_UNKNOWN_SYSTEM_VARIABLE.
const codeUnknownVariable = 1193

// isStopped reports whether a query took longer than the limit: ER_QUERY_TIMEOUT, and MariaDB's ER_STATEMENT_TIMEOUT.
func isStopped(err error) bool { return isCode(err, 3024, 1969) }

func isCode(err error, codes ...uint16) bool {
	var e *mysql.MySQLError
	return errors.As(err, &e) && slices.Contains(codes, e.Number)
}
