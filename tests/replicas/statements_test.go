// Package replicas has readers of the binary log: replicas, and libraries that follow one.
package replicas

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/changes/changestest"
	"github.com/scree-db/scree/tests/testcluster"
)

var logID = [16]byte{0xa, 1, 2, 3, 4}

const gtidPrefix = "0a010203-0400-0000-0000-000000000000:"

// logged is a cluster whose log the test writes.
type logged struct {
	*testcluster.Cluster
	t   *testing.T
	log *changestest.Log
}

func startLogged(t *testing.T) *logged {
	log := changestest.New(logID, &binlog.Writer{Source: binlog.Source{UUID: logID}})
	l := &logged{testcluster.Start(t, testcluster.Options{Changes: log}), t, log}
	l.DB.SetMaxOpenConns(1)
	return l
}

// define changes the schema, and logs it.
func (l *logged) define(db, text string) {
	l.exec("USE " + db)
	l.exec(text)
	l.append(changes.Transaction{Statement: &changes.Statement{DB: db, Text: text}})
}

// insert logs a row that is inserted into a table.
func (l *logged) insert(table string, row ...datum.Datum) {
	t, err := l.Gateway.Catalog().Current().Table("test", table)
	require.NoError(l.t, err)
	l.append(changes.Transaction{Rows: changestest.Rows(changes.Row{Table: t, After: row})})
}

func (l *logged) append(t changes.Transaction) {
	var err error
	t.CommitTS, err = l.Client.TS(l.t.Context())
	require.NoError(l.t, err)
	_, err = l.log.Append(t)
	require.NoError(l.t, err)
}

// settle says that the log has all that was committed before a while from now.
func (l *logged) settle() { l.log.Resolve(tso.At(time.Now().Add(time.Hour))) }

func (l *logged) exec(text string) {
	l.t.Helper()
	_, err := l.DB.Exec(text)
	require.NoError(l.t, err, text)
}

// rows answers a query with a line for each row.
func rows(t *testing.T, db interface {
	Query(string, ...any) (*sql.Rows, error)
}, query string,
) string {
	t.Helper()
	r, err := db.Query(query)
	require.NoError(t, err, query)
	defer r.Close()
	cols, err := r.Columns()
	require.NoError(t, err)
	vals, refs := make([]sql.NullString, len(cols)), make([]any, len(cols))
	for i := range vals {
		refs[i] = &vals[i]
	}
	var out []string
	for r.Next() {
		require.NoError(t, r.Scan(refs...))
		line := make([]string, len(vals))
		for i, v := range vals {
			line[i] = v.String
		}
		out = append(out, strings.Join(line, "|"))
	}
	require.NoError(t, r.Err())
	return strings.Join(out, "\n")
}

// TestStatements has the statements and variables about the log.
func TestStatements(t *testing.T) {
	l := startLogged(t)
	l.define("test", "CREATE TABLE t (id INT PRIMARY KEY)")
	l.insert("t", datum.NewInt64(1))
	l.settle()
	ask := func(query string) string { return rows(t, l.DB, query) }

	status := ask("SHOW BINARY LOG STATUS")
	require.Regexp(t, `^binlog\.000001\|\d+\|\|\|`+gtidPrefix+`1-2$`, status)
	require.Equal(t, status, ask("SHOW MASTER STATUS"))
	require.Equal(t, gtidPrefix+"1-2|", ask("SELECT @@GLOBAL.gtid_executed, @@gtid_purged"))
	require.Equal(t, "1|ON|ROW|FULL|FULL|CRC32|"+strings.TrimSuffix(gtidPrefix, ":"),
		ask("SELECT @@log_bin, @@gtid_mode, @@binlog_format, @@binlog_row_image, @@binlog_row_metadata, @@binlog_checksum, @@server_uuid"))

	// What a copy of a snapshot needs is the place that belongs to the snapshot.
	l.exec("FLUSH TABLES WITH READ LOCK")
	l.exec("START TRANSACTION WITH CONSISTENT SNAPSHOT")
	l.exec("UNLOCK TABLES")
	l.insert("t", datum.NewInt64(2))
	l.settle()
	require.Equal(t, status, ask("SHOW MASTER STATUS"))
	require.Equal(t, gtidPrefix+"1-2", ask("SELECT @@gtid_executed"))
	l.exec("COMMIT")
	require.Equal(t, gtidPrefix+"1-3", ask("SELECT @@gtid_executed"))

	l.exec("FLUSH BINARY LOGS")
	l.insert("t", datum.NewInt64(3))
	l.settle()
	require.Regexp(t, `^binlog\.000001\|\d+\|No\nbinlog\.000002\|\d+\|No$`, ask("SHOW BINARY LOGS"))
	events := ask("SHOW BINLOG EVENTS IN 'binlog.000002' FROM 4 LIMIT 2, 2")
	require.Contains(t, events, "|Gtid|")
	require.Contains(t, events, "|Query|")
	l.exec("PURGE BINARY LOGS TO 'binlog.000002'")
	require.Regexp(t, `^binlog\.000002\|\d+\|No$`, ask("SHOW BINARY LOGS"))
	require.Equal(t, gtidPrefix+"1-3", ask("SELECT @@gtid_purged"))

	for text, want := range map[string]string{
		"SET sql_log_bin = 0":                     "doesn't yet support",
		"SET SESSION binlog_format = STATEMENT":   "doesn't yet support",
		"SET GLOBAL binlog_row_image = 'MINIMAL'": "doesn't yet support",
		"PURGE BINARY LOGS TO 'binlog.000001'":    "Target log not found",
	} {
		_, err := l.DB.Exec(text)
		require.ErrorContains(t, err, want, text)
	}
	l.exec("SET sql_log_bin = 1, binlog_format = ROW")
	l.exec("PURGE BINARY LOGS BEFORE NOW()")
}

// TestPrivileges: readers need REPLICATION SLAVE, and those who ask for the position REPLICATION CLIENT.
func TestPrivileges(t *testing.T) {
	l := startLogged(t)
	l.settle()
	l.exec("CREATE USER reader")
	db, err := sql.Open("mysql", fmt.Sprintf("reader@tcp(%s)/", l.Gateway.Addr()))
	require.NoError(t, err)
	defer db.Close()
	for _, c := range []struct{ query, privilege string }{
		{"SHOW MASTER STATUS", "REPLICATION CLIENT"}, {"SHOW BINARY LOGS", "REPLICATION CLIENT"},
		{"SHOW BINLOG EVENTS", "REPLICATION SLAVE"}, {"SHOW REPLICAS", "REPLICATION SLAVE"},
	} {
		l.exec("REVOKE REPLICATION CLIENT, REPLICATION SLAVE ON *.* FROM reader")
		_, err := db.Exec(c.query)
		require.ErrorContains(t, err, c.privilege, c.query)
		l.exec("GRANT " + c.privilege + " ON *.* TO reader")
		_, err = db.Exec(c.query)
		require.NoError(t, err, c.query)
	}
}
