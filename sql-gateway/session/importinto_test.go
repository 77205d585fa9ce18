package session_test

import (
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// testFiles implements serverfiles.Directory with a map from path to contents. Find accepts a space-separated list of paths.
type testFiles map[string]string

func (f testFiles) Find(path string) (files []tabular.File, err error) {
	for _, name := range strings.Fields(path) {
		if _, ok := f[name]; !ok {
			return nil, fs.ErrNotExist
		}
		openFile := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(f[name])), nil }
		files = append(files, tabular.File{Name: name, Open: openFile})
	}
	return files, nil
}

func (f testFiles) Dir() string { return "" }
func (f testFiles) FS() fs.FS   { return nil }

var serverFiles = testFiles{
	"plain":     "1,Total ,31.12.2026\n2,,\n",
	"names":     "born;name;id\n28.02.1985;Bob;3\n",
	"twice":     "5,a,\n5,b,\n",
	"bad":       "6,a,\nx,b,\n",
	"many":      manyRows(),
	"repeated":  manyRows() + stagedRow(5),
	"exact":     "at,price,path,flags\n2026-03-01T10:00:00Z,1.255,C:\\new,5\n2026-03-01T10:00:00+02:00,n/a,\"\",\n,+2,,0\n",
	"dates":     "03/04/47\n",
	"bits":      "\\N,1\nx,10\n",
	"generated": "a,g,b\n1,9,3\n",
	"priced":    `{"id": 1, "price": 0.05}`,
	"upper":     `{"T": 200}`,
	"swapped":   `{"T": 200, "t": 2}`,
	"keyed":     `{"a": 1, "n": 1.255, "g": 9} {"n": 1}`,
}

// manyRows returns enough rows to trigger a staged load.
func manyRows() string {
	var all strings.Builder
	for i := range stagedRows {
		all.WriteString(stagedRow(i + 1))
	}
	return all.String()
}

// IMPORT INTO fills an empty table atomically. It maps fields by position or by the names in the file, and its job is listed.
func TestImportInto(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table p (id int primary key, name varchar(9) not null, born date)", "create table q like p")
	job := lines(t, c, "import into p from 'plain names'")
	require.Len(t, job, 1)
	require.Contains(t, job[0], ".`p`|")
	require.Contains(t, job[0], "|finished|54B|3||")
	want := []string{"1|Total |2026-12-31", "2||NULL", "3|Bob|1985-02-28"}
	require.Equal(t, want, lines(t, c, "select id, name, ifnull(born, 'NULL') from p order by id"))
	require.Equal(t, job, lines(t, c, "show import job "+job[0][:strings.Index(job[0], "|")]))
	require.Contains(t, lines(t, c, "show import jobs"), job[0])
	refused(t, c, 8173, "not empty", "import into p from 'plain'")
	refused(t, c, 8173, "not empty", "import into p from select * from p")
	do(t, c, "import into q from select * from p where id > 1")
	require.Equal(t, want[1:], lines(t, c, "select id, name, ifnull(born, 'NULL') from q order by id"))

	do(t, c, "truncate q")
	refused(t, c, mysql.ErrDupEntry, "", "import into q from 'twice'")
	refused(t, c, mysql.ErrTruncatedWrongValueForField, "'x'", "import into q from 'bad'")
	require.Empty(t, lines(t, c, "select * from q"))
	lines(t, c, "import into q (id, @name, @2) set name = upper(@name) from 'twice' "+
		"with skip_rows = 1, fields_terminated_by = ',', thread = 4")
	require.Equal(t, []string{"5|B|NULL"}, lines(t, c, "select id, name, ifnull(born, 'NULL') from q"))
	lines(t, c, "load data infile 'plain' ignore into table q fields terminated by ','")
	require.Equal(t, []string{"3"}, lines(t, c, "select count(*) from q"))
}

// IMPORT INTO converts cells as `scree import` does, in any time zone, and warns about what it changes.
func TestImportIntoReportsChanges(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "set time_zone = '+05:00'", "create table p (at timestamp null, price decimal(5,2), path text, flags bit(8))",
		"create table d (day date)")
	lines(t, c, "import into p from 'exact'")
	warnings := strings.Join(lines(t, c, "show warnings"), "\n")
	require.Contains(t, warnings, "column price: 1 value such as n/a in line 3 became NULL")
	require.Contains(t, warnings, "column price: values with 3 decimal places are rounded to fit decimal(5,2)")
	require.Equal(t, []string{`2026-03-01 15:00:00|1.26|'C:\\new'|5`, "2026-03-01 13:00:00|-|''|-", "-|2.00|NULL|0"},
		lines(t, c, "select ifnull(at, '-'), ifnull(price, '-'), quote(path), ifnull(flags + 0, '-') from p"))

	refused(t, c, mysql.ErrUnknown, "WITH date_order='dmy' or WITH date_order='mdy' decides", "import into d from 'dates'")
	lines(t, c, "import into d from 'dates' with date_order = 'mdy', first_year = 2000, "+
		"decimal_separator = ',', zip_member = 'x', sheet = 1, header = 'no', dialect = 'csv'")
	require.Equal(t, []string{"2047-03-04"}, lines(t, c, "select * from d"))
}

