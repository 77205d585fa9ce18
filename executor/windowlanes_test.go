package executor

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/spill"
)

// calendarCase is a window with a RANGE of months over times near the ends of months.
type calendarCase struct {
	rows       []calendarRow
	start, end int64 // in units; far is unbounded
	unit       string
	desc       bool
}

type calendarRow struct {
	part  int64
	key   time.Time
	value int64 // 0 is NULL
}

var (
	calendarKey   = &tipb.FieldType{Tp: column.TypeDatetime, Flen: 19}
	calendarUnits = map[string]int64{"MONTH": 1, "QUARTER": 3, "YEAR": 12}
)

func newCalendarCase(rng *rand.Rand, rows int) *calendarCase {
	bounds := []int64{-far, -far, -4, -1, -1, 0, 1, 1, 2, far}
	c := &calendarCase{start: bounds[rng.IntN(len(bounds)-1)], end: bounds[2+rng.IntN(len(bounds)-2)], desc: rng.IntN(2) == 0}
	c.unit = []string{"MONTH", "MONTH", "QUARTER", "YEAR"}[rng.IntN(4)]
	parts, months := 1+rng.Int64N(3), []int{3, 5, 15}[rng.IntN(3)]
	for range rows {
		key := time.Date(2024, time.Month(2+rng.IntN(months)), 1-rng.IntN(5), rng.IntN(24), 0, 0, 0, time.UTC)
		c.rows = append(c.rows, calendarRow{rng.Int64N(parts), key, rng.Int64N(int64(rows))})
	}
	slices.SortStableFunc(c.rows, func(a, b calendarRow) int { return cmp.Or(cmp.Compare(a.part, b.part), c.compare(a.key, b.key)) })
	return c
}

func (c *calendarCase) sign() int64 { return pick(c.desc, -1, 1) }

func (c *calendarCase) compare(a, b time.Time) int { return a.Compare(b) * int(c.sign()) }

func (c *calendarCase) table() table {
	in := tbl(types(bigint, varchar, bigint))
	for _, r := range c.rows {
		in.rows = append(in.rows, r.String())
	}
	return in
}

func (r calendarRow) String() string {
	return fmt.Sprintf("%d,%s,%s", r.part, r.key.Format(time.DateTime), nullIfZero(r.value))
}

func nullIfZero(v int64) string {
	if v == 0 {
		return "NULL"
	}
	return strconv.FormatInt(v, 10)
}

// timeWindow is a window over the rows of a partition, a time as text, and a value.
func timeWindow(start, end int64, unit string, desc bool, funcs ...*tipb.Expr) *tipb.Executor {
	key := &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_CastStringAsTime, FieldType: calendarKey,
		Children: exprs(col(1, varchar))}
	bound := func(n int64) *tipb.WindowFrameBound {
		b := rowsBound(n)
		if b.Offset, b.Unbounded = nil, max(n, -n) == far; n != 0 && !b.Unbounded {
			b.FrameRange = &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_AddDateDatetimeInt, FieldType: calendarKey,
				Children: exprs(key, intConst(pick(desc, -n, n)), strConst(unit))}
		}
		return b
	}
	partition, order := []*tipb.ByItem{by(false, col(0, bigint))}, []*tipb.ByItem{by(desc, key)}
	return windowOf(leaf(0), partition, order, rangeFrame(bound(start), bound(end)), funcs...)
}

// plan has a function of each implementation.
func (c *calendarCase) plan() *tipb.Executor {
	v := col(2, bigint)
	nonNull := func(f *tipb.Expr) *tipb.Expr {
		f.Val = []byte(IgnoreNulls)
		return f
	}
	return timeWindow(c.start, c.end, c.unit, c.desc,
		fn(tipb.ExprType_Count, bigint, intConst(1)), fn(tipb.ExprType_Sum, decimalType(41, 0), v), fn(tipb.ExprType_Max, bigint, v),
		fn(tipb.ExprType_Agg_BitXor, ubigint, v), distinct(fn(tipb.ExprType_Count, bigint, v)),
		fn(tipb.ExprType_FirstValue, bigint, v), fn(tipb.ExprType_NthValue, bigint, v, intConst(3)),
		fn(tipb.ExprType_LastValue, bigint, v),
		nonNull(fn(tipb.ExprType_FirstValue, bigint, v)), nonNull(fn(tipb.ExprType_LastValue, bigint, v)),
		fn(tipb.ExprType_Lag, bigint, v))
}

// bound is n units behind a key in the window's order.
func (c *calendarCase) bound(key time.Time, n int64) time.Time {
	if max(n, -n) == far {
		return key.AddDate(int(n/far*c.sign())*100, 0, 0)
	}
	month := key.AddDate(0, int(n*c.sign()*calendarUnits[c.unit]), 1-key.Day())
	return month.AddDate(0, 0, min(key.Day(), month.AddDate(0, 1, -1).Day())-1)
}

