package cost

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// timeSteps estimates how often an expression of a time column changes its value over the column's range, which bounds its distinct
// values. A sample cannot show that by itself: it has different days whether the expression keeps the day or the second.
//
// It moves each time of the sample forward by ever shorter distances. If a distance is a tenth of a step, a tenth of the results
// change. results are those of the sample, and eval computes them for other times. It returns infinity if it finds no steps.
func (s *histogramSample) timeSteps(results []string, eval func(column.Batch) []string) float64 {
	n := len(results)
	times, ok := s.batch.Cols[0].(*array.Uint64)
	if !ok || scalar.EvalOf(s.types[0]) != scalar.EvalTime || s.types[0].Tp == column.TypeDate || n < 8 {
		return math.Inf(1)
	}
	// The outer bounds may be placeholders, such as the year 9999.
	gap := value.Time(times.Value(n-2)).SubMicros(value.Time(times.Value(1))) / int64(n-3) / 1e6
	for seconds := gap; seconds > 0; seconds /= 4 {
		moved := column.NewBuilder(s.types[0], n)
		for _, t := range times.Uint64Values() {
			if later, ok := value.Time(t).AddInterval(value.Interval{Micros: seconds * 1e6}); ok {
				t = uint64(later)
			}
			moved.AppendUint64(t)
		}
		changed := 0
		for i, result := range eval(column.Batch{Rows: n, Cols: []arrow.Array{moved.Detach()}}) {
			if result != results[i] {
				changed++
			}
		}
		if changed == 0 {
			break
		}
		if 2*changed <= n {
			return float64(changed) * float64(gap) / float64(seconds)
		}
	}
	return math.Inf(1)
}
