package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanAll reads all records; NULLs are shown as \N.
func scanAll(f loadFormat, r io.Reader) (records [][]string, err error) {
	s := newLoadScanner(r, f)
	for {
		fields, err := s.next()
		if errors.Is(err, io.EOF) {
			return records, nil
		}
		if err != nil {
			return records, err
		}
		var rec []string
		for _, x := range fields {
			if x.null {
				rec = append(rec, `\N`)
			} else {
				rec = append(rec, string(x.text))
			}
		}
		records = append(records, rec)
	}
}

// Records written with any format read back, however the input is cut into pieces.
func TestLoadScannerRoundTrip(t *testing.T) {
	format := func(fieldEnd, lineStart, lineEnd string, enclosed, escaped int) loadFormat {
		return loadFormat{fieldEnd: []byte(fieldEnd), lineStart: []byte(lineStart), lineEnd: []byte(lineEnd), enclosed: enclosed, escaped: escaped}
	}
	formats := map[string]loadFormat{
		"tabs":     format("\t", "", "\n", -1, '\\'),
		"csv":      format(",", "", "\r\n", '"', '"'),
		"pipes":    format("||", ">", "|\n", -1, '\\'),
		"escaped":  format(",", "", "\n", '\'', '\\'),
		"overlong": format("<->", "start:", "<--end-->", '"', '\\'),
	}
	for name, f := range formats {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				text := rapid.StringMatching(`[ab"'\\,|\t\n<>-]{0,6}`)
				records := rapid.SliceOfN(rapid.SliceOfN(text, 2, 4), 0, 6).Draw(t, "records")
				var in bytes.Buffer
				for _, rec := range records {
					writeRecord(&in, f, rec)
				}
				got, err := scanAll(f, bytes.NewReader(in.Bytes()))
				require.NoError(t, err)
				require.Equal(t, fmt.Sprintf("%q", records), fmt.Sprintf("%q", got), "%q", in.String())
				got, err = scanAll(f, iotest.OneByteReader(bytes.NewReader(in.Bytes())))
				require.NoError(t, err)
				require.Equal(t, fmt.Sprintf("%q", records), fmt.Sprintf("%q", got))
				if f.disjoint() {
					got = scanParts(t, f, iotest.HalfReader(bytes.NewReader(in.Bytes())), rapid.IntRange(1, 3).Draw(t, "part"))
					require.Equal(t, fmt.Sprintf("%q", records), fmt.Sprintf("%q", got))
				}
			})
		})
	}
}

// scanParts is scanAll by way of parts of n records.
func scanParts(t require.TestingT, f loadFormat, r io.Reader, n int) (records [][]string) {
	whole, part := newLoadScanner(r, f), newLoadScanner(nil, f)
	for {
		text, count, err := whole.cut(nil, n)
		if err != nil {
			require.ErrorIs(t, err, io.EOF)
		}
		require.LessOrEqual(t, count, n)
		part.open(text)
		for range count {
			fields, err := part.next()
			require.NoError(t, err)
			var rec []string
			for _, x := range fields {
				rec = append(rec, string(x.text))
			}
			records = append(records, rec)
		}
		_, last := part.next()
		require.ErrorIs(t, last, io.EOF)
		if err != nil {
			return records
		}
	}
}

func writeRecord(w *bytes.Buffer, f loadFormat, rec []string) {
	w.Write(f.lineStart)
	for i, s := range rec {
		if i > 0 {
			w.Write(f.fieldEnd)
		}
		if f.enclosed >= 0 {
			w.WriteByte(byte(f.enclosed))
		}
		for j := range len(s) {
			special := int(s[j]) == f.escaped || int(s[j]) == f.enclosed || f.enclosed < 0 && strings.IndexByte("|\t\n<>-,", s[j]) >= 0
			if special && f.escaped >= 0 {
				w.WriteByte(byte(f.escaped))
			}
			w.WriteByte(s[j])
		}
		if f.enclosed >= 0 {
			w.WriteByte(byte(f.enclosed))
		}
	}
	w.Write(f.lineEnd)
}