// BIT columns get numbers in every dialect. Columns that a file names are checked even if the statement does not list them.
func TestImportIntoChecksEveryColumn(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table b (s text, v bit(16))", "create table k (a int default 5, n decimal(5,2), g int as (a + 1))")
	lines(t, c, "import into b from 'bits'")
	require.Equal(t, []string{"1", "10"}, lines(t, c, "select v + 0 from b order by 1"))
	lines(t, c, "import into k (a) from 'keyed'")
	warnings := strings.Join(lines(t, c, "show warnings"), "\n")
	require.Contains(t, warnings, "column a is NULL, not its default, in 1 row")
	require.Contains(t, warnings, "rounded to fit decimal(5,2)")
	require.Contains(t, warnings, "column g was left out")
}

// A header may name generated columns, and names that differ only in case are matched exactly or refused.
func TestImportIntoMatchesNames(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table g (a int, g int as (a + 1), b int)", "create table n (t int, T_2 int)",
		"create table r (t int, T_2 int comment 'T')")
	lines(t, c, "import into g from 'generated'")
	require.Equal(t, []string{"Warning|1105|column g was left out, because the table generates it"}, lines(t, c, "show warnings"))
	require.Equal(t, []string{"1|2|3"}, lines(t, c, "select * from g"))
	refused(t, c, mysql.ErrUnknown, "can mean column t or T_2", "import into n from 'upper'")
	lines(t, c, "import into n from 'swapped'")
	require.Equal(t, []string{"2|200"}, lines(t, c, "select * from n"))
	lines(t, c, "import into r from 'upper'")
	require.Equal(t, []string{"200"}, lines(t, c, "select T_2 from r where t is null"))
}

// Unsupported options, missing files and open transactions are rejected.
func TestImportIntoErrors(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table p (id int)")
	for _, text := range []string{
		"format 'sql'", "with detached", "with max_write_speed = '1MB'", "with fields_enclosed_by = 'x'", "with skip_rows = -1",
	} {
		refused(t, c, mysql.ErrNotSupportedYet, "", "import into p from 'plain' "+text)
	}
	refused(t, c, mysql.ErrFileNotFound, "'x' not found", "import into p from 'x'")
	do(t, c, "begin")
	refused(t, c, mysql.ErrNotSupportedYet, "in a transaction", "import into p from 'plain'")
}

// S3 objects are imported like files. Error messages do not reveal the credentials in the URL.
func TestImportIntoFromS3(t *testing.T) {
	parallel(t)
	server := objectstoretest.Start(t)
	store, err := objectstore.Open(server.URL("data/year=2026"))
	require.NoError(t, err)
	for name, text := range map[string]string{"1.csv": "1,a\n", "2.csv": "2,b\n", "other": "x"} {
		require.NoError(t, store.Put(t.Context(), name, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		}))
	}
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Spill = t.Name(), "", spill.NewDir(new(spill.MemFS), "", 0)
	c := connect(t, startGateway(t, cfg)).Conn
	do(t, c, "create database objects", "use objects", "create table p (id int primary key, name varchar(9))")
	require.Len(t, lines(t, c, "import into p from '"+server.URL("data/year=2026/*.csv")+"'"), 1)
	require.Contains(t, strings.Join(lines(t, c, "show warnings"), "\n"), "its column year is not in the file")
	require.Equal(t, []string{"1|a", "2|b"}, lines(t, c, "select * from p order by id"))
	do(t, c, "truncate p")
	refused(t, c, mysql.ErrFileNotFound, "File 's3://data/year/3.csv' not found",
		"import into p from '"+server.URL("data/year/3.csv")+"'")
	refused(t, c, mysql.ErrWrongArguments, "gs", "import into p from 'gs://bucket/x.csv'")
}

