package judge

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

var writeShare = flag.Int("writes", 12, "percentage of all pairs of type and value that -record writes")

// writesFile has what the judge stored of a value in a column of a type.
const writesFile = "testdata/writes.jsonl"

// written is a line of the file: a type, a value as SQL, and what became of it, strictly and leniently.
type written struct {
	Type   string `json:"type"`
	Value  string `json:"value"`
	Strict string `json:"strict"` // in Go's quotes, NULL, or an error's number
	Lax    string `json:"lax"`
}

var writtenTypes = []string{
	"TINYINT", "TINYINT UNSIGNED", "SMALLINT", "INT", "INT UNSIGNED", "BIGINT", "BIGINT UNSIGNED", "DECIMAL(5,2)", "DECIMAL(5,2) UNSIGNED",
	"DECIMAL(65,30)", "DOUBLE", "DOUBLE UNSIGNED", "FLOAT(5,2)", "DATE", "DATETIME", "DATETIME(3)", "TIMESTAMP", "TIME", "TIME(2)", "YEAR",
	"CHAR(3)", "VARCHAR(3)", "TINYTEXT", "BINARY(3)", "VARBINARY(3)", "BLOB", "BIT(1)", "BIT(8)", "BIT(64)", "ENUM('a','b','','1')", "SET('a','b','c')",
}

// writtenValues are what people and files have in place of a number, a date or a name, and the bounds of all types.
var writtenValues = []string{
	`''`, `' '`, `'0'`, `'000'`, `'0000'`, `'1'`, `' 1'`, `'1 '`, `'\t1\r'`, `'-1'`, `'- 1'`, `'+1'`, `'1x'`, `'x1'`, `'1.5'`, `'1.4'`, `'-1.5'`, `'2.5'`, `'-0.5'`, `'5.'`,
	`'.'`, `'-'`, `'1e2'`, `'1e-1'`, `'1e'`, `'1e400'`, `'-1e400'`, `'1e19'`, `'-1e19'`, `'127'`, `'128'`, `'-128'`, `'-129'`, `'255'`, `'256'`, `'32768'`,
	`'2147483647'`, `'2147483648'`, `'-2147483649'`, `'4294967296'`, `'9223372036854775807'`, `'9223372036854775808'`, `'-9223372036854775808'`,
	`'-9223372036854775809'`, `'18446744073709551615'`, `'18446744073709551616'`, `'99999999999999999999999'`, `'-99999999999999999999999'`,
	`'999.99'`, `'999.994'`, `'999.995'`, `'-999.995'`, `'1.005'`, `'1,000'`, `'1_000'`, `'0x10'`, `'a'`, `'A'`, `'a '`, `'b,a'`, `'a,x'`, `','`, `'abcd'`, `'abc '`, `'abc  x'`, `'äöü'`, `'äöüß'`,
	`'69'`, `'70'`, `'100'`, `'1900'`, `'1901'`, `'2155'`, `'2156'`, `'2020.6'`,
	`'2020-02-29'`, `'2021-02-29'`, `'25/12/2020'`, `'12/03/1984'`, `'01.02.2020'`, `'2020/1/2'`, `'2020.01.02'`, `'20-1-2'`, `'2020-1-2 3:4:5'`, `'2020-01-02T10:11:12'`,
	`'2020-01-02 23:59:59.999999'`, `'2020-01-02 10:11:12.345678'`, `'2020-01-02 24:00:00'`, `'2020-01-02 10:60:00'`, `'2020-01-02 10:11'`, `'20200102'`, `'200102'`, `'20200102101112'`,
	`'1970-01-01 00:00:00'`, `'1970-01-01 00:00:01'`, `'2038-01-19 03:14:07'`, `'2038-01-19 03:14:08'`, `'0000-00-00'`, `'2020-00-00'`, `'2020-01-00'`, `'2020-13-01'`, `'10000-01-01'`,
	`'10:11:12'`, `'10:11'`, `'-10:11:12'`, `'839:00:00'`, `'-839:00:00'`, `'10:60:00'`, `'1 10:11:12'`, `'34 23:59:59'`, `'10:11:12.5'`, `'10:11:12.555'`, `'101112'`, `'noon'`,
	`0`, `1`, `-1`, `128`, `256`, `1.5`, `2.5`, `-0.4`, `-0.5`, `2.5e0`, `3.5e0`, `1e2`, `99999999999999999999999`, `-99999999999999999999999`, `9223372036854775808`,
	`20200102`, `20200102101112`, `20201301`, `101112`, `101112.5`, `2020`, `69`, `70`, `2156`, `999.995`, `TRUE`, `NULL`, `0x61`, `0xff`, `b'101'`,
	`DATE'2020-01-02'`, `TIMESTAMP'2020-01-02 10:11:12'`, `TIME'10:11:12'`, `CAST('a' AS BINARY)`, `'1' + 0`,
}