// What is found by searching for ends is what is found byte by byte, in any text.
func TestLoadScannerShortcuts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := loadFormat{fieldEnd: []byte(rapid.SampledFrom([]string{",", "||", "N", "ab"}).Draw(t, "field end")),
			lineEnd:  []byte(rapid.SampledFrom([]string{"\n", "\r\n"}).Draw(t, "line end")),
			enclosed: rapid.SampledFrom([]int{-1, '"', 'N'}).Draw(t, "enclosed"), escaped: rapid.SampledFrom([]int{-1, '\\', '"'}).Draw(t, "escaped")}
		if rapid.Bool().Draw(t, "null word") {
			word := rapid.SampledFrom([]string{"", "a"}).Draw(t, "word")
			f.nullWord, f.nullInQuote = &word, rapid.Bool().Draw(t, "in quotes")
		}
		pieces := []string{"a", "b", "N", "abcdefghijk", `\`, `\N`, `"`, "|", ",", "\r", "\n", string(f.fieldEnd), string(f.lineEnd)}
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 30).Draw(t, "text"), "")
		records := func(slow bool, r io.Reader) (list []string) {
			s := newLoadScanner(r, f)
			if slow {
				s.plain, s.byLine = false, false
			}
			for {
				fields, err := s.next()
				if errors.Is(err, io.EOF) {
					return list
				}
				require.NoError(t, err)
				var rec strings.Builder
				for _, x := range fields {
					fmt.Fprintf(&rec, "%q %t, ", x.text, x.null)
				}
				list = append(list, rec.String())
			}
		}
		want := records(true, strings.NewReader(text))
		require.Equal(t, want, records(false, strings.NewReader(text)), "%q", text)
		require.Equal(t, want, records(false, iotest.OneByteReader(strings.NewReader(text))), "%q", text)
		if f.disjoint() {
			require.Len(t, scanParts(t, f, iotest.HalfReader(strings.NewReader(text)), 1), len(want), "%q", text)
		}
	})
}

func FuzzLoadScanner(f *testing.F) {
	f.Add([]byte("a\t\\N\tb\\tc\n\\"), byte('\t'), byte(0), byte('\\'))
	f.Add([]byte("\"a\"\"b\",NULL,\"x\n\"\n"), byte(','), byte('"'), byte('"'))
	f.Fuzz(func(t *testing.T, in []byte, sep, quote, esc byte) {
		format := loadFormat{fieldEnd: []byte{sep}, lineEnd: []byte("\n"), enclosed: int(quote) - 1, escaped: int(esc) - 1}
		whole, err := scanAll(format, bytes.NewReader(in))
		require.NoError(t, err)
		pieces, err := scanAll(format, iotest.OneByteReader(bytes.NewReader(in)))
		require.NoError(t, err)
		require.Equal(t, whole, pieces)
	})
}

func BenchmarkLoadLineitem(b *testing.B) {
	const rows = 10_000
	in := dmltest.Lineitems("|", "", rows)
	for _, local := range []string{"", "LOCAL "} {
		b.Run("load"+local, func(b *testing.B) {
			w := newFixture(b)
			w.Create(dmltest.Lineitem)
			stmt := dmltest.Parse(b, "LOAD DATA "+local+"INFILE 'x' INTO TABLE lineitem FIELDS TERMINATED BY '|'").(*ast.LoadDataStmt)
			for b.Loop() {
				env := w.env(context.Background())
				env.Flush = nil
				res, err := Run(context.Background(), env, stmt, strings.NewReader(in), Options{})
				require.NoError(b, err)
				require.EqualValues(b, rows, res.Affected)
			}
			b.ReportMetric(float64(rows*b.N)/b.Elapsed().Seconds(), "rows/s")
		})
	}
}

