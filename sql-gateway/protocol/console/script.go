package console

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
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
	ses.detailed = q.Detailed
	if q.Limit <= 0 {
		q.Limit = rowsDefault
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	out, flush := json.NewEncoder(w), http.NewResponseController(w)
	for rest, failed := q.SQL, false; rest != "" && !failed; {
		var s statementResult
		s, rest = ses.runNext(r.Context(), rest, min(q.Limit, rowsMax))
		failed = s.Error != nil
		if err := errors.Join(out.Encode(s), flush.Flush()); err != nil {
			c.log.Debug("write console response", "err", err)
			return
		}
	}
	if ses.txn.Writes {
		p, _ := problemOf(errRolledBack)
		if err := out.Encode(statementResult{SQL: "ROLLBACK", Error: &p}); err != nil {
			c.log.Debug("write console response", "err", err)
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
	ask := s.ask
	if s.detailed {
		ask = s.askDetailed
	}
	if done.answer, err = ask(ctx, done.SQL, limit); err != nil {
		return fail(err)
	}
	done.Elapsed = float64(time.Since(begin).Microseconds()) / 1000
	if done.Warnings, err = s.warnings(ctx); err != nil {
		return fail(err)
	}
	return done, rest
}

// askDetailed is ask for a detailed answer.
func (s *session) askDetailed(ctx context.Context, text string, limit int) (*answer, error) {
	named := withNamedPlan(text)
	a, err := s.ask(ctx, named, limit)
	if named != text && errors.Is(err, errSyntax) { // the message must name a position in the user's text
		a, err = s.ask(ctx, text, limit)
	}
	if err != nil {
		return a, err
	}
	if len(a.Columns) > 0 {
		a.NotRepeatable = s.past.whyNotRepeatable(text)
	}
	s.past.add(text)
	return a, nil
}

var errSyntax = &driver.MySQLError{Number: mysql.ErrParse}

// withNamedPlan adds FORMAT='named' to an EXPLAIN that has no format. It returns other statements unchanged.
func withNamedPlan(text string) string {
	scan := syntax.New(text, 0)
	if !scan.Next().Is("explain") {
		return text
	}
	t := scan.Next()
	if t.Is("analyze") {
		t = scan.Next()
	}
	if !slices.ContainsFunc([]string{"select", "with", "(", "insert", "replace", "update", "delete"}, t.Is) {
		return text
	}
	return text[:t.From] + " FORMAT='named' " + text[t.From:]
}

// sqlMode returns the session's SQL mode. It skips the query and returns 0 if text has no inner semicolon, because the mode then
// cannot affect the split.
func (s *session) sqlMode(ctx context.Context, text string) (mysql.SQLMode, error) {
	if !strings.Contains(strings.TrimRight(text, "; \r\n"), ";") {
		return 0, nil
	}
	var name string
	if err := s.conn.QueryRowContext(ctx, "SELECT @@sql_mode LIMIT 1").Scan(&name); err != nil {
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