// Statements send the gateway's credentials to configured endpoints only, and do not read local files through a URL.
func TestStatementsCannotRedirectCredentials(t *testing.T) {
	startCluster(t) // not parallel: it changes the environment
	own, listed, other := objectstoretest.Start(t), objectstoretest.Start(t), objectstoretest.Start(t)
	own.Isolate(t)
	objectstoretest.SetCredentials(t)
	for _, s := range []*objectstoretest.Server{own, listed, other} {
		s.Change("data/a.csv", func([]byte) []byte { return []byte("1\n") })
	}
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Spill = t.Name(), "", spill.NewDir(new(spill.MemFS), "", 0)
	cfg.Files, cfg.S3.Endpoints = nil, []string{listed.Endpoint()}
	c := connect(t, startGateway(t, cfg)).Conn
	do(t, c, "create database endpoints", "use endpoints", "create table p (id int)")
	unlisted := "'s3://data/a.csv?endpoint=" + other.Endpoint() + "'"
	for _, text := range []string{
		"import into p from " + unlisted, "load data infile " + unlisted + " into table p",
		"backup table p to " + unlisted, "restore table p as q from " + unlisted,
	} {
		refused(t, c, mysql.ErrOptionPreventsStatement, "security.s3-endpoints", text)
	}
	require.Zero(t, other.Requests(http.MethodGet))
	for _, url := range []string{"s3://data/a.csv", "s3://data/a.csv?endpoint=" + listed.Endpoint(), other.URL("data/a.csv")} {
		do(t, c, "load data infile '"+url+"' into table p")
	}
	require.Equal(t, []string{"3"}, lines(t, c, "select count(*) from p"))

	file := filepath.Join(t.TempDir(), "private.csv")
	require.NoError(t, os.WriteFile(file, []byte("4\n"), 0o600))
	for _, scheme := range []string{"file://", "local://"} {
		refused(t, c, mysql.ErrOptionPreventsStatement, "secure-file-priv", "load data infile '"+scheme+file+"' into table p")
	}

	do(t, c, "truncate p")
	job := lines(t, c, "import into p from '"+other.URL("data/a.csv")+"&session-token=hunter2'")
	require.Contains(t, job[0], "s3://data/a.csv?access-key=<secret>")
	require.NotContains(t, job[0], "hunter2")
}

// A header may name invisible columns, unless the statement lists the columns.
func TestImportIntoInvisibleColumn(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table v (a int, g int invisible, b int)", "create table w like v")
	lines(t, c, "import into v from 'generated'")
	require.Equal(t, []string{"1|9|3"}, lines(t, c, "select a, g, b from v"))
	refused(t, c, mysql.ErrUnknown, "line 1 has 3 cells", "import into w (a, b) from 'generated'")
}

// A file with its own column names fills variables by name, and a column that the list lacks gets a warning.
func TestImportIntoVariablesByName(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table v (id int, price int)", "set @price = 9, @other = 9")
	refused(t, c, mysql.ErrUnknown, "@other needs exactly one column", "import into v (id, @other) set price = @other from 'priced'")
	lines(t, c, "import into v (id, @price) set price = @price * 100 from 'priced'")
	require.Equal(t, []string{"1|5"}, lines(t, c, "select * from v"))

	do(t, c, "create table w (id int, price double)")
	lines(t, c, "import into w (id, @skipped) from 'priced'")
	require.Contains(t, strings.Join(lines(t, c, "show warnings"), "\n"), "column price was loaded by its name")
	do(t, c, "truncate w")
	lines(t, c, "import into w (id, @price) from 'priced'")
	require.Equal(t, []string{"1"}, lines(t, c, "select price is null from w"))
}

// A header is no row if the column list has variables.
func TestImportIntoHeaderWithVariables(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table v (a text, b text)")
	for _, list := range []string{"(a, @skipped, @x) set b = @x", "(@a, @g, @b) set a = @a, b = @b"} {
		lines(t, c, "import into v "+list+" from 'generated'")
		require.Equal(t, []string{"1|3"}, lines(t, c, "select * from v"), list)
		do(t, c, "truncate v")
	}
}

// A duplicate key at the end of a large file leaves no rows, or the error says that it does.
func TestFailedLargeImport(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	const columns = "(id int primary key, mail varchar(20), k int)"
	do(t, c, "create table staged "+columns, "create table batched "+columns+" partition by hash (id) partitions 2")
	refused(t, c, mysql.ErrDupEntry, "Duplicate entry '5'", `import into staged from 'repeated' with fields_terminated_by='\t'`)
	require.Equal(t, []string{"0"}, lines(t, c, "select count(*) from staged"))
	refused(t, c, mysql.ErrDupEntry, "keeps the rows", `import into batched from 'repeated' with fields_terminated_by='\t'`)
}