// naive tests each row against the bounds of each other one.
func (c *calendarCase) naive() (out []string) {
	var all, values []int64
	for i, r := range c.rows {
		from, to := c.bound(r.key, c.start), c.bound(r.key, c.end)
		all, values = all[:0], values[:0]
		var sum, most, xor, different, lag int64
		seen := make([]bool, len(c.rows))
		for _, o := range c.rows {
			if o.part != r.part || c.compare(o.key, from) < 0 || c.compare(o.key, to) > 0 {
				continue
			}
			if all = append(all, o.value); o.value != 0 {
				values, sum, most, xor = append(values, o.value), sum+o.value, max(most, o.value), xor^o.value
				different, seen[o.value] = different+pick(seen[o.value], 0, 1), true
			}
		}
		if i > 0 && c.rows[i-1].part == r.part {
			lag = c.rows[i-1].value
		}
		at := func(list []int64, i int) string {
			if i < 0 || i >= len(list) {
				return "NULL"
			}
			return nullIfZero(list[i])
		}
		out = append(out, strings.Join([]string{r.String(), fmt.Sprint(len(all)), nullIfZero(sum), nullIfZero(most), fmt.Sprint(xor),
			fmt.Sprint(different), at(all, 0), at(all, 2), at(all, len(all)-1), at(values, 0), at(values, len(values)-1),
			nullIfZero(lag)}, ","))
	}
	return out
}

// Frames of months have the rows between their bounds, although these go back at the end of a month.
func TestWindowMonths(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 60 {
		c := newCalendarCase(rng, 40)
		run(t, c.plan(), testEnv, false, c.naive(), c.table())
	}
}

// The same holds for frames that are large enough for folds, in a log that spills.
func TestWindowMonthsSpilled(t *testing.T) {
	rng, fs := rand.New(rand.NewPCG(3, 4)), &spill.MemFS{}
	for range 12 {
		c := newCalendarCase(rng, 2500)
		env := testEnv()
		env.Memory, env.Spill = NewMemory(400_000), spill.NewDir(fs, "/spill", 0)
		src := newSource(t, c.table(), shape{100, false})
		op, err := Build(c.plan(), func(*tipb.Executor) (Operator, error) { return src, nil }, env)
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, err)
		require.Equal(t, c.naive(), got)
		require.NoError(t, op.Close())
	}
	require.NotZero(t, fs.Written())
	require.Zero(t, fs.Len())
}

// The number of lanes, which multiplies the cost, does not grow with the input.
func TestWindowMonthsNeedFourLanes(t *testing.T) {
	c := &calendarCase{}
	for key := time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC); key.Year() < 2026; key = key.Add(5 * time.Hour) {
		c.rows = append(c.rows, calendarRow{key: key})
	}
	plan := timeWindow(-1, 1, "MONTH", false, fn(tipb.ExprType_Count, bigint, intConst(1)))
	w, err := newSortedWindow(plan.Window, newSource(t, c.table(), shape{1024, false}), testEnv())
	require.NoError(t, err)
	_, err = drain(t, w)
	require.NoError(t, err)
	require.Equal(t, []int{4, 4, 4}, []int{len(w.frame.lanes.list), len(w.frame.start.searches), len(w.frame.end.searches)})
	require.NoError(t, w.Close())
}

// A bound that is NULL, as for a date beyond the year 9999, does not change the frames of other rows.
func TestWindowNullBounds(t *testing.T) {
	in := tbl(types(bigint, varchar, bigint), "1,9999-12-31,1", "1,2024-01-02,2", "1,2024-01-01,4", "1,0001-01-01,8", "1,NULL,16")
	sum := fn(tipb.ExprType_Sum, decimalType(41, 0), col(2, bigint))
	for _, c := range []struct {
		start, end int64
		want       string
	}{{-1, 0, "1 2 6 8 16"}, {1, 1, "NULL 4 NULL NULL 16"}, {1, far, "30 28 24 NULL 16"}} {
		var want []string
		for i, total := range strings.Fields(c.want) {
			want = append(want, in.rows[i]+","+total)
		}
		run(t, timeWindow(c.start, c.end, "DAY", true, sum), testEnv, false, want, in)
	}
}

// Only PRECEDING bounds of a fixed length let the log forget the rows of a partition early.
func TestBoundsThatMayDescend(t *testing.T) {
	for unit := value.UnitMicrosecond; unit <= value.UnitYearMonth; unit++ {
		e := timeWindow(-1, 0, unit.String(), false).Window.Frame.Start.FrameRange
		months := slices.Contains([]string{"MONTH", "QUARTER", "YEAR", "YEAR_MONTH"}, unit.String())
		require.Equal(t, months, mayDescend(e, calendarKey, false), unit)
	}
}
