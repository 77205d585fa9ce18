package expr

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// oddZones change their offsets at 2 o'clock, at midnight, a minute after it, by half an hour, by a day, and by odd seconds.
var oddZones = []string{
	"UTC", "Europe/Berlin", "America/Sao_Paulo", "America/St_Johns", "Australia/Lord_Howe", "Pacific/Apia", "Africa/Monrovia",
}

// timeExprs generates functions of the time in column 0.
type timeExprs struct {
	*rand.Rand
	t  *testing.T
	of *tipb.FieldType
}

func (g timeExprs) text(choices ...string) *tipb.Expr {
	return strConst(choices[g.IntN(len(choices))], ft(g.t, "varchar"))
}

func (g timeExprs) time(depth int) *tipb.Expr {
	typ := ft(g.t, []string{"datetime", "datetime(3)", "datetime(6)"}[g.IntN(3)])
	if depth <= 0 {
		return colRef(0)
	}
	switch t := g.time(depth - 1 - g.IntN(2)); g.IntN(6) {
	case 0:
		return call(tipb.ScalarFuncSig_Date, ft(g.t, "date"), t)
	case 1:
		return call(tipb.ScalarFuncSig_CastTimeAsTime, []*tipb.FieldType{typ, ft(g.t, "date")}[g.IntN(2)], t)
	case 2:
		return call(tipb.ScalarFuncSig_ConvertTz, typ, t, g.text(oddZones...), g.text(append(oddZones, "+05:30", "-12:00")...))
	case 3:
		return call(tipb.ScalarFuncSig_GreatestTime, ft(g.t, "datetime(6)"), t, timeConst(g.t, "2007-01-01 12:30:30", typ))
	default:
		sig := []tipb.ScalarFuncSig{tipb.ScalarFuncSig_AddDateDatetimeInt, tipb.ScalarFuncSig_SubDateDatetimeInt}[g.IntN(2)]
		return call(sig, typ, t, g.number(depth-1), g.text("SECOND", "MINUTE", "HOUR", "DAY", "WEEK", "MONTH", "DAY_HOUR", "YEAR_MONTH"))
	}
}

func (g timeExprs) number(depth int) *tipb.Expr {
	bigint, t := ft(g.t, "bigint"), g.time(depth-1)
	switch g.IntN(7) {
	case 0:
		return intConst(g.Int64N(100))
	case 1:
		clock := call(tipb.ScalarFuncSig_CastTimeAsDuration, ft(g.t, []string{"time", "time(6)"}[g.IntN(2)]), t)
		sigs := []tipb.ScalarFuncSig{tipb.ScalarFuncSig_Hour, tipb.ScalarFuncSig_Minute, tipb.ScalarFuncSig_Second}
		return call(sigs[g.IntN(3)], bigint, clock)
	case 2:
		return call(tipb.ScalarFuncSig_ExtractDatetime, bigint, g.text("SECOND", "MINUTE", "HOUR", "WEEK", "HOUR_MINUTE"), t)
	case 3:
		return call(tipb.ScalarFuncSig_IfNullInt, bigint, g.number(depth-1), g.number(depth-1))
	default:
		sigs := []tipb.ScalarFuncSig{
			tipb.ScalarFuncSig_WeekDay, tipb.ScalarFuncSig_DayOfYear, tipb.ScalarFuncSig_Month, tipb.ScalarFuncSig_DayOfMonth,
		}
		return call(sigs[g.IntN(len(sigs))], bigint, t)
	}
}

func (g timeExprs) any() *tipb.Expr {
	switch t := g.time(g.IntN(3)); g.IntN(8) {
	case 0, 1:
		return call(tipb.ScalarFuncSig_DateFormatSig, ft(g.t, "varchar"), t, g.text("%Y-%m", "%x-%v", "%d %H:00", "%i", "%T", "%%H", ""))
	case 2:
		return call(tipb.ScalarFuncSig_UnixTimestampInt, ft(g.t, "bigint"), t)
	case 3:
		return call(tipb.ScalarFuncSig_UnixTimestampDec, ft(g.t, "decimal(18,3)"), t)
	case 4:
		starts := []string{"1970-01-01 00:00:00", "2007-01-01 00:00:01", "2007-01-01 00:00:00.5"}
		from := timeConst(g.t, starts[g.IntN(3)], ft(g.t, "datetime(6)"))
		return call(tipb.ScalarFuncSig_TimestampDiff, ft(g.t, "bigint"), g.text("SECOND", "SECOND", "DAY", "MONTH"), from, t)
	case 5:
		return g.number(3)
	}
	return g.time(1 + g.IntN(3))
}

