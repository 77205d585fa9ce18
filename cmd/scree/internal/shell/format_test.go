package shell

import (
	"bytes"
	"context"
	"io"
	"math"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// everyType selects one row with a value of each type and one row of NULLs.
const everyType = `SELECT CAST(4000000000 AS UNSIGNED) AS n, CAST('-1234567.80' AS DECIMAL(10,2)) AS d, ` +
	`CAST('2026-12-31 23:59:59.5' AS DATETIME(1)) AS t,
	CAST('12:30' AS TIME) AS h, x'00ff' AS b, 'a,"b"\n|' AS s, '' AS e, CAST('{"a": [1]}' AS JSON) AS j, 2 AS n
	UNION ALL SELECT NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL`

// printed returns the shell's output for a statement in the given format.
func printed(t *testing.T, c *testcluster.Cluster, format Format, statement string) []byte {
	var out bytes.Buffer
	require.NoError(t, printTo(&out, c, format, statement))
	return out.Bytes()
}

func serverOf(c *testcluster.Cluster) *mysql.Config {
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	return server
}

func printTo(out io.Writer, c *testcluster.Cluster, format Format, statement string) error {
	return Run(context.Background(), Options{Server: serverOf(c), Format: format, Execute: statement, Out: out, Err: out})
}

// fullDisk is a writer that always fails with ENOSPC.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestWriteErrorIsReturned(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	for _, format := range Formats {
		require.ErrorIs(t, printTo(fullDisk{}, c, format, "SELECT REPEAT('a', 100000) AS a"), syscall.ENOSPC, format)
	}
}

// All machine-readable formats preserve values.
func TestFormatsPreserveValues(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	for format, want := range map[Format]string{
		TSV: "n\td\tt\th\tb\ts\te\tj\tn\n" +
			"4000000000\t-1234567.80\t2026-12-31 23:59:59.5\t12:30:00\t\\0\xff\ta,\"b\"\\n|\t\t{\"a\": [1]}\t2\n" +
			"NULL\tNULL\tNULL\tNULL\tNULL\tNULL\tNULL\tNULL\tNULL\n",
		CSV: "n,d,t,h,b,s,e,j,n\n" +
			"4000000000,-1234567.80,2026-12-31 23:59:59.5,12:30:00,0x00ff,\"a,\"\"b\"\"\n|\",\"\",\"{\"\"a\"\": [1]}\",2\n" +
			",,,,,,,,\n",
		JSONLines: `{"n":4000000000,"d":-1234567.80,"t":"2026-12-31 23:59:59.5","h":"12:30:00",` +
			`"b":"AP8=","s":"a,\"b\"\n|","e":"","j":{"a": [1]},"n_1":2}` + "\n" +
			`{"n":null,"d":null,"t":null,"h":null,"b":null,"s":null,"e":null,"j":null,"n_1":null}` + "\n",
	} {
		require.Equal(t, want, string(printed(t, c, format, everyType)), format)
	}
	require.Equal(t, "[\n{\"a\":1},\n{\"a\":2}\n]\n[]\n",
		string(printed(t, c, JSON, "SELECT 1 AS a UNION ALL SELECT 2; SELECT 1 AS a LIMIT 0; DO 1")))
	require.Equal(t, "| a | b |\n| ---: | --- |\n| 1 | x\\|y<br>z |\n",
		string(printed(t, c, Markdown, `SELECT 1 AS a, 'x|y\nz' AS b`)))
}

