package access

import (
	"maps"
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

// functionPointsMax is the maximum number of values for which the partitioning function is evaluated.
const functionPointsMax = 1024

// markByFunction is mark for a table that is partitioned by an expression. It evaluates the expression for the values or bounds in
// p.parts.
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
				maps.Copy(with, row)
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
		if p.isUnixTime() && changesOffset(p.ctx) { // the local time may be ambiguous
			p.table.LocateRange(shifted(key, -daySeconds), shifted(key, daySeconds), out)
		} else if at := p.table.Locate(key); at >= 0 {
			out[at] = true
		}
	}
	return true
}

// compute returns the partition key of a row with the given constant column values. ok is false if the evaluation fails.
func (p *Pruning) compute(row map[*scalar.Column]*scalar.Expr) (key []byte, ok bool) {
	for c, e := range row {
		row[c] = scalar.Const(e.Peek(), c.Type)
		if e.Type.Tp != c.Type.Tp && scalar.EvalOf(c.Type) == scalar.EvalTime {
			row[c] = scalar.Const(e.Peek(), e.Type) // a DATETIME that is compared with a DATE keeps its time of day
		}
	}
	pb, err := p.function.Substitute(row).Pb(nil)
	if err != nil {
		return nil, false
	}
	ctx := expr.Context{
		Location: p.ctx.Location,
		Flags:    dag.FlagIgnoreTruncate | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning,
	}
	arr, err := expr.EvalConst(pb, &ctx)
	if err != nil {
		return nil, false
	}
	key, err = p.table.PartitionKey(nil, []datum.Datum{datum.FromColumn(arr, 0, p.function.Type)})
	return key, err == nil
}

// markBetween marks the partitions of the values within the bounds of part. It returns false unless the table is partitioned by
// range and the function is monotonic.
func (p *Pruning) markBetween(part Part, out []bool) bool {
	if !p.table.Partitioning.IsRange() || !p.isMonotonic() {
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
			return true // no row satisfies a comparison with NULL
		}
		upper := info.Op == scalar.CmpLT || info.Op == scalar.CmpLE
		if info.Op == scalar.CmpLT {
			v = predecessor(v)
		}
		key, ok := p.compute(map[*scalar.Column]*scalar.Expr{col: scalar.Const(v, c.Args[1].Type)})
		if ok && p.isUnixTime() && changesOffset(p.ctx) {
			key = shifted(key, map[bool]int64{true: daySeconds, false: -daySeconds}[upper])
		}
		switch {
		case !ok || len(key) <= 1: // a NULL result does not bound the results of other values
		case upper:
			if next := tablekey.PrefixNext(key); end == nil || string(next) < string(end) {
				end = next
			}
		case string(key) > string(start):
			start = key
		}
	}
	if p.isNullForZeroDates() && len(start) > 0 && !inOneMonth(part.Bounds) {
		p.table.LocateRange([]byte{}, []byte{1}, out)
	}
	p.table.LocateRange(start, end, out)
	return true
}

// inOneMonth reports whether all values within bounds are dates of one month. The range then contains no date with a zero day.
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

// predecessor returns the greatest value below v for an integer, and the previous microsecond for a time. It returns v itself for
// other types, and if there is no predecessor.
func predecessor(v datum.Datum) datum.Datum {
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

// monotonicFunctions lists the non-decreasing partitioning functions.
var monotonicFunctions = []tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_Year, tipb.ScalarFuncSig_ToDays, tipb.ScalarFuncSig_ToSeconds, tipb.ScalarFuncSig_FloorIntToInt,
	tipb.ScalarFuncSig_FloorDecToInt, tipb.ScalarFuncSig_FloorDecToDec, tipb.ScalarFuncSig_CeilIntToInt,
	tipb.ScalarFuncSig_CeilDecToInt, tipb.ScalarFuncSig_CeilDecToDec,
	tipb.ScalarFuncSig_UnixTimestampInt, tipb.ScalarFuncSig_UnixTimestampDec,
}

func (p *Pruning) isMonotonic() bool {
	e := p.function
	if e.Kind != scalar.KindFunc || !slices.Contains(monotonicFunctions, e.Sig) || len(e.Args) == 0 {
		return false
	}
	return isColumnOrCast(e.Args[0], p.columns[0])
}

func (p *Pruning) isUnixTime() bool {
	return p.function.Sig == tipb.ScalarFuncSig_UnixTimestampInt || p.function.Sig == tipb.ScalarFuncSig_UnixTimestampDec
}

// daySeconds exceeds any backward shift of a time zone's clocks.
const daySeconds = 86400

// shifted returns the partition key of a number with n added. A NULL key is unchanged.
func shifted(key []byte, n int64) []byte {
	if len(key) <= 1 {
		return key
	}
	return schema.PartitionNumber(schema.NumberOf(key) + n)
}

// isColumnOrCast reports whether e is column c, possibly inside casts, which are assumed to preserve the order.
func isColumnOrCast(e *scalar.Expr, c *scalar.Column) bool {
	for e.Kind == scalar.KindFunc && e.Name == "cast" && len(e.Args) == 1 {
		e = e.Args[0]
	}
	return e.IsCol() && e.Col == c
}

// changesOffset reports whether the session's time zone may have ambiguous local times. That is assumed of every zone except UTC.
func changesOffset(ctx *expr.Context) bool {
	return ctx.Location != nil && ctx.Location.String() != "UTC"
}

// isNullForZeroDates reports whether the function returns NULL for dates with a zero day or month. Such dates sort between valid
// ones.
func (p *Pruning) isNullForZeroDates() bool {
	return p.function.Sig == tipb.ScalarFuncSig_ToDays || p.function.Sig == tipb.ScalarFuncSig_ToSeconds
}