// batch has times around the changes of a zone, with some NULLs, and with dates that are no days if odd is set.
func (g timeExprs) batch(around []time.Time, odd bool) column.Batch {
	const rows = 300
	b, sel := column.NewBuilder(g.of, rows), []int32{}
	for i := range rows {
		at := around[g.IntN(len(around))].Add(time.Duration(g.Int64N(96)-48) * 30 * time.Minute)
		at = at.Add([]time.Duration{0, -time.Microsecond, time.Duration(g.Int64N(int64(time.Hour)))}[g.IntN(3)])
		t := value.FromGoTime(at, fsp(g.of))
		if odd && g.IntN(20) == 0 {
			t = []value.Time{0, value.MakeTime(0, 0, 0, 10, 0, 0, 0), value.MakeTime(2024, 0, 5, 1, 0, 0, 0),
				value.MakeTime(2024, 2, 31, 1, 0, 0, 0), value.MakeTime(9999, 12, 31, 23, 0, 0, 0)}[g.IntN(5)]
		}
		if g.of.Tp == column.TypeDate {
			t = t.DateOnly()
		}
		if g.IntN(30) == 0 {
			b.AppendNull()
		} else {
			b.AppendUint64(uint64(t))
		}
		if g.IntN(8) > 0 {
			sel = append(sel, int32(i))
		}
	}
	return column.Batch{Cols: []arrow.Array{b.Detach()}, Rows: rows, Sel: [][]int32{nil, sel}[g.IntN(2)]}
}

// requireSameResults evaluates e with lowered thresholds, and with an optimization disabled.
func requireSameResults(t *testing.T, e *tipb.Expr, in *tipb.FieldType, ctx Context, id optimization.ID, batches ...column.Batch) {
	t.Helper()
	var warnings [2]Warnings
	var programs [2]Expr
	for i, disabled := range []optimization.ID{optimization.SizeThresholds, id} {
		own := ctx
		own.Flags, own.Warnings = optimization.Set{Flags: ctx.Flags}.With(disabled).Flags, &warnings[i]
		var err error
		programs[i], err = Compile(e, []*tipb.FieldType{in}, &own)
		require.NoError(t, err)
	}
	for _, b := range batches {
		got, gotErr := programs[0].Eval(b)
		want, wantErr := programs[1].Eval(b)
		require.Equal(t, wantErr, gotErr)
		for k := 0; k < b.Len() && wantErr == nil; k++ {
			if r := b.Row(k); show(want, e.FieldType, r) != show(got, e.FieldType, r) {
				require.Equal(t, show(want, e.FieldType, r), show(got, e.FieldType, r),
					"%v of %s in %v", e, show(b.Cols[0], in, r), ctx.Location)
			}
		}
	}
	require.Equal(t, warnings[1].Count, warnings[0].Count, "%v", e)
}

// Random functions of a time have the same results and warnings with and without the caches by day, hour and minute.
func TestTimeCachesPreserveResultsAndWarnings(t *testing.T) {
	rng, applied := rand.New(rand.NewPCG(1, 2)), optimization.Memoization.Applications()
	for round := range 1400 {
		zone, err := value.LoadZone(oddZones[round%len(oddZones)])
		require.NoError(t, err)
		around := []time.Time{time.Unix(0, 0).UTC()}
		for _, year := range []int{1971, 2006, 2007, 2011} {
			if _, change := time.Date(year, time.Month(2+5*rng.IntN(3)), 1, 0, 0, 0, 0, zone).ZoneBounds(); !change.IsZero() {
				around = append(around, change)
			}
		}
		g := timeExprs{rng, t, ft(t, []string{"datetime", "datetime(6)", "timestamp(3)", "date"}[rng.IntN(4)])}
		ctx := Context{Location: zone, Flags: dag.FlagMySQLErrors, SQLMode: []uint64{0, dag.ModeNoZeroDate}[rng.IntN(2)]}
		if e := g.any(); e.Tp == tipb.ExprType_ScalarFunc {
			requireSameResults(t, e, g.of, ctx, optimization.Memoization, g.batch(around, false), g.batch(around, round%2 == 0))
		}
	}
	require.Greater(t, optimization.Memoization.Applications()-applied, uint64(300))
}

