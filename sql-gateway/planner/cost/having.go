package cost

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file estimates the selectivity of predicates on aggregate functions (HAVING).
//
// Statistics give only the average size of a group. The estimates assume that group sizes follow a Poisson distribution, and that
// sums of many values follow a normal distribution.

// groupValue is the result of an aggregate function, with the aggregation that computes it.
type groupValue struct {
	*logical.AggFunc
	of *logical.Aggregate
}

// groupSize is a class of groups: their number, and their average number of rows.
type groupSize struct{ groups, rows float64 }

// singleRowGroupSize is the average group size below which a sum is treated as a single value.
const singleRowGroupSize = 1.5

// groupShare estimates the fraction of the groups whose value g satisfies r. ok is false if it has no model for the predicate.
func (est *Estimator) groupShare(g groupValue, r keyrange.Restriction) (share float64, ok bool) {
	conds := r.Bounds
	if r.IsPoint() {
		if g.Tp != tipb.ExprType_Count || len(r.Points) != 1 || r.Points[0] == nil {
			return 0, false
		}
		n, known := constant(r.Points[0])
		return est.countShare(g.of, n, n), known
	}
	if g.Tp == tipb.ExprType_Min || g.Tp == tipb.ExprType_Max {
		return est.minMaxShare(g, conds)
	}
	from, to := math.Inf(-1), math.Inf(1)
	for _, c := range conds {
		if keyrange.NotNull(c) != nil {
			continue
		}
		info, compares := scalar.CmpOpOf(c.Sig)
		limit, known := constant(c.Args[1])
		if !compares || !known {
			return 0, false
		}
		// Counts are integers, so a strict bound is an inclusive one that differs by 1.
		step := 0.0
		if g.Tp == tipb.ExprType_Count {
			step = 1
		}
		switch info.Op {
		case scalar.CmpLT:
			to = math.Min(to, limit-step)
		case scalar.CmpLE:
			to = math.Min(to, limit)
		case scalar.CmpGT:
			from = math.Max(from, limit+step)
		case scalar.CmpGE:
			from = math.Max(from, limit)
		}
	}
	switch g.Tp {
	case tipb.ExprType_Count:
		return est.countShare(g.of, from, to), !g.Distinct
	case tipb.ExprType_Sum, tipb.ExprType_Avg:
		return est.sumShare(g, from, to)
	}
	return 0, false
}

// constant returns the value of e if it is a numeric constant.
func constant(e *scalar.Expr) (v float64, ok bool) {
	if !e.IsConst() {
		return 0, false
	}
	return number(e.Peek())
}

func number(d datum.Datum) (v float64, ok bool) {
	switch d.Kind() {
	case datum.Int64:
		return float64(d.Int64()), true
	case datum.Uint64:
		return float64(d.Uint64()), true
	case datum.Float64:
		return d.Float64(), true
	case datum.Decimal:
		return d.Decimal().Float64(), true
	}
	return 0, false
}

// groupSizes estimates the sizes of the groups of n. The first class has the average size. With a single key, each frequent value
// in the key's histogram forms a class of its own.
func (est *Estimator) groupSizes(n *logical.Aggregate) []groupSize {
	rows := est.Estimate(n.Child).Rows
	all := groupSize{est.Estimate(n).Rows, math.Max(rows/est.Estimate(n).Rows, 1)}
	from, ok := est.tableColumn(n.Keys[0])
	if !ok || len(n.Keys) > 1 {
		return []groupSize{all}
	}
	values := est.valuesOf(from.table).Column(from.table.Columns[from.offset].ID)
	if values == nil || len(values.Buckets) == 0 {
		return []groupSize{all}
	}
	scale := rows / math.Max(values.Rows()+values.Nulls, 1) // the factor by which filters and joins have scaled the table
	sizes := []groupSize{all}
	for _, b := range values.Buckets {
		if size := scale * b.Rows; b.Single && size > frequentValueRatio*all.rows {
			sizes = append(sizes, groupSize{1, size})
			rows -= size
		}
	}
	sizes[0].groups = math.Max(all.groups-float64(len(sizes)-1), 1)
	sizes[0].rows = math.Max(rows/sizes[0].groups, 1)
	return sizes
}

// frequentValueRatio is the factor by which a value's group must exceed the average size to form its own class. A smaller excess
// may be sampling noise.
const frequentValueRatio = 8

// weightedShare averages share over all groups, where share returns the selectivity for groups of one size.
func weightedShare(sizes []groupSize, share func(rows float64) float64) float64 {
	sum, all := 0.0, 0.0
	for _, s := range sizes {
		sum += s.groups * share(s.rows)
		all += s.groups
	}
	return math.Min(math.Max(sum/math.Max(all, 1), 0), 1)
}

// countShare estimates the fraction of the groups that have between from and to rows, inclusive. Every group has at least one row.
func (est *Estimator) countShare(n *logical.Aggregate, from, to float64) float64 {
	return weightedShare(est.groupSizes(n), func(rows float64) float64 {
		rate := truncatedRate(rows)
		none := math.Exp(-rate)
		if none > 1-1e-9 { // every group has one row
			if from <= 1 && to >= 1 {
				return 1
			}
			return 0
		}
		return (poissonCDF(rate, to) - poissonCDF(rate, math.Max(math.Ceil(from)-1, 0))) / (1 - none)
	})
}