// TestLoadNullWord: DEFINED NULL BY names what is NULL, also the empty field.
func TestLoadNullWord(t *testing.T) {
	comma, quote, empty, none := ",", `"`, "", "none"
	for _, c := range []struct {
		fields ast.FieldsClause
		text   string
		want   [][]string
	}{
		{ast.FieldsClause{Terminated: &comma}, "a,,NULL\n", [][]string{{"a", "", "NULL"}}},
		{ast.FieldsClause{Terminated: &comma, Enclosed: &quote}, "a,,NULL,\"NULL\"\n", [][]string{{"a", "", `\N`, "NULL"}}},
		{ast.FieldsClause{Terminated: &comma, DefinedNullBy: &empty}, "a,,\n,\\N,b\n", [][]string{{"a", `\N`, `\N`}, {`\N`, `\N`, "b"}}},
		{ast.FieldsClause{Terminated: &comma, Enclosed: &quote, DefinedNullBy: &empty}, "a,,\"\",NULL\n", [][]string{{"a", `\N`, "", "NULL"}}},
		{ast.FieldsClause{Terminated: &comma, Enclosed: &quote, DefinedNullBy: &empty, NullValueOptEnclosed: true}, "a,,\"\"\n", [][]string{{"a", `\N`, `\N`}}},
		{ast.FieldsClause{Terminated: &comma, DefinedNullBy: &none}, "a,,none\n", [][]string{{"a", "", `\N`}}},
	} {
		f, err := loadFormatOf(&c.fields, nil, 3)
		require.NoError(t, err)
		records, err := scanAll(f, iotest.OneByteReader(strings.NewReader(c.text)))
		require.NoError(t, err)
		require.Equal(t, c.want, records, c.text)
	}
}

// Flushes come in the middle of a load; what they commit is the whole input.
func TestLoadFlushes(t *testing.T) {
	w := newFixture(t)
	w.Create(dmltest.Lineitem)
	const rows = 45_000
	flushes := 0
	env := w.env(context.Background())
	flush := env.Flush
	env.Flush = func(ctx context.Context) error { flushes++; return flush(ctx) }
	stmt := dmltest.Parse(t, "LOAD DATA INFILE 'x' INTO TABLE lineitem FIELDS TERMINATED BY '|'").(*ast.LoadDataStmt)
	res, err := Run(context.Background(), env, stmt, strings.NewReader(dmltest.Lineitems("|", "", rows)), Options{batchRows: 20_000})
	require.NoError(t, err)
	require.EqualValues(t, rows, res.Affected)
	require.EqualValues(t, rows, res.RowDelta[100])
	require.Len(t, w.Store.Data, rows)
	require.Greater(t, flushes, 2)
	first := memcmp.AppendInt64(nil, 0)
	require.Contains(t, w.Store.Keys()[0], string(first))
}

// lagging has env commit each batch only when the next is flushed or settled, as a session may.
func lagging(w *fixture, env *dml.Env) {
	var pending *kvclient.Txn
	wait := func(ctx context.Context) {
		if pending != nil {
			w.Commit(ctx, pending)
		}
		pending = nil
	}
	renew := func(ctx context.Context) (err error) {
		env.Txn, err = w.Client.Begin(ctx)
		return err
	}
	env.Flush = func(ctx context.Context) error {
		wait(ctx)
		pending = env.Txn
		return renew(ctx)
	}
	env.Settle = func(ctx context.Context) error {
		require.Zero(w.T, env.Txn.Len())
		wait(ctx)
		return renew(ctx)
	}
}

