package tpch

import (
	"fmt"
	"math"
	"strconv"
)

// Scale is a scale factor: a whole number, or a fraction below 1.
//
// The benchmark defines whole scales only. A fraction takes the first rows of scale 1 and folds their keys into the smaller
// key spaces by the benchmark's own formulas, so that every foreign key finds its row.
type Scale float64

// ParseScale reads a scale factor such as "0.01" or "1".
func ParseScale(s string) (Scale, error) {
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || !(f >= 0.001) || f > 1000 || f > 1 && f != math.Trunc(f) {
		return 0, fmt.Errorf("scale factor %q: want a fraction from 0.001 up, or a whole number up to 1000", s)
	}
	return Scale(f), nil
}

func (s Scale) String() string { return strconv.FormatFloat(float64(s), 'f', -1, 64) }

func (s Scale) rows(base int) int64 { return int64(math.Round(float64(s) * float64(base))) }

// whole is the scale whose rows are taken.
func (s Scale) whole() Scale { return Scale(math.Ceil(float64(s))) }

// Rows is the number of rows of a table, for lineitem an estimate.
func (s Scale) Rows(table string) int64 {
	switch table {
	case "nation":
		return 25
	case "region":
		return 5
	default:
		return s.rows(baseRows[table])
	}
}

var baseRows = map[string]int{
	"supplier": 10_000, "customer": 150_000, "part": 200_000, "partsupp": 800_000, "orders": 1_500_000, "lineitem": 6_001_215,
}