// The ways in which dashboards truncate a time are evaluated once for each period.
func TestTimeGrains(t *testing.T) {
	datetime, bigint, text := ft(t, "datetime"), ft(t, "bigint"), ft(t, "varchar")
	at := colRef(0)
	date := func(e *tipb.Expr) *tipb.Expr { return call(tipb.ScalarFuncSig_Date, ft(t, "date"), e) }
	add := func(e, n *tipb.Expr, unit string) *tipb.Expr {
		return call(tipb.ScalarFuncSig_AddDateDatetimeInt, datetime, e, n, strConst(unit, text))
	}
	format := func(pattern string) *tipb.Expr {
		return call(tipb.ScalarFuncSig_DateFormatSig, text, at, strConst(pattern, text))
	}
	hour := call(tipb.ScalarFuncSig_Hour, bigint, call(tipb.ScalarFuncSig_CastTimeAsDuration, ft(t, "time"), at))
	for i, c := range []struct {
		e    *tipb.Expr
		bits int // 0: there is no memo
	}{
		{date(add(at, call(tipb.ScalarFuncSig_WeekDay, bigint, at), "DAY")), value.DayBits},
		{add(date(at), hour, "HOUR"), value.HourBits},
		{call(tipb.ScalarFuncSig_Concat, text, format("%Y-%m"), strConst("-01", text)), value.DayBits},
		{format("%H:%i"), value.MinuteBits},
		{format("%T"), 0},
		{date(at), 0},
		{add(at, hour, "DAY"), 0},
	} {
		n, err := compileNode(c.e, []*tipb.FieldType{datetime}, nil)
		require.NoError(t, err)
		bits := 0
		if m, ok := n.(*timeMemoNode); ok {
			bits = m.grain.bits
		}
		require.Equal(t, c.bits, bits, "expression %d", i)
	}
}

// Results stay right while the cache overflows and starts afresh.
func TestTimeMemoOverflows(t *testing.T) {
	in, text := ft(t, "datetime"), ft(t, "varchar")
	var batches []column.Batch
	for minute := 0; minute < 2*timeMemoEntries; {
		cells := make([]string, column.BatchSize)
		for i := range cells {
			cells[i] = time.Unix(int64(60*(minute+i/4)+i%4), 0).UTC().Format(time.DateTime)
		}
		minute += len(cells) / 4
		batches = append(batches, column.Batch{Cols: []arrow.Array{buildColumn(t, in, cells)}, Rows: len(cells)})
	}
	e := call(tipb.ScalarFuncSig_DateFormatSig, text, colRef(0), strConst("%j %H:%i", text))
	requireSameResults(t, e, in, Context{}, optimization.Memoization, batches...)
}

// Rounding the quotient of an integer and a constant gives the same as in decimals, and DIV and % the same as in Go.
func TestDivisionByConstant(t *testing.T) {
	rng, bigint := rand.New(rand.NewPCG(1, 2)), ft(t, "bigint")
	for _, d := range []int64{-7, 1, 2, 3, 300, 86400, 499_999_999, 2_000_000_001, 1 << 62} {
		values := []int64{-1 << 63, 1<<63 - 1}
		for range 200 {
			values = append(values, (rng.Int64N(9)-4)*(d/2)+rng.Int64N(5)-2, int64(rng.Uint64())>>rng.IntN(64))
		}
		cells := []string{"NULL"}
		for _, v := range values {
			cells = append(cells, fmt.Sprint(v))
		}
		b := column.Batch{Cols: []arrow.Array{buildColumn(t, bigint, cells)}, Rows: len(cells)}
		whole := ft(t, "decimal(19,0)")
		quotient := call(tipb.ScalarFuncSig_DivideDecimal, ft(t, "decimal(28,9)"),
			call(tipb.ScalarFuncSig_CastIntAsDecimal, whole, colRef(0)), decConst(t, fmt.Sprint(d), whole))
		for sig, result := range map[tipb.ScalarFuncSig]*tipb.FieldType{
			tipb.ScalarFuncSig_FloorDecToDec: ft(t, "decimal(20,0)"), tipb.ScalarFuncSig_CeilDecToInt: bigint,
			tipb.ScalarFuncSig_RoundDec: ft(t, "decimal(20,0)"), tipb.ScalarFuncSig_CastDecimalAsInt: bigint,
		} {
			requireSameResults(t, call(sig, result, quotient), bigint, Context{}, optimization.NarrowDecimals, b)
		}
		for sig, op := range map[tipb.ScalarFuncSig]func(int64) int64{
			tipb.ScalarFuncSig_IntDivideInt: func(x int64) int64 { return x / d },
			tipb.ScalarFuncSig_ModInt:       func(x int64) int64 { return x % d },
		} {
			x, err := Compile(call(sig, bigint, colRef(0), intConst(d)), []*tipb.FieldType{bigint}, &Context{})
			require.NoError(t, err)
			got, err := x.Eval(b)
			require.NoError(t, err)
			for i, v := range values {
				require.Equal(t, fmt.Sprint(op(v)), show(got, bigint, i+1), "%s(%d, %d)", sig, v, d)
			}
		}
	}
}
