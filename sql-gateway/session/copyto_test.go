package session_test

import (
	"database/sql"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/server/sqlgateway"
)

// exportDir is a serverfiles.Directory that can only be written.
type exportDir struct {
	testFiles
	path string
}

func (d exportDir) Dir() string { return d.path }

// files returns the text of all files by their paths.
func (d exportDir) files(t *testing.T) map[string]string {
	found, root := make(map[string]string), os.DirFS(d.path)
	require.NoError(t, fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && (!e.IsDir() || strings.HasPrefix(e.Name(), ".export")) {
			text, _ := fs.ReadFile(root, name)
			found[name] = string(text)
		}
		return err
	}))
	return found
}

// exportGateway returns two connections to a gateway that has a directory for exports, in a database of their own.
func exportGateway(t *testing.T) (c, other *sql.Conn, dir exportDir) {
	cfg, dir := serverOf(t).cfg, exportDir{path: t.TempDir()}
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Spill, cfg.Files = t.Name(), "", spill.NewDir(new(spill.MemFS), "", 0), dir
	gateway := startGateway(t, cfg)
	c, other = connect(t, gateway).Conn, connect(t, gateway).Conn
	do(t, c, "create database "+t.Name(), "use "+t.Name(), "create table t (id int primary key, s varchar(40))",
		`insert into t values (1, 'a,"b"'), (2, ''), (3, null)`)
	return c, other, dir
}

// COPY runs as text, prepared and in a procedure, and applies its options.
func TestCopy(t *testing.T) {
	parallel(t)
	c, _, dir := exportGateway(t)
	do(t, c, "set sql_select_limit = 1", "start transaction read only", "copy t to 'a/all.csv'")
	require.Equal(t, []string{"3"}, lines(t, c, "select row_count()"))
	do(t, c, "commit", "copy t (s, id) to 'b.tsv' with (header false, null '2')",
		"copy (with w as (select 1 + 1) table w union all select 3 order by 1 desc) to 'c.csv' (delimiter '|');",
		"create procedure p(n int) copy (select id, n from t order by id limit n) to 'd.csv' (overwrite)", "call p(2)", "call p(1)",
		"copy (select * from t where false) to 'none.csv'", "copy (select * from t order by id) to 'e' (partition_by s)")
	for _, id := range []int{1, 2} {
		_, err := c.ExecContext(t.Context(), "copy (select id from t where id = ? for update) to 'f.csv' (overwrite true)", id)
		require.NoError(t, err)
	}
	require.Equal(t, map[string]string{
		"a/all.csv": "id,s\n1,\"a,\"\"b\"\"\"\n2,\"\"\n3,\n", "b.tsv": "\"a,\"\"b\"\"\"\t1\n\"\"\t\"2\"\n2\t3\n",
		"c.csv": "1 + 1\n3\n2\n",
		"d.csv": "id,n\n1,1\n", "none.csv": "id,s\n", "f.csv": "id\n2\n",
		"e/s=a%2C%22b%22/data_0.csv": "id\n1\n", "e/s=/data_0.csv": "id\n2\n", "e/s=__HIVE_DEFAULT_PARTITION__/data_0.csv": "id\n3\n",
	}, dir.files(t))
}