// Whatever the order of the rows, and whichever of them collide: commits in the background change nothing.
func TestLoadWithCommitsUnderWay(t *testing.T) {
	if testing.Short() {
		t.Skip("loads many large files")
	}
	const rows = 24_000 // the second batch begins with row 20,480
	orders := map[string]func(i int) (id, code int){
		"ascending":           func(i int) (int, int) { return i, i },
		"descending":          func(i int) (int, int) { return rows - i, rows - i },
		"in turns":            func(i int) (int, int) { return i % 7_000, i },
		"some come again":     func(i int) (int, int) { return i - i%1_003/1_002*i/2, i },
		"again in the index":  func(i int) (int, int) { return i, i - i%21_001/21_000*19_000 },
		"again at the border": func(i int) (int, int) { return i - i/20_480, i },
	}
	for name, order := range orders {
		var in strings.Builder
		for i := range rows {
			id, code := order(i)
			fmt.Fprintf(&in, "%d\t%d\n", id, code)
		}
		for _, how := range []string{"", "REPLACE "} {
			t.Run(name+" "+how, func(t *testing.T) {
				var worlds [2]*fixture
				var results [2]*dml.Result
				for i := range worlds {
					w := newFixture(t)
					worlds[i] = w
					w.Create("CREATE TABLE t (id BIGINT NOT NULL, code BIGINT NOT NULL, PRIMARY KEY (id), UNIQUE KEY (code))")
					env := w.env(t.Context())
					if i == 1 {
						lagging(w, env)
					}
					stmt := dmltest.Parse(t, "LOAD DATA LOCAL INFILE 'x' "+how+"INTO TABLE t").(*ast.LoadDataStmt)
					var err error
					results[i], err = Run(t.Context(), env, stmt, strings.NewReader(in.String()), Options{batchRows: 20_000})
					require.NoError(t, err)
				}
				require.Equal(t, results[0], results[1])
				require.Equal(t, worlds[0].Warnings.Count, worlds[1].Warnings.Count)
				require.True(t, maps.EqualFunc(worlds[0].Store.Data, worlds[1].Store.Data, bytes.Equal))
			})
		}
	}
}

// A file that is loaded in parts on several cores leaves the rows, warnings and numbers that it leaves row by row.
func TestLoadInParts(t *testing.T) {
	tables := map[string]string{
		"clustered":      "CREATE TABLE t (a INT NOT NULL, b VARCHAR(5), c DECIMAL(6,2) NOT NULL DEFAULT 7, PRIMARY KEY (a), KEY (b))",
		"hidden row ids": "CREATE TABLE t (a INT NOT NULL, b VARCHAR(5), c DECIMAL(6,2) NOT NULL DEFAULT 7, UNIQUE KEY (a))",
		"numbers":        "CREATE TABLE t (a INT NOT NULL AUTO_INCREMENT, b VARCHAR(5), c DECIMAL(6,2) NOT NULL DEFAULT 7, PRIMARY KEY (a))",
	}
	random := rand.New(rand.NewPCG(1, 2))
	var in strings.Builder
	for i := range 8 * dml.ChunkRows {
		a := fmt.Sprint(i + 1)
		if random.IntN(200) == 0 {
			a = fmt.Sprint(random.IntN(9000) + 1) // may be there already
		}
		b := []string{"text", `"quoted"`, `"a,b"`, `"two` + "\n" + `lines"`, `back\\slash`, `\N`, "too long"}[min(random.IntN(60), 6)]
		switch random.IntN(300) {
		case 0:
			fmt.Fprintf(&in, "%s,%s\n", a, b) // too few
		case 1:
			fmt.Fprintf(&in, "%s,%s,1,2\n", a, b) // too many
		case 2:
			fmt.Fprintf(&in, "%s,%s,none\n", a, b)
		default:
			fmt.Fprintf(&in, "%s,%s,%d.5\n", a, b, i%1000)
		}
	}
	for name, ddl := range tables {
		for _, how := range []string{"", "REPLACE "} {
			t.Run(name+" "+how, func(t *testing.T) {
				var worlds [2]*fixture
				var results [2]*dml.Result
				for i, cores := range []int{1, 4} {
					w := newFixture(t)
					worlds[i] = w
					w.Strict = how == "" // a strict REPLACE ends at the first bad row
					w.Create(ddl)
					stmt := dmltest.Parse(t, "LOAD DATA LOCAL INFILE 'x' "+how+"INTO TABLE t FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '\"'").(*ast.LoadDataStmt)
					before := runtime.GOMAXPROCS(cores)
					var err error
					results[i], err = Run(t.Context(), w.env(t.Context()), stmt, strings.NewReader(in.String()), Options{})
					runtime.GOMAXPROCS(before)
					require.NoError(t, err)
				}
				require.Equal(t, results[0], results[1])
				require.NotZero(t, worlds[0].Warnings.Count)
				require.Equal(t, worlds[0].Warnings, worlds[1].Warnings)
				require.True(t, maps.EqualFunc(worlds[0].Store.Data, worlds[1].Store.Data, bytes.Equal))
			})
		}
	}
}

