package cluster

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
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// These tests check the binary log from the side of its readers: replicas and change-data-capture libraries.

var logID = [16]byte{0xa, 1, 2, 3, 4}

const gtidPrefix = "0a010203-0400-0000-0000-000000000000:"

// binlogFixture is a cluster whose binary log is written by the test.
type binlogFixture struct {
	*testcluster.Cluster
	t   *testing.T
	log *changestest.Log
}

func startBinlogFixture(t *testing.T) *binlogFixture {
	log := changestest.New(logID, &binlog.Writer{Source: binlog.Source{UUID: logID}})
	l := &binlogFixture{testcluster.Start(t, testcluster.Options{Changes: log}), t, log}
	l.DB.SetMaxOpenConns(1)
	return l
}

// define runs a DDL statement and logs it.
func (l *binlogFixture) define(db, text string) {
	l.exec("USE " + db)
	l.exec(text)
	l.append(changes.Transaction{Statement: &changes.Statement{DB: db, Text: text}})
}

// insert logs the insertion of a row.
func (l *binlogFixture) insert(table string, row ...datum.Datum) {
	t, err := l.Gateway.Catalog().Current().Table("test", table)
	require.NoError(l.t, err)
	l.append(changes.Transaction{Rows: changestest.Rows(changes.Row{Table: t, After: row})})
}

func (l *binlogFixture) append(t changes.Transaction) {
	var err error
	t.CommitTS, err = l.Client.TS(l.t.Context())
	require.NoError(l.t, err)
	_, err = l.log.Append(t)
	require.NoError(l.t, err)
}

// resolve advances the log's resolved timestamp to one hour from now.
func (l *binlogFixture) resolve() { l.log.Resolve(tso.At(time.Now().Add(time.Hour))) }

func (l *binlogFixture) exec(text string) {
	l.t.Helper()
	sqltest.Exec(l.t, l.DB, text)
}

// rows returns the result of a query, one line per row.
func rows(t *testing.T, db sqltest.Querier, query string) string {
	t.Helper()
	return strings.Join(sqltest.Query(t, db, query).Lines("|", ""), "\n")
}

// TestStatements checks the SQL statements and variables that concern the binary log.
func TestStatements(t *testing.T) {
	l := startBinlogFixture(t)
	l.define("test", "CREATE TABLE t (id INT PRIMARY KEY)")
	l.insert("t", datum.NewInt64(1))
	l.resolve()
	ask := func(query string) string { return rows(t, l.DB, query) }

	status := ask("SHOW BINARY LOG STATUS")
	require.Regexp(t, `^binlog\.000001\|\d+\|\|\|`+gtidPrefix+`1-2$`, status)
	require.Equal(t, status, ask("SHOW MASTER STATUS"))
	require.Equal(t, gtidPrefix+"1-2|", ask("SELECT @@GLOBAL.gtid_executed, @@gtid_purged"))
	require.Equal(t, "1|ON|ROW|FULL|FULL|CRC32|"+strings.TrimSuffix(gtidPrefix, ":"),
		ask("SELECT @@log_bin, @@gtid_mode, @@binlog_format, @@binlog_row_image, @@binlog_row_metadata, @@binlog_checksum, "+
			"@@server_uuid"))

	// Inside a consistent snapshot, the reported log position is that of the snapshot. Dump tools rely on it.
	l.exec("FLUSH TABLES WITH READ LOCK")
	l.exec("START TRANSACTION WITH CONSISTENT SNAPSHOT")
	l.exec("UNLOCK TABLES")
	l.insert("t", datum.NewInt64(2))
	l.resolve()
	require.Equal(t, status, ask("SHOW MASTER STATUS"))
	require.Equal(t, gtidPrefix+"1-2", ask("SELECT @@gtid_executed"))
	l.exec("COMMIT")
	require.Equal(t, gtidPrefix+"1-3", ask("SELECT @@gtid_executed"))

	l.exec("FLUSH BINARY LOGS")
	l.insert("t", datum.NewInt64(3))
	l.resolve()
	require.Regexp(t, `^binlog\.000001\|\d+\|No\nbinlog\.000002\|\d+\|No$`, ask("SHOW BINARY LOGS"))
	events := ask("SHOW BINLOG EVENTS IN 'binlog.000002' FROM 4 LIMIT 2, 2")
	require.Contains(t, events, "|Gtid|")
	require.Contains(t, events, "|Query|")
	l.exec("PURGE BINARY LOGS TO 'binlog.000002'")
	require.Regexp(t, `^binlog\.000002\|\d+\|No$`, ask("SHOW BINARY LOGS"))
	require.Equal(t, gtidPrefix+"1-3", ask("SELECT @@gtid_purged"))

	for text, want := range map[string]string{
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

// TestPrivileges checks that reading the log requires REPLICATION SLAVE, and querying its position REPLICATION CLIENT.
func TestPrivileges(t *testing.T) {
	l := startBinlogFixture(t)
	l.resolve()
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
		sqltest.Exec(t, db, c.query)
	}
}

// TestWarnings checks that a definition which replicas cannot follow gets a warning.
func TestWarnings(t *testing.T) {
	l := startBinlogFixture(t)
	l.exec("USE test")
	for _, c := range [][2]string{
		{"CREATE TABLE p (id VARCHAR(9) PRIMARY KEY, n INT AS (LENGTH(id)) STORED)", ""},
		{"CREATE TABLE t (ts TIMESTAMP, d DATE AS (DATE(ts)) STORED)", "column d of test.t in its own time zone"},
		{"CREATE TABLE q (a INT, b DECIMAL(20,10) AS (a / 3) STORED)", "column b of test.q itself, and may get other values"},
		{`CREATE TABLE u (s VARCHAR(9) AS ('C:\\temp'))`, ""},
		{`CREATE TABLE b (s VARCHAR(9) AS (_latin1'C:\\temp'))`, "escape sequence in the expression of column s of test.b"},
		{"CREATE TABLE c (p VARCHAR(9), CONSTRAINT f FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE)", ""},
		{"ALTER TABLE c ADD g INT AS (LENGTH(p)) STORED", "column g is generated from a column that foreign key f changes"},
		{"CREATE TABLE z (x DATETIME, d DATE AS (DATE(x)) STORED)", "column d of test.z itself, and may get NULL"},
		{"CREATE TABLE r (a TIMESTAMP NULL, b TIMESTAMP AS (a) STORED NULL)", "column b of test.r in its own time zone"},
		{"CREATE TABLE v (n INT, d DECIMAL(5,3), s CHAR(3), e DECIMAL(5,3))", ""},
		{"ALTER TABLE v MODIFY e DECIMAL(5,1)", ""}, // it has no rows
		{"INSERT INTO v VALUES (1, 1.5, 'a', 1)", ""},
		{"ALTER TABLE v MODIFY n BIGINT, ADD w VARCHAR(9) DEFAULT 'new', ADD at DATETIME DEFAULT NOW()", ""},
		{"ALTER TABLE v MODIFY d DECIMAL(5,1), MODIFY s CHAR(3) CHARACTER SET latin1", "values of columns d, s of test.v themselves"},
		{"ALTER TABLE v MODIFY n CHAR(9)", ""}, // the log has the rows
		{"SET foreign_key_checks = 0", ""},
		{"ALTER TABLE p CONVERT TO CHARACTER SET latin1", "Replicas lack foreign key f of test.c"},
	} {
		l.exec(c[0])
		if warnings := rows(t, l.DB, "SHOW WARNINGS"); c[1] == "" {
			require.Empty(t, warnings, c[0])
		} else {
			require.Contains(t, warnings, c[1], c[0])
		}
	}
}