// countNDV estimates the number of distinct values of c if it is the result of COUNT. It returns 0 for other columns.
func (est *Estimator) countNDV(c *scalar.Column) float64 {
	g, ok := est.groups[c]
	if !ok || g.Tp != tipb.ExprType_Count {
		return 0
	}
	most := 0.0
	for _, s := range est.groupSizes(g.of) {
		most = math.Max(most, s.rows+4*math.Sqrt(s.rows))
	}
	return most
}

// truncatedRate returns the rate of the zero-truncated Poisson distribution that has the given mean.
func truncatedRate(mean float64) float64 {
	rate := mean
	for range 50 {
		rate = mean * (1 - math.Exp(-rate))
	}
	return rate
}

// poissonCDF returns the probability of at most k events in a Poisson distribution.
func poissonCDF(rate, k float64) float64 {
	switch {
	case k < 0:
		return 0
	case math.IsInf(k, 1):
		return 1
	case rate > 50:
		return normalCDF(k+0.5, rate, rate)
	}
	term := math.Exp(-rate)
	sum := term
	for i := 1.0; i <= k && i < 1000; i++ {
		term *= rate / i
		sum += term
	}
	return math.Min(sum, 1)
}

// normalCDF returns the probability of a value of at most x in a normal distribution.
func normalCDF(x, mean, variance float64) float64 {
	if math.IsInf(x, 0) || variance == 0 {
		if x >= mean {
			return 1
		}
		return 0
	}
	return 0.5 * math.Erfc((mean-x)/math.Sqrt(2*variance))
}

// sumShare estimates the fraction of the groups whose SUM or AVG lies between from and to.
func (est *Estimator) sumShare(g groupValue, from, to float64) (share float64, ok bool) {
	values, weights := est.numbersOf(g.Args[0])
	if len(values) == 0 || g.Distinct {
		return 0, false
	}
	mean, squares, one, all := 0.0, 0.0, 0.0, 0.0
	for i, v := range values {
		w := weights[i]
		all += w
		mean += v * w
		squares += v * v * w
		if v >= from && v <= to {
			one += w
		}
	}
	mean, squares, one = mean/all, squares/all, one/all
	return weightedShare(est.groupSizes(g.of), func(rows float64) float64 {
		switch {
		case rows < singleRowGroupSize:
			return one
		case g.Tp == tipb.ExprType_Avg:
			variance := math.Max(squares-mean*mean, 0) / rows
			return normalCDF(to, mean, variance) - normalCDF(from, mean, variance)
		}
		return normalCDF(to, mean*rows, squares*rows) - normalCDF(from, mean*rows, squares*rows)
	}), true
}

// numbersOf returns representative values of the numeric expression e, and the number of rows that each represents. It uses the
// histogram if e has one column with a usable histogram, and the row sample otherwise.
func (est *Estimator) numbersOf(e *scalar.Expr) (values, weights []float64) {
	var batch = est.sampleFor(e)
	if batch == nil {
		return est.sampledNumbers(e)
	}
	compiled, err := expr.Compile(batch.pb, batch.types, est.expr)
	if err != nil {
		return nil, nil
	}
	results, err := compiled.Eval(batch.batch)
	if err != nil {
		return nil, nil
	}
	for i, w := range batch.rows {
		if v, ok := number(datum.FromColumn(results, i, e.Type)); ok {
			values, weights = append(values, v), append(weights, w)
		}
	}
	return values, weights
}

func (est *Estimator) sampledNumbers(e *scalar.Expr) (values, weights []float64) {
	columns := scalar.ColumnSet{}
	columns.AddColumns(e)
	for c := range columns {
		rows := est.rowsOf(est.columns[c].table, columns)
		if rows == nil {
			return nil, nil
		}
		list, ok := rows.translate([]*scalar.Expr{e})
		if !ok {
			return nil, nil
		}
		compiled, err := expr.Compile(list[0], rows.types, est.expr)
		if err != nil {
			return nil, nil
		}
		results, err := compiled.Eval(rows.batch)
		if err != nil {
			return nil, nil
		}
		for i := range rows.batch.Rows {
			if v, ok := number(datum.FromColumn(results, i, e.Type)); ok {
				values, weights = append(values, v), append(weights, 1)
			}
		}
		return values, weights
	}
	return nil, nil
}

// minMaxShare estimates the fraction of the groups whose MIN or MAX satisfies conds. A maximum is above a bound if any value is,
// and below it if all values are; the reverse holds for a minimum.
func (est *Estimator) minMaxShare(g groupValue, conds []*scalar.Expr) (share float64, ok bool) {
	if !g.Args[0].IsCol() {
		return 0, false
	}
	sizes := est.groupSizes(g.of)
	share = 1
	for _, c := range conds {
		if keyrange.NotNull(c) != nil {
			continue
		}
		info, compares := scalar.CmpOpOf(c.Sig)
		if !compares {
			return 0, false
		}
		value := *c
		value.Args = append([]*scalar.Expr{g.Args[0]}, c.Args[1:]...)
		one := est.Selectivity([]*scalar.Expr{&value})
		above := info.Op == scalar.CmpGT || info.Op == scalar.CmpGE
		any := above == (g.Tp == tipb.ExprType_Max)
		share *= weightedShare(sizes, func(rows float64) float64 {
			if any {
				return 1 - math.Pow(1-one, rows)
			}
			return math.Pow(one, rows)
		})
	}
	return share, true
}
