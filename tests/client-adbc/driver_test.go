package adbc_test

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/apache/arrow-adbc/go/adbc"
	"github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/stretchr/testify/require"
)

var (
	integer = arrow.PrimitiveTypes.Int64
	text    = arrow.BinaryTypes.String
)

// TestDriver makes the calls that the DB-API of ADBC for Python makes.
func TestDriver(t *testing.T) {
	options := start(t)
	for name, test := range map[string]func(*testing.T, map[string]string){
		"transactions": testTransactions, "parameters": testParameters, "types": testTypes, "ingestion": testIngestion,
		"metadata": testMetadata, "errors": testErrors, "large result": testLargeResult, "session": testSession,
	} {
		t.Run(name, func(t *testing.T) { test(t, options) })
	}
}

// The example of the manual. Python turns autocommit off.
func testTransactions(t *testing.T, options map[string]string) {
	c, other := connect(t, options), connect(t, options)
	c.set(adbc.OptionKeyAutoCommit, adbc.OptionValueDisabled)
	c.query("CREATE TABLE people (a BIGINT PRIMARY KEY, b TEXT)")
	c.query("INSERT INTO people VALUES (1, 'x'), (11, 'y')")
	require.Empty(t, other.query("SELECT * FROM people"))
	require.NoError(t, c.Commit(t.Context()))
	got, err := c.try(t.Context(), "SELECT * FROM people WHERE a > ?", batch(t, `[{"a": 10}]`, integer))
	require.NoError(t, err)
	require.Equal(t, "11|y", got)
	_, err = c.ingest("people", adbc.OptionValueIngestModeCreateAppend, batch(t, `[{"a": 2, "b": "z"}]`, integer, text))
	require.NoError(t, err)
	require.Equal(t, "3", c.query("SELECT COUNT(*) FROM people"))
	require.NoError(t, c.Rollback(t.Context()))
	require.Equal(t, "2", c.query("SELECT COUNT(*) FROM people"))
	c.query("DELETE FROM people WHERE a = 1")
	c.set(adbc.OptionKeyAutoCommit, adbc.OptionValueEnabled)
	require.Equal(t, "11|y", other.query("SELECT * FROM people"))
}

