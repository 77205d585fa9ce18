package fileimport_test

import (
	"database/sql"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// An import into an existing table stores the file's values or fails, and a failure leaves the table as it was.
func TestExistingTable(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.t (id INT AUTO_INCREMENT PRIMARY KEY, here TIMESTAMP NULL, there TIMESTAMP NULL, "+
		"e ENUM('5', '1'), g INT AS (LENGTH(e)))",
		"CREATE VIEW test.v AS SELECT 1", "CREATE DATABASE latin CHARACTER SET latin1",
		"CREATE TABLE test.child (id INT, FOREIGN KEY (id) REFERENCES test.t (id))")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	server.Params = map[string]string{"time_zone": "'+05:00'", "sql_mode": "''"}
	database, table := "test", "t"
	var findings []string
	load := func(mode fileimport.Mode, text string) error {
		path := filepath.Join(t.TempDir(), "t.csv")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		o := fileimport.Options{Server: server, Database: database, Table: table, Mode: mode, Files: []tabular.File{tabular.OnDisk(path)}}
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		findings = plan.Findings
		return plan.Import(t.Context(), o)
	}
	require.NoError(t, load(fileimport.Append, "id,here,there,e,g\n0,2026-01-01 10:00:00,2026-01-01T10:00:00Z,1,9\n"))
	require.ErrorContains(t, load(fileimport.Append, "id,e\n7,zz\n"), "truncated")
	require.ErrorContains(t, load(fileimport.Append, "id,e\n7,2\n"), "line 2: 2 is not a member of column e")
	require.ErrorContains(t, load(fileimport.Replace, "id\n7\n"), "a foreign key of test.child refers to it")
	table = "logged"
	c.Exec("CREATE TABLE test.logged (id INT)", "CREATE TRIGGER test.stamp BEFORE INSERT ON test.logged FOR EACH ROW SET NEW.id = 1")
	require.NoError(t, load(fileimport.Replace, "id\n7\n"))
	require.Contains(t, findings, "the triggers of the old table are dropped with it: stamp")
	table = "cased"
	require.NoError(t, load(fileimport.Create, "t,T,w\n,,kg\n1,100,5\n2,200,6\n"))
	require.NoError(t, load(fileimport.Append, "T,w\n,lb\n300,7\n400,8\n"))
	require.Contains(t, findings, `column w has the unit "lb" here and the comment "kg" in the table; values are not converted`)
	var sums string
	require.NoError(t, c.DB.QueryRow("SELECT CONCAT(SUM(t), ' ', SUM(T_2)) FROM test.cased").Scan(&sums))
	require.Equal(t, "3 1000", sums)
	table = "v"
	require.ErrorContains(t, load(fileimport.Replace, "id\n7\n"), "it is a view")
	database = "latin"
	require.NoError(t, load(fileimport.Create, "town\n\"Łódź\r\"\n")) // the carriage return is no line ending

	db, err := sql.Open("mysql", server.FormatDSN())
	require.NoError(t, err)
	defer db.Close()
	var rows string
	require.NoError(t, db.QueryRow("SELECT GROUP_CONCAT(CONCAT_WS('|', id, here, there, e)) FROM test.t").Scan(&rows))
	require.Equal(t, "0|2026-01-01 10:00:00|2026-01-01 15:00:00|1", rows)
}

// An append computes defaults, generated columns and triggers in the session's time zone, keeps instants of the repeated hour
// apart, and converts to the table's types whatever types were asked for.
func TestAppendIsLikeInsert(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.t (k INT, v TIMESTAMP NULL, n DECIMAL(5,2) DEFAULT 7, b BIT(16), d DATETIME, "+
		"epoch DATETIME DEFAULT (FROM_UNIXTIME(0)), g DATE AS (DATE(v)) STORED)",
		"CREATE TRIGGER test.copy BEFORE INSERT ON test.t FOR EACH ROW SET NEW.d = NEW.v")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	server.Params = map[string]string{"time_zone": "'Europe/Berlin'"}
	path := filepath.Join(t.TempDir(), "t.json")
	require.NoError(t, os.WriteFile(path, []byte(`{"k": 1, "v": "2026-07-01 00:30:00", "n": 1.555, "b": 10}
		{"k": 2, "v": "2026-10-25T00:30:00Z", "n": null} {"k": 3, "v": "2026-10-25T01:30:00Z"}`), 0o600))
	o := fileimport.Options{Server: server, Database: "test", Mode: fileimport.Append, Files: []tabular.File{tabular.OnDisk(path)}}
	o.Survey.Types = map[string]string{"v": "TEXT", "n": "DOUBLE"}
	plan, err := fileimport.Plan(t.Context(), o)
	require.NoError(t, err)
	require.Subset(t, plan.Findings, []string{
		"column n is decimal(5,2) in the table, so the type DOUBLE has no effect",
		"column n is NULL, not its default, in 1 row without it",
		"column n: values with 3 decimal places are rounded to fit decimal(5,2)",
	})
	require.NoError(t, plan.Import(t.Context(), o))

	server.Params["time_zone"] = "'+00:00'"
	db, err := sql.Open("mysql", server.FormatDSN())
	require.NoError(t, err)
	defer db.Close()
	var rows string
	const all = "SELECT GROUP_CONCAT(CONCAT_WS('|', v, d, g, HOUR(epoch), n, b+0) ORDER BY k) FROM test.t"
	require.NoError(t, db.QueryRow(all).Scan(&rows))
	require.Equal(t, "2026-06-30 22:30:00|2026-07-01 00:30:00|2026-07-01|1|1.56|10,"+
		"2026-10-25 00:30:00|2026-10-25 02:30:00|2026-10-25|1,2026-10-25 01:30:00|2026-10-25 02:30:00|2026-10-25|1", rows)
}

// A first cell may look like a byte order mark, and an append must not convert to other types than it has checked.
func TestAppendKeepsFirstCellAndTypes(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.t (b BLOB, n DECIMAL(5,2))")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	path := filepath.Join(t.TempDir(), "t.csv")
	o := fileimport.Options{Server: server, Database: "test", Mode: fileimport.Append, Files: []tabular.File{tabular.OnDisk(path)}}
	var plan *fileimport.Result
	for _, mark := range []string{"FFFE6800", "EFBBBF68"} {
		require.NoError(t, os.WriteFile(path, []byte("b,n\n0x"+mark+",1.55\n"), 0o600))
		var err error
		plan, err = fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		require.NoError(t, plan.Import(t.Context(), o))
	}
	c.Exec("ALTER TABLE test.t MODIFY n DECIMAL(6,3)")
	require.ErrorContains(t, plan.Import(t.Context(), o), "column n was changed")
	var rows string
	require.NoError(t, c.DB.QueryRow("SELECT GROUP_CONCAT(HEX(b) ORDER BY b) FROM test.t").Scan(&rows))
	require.Equal(t, "EFBBBF68,FFFE6800", rows)
}

// A new table stores dates that the session's sql_mode forbids. An append rejects them, as INSERT does.
func TestZeroDates(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	path := filepath.Join(t.TempDir(), "t.csv")
	require.NoError(t, os.WriteFile(path, []byte("d\n2026-12-31\n0000-00-00\n"), 0o600))
	load := func(mode fileimport.Mode) error {
		o := fileimport.Options{Server: server, Database: "test", Mode: mode, Files: []tabular.File{tabular.OnDisk(path)}}
		o.Survey.Types = map[string]string{"d": "DATE"}
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		return plan.Import(t.Context(), o)
	}
	require.NoError(t, load(fileimport.Create))
	require.NoError(t, load(fileimport.Replace))
	require.ErrorContains(t, load(fileimport.Append), "Incorrect date value: '0000-00-00'")
	var rows string
	require.NoError(t, c.DB.QueryRow("SELECT GROUP_CONCAT(d ORDER BY d) FROM test.t").Scan(&rows))
	require.Equal(t, "0000-00-00,2026-12-31", rows)
}
