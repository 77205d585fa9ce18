package differential

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

type session struct{ conn *sql.Conn }

func newSession(t *testing.T, db *sql.DB) *session {
	s := &session{sqltest.Connect(t, db)}
	s.mustExec(t, "SET NAMES utf8mb4 COLLATE utf8mb4_bin", "SET time_zone = 'Europe/Berlin'", "SET group_concat_max_len = 1 << 26")
	return s
}

func (s *session) mustExec(t *testing.T, list ...string) {
	sqltest.Exec(t, s.conn, list...)
}

// result holds normalized rows, sorted unless the query defines their order.
type result struct {
	rows []string
	err  error
}

func (s *session) run(t *testing.T, st sqlgen.Statement) result {
	if st.Change != "" {
		s.mustExec(t, "BEGIN")
		defer s.mustExec(t, "ROLLBACK")
		if _, err := s.conn.ExecContext(t.Context(), st.Change); err != nil {
			return result{err: err}
		}
	}
	var all result
	for _, text := range st.Script() {
		r := s.query(t, st, text)
		if r.err != nil {
			return r
		}
		all.rows = append(all.rows, r.rows...)
	}
	return all
}

// runFresh is run with a new prepared statement for each execution, which therefore reuses nothing.
func (s *session) runFresh(t *testing.T, st sqlgen.Statement) (all result) {
	if st.Arguments == nil {
		return s.run(t, st)
	}
	for arguments := range slices.Chunk(st.Arguments, 1) {
		st.Arguments = arguments
		r := s.run(t, st)
		if r.err != nil {
			return r
		}
		all.rows = append(all.rows, r.rows...)
	}
	return all
}

// query runs one statement of a script.
func (s *session) query(t *testing.T, st sqlgen.Statement, text string) result {
	r, err := sqltest.Read(s.conn.QueryContext(t.Context(), text))
	var out []string
	for _, fields := range r.Rows {
		line := make([]string, len(fields))
		for i, field := range fields {
			line[i] = st.Normalize(i, field)
		}
		out = append(out, strings.Join(line, "|"))
	}
	if !st.Ordered {
		slices.Sort(out)
	}
	return result{out, err}
}

// code returns the number of the error, or 0 if it is none or an internal one.
func (r result) code() uint16 {
	const internalError = 1105
	if e, ok := errors.AsType[*mysql.MySQLError](r.err); ok && e.Number != internalError {
		return e.Number
	}
	return 0
}

// diff describes the first difference. It returns "" if there is none. Two errors are equal: the order of evaluation decides which
// comes first.
func (r result) diff(want result) string {
	if r.code() != 0 && want.code() != 0 {
		return ""
	}
	if r.err != nil || want.err != nil {
		return fmt.Sprintf("got error %v, want error %v", r.err, want.err)
	}
	at := func(rows []string, i int) string {
		if i < len(rows) {
			return strconv.Quote(rows[i])
		}
		return "no row"
	}
	for i := range max(len(r.rows), len(want.rows)) {
		if got, expected := at(r.rows, i), at(want.rows, i); got != expected {
			return fmt.Sprintf("got %d rows, want %d; at %d got %s, want %s", len(r.rows), len(want.rows), i, got, expected)
		}
	}
	return ""
}