// writeDifferences are the known differences of stored values. docs/reference/limitations.md lists them under their names.
var writeDifferences = []struct {
	name          string
	types, values *regexp.Regexp
}{
	{"malformed values in INSERT", re(`INT|YEAR`), re(`^'1e'$`)},
	{"malformed values in INSERT", re(`DATE|TIMESTAMP`), re(`^('1.005'|'01.02.2020'|101112.5)$`)},
	{"malformed values in INSERT", re(`^TIME($|\()`), re(`^'(-|-?1e.+|4294967296|2020-01-02T10:11:12)'$`)},
}

// write stores a value in the table of a type, and tells what is there then.
func (s *server) write(ctx context.Context, table int, sql string) (string, error) {
	_, err := s.conn.ExecContext(ctx, fmt.Sprintf("INSERT INTO written%d VALUES (0, %s)", table, sql))
	var my *mysql.MySQLError
	if errors.As(err, &my) {
		return strconv.Itoa(int(my.Number)), nil
	}
	if err != nil {
		return "", err
	}
	rows, err := s.rows(ctx, fmt.Sprintf("SELECT id, CONCAT(v, '') FROM written%d", table))
	if err != nil {
		return "", err
	}
	out := "NULL"
	if c := rows["0"]; !c.null {
		out = strconv.QuoteToASCII(c.text)
	}
	return out, s.exec(ctx, fmt.Sprintf("DELETE FROM written%d", table))
}

func writtenTables() []string {
	var out []string
	for i, t := range writtenTypes {
		out = append(out, fmt.Sprintf("CREATE TABLE written%d (id INT PRIMARY KEY, v %s NULL)", i, t))
	}
	return out
}

// TestWrites compares what columns make of values with what the judge stored.
func TestWrites(t *testing.T) {
	ctx := context.Background()
	if *record {
		recordWrites(ctx, t)
	}
	file, err := os.Open(writesFile)
	require.NoError(t, err)
	defer file.Close()
	ours := openOurs(t)
	setup(ctx, t, ours, writtenTables())
	var want []written
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var w written
		require.NoError(t, json.Unmarshal(lines.Bytes(), &w))
		want = append(want, w)
	}
	require.NoError(t, lines.Err())
	got := writeAll(ctx, t, ours, want)
	for i, w := range want {
		if got[i] != w && !explainWrite(w) {
			t.Errorf("%s into %s: %s strictly and %s leniently, not %s and %s", w.Value, w.Type, got[i].Strict, got[i].Lax, w.Strict, w.Lax)
		}
	}
}

func explainWrite(w written) bool {
	for _, r := range writeDifferences {
		if r.types.MatchString(w.Type) && r.values.MatchString(w.Value) {
			return true
		}
	}
	return false
}

// writeAll has a server store the values of a list, in one mode after the other.
func writeAll(ctx context.Context, t *testing.T, s *server, list []written) []written {
	tables := map[string]int{}
	for i, name := range writtenTypes {
		tables[name] = i
	}
	out := append([]written{}, list...)
	for _, mode := range []string{strictMode, ""} {
		require.NoError(t, s.exec(ctx, setting{mode, "+00:00", ""}.statements()...))
		for i, w := range list {
			got, err := s.write(ctx, tables[w.Type], w.Value)
			require.NoError(t, err)
			if mode == "" {
				out[i].Lax = got
			} else {
				out[i].Strict = got
			}
		}
	}
	return out
}

// recordWrites has the judge store a sample of all values in all types.
func recordWrites(ctx context.Context, t *testing.T) {
	require.NotEmpty(t, *judgeDSN, "needs -judge")
	judge := open(t, "judge", *judgeDSN)
	setup(ctx, t, judge, writtenTables())
	r := rand.New(rand.NewPCG(*seed, 4))
	var list []written
	for _, name := range writtenTypes {
		for _, v := range writtenValues {
			if r.IntN(100) < *writeShare {
				list = append(list, written{Type: name, Value: v})
			}
		}
	}
	file, err := os.Create(writesFile)
	require.NoError(t, err)
	out := json.NewEncoder(file)
	out.SetEscapeHTML(false)
	for _, w := range writeAll(ctx, t, judge, list) {
		require.NoError(t, out.Encode(w))
	}
	require.NoError(t, file.Close())
}