// An error of the reader, or of a part that others follow, ends the load; nothing reads the file afterwards.
func TestLoadInPartsFails(t *testing.T) {
	broken := errors.New("connection lost")
	for name, in := range map[string]io.Reader{
		"reader": io.MultiReader(strings.NewReader(dmltest.Lineitems("|", "", 5000)), iotest.ErrReader(broken)),
		"record": strings.NewReader(dmltest.Lineitems("|", "", 5000) + "x|\n" + dmltest.Lineitems("|", "", 50_000)),
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.Create(dmltest.Lineitem)
			stmt := dmltest.Parse(t, "LOAD DATA INFILE 'x' INTO TABLE lineitem FIELDS TERMINATED BY '|'").(*ast.LoadDataStmt)
			_, err := Run(t.Context(), w.env(t.Context()), stmt, in, Options{})
			require.Error(t, err)
			if name == "reader" {
				require.ErrorIs(t, err, broken)
			} else {
				require.ErrorContains(t, err, "row 5001")
			}
		})
	}
}

// NULLIF(@variable, ”) gives each column what it gives as an expression that is computed for each row, also in parts on several cores.
func TestLoadEmptyAsNull(t *testing.T) {
	values := []string{"", " ", "  ", "\x01", "é", "\u00a0", "12", "-7", " 12", "1e2", "12.345", "x", " x ", "2024-02-29", "2024-02-30", "too long for it", `\N`}
	random := rand.New(rand.NewPCG(3, 4))
	var in strings.Builder
	for i := range 4 * dml.ChunkRows {
		fmt.Fprint(&in, i+1)
		for range 5 {
			in.WriteByte('\t')
			in.WriteString(values[random.IntN(len(values))])
		}
		in.WriteByte('\n')
	}
	load := func(cores int, clause string) (*fixture, *dml.Result) {
		w := newFixture(t)
		w.Create("CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(8), c CHAR(8) NOT NULL, d DATE, e DECIMAL(6,2))")
		stmt := dmltest.Parse(t, "LOAD DATA LOCAL INFILE 'x' INTO TABLE t (id, @a, @b, @c, @d, @e) "+clause).(*ast.LoadDataStmt)
		before := runtime.GOMAXPROCS(cores)
		defer runtime.GOMAXPROCS(before)
		res, err := Run(t.Context(), w.env(t.Context()), stmt, strings.NewReader(in.String()), Options{})
		require.NoError(t, err)
		return w, res
	}
	columns := []string{"a", "b", "c", "d", "e"}
	set := func(empty string) string {
		var list []string
		for _, c := range columns {
			list = append(list, c+" = NULLIF(@"+c+", "+empty+")")
		}
		return "SET " + strings.Join(list, ", ")
	}
	want, result := load(1, set("CONCAT('')"))
	for _, cores := range []int{1, 4} {
		got, res := load(cores, set("''"))
		require.Equal(t, result, res)
		require.Equal(t, want.Warnings, got.Warnings)
		require.True(t, maps.EqualFunc(want.Store.Data, got.Store.Data, bytes.Equal))
	}
}
