package dml

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// assignments are what an UPDATE, or ON DUPLICATE KEY UPDATE, says of the columns of a table. They are made row by row, each assignment seeing
// those before it: a user variable that one sets has its value in the next.
type assignments struct {
	tg   *target
	conv *convert.Converter
	list []assignment
	// touched are the columns that are assigned.
	touched []bool
}

// assignment gives a column a constant, what an expression computes of the row, or its DEFAULT.
type assignment struct {
	column       int
	isDefault    bool
	constant     datum.Datum
	constantType *fieldType // nil: it is not a constant
	counter      planner.Counter
	counts       bool // the value is that of counter, unless it is out of range
	expr         *rowExpr
	planned      *planner.Assignment // what expr is made of; nil: it was compiled before
	// early: expr depends on nothing that the statement changes. ahead are its values for a chunk of rows then, if they were computed at once.
	early bool
	ahead arrow.Array
}

// columnReader gives the columns that expressions read, by their places.
type columnReader func(place int) datum.Datum

// add takes over an assignment. first is the place of the table's first column among those that expressions read.
func (as *assignments) add(a assignment, first int) {
	if a.planned != nil && a.expr != nil {
		a.early = a.expr.plain.IsFunctionOf(func(place int) bool {
			own := place - first
			return own < 0 || own >= len(as.touched) || !as.touched[own]
		})
	}
	as.list, as.touched[a.column] = append(as.list, a), true
}

// aheadLeast is the number of rows for which it is worth to compute values at once.
const aheadLeast = 4

// computeAhead computes values for a chunk of rows at once, where nothing shows the difference. An expression that fails or warns does so again in its
// turn: clients see the first error, and the warnings row by row.
func (as *assignments) computeAhead(rows rowBatch) {
	for k := range as.list {
		a := &as.list[k]
		if a.ahead = nil; !a.early || rows.rows < aheadLeast {
			continue
		}
		as.tg.env.withoutComplaint(func() (err error) {
			a.ahead, err = a.expr.plain.Batch(rows.Batch)
			return err
		}, func() { a.ahead = nil })
	}
}

// apply changes the row in some place of the chunk. columns gives its columns as they are by now, and what else expressions read.
func (as *assignments) apply(now []datum.Datum, place int, columns columnReader) error {
	for k := range as.list {
		a := &as.list[k]
		if a.isDefault {
			if err := as.tg.setDefault(now, a.column, as.conv); err != nil {
				return err
			}
			continue
		}
		d, ft, err := a.compute(as.tg.env, place, columns)
		if was := now[a.column]; err == nil && d.Kind() == datum.Time && was.Kind() == datum.Time && d.Time() == was.Time() {
			d = was // expressions see only the wall clock: ts = ts must not move a TIMESTAMP in the repeated hour
		}
		if err == nil {
			now[a.column], err = as.conv.Assign(&as.tg.fields[a.column].Field, d, ft)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// plannedAssignment readies an item of SET as the planner has left it.
func plannedAssignment(env *Env, p *planner.Assignment) (assignment, error) {
	a := assignment{column: p.Column, isDefault: p.Default, planned: p}
	if a.isDefault {
		return a, nil
	}
	if d, ft, ok := p.Constant(); ok {
		a.constant, a.constantType = d, ft
		return a, nil
	}
	if a.counter, a.counts = p.Counter(); a.counts {
		return a, nil
	}
	return a, a.compile(env)
}

func (a *assignment) compile(env *Env) error {
	run, err := a.planned.Begin(env.Plan.Expr)
	if err == nil {
		a.expr = &rowExpr{ft: run.Type(), plain: run}
	}
	return err
}

// compute gives the value for one row. It is good for as long as the chunk is.
func (a *assignment) compute(env *Env, place int, columns columnReader) (datum.Datum, *fieldType, error) {
	switch {
	case a.constantType != nil:
		return a.constant, a.constantType, nil
	case a.ahead != nil:
		return datum.FromColumn(a.ahead, place, a.expr.ft), a.expr.ft, nil
	}
	if a.counts {
		if d, ok := count(a.counter, columns(a.counter.Column)); ok {
			return d, a.counter.Type, nil
		}
	}
	if a.expr == nil {
		if err := a.compile(env); err != nil {
			return datum.Datum{}, nil, err
		}
	}
	d, err := a.expr.eval(columns)
	return d, a.expr.ft, err
}

// count adds to a number. ok is false for sums out of range, of which expressions tell the client.
func count(c planner.Counter, was datum.Datum) (sum datum.Datum, ok bool) {
	switch was.Kind() {
	case datum.Null:
		return was, true
	case datum.Int64:
		a, b := was.Int64(), c.By.Int64()
		return datum.NewInt64(a + b), (a+b > a) == (b > 0)
	case datum.Decimal:
		d, err := was.Decimal().Add(c.By.Decimal())
		return datum.NewDecimal(d), err == nil && int(d.Scale) == column.Scale(c.Type) && d.FitsIn(column.Precision(c.Type), int(d.Scale))
	default:
		return sum, false
	}
}

// end lets later executions have what was compiled for planned assignments.
func (as *assignments) end() {
	for _, a := range as.list {
		if a.planned != nil && a.expr != nil {
			a.expr.plain.End()
		}
	}
}
