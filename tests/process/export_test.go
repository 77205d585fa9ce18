package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

// exportedTypes has a value of each type: in Scree's SQL, in DuckDB's, and as Python prints it.
var exportedTypes = []struct{ declared, value, duckDB, python string }{
	{"TINYINT", "-128", "(-128)::TINYINT", "-128"},
	{"SMALLINT UNSIGNED ZEROFILL", "65535", "65535::USMALLINT", "65535"},
	{"INT UNSIGNED", "4294967295", "4294967295::UINTEGER", "4294967295"},
	{"BIGINT UNSIGNED", "~0", "18446744073709551615::UBIGINT", "18446744073709551615"},
	{"BIT(64)", "1 << 63", "9223372036854775808::UBIGINT", "9223372036854775808"},
	{"YEAR", "2026", "2026::SMALLINT", "2026"},
	{"FLOAT", "16777216", "16777216::FLOAT", "16777216.0"},
	{"DOUBLE", "-1.2345678901234567e300", "-1.2345678901234567e300", "-1.2345678901234567e+300"},
	{"DECIMAL(5,2)", "-0.05", "(-0.05)::DECIMAL(5,2)", "-0.05"},
	{"DECIMAL(18,0)", "999999999999999999", "999999999999999999::DECIMAL(18,0)", "999999999999999999"},
	{"DECIMAL(30,10)", "-12345678901234567890.0123456789", "-12345678901234567890.0123456789", "-12345678901234567890.0123456789"},
	{"DECIMAL(65,30)", wideDecimal, "'" + wideDecimal + "'", wideDecimal},
	{"DATE", "'1000-02-28'", "DATE '1000-02-28'", "1000-02-28"},
	{"DATETIME(6)", "'9999-12-31 23:59:59.999999'", "TIMESTAMP '9999-12-31 23:59:59.999999'", "9999-12-31 23:59:59.999999"},
	{"TIMESTAMP(3) NULL", "'2026-07-01 01:02:03.4'", "TIMESTAMPTZ '2026-06-30 23:02:03.4+00'", "2026-06-30 23:02:03.400000+00:00"},
	{"TIME(6)", "'23:59:59.000001'", "TIME '23:59:59.000001'", "23:59:59.000001"},
	{"TEXT", `' 天🔦,"#'`, `' 天🔦,"#'`, ` 天🔦,"#`},
	{"CHAR(3)", "''", "''", ""},
	{"VARCHAR(3) CHARSET latin1", "'ü€'", "'ü€'", "ü€"},
	{"ENUM('x', 'é')", "'é'", "'é'", "é"},
	{"SET('a', 'b', 'c')", "'c,a'", "'a,c'", "a,c"},
	{"JSON", `'{"a":[1.5,"é"]}'`, `'{"a": [1.5, "é"]}'::JSON`, `{"a": [1.5, "é"]}`},
	{"VECTOR(2)", "STRING_TO_VECTOR('[1.5,-2]')", "[1.5, -2]::FLOAT[]", "[1.5, -2.0]"},
	{"BLOB", "x'00ff'", "unhex('00ff')", "00ff"},
	{"POINT", "POINT(1, 2)", "unhex('" + pointBytes + "')", pointBytes},
}

const (
	wideDecimal = "-12345678901234567890123456789012345.123456789012345678901234567890"
	pointBytes  = "000000000101000000000000000000f03f0000000000000040"
)

// exportedKeys are values of PARTITION_BY, in their binary order.
var exportedKeys = []string{"", " ", "..", "../x", "NULL", "a+b=c%41", "null", "é\\"}

// DuckDB and pyarrow read the values that COPY has written.
func TestExportsAreReadByPeers(t *testing.T) {
	duckDB, err := filepath.Abs(needDuckDB(t))
	require.NoError(t, err)
	python, err := filepath.Abs(pyarrowPython)
	require.NoError(t, err)
	if _, err := os.Stat(python); err != nil {
		t.Skip("needs make pyarrow")
	}
	parallel(t, light, 5)
	dir := t.TempDir()
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t), "--secure-file-priv", dir)
	read := func(program string, args ...string) string {
		command := exec.CommandContext(t.Context(), program, args...)
		command.Dir, command.Env = dir, append(os.Environ(), "PYTHONUTF8=1")
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	var columns, values, typed, printed, fromText []string
	for i, c := range exportedTypes {
		columns, values = append(columns, fmt.Sprintf("c%d %s", i, c.declared)), append(values, c.value)
		typed, printed = append(typed, c.duckDB), append(printed, c.python)
		if fromText = append(fromText, fmt.Sprintf("cast_to_type(c%d, %s)", i, c.duckDB)); strings.HasPrefix(c.duckDB, "unhex") {
			fromText[i] = fmt.Sprintf("unhex(c%d[3:])", i)
		}
	}
	const repeats = 20 // enough for dictionaries
	mustExec(t, mariadbtest.Connect(t, p.mysql), fmt.Sprintf(`USE test; SET NAMES utf8mb4; SET time_zone = 'Europe/Berlin';
		CREATE TABLE t (%s); INSERT INTO t VALUES (%s); INSERT INTO t () VALUES ();
		COPY t TO 'plain.parquet'; COPY t TO 'text.csv.gz';
		COPY (SELECT t.* FROM t, generate_series(1, %d)) TO 'coded.parquet' (COMPRESSION zstd);
		CREATE TABLE k (k TEXT, n INT DEFAULT 1); INSERT INTO k (k) VALUES ('%s'), (NULL);
		COPY k TO 'keys' (FORMAT parquet, PARTITION_BY (k), COMPRESSION gzip)`,
		strings.Join(columns, ", "), strings.Join(values, ", "), repeats,
		strings.ReplaceAll(strings.Join(exportedKeys, "'), ('"), `\`, `\\`)))

	script := fmt.Sprintf("CREATE TABLE want AS FROM (VALUES (%s), (NULL%s));", strings.Join(typed, ", "),
		strings.Repeat(", NULL", len(typed)-1))
	for _, got := range []string{
		"FROM 'plain.parquet'", "SELECT DISTINCT * FROM 'coded.parquet'",
		"SELECT " + strings.Join(fromText, ", ") + " FROM read_csv('text.csv.gz', all_varchar = true, allow_quoted_nulls = false)",
	} {
		script += fmt.Sprintf(`SELECT count(*) FROM (%s INTERSECT FROM want);
			SELECT list(column_type) = (SELECT list(column_type) FROM (DESCRIBE want)) FROM (DESCRIBE %[1]s);`, got)
	}
	keys := strings.Join(exportedKeys, "\n") + "\nNone\n"
	script += "SELECT ifnull(k, 'None') FROM 'keys/*/*.parquet' ORDER BY k NULLS LAST"
	require.Equal(t, strings.Repeat("2\ntrue\n", 3)+keys, read(duckDB, "-list", "-noheader", "-c", script))

	rows := strings.Join(printed, "|") + "\nNone" + strings.Repeat("|None", len(printed)-1) + "\n"
	require.Equal(t, rows+rows+keys, read(python, "-c", `import pyarrow.parquet as pq
for name in 'plain.parquet', 'coded.parquet':
    rows = {'|'.join(v.hex() if isinstance(v, bytes) else str(v) for v in row.values()) for row in pq.read_table(name).to_pylist()}
    print(*sorted(rows), sep='\n')
import pyarrow.dataset as ds
print(*ds.dataset('keys', partitioning='hive').to_table().sort_by('k')['k'].to_pylist(), sep='\n')`))
}
