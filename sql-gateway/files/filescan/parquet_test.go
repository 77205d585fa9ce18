package filescan

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	writer "github.com/parquet-go/parquet-go"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

var epoch = time.Unix(0, 0)

// sale has a column for each kernel and encoding.
type sale struct {
	ID      int64     `parquet:"id,plain"`
	Kind    string    `parquet:"kind,dict"`
	Note    *string   `parquet:"note,optional,plain"`
	Rare    *string   `parquet:"rare,optional,dict"`
	Prefix  string    `parquet:"prefix,delta"`
	Bytes   []byte    `parquet:"bytes"`
	Fixed   [3]byte   `parquet:"fixed"`
	Flag    *bool     `parquet:"flag,optional"`
	Small   *int32    `parquet:"small,optional,dict"`
	Delta   int32     `parquet:"delta,delta"`
	U32     uint32    `parquet:"u32"`
	U64     uint64    `parquet:"u64"`
	Float   float32   `parquet:"float,split"`
	Double  *float64  `parquet:"double,optional"`
	Coded   float64   `parquet:"coded,dict"`
	Price   int64     `parquet:"price,decimal(2:15)"`
	Short   [7]byte   `parquet:"short,decimal(2:16)"`
	Wide    [16]byte  `parquet:"wide,decimal(4:38)"`
	Day     int32     `parquet:"day,date"`
	Instant time.Time `parquet:"instant,timestamp(microsecond)"`
	Local   int64     `parquet:"local,timestamp(millisecond:local)"`
	Nanos   int64     `parquet:"nanos,timestamp(nanosecond:local)"`
	Clock   int64     `parquet:"clock,time(microsecond)"`
	UUID    [16]byte  `parquet:"uuid,uuid"`
	List    []int32   `parquet:"list,list"`
	Group   int64     `parquet:"group,dict"`
}

func sales(n int) []sale {
	random, rows := rand.New(rand.NewPCG(1, 2)), make([]sale, n)
	for i := range rows {
		s, word := &rows[i], binary.BigEndian.AppendUint64(nil, uint64(random.Int64N(2e15)-1e15))
		*s = sale{
			ID: int64(i), Kind: []string{"apple", "Äpfel", "", "pear"}[i/7%4], Prefix: fmt.Sprintf("k%05d", i), Bytes: word[i%8:],
			Fixed: [3]byte(word[5:]), Delta: int32(random.Uint32()), U32: uint32(i) << 20, U64: uint64(i) << 52, Float: float32(i) / 3,
			Coded: []float64{1.5, -2, math.NaN(), 7}[i%2+i/2500*2%4], Price: int64(i*37 - 5000), Short: [7]byte(word[1:]),
			Day: int32(i*1000 - 719162), Instant: time.Unix(1774740000+int64(i)*9000, int64(i)*1000), Local: random.Int64N(4e13) - 2e13,
			Nanos: random.Int64N(1e15) * 1000, Clock: random.Int64N(86400e6), UUID: [16]byte(slices.Repeat(word, 2)),
			List: make([]int32, i%3), Group: int64(i%11 + 1),
		}
		copy(s.Wide[:], slices.Concat(slices.Repeat(word[:1], 4), word, word))
		if i%5 != 0 && i/1000 != 1 {
			s.Note, s.Rare = new(strings.Repeat("é", i%40)), new(fmt.Sprint("entry ", i%300))
			s.Flag, s.Small, s.Double = new(i%3 == 0), new(int32(i%9-4)), new(float64(i)/8)
		}
		if i == 2777 {
			s.Double, s.Float = new(math.NaN()), float32(math.NaN())
		}
	}
	return rows
}