func testParameters(t *testing.T, options map[string]string) {
	c, ctx := connect(t, options), t.Context()
	c.query("CREATE TABLE p (a INT PRIMARY KEY, b TEXT)")
	rows := batch(t, `[{"a": 1, "b": "é"}, {"a": 2}, {"a": 3, "b": ""}]`, integer, text)
	s, err := c.prepare(ctx, "INSERT INTO p VALUES (?, ?)", rows)
	require.NoError(t, err)
	n, err := s.ExecuteUpdate(ctx)
	require.NoError(t, err)
	require.EqualValues(t, 3, n)
	require.Equal(t, "1|é; 2|(null); 3|", c.query("SELECT * FROM p ORDER BY a"))
	_, err = c.try(ctx, "UPDATE p SET b = ? WHERE a = ?", batch(t, `[{"a": null, "b": 1}]`, arrow.Null, integer))
	require.NoError(t, err)
	s, err = c.prepare(ctx, "SELECT ?, b FROM p WHERE a = 1", nil)
	require.NoError(t, err)
	for want, params := range map[string]arrow.RecordBatch{
		"7|(null)": batch(t, `[{"a": 7}]`, integer), "x|(null)": batch(t, `[{"a": "x"}]`, text),
	} {
		require.NoError(t, s.Bind(ctx, params))
		r, _, err := s.ExecuteQuery(ctx)
		require.NoError(t, err)
		got, err := format(r)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

// A result of every type can be ingested, and is read back unchanged.
func testTypes(t *testing.T, options map[string]string) {
	c, ctx := connect(t, options), t.Context()
	c.query("CREATE TABLE ty (a TINYINT, b BIGINT UNSIGNED, c FLOAT, d DOUBLE, e DECIMAL(10,2), f DECIMAL(60,5), g DATE, " +
		"h DATETIME(6), i TIMESTAMP(3) NULL, j TIME(2), k YEAR, l CHAR(3), m BLOB, n JSON, o ENUM('x'), p SET('x','y'), q BIT(9))")
	c.query("INSERT INTO ty VALUES (-1, 18446744073709551615, 1.5, 0.1, 1.25, 3.00001, '2020-02-29', '2020-07-01 10:00:00.000001', " +
		`'2020-07-01 10:00:00.5', '-100:00:00.25', 2024, 'é', x'00ff', '{"a": 1}', 'x', 'x,y', 257)`)
	c.query("INSERT INTO ty VALUES ()")
	c.query("CREATE TABLE ty_like LIKE ty")
	want := c.query("SELECT * FROM ty")
	require.Contains(t, want, "-1|18446744073709551615|1.5|0.1|1.25|3.00001|2020-02-29|2020-07-01")
	for _, table := range []string{"ty_like", "ty_new"} {
		s, err := c.prepare(ctx, "SELECT * FROM ty", nil)
		require.NoError(t, err)
		r, _, err := s.ExecuteQuery(ctx)
		require.NoError(t, err)
		_, err = adbc.IngestStream(ctx, c.Connection, r, table, adbc.OptionValueIngestModeCreateAppend, adbc.IngestStreamOptions{})
		require.NoError(t, err, table)
	}
	require.Equal(t, want, c.query("SELECT * FROM ty_like"))
	require.Equal(t, "2", c.query("SELECT COUNT(*) FROM ty JOIN ty_new n ON ty.i <=> n.i AND ty.f <=> n.f AND ty.j <=> n.j"))
}

func testIngestion(t *testing.T, options map[string]string) {
	c := connect(t, options)
	c.query("CREATE DATABASE elsewhere")
	ingest := func(mode, rows string, options ...string) error {
		_, err := c.ingest("in", mode, batch(t, rows, integer), options...)
		return err
	}
	requireStatus(t, adbc.StatusNotFound, ingest(adbc.OptionValueIngestModeAppend, `[{"a": 1}]`))
	require.NoError(t, ingest(adbc.OptionValueIngestModeCreate, `[{"a": 42}, {"a": -42}, {}]`))
	requireStatus(t, adbc.StatusAlreadyExists, ingest(adbc.OptionValueIngestModeCreate, `[{"a": 1}]`))
	require.NoError(t, ingest(adbc.OptionValueIngestModeAppend, `[{"a": 0}]`))
	require.Equal(t, "42; 0; -42; (null)", c.query("SELECT * FROM `in` ORDER BY a DESC"))
	require.NoError(t, ingest(adbc.OptionValueIngestModeReplace, `[]`))
	require.Empty(t, c.query("SELECT * FROM `in`"))
	require.NoError(t, ingest(adbc.OptionValueIngestModeCreate, `[{"a": 2}]`,
		adbc.OptionValueIngestTargetCatalog, "def", adbc.OptionValueIngestTargetDBSchema, "elsewhere"))
	require.Equal(t, "2", c.query("SELECT * FROM elsewhere.`in`"))
	require.NoError(t, ingest(adbc.OptionValueIngestModeCreate, `[{"a": 3}]`,
		adbc.OptionValueIngestTemporary, adbc.OptionValueEnabled))
	require.Equal(t, "3", c.query("SELECT * FROM `in`"))
}

// Browsing all columns works although one view is invalid, and for a user who may not read every table that it sees.
func testMetadata(t *testing.T, options map[string]string) {
	c := connect(t, options)
	for _, statement := range []string{
		"CREATE DATABASE m", "CREATE TABLE m.kept (kept_id INT PRIMARY KEY, secret INT)", "CREATE TABLE m.gone (a INT)",
		"CREATE TABLE m.inbox (inbox_id INT)", "CREATE VIEW m.invalid AS SELECT a FROM m.gone", "DROP TABLE m.gone",
		"CREATE USER limited IDENTIFIED BY 'pw'", "GRANT SELECT ON test.* TO limited", "GRANT SELECT (kept_id) ON m.kept TO limited",
		"GRANT INSERT ON m.inbox TO limited",
	} {
		c.query(statement)
	}
	objects := func(c *conn) string {
		r, err := c.GetObjects(t.Context(), adbc.ObjectDepthAll, nil, nil, nil, nil, nil)
		require.NoError(t, err)
		out, err := format(r)
		require.NoError(t, err)
		return out
	}
	all := objects(c)
	for _, name := range []string{"kept_id", "secret", "inbox_id", "invalid"} {
		require.Contains(t, all, `"`+name+`"`)
	}
	options = maps.Clone(options)
	options[adbc.OptionKeyUsername], options[adbc.OptionKeyPassword] = "limited", "pw"
	all = objects(connect(t, options))
	require.Contains(t, all, `"kept_id"`)
	require.Contains(t, all, `"inbox"`)
	require.NotContains(t, all, `"secret"`)
	_, err := c.GetTableSchema(t.Context(), nil, nil, "missing")
	requireStatus(t, adbc.StatusNotFound, err)
}

func testErrors(t *testing.T, options map[string]string) {
	c := connect(t, options)
	c.query("CREATE TABLE e (a INT PRIMARY KEY)")
	for statement, want := range map[string]adbc.Status{
		"SELEC": adbc.StatusInvalidArgument, "SELECT * FROM missing": adbc.StatusNotFound,
		"INSERT INTO e VALUES (1), (1)": adbc.StatusAlreadyExists,
	} {
		_, err := c.try(t.Context(), statement, nil)
		requireStatus(t, want, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err := c.try(ctx, "SELECT SLEEP(3600)", nil)
	requireStatus(t, adbc.StatusTimeout, err)
	require.Equal(t, "1", c.query("SELECT 1"))

	options = maps.Clone(options)
	options[adbc.OptionKeyPassword] = "wrong"
	_, err = open(t, options)
	requireStatus(t, adbc.StatusUnauthenticated, err)
}

// The batches of wide rows fit the driver's default message size, and a result can be abandoned.
func testLargeResult(t *testing.T, options map[string]string) {
	c := connect(t, options)
	s, err := c.prepare(t.Context(), "WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 1000) "+
		"SELECT n, REPEAT('x', 50000 + n) FROM s", nil)
	require.NoError(t, err)
	r, _, err := s.ExecuteQuery(t.Context())
	require.NoError(t, err)
	require.True(t, r.Next(), "%v", r.Err())
	r.Release()
	r, _, err = s.ExecuteQuery(t.Context())
	require.NoError(t, err)
	defer r.Release()
	var rows int64
	for r.Next() {
		rows += r.RecordBatch().NumRows()
	}
	require.NoError(t, r.Err())
	require.EqualValues(t, 1000, rows)
}

func testSession(t *testing.T, options map[string]string) {
	c := connect(t, options)
	c.query("CREATE DATABASE s")
	c.set(adbc.OptionKeyCurrentDbSchema, "s")
	c.set(adbc.OptionKeyCurrentCatalog, "def")
	c.query("SET @v = 5")
	require.Equal(t, "s|5", c.query("SELECT DATABASE(), @v"))
	current, err := c.Connection.(adbc.GetSetOptions).GetOption(adbc.OptionKeyCurrentDbSchema)
	require.NoError(t, err)
	require.Equal(t, "s", current)
	require.Equal(t, "test|(null)", connect(t, options).query("SELECT DATABASE(), @v"))
	options = maps.Clone(options)
	options[flightsql.OptionCookieMiddleware] = adbc.OptionValueEnabled
	c = connect(t, options)
	c.query("SET @v = 6")
	require.Equal(t, "6", c.query("SELECT @v"))
}
