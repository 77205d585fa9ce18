package isolation

import (
	"database/sql"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlscript"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// testConcurrency runs scripts of several sessions, in databases of their own. The block "sql a" runs statements in session
// a, "start a" starts one and reports whether it "waits" for a lock or is done, "join a" reports what came of it. Sessions
// come with their first block. The judge is not asked about blocks with "ours" behind the name. The file
// "Reader::row" has the line "1<TAB>7".
func testConcurrency(t *testing.T, at *site) {
	mysql.RegisterReaderHandler("row", func() io.Reader { return strings.NewReader("1\t7\n") })
	paths, err := filepath.Glob("../../testdata/sql/concurrency/*.sql")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			at.resetDatabase(t)
			s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
			datadriven.RunTest(t, path, s.run)
		})
	}
}

type sessions struct {
	site    *site
	conns   map[string]*sql.Conn
	started map[string]chan string // outcomes of statements under way
	watch   map[string]*sql.Conn   // a second connection to the server of each session
}

func (s *sessions) run(t *testing.T, d *datadriven.TestData) string {
	name := d.CmdArgs[0].Key
	if *judge != "" && d.HasArg("ours") {
		return d.Expected
	}
	conn := s.conn(t, name)
	switch d.Cmd {
	case "start":
		return s.start(t, name, conn, strings.TrimSuffix(strings.TrimSpace(d.Input), ";"))
	case "join":
		select {
		case out := <-s.started[name]:
			return out
		case <-time.After(time.Minute):
			require.FailNow(t, "the statement does not end", d.Pos)
		}
	}
	var out strings.Builder
	for _, stmt := range sqlscript.Statements(d.Input) {
		sqlscript.Answer(&out, conn, stmt)
		if split := sqlscript.SplitAfter(stmt); split != "" && *judge == "" {
			do(t, s.watch[name], split)
		}
	}
	return out.String()
}

// conn is the connection of a session.
func (s *sessions) conn(t *testing.T, name string) *sql.Conn {
	if s.conns[name] == nil {
		n := len(s.conns)
		s.conns[name], s.watch[name] = s.site.connect(t, n), s.site.connect(t, n)
		do(t, s.conns[name], "SET time_zone = '+00:00'",
			"SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO'")
	}
	return s.conns[name]
}

// start runs a statement in the background. It returns when that is done or waits.
func (s *sessions) start(t *testing.T, name string, conn *sql.Conn, stmt string) string {
	id := ask(t, conn, "SELECT CONNECTION_ID()")
	outcome := make(chan string, 1)
	s.started[name] = outcome
	go func() {
		var out strings.Builder
		sqlscript.Answer(&out, conn, stmt)
		outcome <- out.String()
	}()
	for {
		select {
		case out := <-outcome:
			outcome <- out
			return "done"
		case <-time.After(pollInterval):
		}
		// The state begins before the request has reached the store.
		query := `SELECT COUNT(*) FROM information_schema.processlist
			WHERE EXISTS (SELECT 1 FROM information_schema.data_lock_waits) AND state = 'locking rows' AND id = `
		if *judge != "" {
			query = `SELECT COUNT(DISTINCT thread_id) FROM performance_schema.data_lock_waits
				JOIN performance_schema.threads ON thread_id = requesting_thread_id WHERE processlist_id = `
		}
		if ask(t, s.watch[name], query+id) == "1" {
			return "waits"
		}
	}
}

var ask = sqltest.Value[string]
