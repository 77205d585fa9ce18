package dialect

// intervalUnits are the units of INTERVAL.
const intervalUnits = "microsecond|second|minute|hour|day|week|month|quarter|year|second_microsecond|minute_microsecond|" +
	"minute_second|hour_microsecond|hour_second|hour_minute|day_microsecond|day_second|day_minute|day_hour|year_month|" +
	"sql_tsi_second|sql_tsi_minute|sql_tsi_hour|sql_tsi_day|sql_tsi_week|sql_tsi_month|sql_tsi_quarter|sql_tsi_year"

// interval rewrites INTERVAL (expression) ... unit, which the parser reads as a call of the function INTERVAL. The parenthesized
// expression becomes the argument of an identity function.
//
//	INTERVAL (1 + 2) DAY  =>  INTERVAL scree_value(1 + 2) DAY
func (r *rewriter) interval(i int) {
	end, call := r.ClosingParen(i+1), intervalCall
	if r.Tokens[i].To() == r.Tokens[i+1].From {
		call = " " + call
	}
	if r.startsQuery(i + 2) {
		r.set(i+1, end+1, call+"("+r.span(i+1, end+1)+")")
		return
	}
	if r.NextOf(i+2, ",") >= end && r.Match(r.NextOf(end+1, ",|interval|"+intervalUnits), intervalUnits) {
		r.insert(i+1, call)
	}
}