func TestParquet(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	r, err := file.NewParquetReader(bytes.NewReader(printed(t, c, Parquet, everyType)),
		file.WithReadProps(parquet.NewReaderProperties(memory.DefaultAllocator)))
	require.NoError(t, err)
	defer r.Close()
	reader, err := pqarrow.NewFileReader(r, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	require.NoError(t, err)
	table, err := reader.ReadTable(context.Background())
	require.NoError(t, err)
	defer table.Release()
	require.EqualValues(t, 2, table.NumRows())
	types, values := []string{}, []string{}
	for i, f := range table.Schema().Fields() {
		column := table.Column(i).Data().Chunk(0)
		types, values = append(types, f.Name+" "+f.Type.String()), append(values, column.ValueStr(0))
		require.True(t, column.IsNull(1))
	}
	require.Equal(t, []string{
		"n uint64", "d decimal(10, 2)", "t timestamp[us]", "h time64[us]", "b binary", "s utf8", "e utf8", "j utf8", "n_1 int64",
	}, types)
	require.Equal(t, []string{
		"4000000000", "-1234567.8", "2026-12-31 23:59:59.5Z", "12:30:00.000000", "AP8=", "a,\"b\"\n|", "", `{"a": [1]}`, "2",
	}, values)
}

func TestSpreadsheet(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	const query = `SELECT '=1+1' AS '=a', '+49' AS b, '-x' AS c, '@d' AS d, ' \t=e' AS e, 'f;=1' AS f, -1.5 AS g, 'a-b' AS h`
	require.Equal(t, "=a,b,c,d,e,f,g,h\n=1+1,+49,-x,@d,\" \t=e\",f;=1,-1.5,a-b\n", string(printed(t, c, CSV, query)))
	var out bytes.Buffer
	o := Options{Server: serverOf(c), Format: CSV, Spreadsheet: true, Execute: query, Out: &out}
	require.NoError(t, Run(context.Background(), o))
	require.Equal(t, "'=a,b,c,d,e,f,g,h\n'=1+1,'+49,'-x,'@d,\"' \t=e\",\"f;=1\",-1.5,a-b\n", out.String())
}

// Computed decimals get 38 digits if they fit. Wider ones are named on standard error, unless the user has asked for them.
func TestParquetDecimal128(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	const most = "999999999999999999999999999999999999.99"
	printed(t, c, TSV, "USE test; CREATE TABLE wide (n BIGINT, d DECIMAL(40,2)); INSERT INTO wide VALUES (5, -"+most+")")
	for _, x := range []struct {
		decimals   arrowtype.Narrowing
		item, want string
		warns      bool
	}{
		{arrowtype.NarrowSums, "SUM(n)", "precision=38, scale=0", false},
		{arrowtype.NarrowSums, "SUM(d * 1)", "precision=38, scale=2", false},
		{arrowtype.NarrowSums, "d - 1", "precision=41, scale=2", true},
		{arrowtype.NarrowSums, "d", "precision=40, scale=2", true},
		{arrowtype.NarrowAll, "d", "precision=38, scale=2", false},
		{arrowtype.NarrowNone, "SUM(n)", "precision=41, scale=0", false},
	} {
		var out, errs bytes.Buffer
		query := "SELECT " + x.item + " AS total FROM test.wide"
		o := Options{Server: serverOf(c), Format: Parquet, Decimals: x.decimals, Execute: query, Out: &out, Err: &errs}
		require.NoError(t, Run(t.Context(), o))
		r, err := file.NewParquetReader(bytes.NewReader(out.Bytes()))
		require.NoError(t, err)
		require.Equal(t, "Decimal("+x.want+")", r.MetaData().Schema.Column(0).LogicalType().String(), x)
		require.Equal(t, x.warns, strings.HasPrefix(errs.String(), "Warning: column total is DECIMAL"), x)
		require.NoError(t, r.Close())
	}
	o := Options{Server: serverOf(c), Format: Parquet, Decimals: arrowtype.NarrowAll, Out: new(bytes.Buffer)}
	o.Execute = "SELECT 1" + most + " AS total"
	require.ErrorContains(t, Run(t.Context(), o), "column total: Parquet cannot represent 1"+most+": more than 38 digits")
}

// Parquet has the binary values of floats, and the text formats keep the display decimals.
func TestParquetHasExactFloats(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.p (x DOUBLE(10,2), f FLOAT, g FLOAT(10,2))", "INSERT INTO test.p VALUES (0.01, 1.2345678, 123456.78)")
	const query = "SELECT x * x, x / 3, PI(), f, g, g * g FROM test.p"
	table, err := pqarrow.ReadTable(t.Context(), bytes.NewReader(printed(t, c, Parquet, query)), nil,
		pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	require.NoError(t, err)
	defer table.Release()
	x, g := 0.01, float32(123456.78)
	for i, want := range []any{x * x, x / 3, math.Pi, float32(1.2345678), g, float64(g) * float64(g)} {
		require.Equal(t, want, table.Column(i).Data().Chunk(0).GetOneForMarshal(0), table.Column(i).Name())
	}
	require.Equal(t, "a,b,c\n0,3.141593,0.0001\n",
		string(printed(t, c, CSV, "SELECT x * x a, PI() b, CAST(x * x AS DOUBLE) c FROM test.p")))
}
