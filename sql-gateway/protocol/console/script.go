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

// step is what one statement of a script came to. Each is sent as a line of its own, as soon as it is there.
type step struct {
	SQL string `json:"sql"`
	*answer
	Warnings []warning `json:"warnings,omitempty"`
	Error    *problem  `json:"error,omitempty"`
}

type warning struct {
	Level   string `json:"level"`
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// warningsMax is how many warnings of a statement are sent.
const warningsMax = 20

// script runs statements in one session, one after the other, until one fails.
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
		var s step
		s, rest = ses.step(r.Context(), rest, min(q.Limit, rowsMax))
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

// step runs the first statement of a text. The session's mode, which one before may have changed, says where it ends.
func (s *session) step(ctx context.Context, text string, limit int) (done step, rest string) {
	fail := func(err error) (step, string) {
		p, _ := problemOf(err)
		done.Error = &p
		return done, rest
	}
	done.SQL = text
	mode, err := s.mode(ctx, text)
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

// mode is the session's, if it matters where the first statement of a text ends.
func (s *session) mode(ctx context.Context, text string) (mysql.SQLMode, error) {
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
