package logical

import (
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Series is generate_series: the values from a start to a stop, both included. Child has one row, with the arguments.
type Series struct {
	Child Node
	Args  [3]*scalar.Column // start, stop and step
	Unit  value.Interval    // of the step; zero for a series of integers
	Out   *scalar.Column
	Rows  float64 // an estimate
}

// Columns implements Node.
func (n *Series) Columns() []*scalar.Column { return []*scalar.Column{n.Out} }

// Inputs implements Node.
func (n *Series) Inputs() []Node { return []Node{n.Child} }

// unknownSeriesRows is a guess for a series whose arguments are not constants.
const unknownSeriesRows = 100

// EstimateRows sets Rows from the expressions of the arguments.
func (n *Series) EstimateRows(args []*scalar.Expr) {
	n.Rows = unknownSeriesRows
	var at [3]float64
	for i, e := range args {
		if !e.IsConst() {
			return
		}
		switch d := e.Peek(); d.Kind() {
		case datum.Int64, datum.Uint64:
			at[i] = float64(d.Int64())
		case datum.Time:
			at[i] = float64(d.Time().SubMicros(value.MakeTime(2000, 1, 1, 0, 0, 0, 0)))
		default:
			return
		}
	}
	const microsPerDay, daysPerMonth = 86400e6, 30.4
	unit := float64(n.Unit.Micros) + (float64(n.Unit.Days)+float64(n.Unit.Months)*daysPerMonth)*microsPerDay
	if at[2] != 0 {
		n.Rows = math.Max(math.Floor((at[1]-at[0])/at[2]/math.Max(unit, 1))+1, 1)
	}
}
