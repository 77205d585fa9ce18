package shell_test

import (
	"bytes"
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// pieces are what random texts consist of: everything that a format quotes or escapes, and what looks like another type.
var pieces = []string{
	"", " ", "a", "Zoë", "😀", ",", ";", "|", "\t", "\n", "\r", "\r\n", `"`, `""`, "'", `\`, `\n`, `C:\new`, "\x00",
	"\u00a0", "#", "[", "{", "Total", "n/a", "007", "1.2.10", "+1",
}

// generators return a random value for each SQL type.
var generators = []struct {
	sqlType string
	value   func(r *rand.Rand) any
}{
	{"BIGINT", func(r *rand.Rand) any { return int64(r.Uint64()) >> r.IntN(64) }},
	{"BIGINT UNSIGNED", func(r *rand.Rand) any { return fmt.Sprint(r.Uint64()) }},
	{"DECIMAL(6,3)", func(r *rand.Rand) any { return fmt.Sprintf("%d.%03d", r.IntN(999), r.IntN(1000)) }},
	{"DECIMAL(38,10)", func(r *rand.Rand) any { return fmt.Sprintf("-%d%d.%010d", r.Uint32(), r.Uint32(), r.Uint32()) }},
	{"DOUBLE", func(r *rand.Rand) any { return r.NormFloat64() * math.Pow10(r.IntN(80)-40) }},
	{"DATE", func(r *rand.Rand) any { return randomTime(r).Format(time.DateOnly) }},
	{"DATETIME(6)", func(r *rand.Rand) any { return randomTime(r).Format("2006-01-02 15:04:05.000000") }},
	{"TIME", func(r *rand.Rand) any { return randomTime(r).Format(time.TimeOnly) }},
	{"TEXT", randomText}, {"TEXT", randomText}, {"TEXT", randomText}, {"TEXT", randomText},
}

func randomTime(r *rand.Rand) time.Time {
	return time.Date(1000+r.IntN(8999), 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(r.Int64N(int64(364 * 24 * time.Hour))))
}

func randomText(r *rand.Rand) any {
	var b strings.Builder
	for range r.IntN(4) {
		b.WriteString(pieces[r.IntN(len(pieces))])
	}
	return b.String()
}

// fillRandom creates the table "original" and returns the types of its columns.
func fillRandom(t *testing.T, db *sql.DB, r *rand.Rand) (types []string) {
	var definitions []string
	var values []func(*rand.Rand) any
	for i := range 1 + r.IntN(5) {
		g := generators[r.IntN(len(generators))]
		definitions = append(definitions, fmt.Sprintf("col%c %s", 'a'+i, g.sqlType))
		types, values = append(types, g.sqlType), append(values, g.value)
	}
	var rows []string
	var args []any
	for row := range 1 + r.IntN(12) {
		rows = append(rows, "(?"+strings.Repeat(", ?", len(types)-1)+")")
		for i, value := range values {
			switch {
			case row == 0 && types[i] == "TEXT": // formats without types cannot tell that 1 is text
				args = append(args, fmt.Sprint("x", value(r)))
			case r.IntN(5) == 0:
				args = append(args, nil)
			default:
				args = append(args, value(r))
			}
		}
	}
	sqltest.Exec(t, db,
		"DROP TABLE IF EXISTS original, appended", "CREATE TABLE original ("+strings.Join(definitions, ", ")+")",
		"CREATE TABLE appended LIKE original")
	_, err := db.Exec("INSERT INTO original VALUES "+strings.Join(rows, ", "), args...)
	require.NoError(t, err)
	return types
}

// contents returns the rows of a table in a form that does not depend on the width of its types.
func contents(t *testing.T, db *sql.DB, table string, types []string) []string {
	var columns []string
	for i, sqlType := range types {
		column := fmt.Sprintf("col%c", 'a'+i)
		if sqlType == "DOUBLE" || sqlType == "TIME" {
			column = "CAST(" + column + " AS " + sqlType + ")"
		}
		columns = append(columns, "QUOTE("+column+")")
	}
	return sqltest.Column[string](t, db, "SELECT CONCAT_WS(', ', "+strings.Join(columns, ", ")+") FROM "+table)
}

// Random tables that the shell exports are imported unchanged, as new tables and into existing ones. Only the batch format needs an
// option, because a file without NULL and escapes looks like any other tab-separated one.
func TestExportedTablesRoundTrip(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	db, err := sql.Open("mysql", c.DSN("test"))
	require.NoError(t, err)
	defer db.Close()
	seeds := 40
	if testing.Short() {
		seeds = 5
	}
	path := filepath.Join(t.TempDir(), "exported")
	for seed := range seeds {
		types := fillRandom(t, db, rand.New(rand.NewPCG(uint64(seed), 0)))
		want := contents(t, db, "original", types)
		for i, format := range []shell.Format{shell.CSV, shell.TSV, shell.JSON, shell.JSONLines, shell.Parquet} {
			var file bytes.Buffer
			export := shell.Options{Server: server, Format: format, Execute: "SELECT * FROM test.original", Out: &file, Err: &file}
			require.NoError(t, shell.Run(t.Context(), export))
			require.NoError(t, os.WriteFile(path, file.Bytes(), 0o600))
			o := fileimport.Options{Server: server, Database: "test", Files: []tabular.File{tabular.OnDisk(path)}}
			if format == shell.TSV {
				o.Survey.Dialect = tabular.Batch
			}
			targets := map[string]fileimport.Mode{"imported": fileimport.Replace}
			if i == seed%5 {
				targets["appended"] = fileimport.Append
			}
			for o.Table, o.Mode = range targets {
				about := fmt.Sprintf("seed %d, %s, %s: %q", seed, format, o.Table, file.String())
				plan, err := fileimport.Plan(t.Context(), o)
				require.NoError(t, err, about)
				require.NoError(t, plan.Import(t.Context(), o), about)
				require.ElementsMatch(t, want, contents(t, db, o.Table, types), about)
			}
		}
	}
}

// An unsigned decimal keeps its precision in Parquet, although its length in the protocol has no room for a sign.
func TestUnsignedDecimalRoundTrip(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.t (a DECIMAL(5,2) UNSIGNED, b DECIMAL(1,0) UNSIGNED, c DECIMAL(5,2))",
		"INSERT INTO test.t VALUES (999.99, 9, -999.99)")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	var file, rows bytes.Buffer
	require.NoError(t, shell.Run(t.Context(),
		shell.Options{Server: server, Format: shell.Parquet, Execute: "SELECT * FROM test.t", Out: &file, Err: &file}))
	path := filepath.Join(t.TempDir(), "t.parquet")
	require.NoError(t, os.WriteFile(path, file.Bytes(), 0o600))
	plan, err := fileimport.Plan(t.Context(), fileimport.Options{Files: []tabular.File{tabular.OnDisk(path)}})
	require.NoError(t, err)
	require.Equal(t, "CREATE TABLE `t` (\n  `a` DECIMAL(5,2),\n  `b` DECIMAL(1,0),\n  `c` DECIMAL(5,2)\n)", plan.Statement)
	require.NoError(t, plan.Write(t.Context(), &rows, nil))
	require.Equal(t, "999.99\t9\t-999.99\n", rows.String())
}

// Every format holds vectors exactly, and is imported into a VECTOR column. Only tables for people are abbreviated.
func TestVectorsRoundTrip(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.t (id INT, e VECTOR)",
		"INSERT INTO test.t VALUES (1, '[0.123456789,-0,1e-40]'), (2, NULL), (3, '[1,2,3,4,5,6,7,8,9]')")
	server := mysql.NewConfig()
	server.Net, server.Addr, server.User = "tcp", c.Gateway.Addr().String(), "root"
	printed := func(format shell.Format, query string) []byte {
		var out bytes.Buffer
		require.NoError(t, shell.Run(t.Context(), shell.Options{Server: server, Format: format, Execute: query, Out: &out, Err: &out}))
		return out.Bytes()
	}
	require.Contains(t, string(printed(shell.Table, "TABLE test.t")), "| [1,2,3,4,...] (9 dimensions) ")
	require.Equal(t, `{"e":[1,2,3,4,5,6,7,8,9]}`+"\n", string(printed(shell.JSONLines, "SELECT e FROM test.t WHERE id = 3")))
	want, path := printed(shell.CSV, "SELECT id, HEX(e) FROM test.t ORDER BY id"), filepath.Join(t.TempDir(), "exported")
	for _, format := range []shell.Format{shell.CSV, shell.TSV, shell.JSON, shell.JSONLines, shell.Parquet} {
		require.NoError(t, os.WriteFile(path, printed(format, "TABLE test.t"), 0o600))
		c.Exec("DROP TABLE IF EXISTS test.u", "CREATE TABLE test.u LIKE test.t")
		o := fileimport.Options{Server: server, Database: "test", Table: "u", Mode: fileimport.Append}
		o.Files = []tabular.File{tabular.OnDisk(path)}
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err, format)
		require.NoError(t, plan.Import(t.Context(), o), format)
		require.Equal(t, string(want), string(printed(shell.CSV, "SELECT id, HEX(e) FROM test.u ORDER BY id")), format)
	}
}
