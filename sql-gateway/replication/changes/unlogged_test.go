package changes_test

import (
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// No way of changing rows, the schema or accounts is logged under sql_log_bin = 0, although the log is written afterwards, by a
// gateway that did not see the statements.
func TestSQLLogBinOmitsChanges(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	r.db.SetMaxOpenConns(1)
	mysql.RegisterReaderHandler("unlogged", func() io.Reader { return strings.NewReader("1\n2\n3\n") })
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT); SET GLOBAL local_infile = ON",
		"CREATE PROCEDURE p() BEGIN INSERT INTO t VALUES (7, 0); SET sql_log_bin = 1; CREATE DATABASE seen; "+
			"INSERT INTO t VALUES (8, 0); SET sql_log_bin = 0; DROP DATABASE seen; END",
		"SET sql_log_bin = 0",
		"INSERT INTO t VALUES (1, 0), (2, 0); BEGIN; UPDATE t SET n = 1; SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; COMMIT",
		"BEGIN OPTIMISTIC; DELETE FROM t WHERE id = 2; COMMIT",
		"SET autocommit = 0; INSERT INTO t VALUES (3, 0); SET autocommit = 1",
		"SET tidb_dml_type = bulk; INSERT INTO t VALUES (4, 0); SET tidb_dml_type = standard",
		"CREATE TABLE l (id INT PRIMARY KEY); LOAD DATA LOCAL INFILE 'Reader::unlogged' INTO TABLE l",
		"CREATE TABLE c SELECT * FROM l; DROP TABLE c; RECOVER TABLE c",
		"LOAD DATA LOCAL INFILE 'Reader::unlogged' INTO TABLE c",
		"ALTER TABLE t MODIFY n VARCHAR(5), ADD KEY (n); CREATE USER u; GRANT SELECT ON *.* TO u",
		"CALL p(); SET sql_log_bin = 1; UPDATE t SET n = 'x' WHERE id = 1")
	defer r.startWriter(r.open("writer"))()
	logged := strings.Split(r.logged("DO 1"), " | ")
	require.Len(t, logged, 8, "%q", logged)
	require.Contains(t, logged[5], "CREATE DATABASE seen")
	require.Equal(t, []string{"t ->8,0", "t 1,1>1,x"}, logged[6:])
	var rows int
	require.NoError(t, r.db.QueryRow("SELECT (SELECT COUNT(*) FROM t) + (SELECT COUNT(*) FROM c)").Scan(&rows))
	require.Equal(t, 5+6, rows)
}

// A transaction is logged whole or not at all, and only privileged sessions decide that.
func TestSQLLogBinRestrictions(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	r.db.SetMaxOpenConns(1)
	defer r.startWriter(r.log)()
	r.logged("CREATE TABLE t (id INT); CREATE FUNCTION f() RETURNS INT NO SQL BEGIN SET sql_log_bin = 0; RETURN 1; END")
	for text, want := range map[string]string{
		"BEGIN; SET sql_log_bin = 0": "Error 1694",
		"SELECT f()":                 "Error 1695",
		"SET autocommit = 0; INSERT INTO t VALUES (1); SET sql_log_bin = 0": "Error 1694",
		"SET autocommit = 0; SELECT COUNT(*) FROM t; SET sql_log_bin = 0":   "Error 1694",
		"SET sql_log_bin = 0; FLASHBACK CLUSTER TO TSO 1":                   "Error 1235",
	} {
		_, err := r.db.Exec(text)
		require.ErrorContains(t, err, want, text)
		r.exec("ROLLBACK; SET autocommit = 1, sql_log_bin = 1")
	}
	require.Equal(t, "t ->2", r.logged("INSERT /*+ SET_VAR(sql_log_bin = 0) */ INTO t VALUES (2)"))
}
