package dialect

import (
	"slices"
	"strings"
)

// intervalUnits are the units of INTERVAL.
var intervalUnits = []string{
	"microsecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year",
	"second_microsecond", "minute_microsecond", "minute_second",
	"hour_microsecond", "hour_second", "hour_minute", "day_microsecond", "day_second", "day_minute", "day_hour", "year_month",
}

// interval rewrites INTERVAL (expression) ... unit, which the parser reads as a call of the function INTERVAL. The parenthesized
// expression becomes the argument of an identity function.
//
//	INTERVAL (1 + 2) DAY  =>  INTERVAL scree_value(1 + 2) DAY
func (r *rewriter) interval(i int) {
	end := r.ClosingParen(i + 1)
	if r.startsQuery(i + 2) {
		r.set(i+1, end+1, "scree_value("+r.span(i+1, end+1)+")")
		return
	}
	if r.NextOf(i+2, ",") >= end && r.unitFollows(end+1) {
		r.insert(i+1, "scree_value")
	}
}

// unitFollows reports whether the expression that continues at token i is followed by an interval unit.
func (r *rewriter) unitFollows(i int) bool {
	for k := i; k < len(r.Tokens) && r.Tokens[k].Depth >= r.Tokens[i].Depth; k++ {
		if r.Tokens[k].Depth > r.Tokens[i].Depth {
			continue
		}
		word := r.Word(k)
		if word == "," || word == "interval" {
			return false
		}
		if slices.Contains(intervalUnits, strings.TrimPrefix(word, "sql_tsi_")) {
			return true
		}
	}
	return false
}