// A COPY that fails changes no file.
func TestCopyRefusals(t *testing.T) {
	parallel(t)
	c, _, dir := exportGateway(t)
	do(t, c, "copy t to 'old.csv'", "copy t to 'old.parquet'", "copy t to 'old' (partition_by (id))", "set sql_mode = ''",
		"create procedure p() copy t to 'a.csv'", "create function f() returns int deterministic begin call p(); return 1; end")
	before := dir.files(t)
	const wrong, value = mysql.ErrWrongArguments, mysql.ErrTruncatedWrongValueForField
	replace := func(values string) string { return "(select " + values + ") to 'old.parquet' (overwrite)" }
	divide := func(key string) string { return "(select 1, " + key + " k) to 'old' (partition_by k, overwrite)" }
	for _, want := range []struct {
		text    string
		code    uint16
		message string
	}{
		{"t to 'old.csv'", mysql.ErrFileExists, "OVERWRITE"},
		{"t to 'old' (partition_by id)", mysql.ErrFileExists, "OVERWRITE"},
		{"t to 'old.csv' (partition_by id, overwrite)", mysql.ErrFileExists, "not a directory"},
		{"t to '../a.csv'", mysql.ErrOptionPreventsStatement, "secure-file-priv"},
		{"t to '.' (partition_by id, overwrite)", mysql.ErrOptionPreventsStatement, "secure-file-priv"},
		{"t to 'file:///a.csv'", mysql.ErrOptionPreventsStatement, "secure-file-priv"},
		{"t to 'backup.json' (format csv, overwrite)", wrong, "must end with .csv"},
		{"t to 'a.csv' (compression gzip)", wrong, "must end with .csv.gz"},
		{"t to 'a.csv' (append)", wrong, "APPEND is not supported"},
		{"t to 'a.csv' (header, header)", wrong, "twice"},
		{"t to 'a.parquet' (header)", wrong, "needs FORMAT csv"},
		{"t to 'a.csv' (sep '.')", wrong, "DELIMITER"},
		{"t to 'a' (partition_by x)", wrong, "no column 'x'"},
		{"t to 'a' (partition_by (id, s))", wrong, "leaves no column"},
		{"(select 1, 2 `../k`) to 'a' (partition_by `../k`)", wrong, "alias"},
		{"t from 'a.csv'", mysql.ErrNotSupportedYet, "IMPORT INTO"},
		{"(delete from t) to 'a.csv'", mysql.ErrNotSupportedYet, "not a query"},
		{"() to 'a.csv'", mysql.ErrParse, ""},
		{"(select 1 to 'a.csv'", mysql.ErrParse, ""},
		{"t to stdout", mysql.ErrParse, "stdout"},
		{replace("cast('0000-00-00' as date)"), value, "'0000-00-00'"},
		{replace("cast('2026-00-05' as datetime)"), value, "no such date"},
		{replace("time '-00:00:01'"), value, "times of day"},
		{replace("time '24:00:00'"), value, "times of day"},
		{replace("cast(1e38 as decimal(65))"), value, "more than 38 digits"},
		{divide("repeat('/', 90)"), value, "255 bytes"},
		{divide("'__HIVE_DEFAULT_PARTITION__'"), value, "NULL"},
		{divide("x'00'"), wrong, "must have text"},
		{"(select 1, n from generate_series(0, 10000) g(n)) to 'a' (partition_by n)", wrong, "more than 10000 directories"},
		{"(select (select id from t where n = 50000) from generate_series(1, 50000) g(n)) to 'old.csv' (overwrite)",
			mysql.ErrSubqueryNo1Row, ""},
	} {
		refused(t, c, want.code, want.message, "copy "+want.text)
	}
	refused(t, c, mysql.ErrStmtNotAllowedInSfOrTrg, "COPY", "do f()")
	require.Equal(t, before, dir.files(t))
}

func TestKilledCopy(t *testing.T) {
	parallel(t)
	c, other, dir := exportGateway(t)
	id := lines(t, c, "select connection_id()")[0]
	failed := make(chan error)
	go func() {
		const query = "select if(n < 100000, n, sleep(600)) from generate_series(1, 100000) g(n)"
		_, err := c.ExecContext(t.Context(), "copy ("+query+") to 'a.csv'")
		failed <- err
	}()
	require.Eventually(t, func() bool { return len(dir.files(t)) == 2 }, time.Minute, time.Millisecond) // it is staged
	require.NotContains(t, dir.files(t), "a.csv")
	do(t, other, "kill query "+id)
	requireCode(t, mysql.ErrQueryInterrupted, <-failed)
	require.Empty(t, dir.files(t))
}

// A result that is larger than the query's memory keeps its order, in one file and in more partitions than can be open.
func TestLargeCopy(t *testing.T) {
	parallel(t)
	c, _, dir := exportGateway(t)
	const rows, partitions = 120_000, 23
	query := fmt.Sprintf("copy (select n %% %d k, lpad(n, 100, '0') s from generate_series(1, %d) g(n))", partitions, rows)
	do(t, c, "set tidb_mem_quota_query = 12 << 20", query+" to 'all.csv' (header 0)", query+" to 'p' (header 0, partition_by k)")
	var all strings.Builder
	parts := make([]strings.Builder, partitions)
	for n := 1; n <= rows; n++ {
		fmt.Fprintf(&all, "%d,%0100d\n", n%partitions, n)
		fmt.Fprintf(&parts[n%partitions], "%0100d\n", n)
	}
	files := dir.files(t)
	require.Len(t, files, partitions+1)
	require.True(t, all.String() == files["all.csv"])
	for k := range parts {
		require.True(t, parts[k].String() == files[fmt.Sprintf("p/k=%d/data_0.csv", k)], k)
	}
}

