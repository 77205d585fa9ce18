package access

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// functionPointsMax bounds the values that a function is computed for.
const functionPointsMax = 1024

// markByFunction computes the partitioning function of the values that the conditions leave.
func (p *Pruning) markByFunction(out []bool) bool {
	if len(p.parts) < len(p.columns) {
		return false
	}
	if last := p.parts[len(p.parts)-1]; !last.IsPoint() {
		return len(p.parts) == 1 && p.markBetween(last, out)
	}
	rows := []map[*scalar.Column]*scalar.Expr{{}}
	for i, part := range p.parts {
		if len(rows)*len(part.Points) > functionPointsMax {
			return false
		}
		var next []map[*scalar.Column]*scalar.Expr
		for _, row := range rows {
			for _, pt := range part.Points {
				if pt == nil {
					pt = scalar.Const(datum.Datum{}, p.columns[i].Type)
				}
				if !pt.IsConst() {
					return false
				}
				with := map[*scalar.Column]*scalar.Expr{p.columns[i]: pt}
				for c, e := range row {
					with[c] = e
				}
				next = append(next, with)
			}
		}
		rows = next
	}
	for _, row := range rows {
		key, ok := p.compute(row)
		if !ok {
			return false
		}
		if p.isUnixTime() && changesOffset(p.ctx) { // two times may have the text
			p.table.LocateRange(shifted(key, -daySeconds), shifted(key, daySeconds), out)
		} else if at := p.table.Locate(key); at >= 0 {
			out[at] = true
		}
	}
	return true
}

// compute gives the partition key of a row with some values.
func (p *Pruning) compute(row map[*scalar.Column]*scalar.Expr) (key []byte, ok bool) {
	for c, e := range row {
		row[c] = scalar.Const(e.Peek(), c.Type)
		if e.Type.Tp != c.Type.Tp && scalar.EvalOf(c.Type) == scalar.EvalTime {
			row[c] = scalar.Const(e.Peek(), e.Type) // a DATETIME that is compared with a DATE keeps its time
		}
	}
	pb, err := p.function.Substitute(row).Pb(nil)
	if err != nil {
		return nil, false
	}
	ctx := expr.Context{Location: p.ctx.Location, Flags: dag.FlagIgnoreTruncate | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning}
	arr, err := expr.EvalConst(pb, &ctx)
	if err != nil {
		return nil, false
	}
	key, err = p.table.PartitionKey(nil, []datum.Datum{datum.FromColumn(arr, 0, p.function.Type)})
	return key, err == nil
}

// markBetween marks the partitions of the values between bounds, if the function grows with them.
func (p *Pruning) markBetween(part Part, out []bool) bool {
	if !p.table.Partitioning.IsRange() || !p.grows() {
		return false
	}
	start, end := []byte{}, []byte(nil)
	col := p.columns[0]
	for _, c := range part.Bounds {
		info, ok := scalar.CmpOpOf(c.Sig)
		if !ok || !c.Args[1].IsConst() {
			continue
		}
		v := c.Args[1].Peek()
		if v.IsNull() {
			return true // it holds for no row
		}
		upper := info.Op == scalar.CmpLT || info.Op == scalar.CmpLE
		if info.Op == scalar.CmpLT {
			v = before(v)
		}
		key, ok := p.compute(map[*scalar.Column]*scalar.Expr{col: scalar.Const(v, c.Args[1].Type)})
		if ok && p.isUnixTime() && changesOffset(p.ctx) {
			key = shifted(key, map[bool]int64{true: daySeconds, false: -daySeconds}[upper])
		}
		switch {
		case !ok || len(key) <= 1: // NULL says nothing about the values beside it
		case upper:
			if next := tablekey.PrefixNext(key); end == nil || string(next) < string(end) {
				end = next
			}
		case string(key) > string(start):
			start = key
		}
	}
	if p.givesNull() && len(start) > 0 && !inOneMonth(part.Bounds) {
		p.table.LocateRange([]byte{}, []byte{1}, out)
	}
	p.table.LocateRange(start, end, out)
	return true
}

// inOneMonth reports whether all values between bounds are dates of one month: then there are none without a day among them.
func inOneMonth(bounds []*scalar.Expr) bool {
	var lower, upper []int
	for _, c := range bounds {
		info, ok := scalar.CmpOpOf(c.Sig)
		if !ok || !c.Args[1].IsConst() || c.Args[1].ValueKind() != datum.Time {
			continue
		}
		t := c.Args[1].Peek().Time()
		month := t.Year()*12 + t.Month()
		if info.Op == scalar.CmpLT || info.Op == scalar.CmpLE {
			upper = append(upper, month)
		} else if t.Day() > 0 {
			lower = append(lower, month)
		}
	}
	return len(lower) > 0 && len(upper) > 0 && slices.Max(lower) == slices.Min(upper)
}

// before is the value in front of another, where the type has one in a step that no function of dates looks below.
func before(v datum.Datum) datum.Datum {
	switch v.Kind() {
	case datum.Int64:
		if v.Int64() > math.MinInt64 {
			return datum.NewInt64(v.Int64() - 1)
		}
	case datum.Uint64:
		if v.Uint64() > 0 {
			return datum.NewUint64(v.Uint64() - 1)
		}
	case datum.Time:
		if t, ok := v.Time().Previous(); ok {
			return datum.NewTime(t)
		}
	}
	return v
}

// growing are the functions that never give less for a greater value.
var growing = []tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_Year, tipb.ScalarFuncSig_ToDays, tipb.ScalarFuncSig_ToSeconds, tipb.ScalarFuncSig_FloorIntToInt,
	tipb.ScalarFuncSig_FloorDecToInt, tipb.ScalarFuncSig_FloorDecToDec, tipb.ScalarFuncSig_CeilIntToInt, tipb.ScalarFuncSig_CeilDecToInt, tipb.ScalarFuncSig_CeilDecToDec,
	tipb.ScalarFuncSig_UnixTimestampInt, tipb.ScalarFuncSig_UnixTimestampDec,
}

func (p *Pruning) grows() bool {
	e := p.function
	if e.Kind != scalar.KindFunc || !slices.Contains(growing, e.Sig) || len(e.Args) == 0 {
		return false
	}
	return reads(e.Args[0], p.columns[0])
}

func (p *Pruning) isUnixTime() bool {
	return p.function.Sig == tipb.ScalarFuncSig_UnixTimestampInt || p.function.Sig == tipb.ScalarFuncSig_UnixTimestampDec
}

// daySeconds is more than a time zone's clocks are ever put back by.
const daySeconds = 86400

// shifted is the partition key of a number with n added.
func shifted(key []byte, n int64) []byte {
	if len(key) <= 1 {
		return key
	}
	return schema.PartitionNumber(schema.NumberOf(key) + n)
}

// reads reports whether an expression is a column, or a cast of one that keeps the order.
func reads(e *scalar.Expr, c *scalar.Column) bool {
	for e.Kind == scalar.KindFunc && e.Name == "cast" && len(e.Args) == 1 {
		e = e.Args[0]
	}
	return e.IsCol() && e.Col == c
}

// changesOffset reports whether the session's time zone may have the same time twice.
func changesOffset(ctx *expr.Context) bool {
	return ctx.Location != nil && ctx.Location.String() != "UTC"
}

// givesNull reports whether the function is NULL for dates without a day or month, which are among others.
func (p *Pruning) givesNull() bool {
	return p.function.Sig == tipb.ScalarFuncSig_ToDays || p.function.Sig == tipb.ScalarFuncSig_ToSeconds
}
