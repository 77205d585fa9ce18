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

// This file estimates conditions on aggregate functions (HAVING).
//
// Nobody has counted the rows of each group, but how many there are on average is known. They are taken to vary as in a Poisson distribution, and
// sums of many values to have a normal one.

// groupValue is what an aggregate function gives.
type groupValue struct {
	*logical.AggFunc
	of *logical.Aggregate
}

// groupSize is a number of groups with so many rows each, on average.
type groupSize struct{ groups, rows float64 }

// fewRows is the size of groups below which a sum is taken to be one of its values.
const fewRows = 1.5

// groupShare is the part of the groups whose value is within a restriction.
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
		return est.endShare(g, conds)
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
		// Counts are whole numbers: one more than a limit is beyond it.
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

// constant is the number that an expression stands for.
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

// groupSizes tells how large the groups of an aggregation are: on average, but for the frequent values of a single key, which ANALYZE has counted.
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
	left := rows / math.Max(values.Rows()+values.Nulls, 1) // what conditions have left, or joins have made of it
	sizes := []groupSize{all}
	for _, b := range values.Buckets {
		if size := left * b.Rows; b.Single && size > frequentTimes*all.rows {
			sizes = append(sizes, groupSize{1, size})
			rows -= size
		}
	}
	sizes[0].groups = math.Max(all.groups-float64(len(sizes)-1), 1)
	sizes[0].rows = math.Max(rows/sizes[0].groups, 1)
	return sizes
}

// frequentTimes is how many times more rows than others on average a value must have for its group to count apart: what a sample has met some times
// may have been met by chance.
const frequentTimes = 8

// over is the average of a share over groups of several sizes.
func over(sizes []groupSize, share func(rows float64) float64) float64 {
	sum, all := 0.0, 0.0
	for _, s := range sizes {
		sum += s.groups * share(s.rows)
		all += s.groups
	}
	return math.Min(math.Max(sum/math.Max(all, 1), 0), 1)
}

// countShare is the part of the groups that have between from and to rows. Each has one at least.
func (est *Estimator) countShare(n *logical.Aggregate, from, to float64) float64 {
	return over(est.groupSizes(n), func(rows float64) float64 {
		rate := truncatedRate(rows)
		none := math.Exp(-rate)
		if none > 1-1e-9 { // one row each
			if from <= 1 && to >= 1 {
				return 1
			}
			return 0
		}
		return (poisson(rate, to) - poisson(rate, math.Max(math.Ceil(from)-1, 0))) / (1 - none)
	})
}

// countsOf is how many different counts a column probably has that COUNT gives; 0 for other columns.
func (est *Estimator) countsOf(c *scalar.Column) float64 {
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

// truncatedRate is the rate of a Poisson distribution whose average without the zeros is mean.
func truncatedRate(mean float64) float64 {
	rate := mean
	for range 50 {
		rate = mean * (1 - math.Exp(-rate))
	}
	return rate
}

// poisson is the probability of at most k events.
func poisson(rate, k float64) float64 {
	switch {
	case k < 0:
		return 0
	case math.IsInf(k, 1):
		return 1
	case rate > 50:
		return normal(k+0.5, rate, rate)
	}
	term := math.Exp(-rate)
	sum := term
	for i := 1.0; i <= k && i < 1000; i++ {
		term *= rate / i
		sum += term
	}
	return math.Min(sum, 1)
}

// normal is the probability of at most x in a normal distribution.
func normal(x, mean, variance float64) float64 {
	if math.IsInf(x, 0) || variance == 0 {
		if x >= mean {
			return 1
		}
		return 0
	}
	return 0.5 * math.Erfc((mean-x)/math.Sqrt(2*variance))
}

// sumShare is the part of the groups whose sum or average lies between two numbers.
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
	return over(est.groupSizes(g.of), func(rows float64) float64 {
		switch {
		case rows < fewRows:
			return one
		case g.Tp == tipb.ExprType_Avg:
			variance := math.Max(squares-mean*mean, 0) / rows
			return normal(to, mean, variance) - normal(from, mean, variance)
		}
		return normal(to, mean*rows, squares*rows) - normal(from, mean*rows, squares*rows)
	}), true
}

// numbersOf gives values that an expression probably has, and how many rows stand behind each: those of the column's histogram, or of sampled rows if
// it has several columns.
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

// endShare is the part of the groups whose least or greatest value meets conditions. A greatest value is above a limit if any is, and below if all are.
func (est *Estimator) endShare(g groupValue, conds []*scalar.Expr) (share float64, ok bool) {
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
		share *= over(sizes, func(rows float64) float64 {
			if any {
				return 1 - math.Pow(1-one, rows)
			}
			return math.Pow(one, rows)
		})
	}
	return share, true
}