// A TIMESTAMP is exported as its instant, also in the hour that repeats. If the query has lost that, it fails.
func TestCopyKeepsInstants(t *testing.T) {
	parallel(t)
	c, _, dir := exportGateway(t)
	do(t, c, "set time_zone = '+00:00'", "create table e (id int primary key, at timestamp null)",
		"insert into e values (1, '2026-10-25 00:30:00'), (2, '2026-10-25 01:30:00'), (3, null), (4, '2026-07-01 12:00:00')",
		"set time_zone = 'Europe/Berlin'", "copy (select at from e order by id) to 'a.csv'", "copy (select min(at) m from e) to 'b.csv'")
	refused(t, c, mysql.ErrTruncatedWrongValueForField, "SET time_zone", "copy (select distinct at from e) to 'c.csv'")
	require.Equal(t, map[string]string{
		"a.csv": "at\n2026-10-25 00:30:00+00:00\n2026-10-25 01:30:00+00:00\n\n2026-07-01 12:00:00+00:00\n",
		"b.csv": "m\n2026-07-01 12:00:00+00:00\n",
	}, dir.files(t))
}

// COPY writes objects, and shows their keys nowhere.
func TestCopyToS3(t *testing.T) {
	parallel(t)
	c, other, _ := exportGateway(t)
	do(t, c, "set global tidb_redact_log = off")
	server := objectstoretest.Start(t)
	id, listed := lines(t, c, "select connection_id()")[0], make(chan string, 1)
	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "a.parquet") {
			var info string
			_ = other.QueryRowContext(r.Context(), "select info from information_schema.processlist where id = "+id).Scan(&info)
			listed <- info
		}
		return false
	})
	do(t, c, "copy t to '"+server.URL("data/a.parquet")+"'",
		"copy t to '"+server.URL("data/p/")+"' (partition_by id, compression zstd)")
	require.Equal(t,
		[]string{"data/a.parquet", "data/p/id=1/data_0.csv.zst", "data/p/id=2/data_0.csv.zst", "data/p/id=3/data_0.csv.zst"},
		server.Objects())
	shown := <-listed
	require.Contains(t, shown, "secret-access-key=<secret>")
	for _, target := range []string{server.URL("data/a.parquet"), server.URL("data/a.json"), server.URL("data/a.csv") + "&x=1"} {
		_, err := c.ExecContext(t.Context(), "copy t to '"+target+"'")
		require.Error(t, err)
		shown += err.Error()
	}
	do(t, c, "create event e on schedule every 1 year disable do copy t to 's3://data/a.csv'")
	target := "to '" + server.URL("data/a.csv") + "'"
	for _, definition := range []string{
		"create procedure p() copy t " + target, "alter event e do begin copy (select 1) " + target + "; end",
		`create procedure p() prepare s from "copy t ` + target + `"`,
	} {
		refused(t, c, mysql.ErrNotSupportedYet, "credentials", definition)
	}
	shown += strings.Join(lines(t, c, "select query_sample_text from information_schema.statements_summary"), "\n")
	require.Contains(t, shown, "create procedure p() copy t to 's3://data/a.csv?access-key=<secret>")
	require.NotContains(t, shown, objectstoretest.SecretKey)
}

// FILE_READ reads exports in every way, and cannot write them. Whoever may grant FILE may grant it.
func TestFileReadOnlyReads(t *testing.T) {
	parallel(t)
	root, _, exports := exportGateway(t)
	dir, err := sqlgateway.OpenFiles(exports.path)
	require.NoError(t, err)
	defer func() { require.NoError(t, dir.Close()) }()
	do(t, root, "create table test.r (a int)", "copy (select 1 a) to 'r.csv'",
		"create user reader", "grant all on test.* to reader", "grant file_read on *.* to reader")
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Spill, cfg.Files = "reader", "", spill.NewDir(new(spill.MemFS), "", 0), dir
	c := mustLogin(t, startGateway(t, cfg), "reader", "", "test")
	do(t, c, "import into r from 'r.csv' with skip_rows = 1", "load data infile 'r.csv' into table r ignore 1 lines",
		"insert into r select * from read_csv('r.csv')")
	require.Equal(t, []string{"1", "1", "1"}, lines(t, c, "select * from r"))
	refused(t, c, mysql.ErrSpecificAccessDenied, "FILE", "copy r to 'r.csv' (overwrite)")
	refused(t, c, mysql.ErrSpecificAccessDenied, "", "grant file_read on *.* to reader")

	do(t, root, "grant all on *.* to reader")
	require.Equal(t, []string{"GRANT ALL PRIVILEGES ON *.* TO `reader`@`%`", "GRANT FILE_READ ON *.* TO `reader`@`%`"},
		lines(t, c, "show grants")[:2])
	do(t, root, "revoke all on *.* from reader")
	refused(t, c, mysql.ErrSpecificAccessDenied, "FILE_READ", "select * from read_csv('r.csv')")
}