func writeParquet[T any](t testing.TB, rows []T, groupRows int64, options ...writer.WriterOption) string {
	var out bytes.Buffer
	w := writer.NewGenericWriter[T](&out, append(options, writer.MaxRowsPerRowGroup(groupRows))...)
	for part := range slices.Chunk(rows, 50) {
		_, err := w.Write(part)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return out.String()
}

func TestParquetEqualsImport(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	for i, options := range [][]writer.WriterOption{
		{writer.Compression(&writer.Snappy), writer.DataPageVersion(1), writer.PageBufferSize(900)},
		{writer.DataPageVersion(2)}, {writer.Compression(&writer.Zstd), writer.DataPageVersion(2), writer.PageBufferSize(2000)},
	} {
		content := writeParquet(t, sales(3000), 1000+int64(i)*900, options...)
		table := describe(t, files{"f": content}, Parquet, "s3://b/f")
		require.Equal(t, "id BIGINT, kind LONGTEXT, note LONGTEXT, rare LONGTEXT, prefix LONGTEXT, bytes LONGBLOB, fixed LONGBLOB, "+
			"flag BOOLEAN, small INT, delta INT, u32 INT UNSIGNED, u64 BIGINT UNSIGNED, float FLOAT, double DOUBLE, coded DOUBLE, "+
			"price DECIMAL(15,2), short DECIMAL(16,2), wide DECIMAL(38,4), day DATE, instant TIMESTAMP(6), local DATETIME(6), "+
			"nanos DATETIME(6), clock TIME(6), uuid CHAR(36), list JSON, group BIGINT", schemaOf(table))
		want, err := imported(t.Context(), content, tabular.Options{}, table, berlin)
		require.NoError(t, err)
		for _, q := range ways {
			q.location = berlin
			out, err := q.run(t.Context(), table)
			require.NoError(t, err)
			requireSameRows(t, want, out.rows)
		}
	}
}

// Columns that are loaded for few rows, or not at all, must stay in step.
func TestParquetSelectedRows(t *testing.T) {
	for _, pageBytes := range []int{9000, 1 << 20} { // a batch spans several pages, or lies within one
		checkSelectedRows(t, pageBytes)
	}
}

func checkSelectedRows(t *testing.T, pageBytes int) {
	rows := slices.Repeat(sales(3000), 7)
	for i := range rows {
		rows[i].ID = int64(i)
	}
	table := describe(t, files{"f": writeParquet(t, rows, 20000, writer.Compression(&writer.Snappy),
		writer.PageBufferSize(pageBytes))}, Parquet, "f")
	all, err := query{}.run(t.Context(), table)
	require.NoError(t, err)
	in, want := []*tipb.Expr{call(tipb.ScalarFuncSig_PlusInt, ref(0, bigint), integer(0))}, []string(nil)
	for _, id := range []int64{1, 2, 4095, 12290, 12291, 13001, 20999} {
		in, want = append(in, integer(id)), append(want, all.rows[id])
	}
	for _, q := range ways {
		q.where = []*tipb.Expr{call(tipb.ScalarFuncSig_InInt, in...)}
		out, err := q.run(t.Context(), table)
		require.NoError(t, err)
		requireSameRows(t, want, out.rows)
	}
}

func constantOf(d datum.Datum, ft *tipb.FieldType) (e *tipb.Expr, less tipb.ScalarFuncSig) {
	e = &tipb.Expr{FieldType: ft}
	switch d.Kind() {
	case datum.Int64:
		e.Tp, e.Val, less = tipb.ExprType_Int64, memcmp.AppendInt64(nil, d.Int64()), tipb.ScalarFuncSig_LTInt
	case datum.Uint64:
		e.Tp, e.Val, less = tipb.ExprType_Uint64, binary.BigEndian.AppendUint64(nil, d.Uint64()), tipb.ScalarFuncSig_LTInt
	case datum.Float64:
		e.Tp, e.Val, less = tipb.ExprType_Float64, memcmp.AppendFloat64(nil, d.Float64()), tipb.ScalarFuncSig_LTReal
	case datum.Bytes:
		e.Tp, e.Val, less = tipb.ExprType_String, bytes.ToUpper(d.Bytes()), tipb.ScalarFuncSig_LTString
	case datum.Time:
		e.Tp, e.Val, less = tipb.ExprType_MysqlTime, binary.BigEndian.AppendUint64(nil, uint64(d.Time())), tipb.ScalarFuncSig_LTTime
		e.FieldType = fieldOf(microType)
	}
	return e, less
}

func TestStatisticsSkipNoMatch(t *testing.T) {
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	require.NoError(t, err)
	table := describe(t, files{"f": writeParquet(t, sales(3000), 250)}, Parquet, "f")
	nullTests := map[column.EvalType]tipb.ScalarFuncSig{
		column.EvalInt: tipb.ScalarFuncSig_IntIsNull, column.EvalReal: tipb.ScalarFuncSig_RealIsNull,
		column.EvalString: tipb.ScalarFuncSig_StringIsNull, column.EvalTime: tipb.ScalarFuncSig_TimeIsNull,
	}
	for _, name := range strings.Fields("id kind note prefix small u32 u64 float double coded day instant") {
		q, ft := query{columns: []string{name}, location: tokyo}, table.Columns[table.columnNamed(name)].Field()
		task, err := table.Plan(t.Context(), q.request(table))
		require.NoError(t, err)
		env := newEnv()
		env.Expr.Location = tokyo
		leaf, err := task.Open(table.opener.access, env, nil)
		require.NoError(t, err)
		conditions := []*tipb.Expr{call(nullTests[column.EvalOf(ft)], ref(0, ft))}
		require.NoError(t, executor.EachBatch(t.Context(), leaf, func(b executor.Batch) error {
			if d := datum.FromColumn(b.Cols[0], b.Rows-1, ft); !d.IsNull() {
				constant, less := constantOf(d.Clone(), ft)
				for _, op := range []tipb.ScalarFuncSig{tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_GEInt, tipb.ScalarFuncSig_EQInt} {
					e := call(less-tipb.ScalarFuncSig_LTInt+op, ref(0, ft), constant)
					e.FieldType = &tipb.FieldType{Tp: column.TypeLongLong, Collate: ft.Collate}
					conditions = append(conditions, e)
				}
			}
			return nil
		}))
		require.NoError(t, leaf.Close())
		skipped := int64(0)
		for _, e := range conditions {
			q.where = []*tipb.Expr{call(tipb.ScalarFuncSig_IntIsTrue, e)} // which statistics do not understand
			want, err := q.run(t.Context(), table)
			require.NoError(t, err)
			require.Zero(t, want.counts.SkippedRowGroups)
			q.where = []*tipb.Expr{e}
			got, err := q.run(t.Context(), table)
			require.NoError(t, err)
			require.Equal(t, want.rows, got.rows, "%s %s", name, e.Sig)
			skipped += got.counts.SkippedRowGroups
		}
		require.Positive(t, skipped, name)
	}
}

func TestOnlyNeededBytesAreRead(t *testing.T) {
	content := writeParquet(t, sales(3000), 1000)
	q := query{columns: []string{"id"}, where: []*tipb.Expr{call(tipb.ScalarFuncSig_EQInt, ref(0, bigint), integer(1500))}, stores: 2}
	out, err := q.run(t.Context(), describe(t, files{"f": content}, Parquet, "s3://b/f", "types={nanos:text"))
	require.NoError(t, err)
	require.Equal(t, []string{"1500"}, out.rows)
	require.Less(t, out.counts.Bytes, int64(tailBytes+9000), out.counts)
	require.Equal(t, Counts{Files: 1, RowGroups: 3, SkippedRowGroups: 2, Requests: 2, Bytes: out.counts.Bytes}, out.counts)
}

type number struct {
	N int64 `parquet:"n"`
}

func numbers(from, to int64) (rows []number) {
	for n := from; n < to; n++ {
		rows = append(rows, number{n})
	}
	return rows
}

func TestRuntimeFilters(t *testing.T) {
	for _, count := range []int64{4, plannedFilesMax + 1} {
		f := make(files)
		for i := range count {
			f[fmt.Sprintf("k=%d/f", i)] = writeParquet(t, numbers(i*10, i*10+10), 5)
		}
		table := describe(t, f, Parquet, "s3://b/*/f")
		for key, want := range [][]string{{"2|0|2"},
			{"20|2|2", "21|2|2", "22|2|2", "23|2|2", "24|2|2", "25|2|2", "26|2|2", "27|2|2", "28|2|2", "29|2|2"}} {
			keys := column.NewBuilder(bigint, 1)
			keys.AppendInt64(2)
			q := query{workers: 2, other: executor.NewValues([]*tipb.FieldType{bigint},
				executor.Batch{Cols: []arrow.Array{keys.Array()}, Rows: 1})}
			q.above = func(child *tipb.Executor) *tipb.Executor {
				return &tipb.Executor{Tp: tipb.ExecType_TypeJoin, Join: &tipb.Join{
					Children: []*tipb.Executor{child, {Tp: tipb.ExecType_TypeTableScan}}, InnerIdx: 1,
					LeftJoinKeys: []*tipb.Expr{ref(key, bigint)}, RightJoinKeys: []*tipb.Expr{ref(0, bigint)},
				}}
			}
			out, err := q.run(t.Context(), table)
			require.NoError(t, err)
			require.Equal(t, want, out.rows)
			require.Equal(t, int64(key+1), out.counts.RowGroups-out.counts.SkippedRowGroups)
		}
	}
}

func TestAggregationOfCodedStrings(t *testing.T) {
	table := describe(t, files{"f": writeParquet(t, slices.Repeat(sales(2800), 4), 5000)}, Parquet, "f")
	kind := ref(0, table.Columns[1].Field())
	for _, workers := range []int{0, 4} {
		q := query{columns: []string{"kind", "id"}, workers: workers, above: func(child *tipb.Executor) *tipb.Executor {
			count := &tipb.Expr{Tp: tipb.ExprType_Count, Children: []*tipb.Expr{ref(1, bigint)}, FieldType: bigint,
				AggFuncMode: new(tipb.AggFunctionMode_CompleteMode)}
			return &tipb.Executor{Tp: tipb.ExecType_TypeAggregation, Aggregation: &tipb.Aggregation{
				Child: child, GroupBy: []*tipb.Expr{kind}, AggFunc: []*tipb.Expr{count},
			}}
		}}
		out, err := q.run(t.Context(), table)
		require.NoError(t, err)
		require.ElementsMatch(t, []string{"2800|apple", "2800|Äpfel", "2800|", "2800|pear"}, out.rows)
	}
}

func TestParquetFilesWithDifferentColumns(t *testing.T) {
	type old struct {
		N int32  `parquet:"N"`
		S string `parquet:"s"`
	}
	type fraction struct {
		N float64 `parquet:"n"`
	}
	f := files{
		"1": writeParquet(t, []old{{1, "x"}}, 9), "2": writeParquet(t, []number{{2}, {1 << 40}}, 9),
		"3": writeParquet(t, []fraction{{0.5}}, 9),
	}
	require.Contains(t, errorOf(t, f, Parquet, "1 2"), "2 has no column s")
	require.Contains(t, errorOf(t, f, Parquet, "2 3"), "3: row 1: '0.5' in column n does not fit BIGINT")
	require.Equal(t, []string{"2|0", "1099511627776|1", "1|0"}, rowsOf(t, describe(t, f, Parquet, "2 1", "file_row_number=true")))
	require.Equal(t, "N BIGINT, s LONGTEXT", schemaOf(describe(t, f, Parquet, "1 2", "union_by_name=true")))
	require.Equal(t, []string{"1|x", "2|∅", "1099511627776|∅", "0.5|∅"}, rowsOf(t, describe(t, f, Parquet, "*", "union_by_name=true")))
	require.Equal(t, []string{"2", "1099511627776", "0.5"}, rowsOf(t, describe(t, f, Parquet, "2 3", "types={n:text")))
}

func TestDurationsInDifferentUnits(t *testing.T) {
	second := func(unit arrow.DataType, ticks int64) string {
		var schema bytes.Buffer
		require.NoError(t, ipc.NewWriter(&schema, ipc.WithSchema(arrow.NewSchema([]arrow.Field{{Name: "V", Type: unit}}, nil))).Close())
		hint := writer.KeyValueMetadata("ARROW:schema", base64.StdEncoding.EncodeToString(schema.Bytes()))
		return writeParquet(t, []struct{ V int64 }{{ticks}}, 1, hint)
	}
	f := files{"a": second(arrow.FixedWidthTypes.Duration_ms, 1e3), "b": second(arrow.FixedWidthTypes.Duration_us, 1e6)}
	require.Contains(t, errorOf(t, f, Parquet, "*"), "has microseconds, but the first file has milliseconds")
	rows := rowsOf(t, describe(t, f, Parquet, "*", "types={v:TIME(6)"))
	require.Equal(t, []string{"00:00:01.000000", "00:00:01.000000"}, rows)
}

// The values of a file have no part in its types.
func TestParquetTypesComeFromTheSchema(t *testing.T) {
	type fee struct {
		Rate [16]byte `parquet:"rate,decimal(18:38)"`
	}
	type row struct {
		Instant time.Time `parquet:"instant,timestamp(microsecond)"`
		Nanos   int64     `parquet:"nanos,timestamp(nanosecond:local)"`
		Fee     fee       `parquet:"fee"`
	}
	var third fee
	binary.BigEndian.PutUint64(third.Rate[8:], 333_333_333_333_333_333)
	rows := []row{{epoch.AddDate(5, 0, 0), 1000, fee{}}, {epoch.AddDate(-5, 0, 0), 1999, third}, {epoch.AddDate(200, 0, 0), -1, fee{}}}
	f := files{"plain": writeParquet(t, rows[:1], 9), "all": writeParquet(t, rows, 1)}
	for name := range f {
		table := describe(t, f, Parquet, name)
		require.Equal(t, "instant TIMESTAMP(6), nanos DATETIME(6), fee LONGTEXT", schemaOf(table))
		require.Contains(t, strings.Join(table.Warnings, "\n"), "column nanos has nanoseconds")
	}
	require.Equal(t, []string{
		`1965-01-01 00:00:00.000000|1970-01-01 00:00:00.000001|{"rate":0.333333333333333333}`,
		`2170-01-01 00:00:00.000000|1969-12-31 23:59:59.999999|{"rate":0.000000000000000000}`,
	}, rowsOf(t, describe(t, f, Parquet, "all"))[1:])
}

func TestInfinityIsRefused(t *testing.T) {
	f := files{
		"flat":   writeParquet(t, []struct{ X float64 }{{math.NaN()}, {math.Inf(1)}}, 9),
		"nested": writeParquet(t, []struct{ X []float64 }{{[]float64{math.NaN(), math.Inf(-1)}}}, 9),
	}
	require.Contains(t, errorOf(t, f, Parquet, "flat"), "row 2: '+Inf' in column X: SQL has no infinity")
	require.Contains(t, errorOf(t, f, Parquet, "nested"), "does not fit JSON")
	require.Equal(t, []string{"[null,-Infinity]"}, rowsOf(t, describe(t, f, Parquet, "nested", "types={x:text")))
}

// Each file has its own calendar, and its statistics skip no day that the conversion has moved.
func TestSparkLegacyCalendar(t *testing.T) {
	type day struct {
		Day int32 `parquet:"day,date"`
	}
	days := []day{{-719164}, {-171655}, {-171596}, {-141428}, {-141427}}
	f := files{"new": writeParquet(t, days[1:2], 1)}
	f["old"] = writeParquet(t, days, 1, writer.KeyValueMetadata("org.apache.spark.legacyDateTime", ""))
	table := describe(t, f, Parquet, "new old")
	require.Equal(t, []string{"1500-01-10", "0001-01-01", "1500-01-01", "1500-03-01", "1582-10-04", "1582-10-15"}, rowsOf(t, table))
	ft := fieldOf("DATE")
	constant, less := constantOf(datum.NewTime(value.MakeTime(1500, 1, 2, 0, 0, 0, 0)), ft)
	out, err := query{where: []*tipb.Expr{call(less, ref(0, ft), constant)}}.run(t.Context(), table)
	require.NoError(t, err)
	require.Equal(t, []string{"0001-01-01", "1500-01-01"}, out.rows)
}

// A table gets the narrow type of each column whose values all fit.
func TestStoredTypes(t *testing.T) {
	type row struct {
		Code, Note string
		Near       time.Time `parquet:"near,timestamp(microsecond)"`
		Far        time.Time `parquet:"far,timestamp(microsecond)"`
	}
	soon, spaces := epoch.AddDate(50, 0, 0), "x"+strings.Repeat(" ", 255)
	f := files{"k=a/f": writeParquet(t, []row{{"a", "b", soon, soon}, {strings.Repeat("é", 255), spaces, soon, epoch}}, 1)}
	table, rows := settled(t, Typing{Stored: true, InUTC: true}, f, Parquet, "**")
	require.Equal(t, "Code VARCHAR(255), Note LONGTEXT, near TIMESTAMP(6), far DATETIME(6), k VARCHAR(255)", schemaOf(table))
	require.Contains(t, rows[1], spaces)
}

func TestMemoryDoesNotGrowWithFiles(t *testing.T) {
	const limit = 4 << 20
	f := files{
		"p": writeParquet(t, numbers(0, limit/4), limit, writer.PageBufferSize(32<<10)),
		"c": "n,s\n" + strings.Repeat("1,"+strings.Repeat("x", 200)+"\n", limit/100),
	}
	for name, format := range map[string]Format{"p": Parquet, "c": CSV} {
		q := query{columns: []string{"n"}, memoryLimit: limit, workers: 2}
		q.where = []*tipb.Expr{call(tipb.ScalarFuncSig_LTInt, call(tipb.ScalarFuncSig_PlusInt, ref(0, bigint), integer(0)), integer(0))}
		out, err := q.run(t.Context(), describe(t, f, format, name, map[Format][]string{CSV: {"sample_size=10"}}[format]...))
		require.NoError(t, err)
		require.Greater(t, out.counts.Bytes, int64(2*limit))
		require.Less(t, out.peak, int64(limit))
		require.Positive(t, out.peak)
	}
}

func TestRepeatedLongStringsMakeSmallBatches(t *testing.T) {
	type document struct {
		Text string `parquet:"text,dict"`
	}
	content := writeParquet(t, slices.Repeat([]document{{strings.Repeat("x", 32<<10)}}, 1000), 1000)
	table := describe(t, files{"f": content}, Parquet, "f")
	where := call(tipb.ScalarFuncSig_IntIsNull, call(tipb.ScalarFuncSig_Length, ref(0, table.Columns[0].Field())))
	out, err := query{where: []*tipb.Expr{where}}.run(t.Context(), table)
	require.NoError(t, err)
	require.Less(t, out.peak, int64(8<<20))
}

// FuzzParquet checks that a scan of any bytes ends without a panic, and that it agrees with an import where both succeed.
func FuzzParquet(f *testing.F) {
	f.Add(writeParquet(f, sales(20), 12))
	f.Add(writeParquet(f, sales(9), 9, writer.DataPageVersion(1), writer.Compression(&writer.Snappy)))
	f.Fuzz(func(t *testing.T, content string) {
		table, err := new(Typing).Describe(t.Context(), files{"f": content}.access(), Parquet, []string{"f"}, nil)
		if err != nil || table.Rows > 1000 || table.Rows < 0 {
			require.NotErrorAs(t, err, new(*scheduler.PanicError))
			return
		}
		out, err := query{stores: 1}.run(t.Context(), table)
		require.NotErrorAs(t, err, new(*scheduler.PanicError))
		if want, wantErr := imported(t.Context(), content, tabular.Options{}, table, time.UTC); err == nil && wantErr == nil {
			requireSameRows(t, want, out.rows)
		}
	})
}
