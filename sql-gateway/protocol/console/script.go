package console

import (
	"context"
	"database/sql"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/program"
)

// statementResult is the outcome of one statement of a script. Each is sent as one JSON line as soon as it is available.
type statementResult struct {
	SQL string `json:"sql"`
	*answer
	Error *problem `json:"error,omitempty"`
}

type warning struct {
	Level   string `json:"level"`
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// warningsMax bounds the number of warnings sent for a statement.
const warningsMax = 20

// script runs the statements of a request in order in one session, and stops at the first error.
func (c *Console) script(w http.ResponseWriter, r *http.Request) {
	var q question
	if err := decode(r, &q); err != nil {
		c.fail(w, err)
		return
	}
	ses, err := c.open(r, q.DB, false)
	if err != nil {
		c.fail(w, err)
		return
	}
	defer ses.close()
	defer context.AfterFunc(r.Context(), func() { c.server.Kill(ses.id) })()
	if q.Limit <= 0 {
		q.Limit = rowsDefault
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	out, flush := json.NewEncoder(w), http.NewResponseController(w)
	for rest, failed := q.SQL, false; rest != "" && !failed; {
		var s statementResult
		s, rest = ses.runNext(r.Context(), rest, min(q.Limit, rowsMax))
		failed = s.Error != nil
		if err := out.Encode(s); err != nil {
			c.log.Debug("write console response", "err", err)
			return
		}
		if err := flush.Flush(); err != nil {
			c.log.Debug("write console response", "err", err)
			return
		}
	}
}

// runNext runs the first statement of text and returns the remaining text. Where the statement ends depends on the session's SQL
// mode, which an earlier statement may have changed.
func (s *session) runNext(ctx context.Context, text string, limit int) (done statementResult, rest string) {
	fail := func(err error) (statementResult, string) {
		p, _ := problemOf(err)
		done.Error = &p
		return done, rest
	}
	done.SQL = text
	mode, err := s.sqlMode(ctx, text)
	if err != nil {
		return fail(err)
	}
	done.SQL, rest = program.Cut(text, mode)
	begin := time.Now()
	if done.answer, err = s.ask(ctx, done.SQL, limit); err != nil {
		return fail(err)
	}
	done.Elapsed = float64(time.Since(begin).Microseconds()) / 1000
	if done.Warnings, err = s.warnings(ctx); err != nil {
		return fail(err)
	}
	return done, rest
}

// sqlMode returns the session's SQL mode. It skips the query and returns 0 if text has no inner semicolon, because the mode then
// cannot affect the split.
func (s *session) sqlMode(ctx context.Context, text string) (mysql.SQLMode, error) {
	if !strings.Contains(strings.TrimRight(text, "; \r\n"), ";") {
		return 0, nil
	}
	var name string
	if err := s.conn.QueryRowContext(ctx, "SELECT @@sql_mode").Scan(&name); err != nil {
		return 0, err
	}
	return mysql.GetSQLMode(name)
}

func (s *session) warnings(ctx context.Context) (list []warning, err error) {
	rows, err := s.conn.QueryContext(ctx, "SHOW WARNINGS")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() && len(list) < warningsMax {
		var w warning
		var message sql.NullString
		if err := rows.Scan(&w.Level, &w.Code, &message); err != nil {
			return nil, err
		}
		w.Message = message.String
		list = append(list, w)
	}
	return list, rows.Err()
}
