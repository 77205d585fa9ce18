package dml

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// assignments is the SET list of an UPDATE or of ON DUPLICATE KEY UPDATE for one table. It is applied row by row, from left to
// right. Each assignment sees the effects of the earlier ones, including the user variables that they set.
type assignments struct {
	tg   *target
	conv *convert.Converter
	list []assignment
	// touched marks the assigned columns.
	touched []bool
	inputs  timeInputs
}

// timeInputs provides the inputs of expressions where ambiguous times matter.
type timeInputs interface {
	// input returns an input of the expressions for the current row, as the columnReader of apply does.
	input(offset int) copiedTime
}

// timeInputFunc is a function that implements timeInputs.
type timeInputFunc func(offset int) copiedTime

func (f timeInputFunc) input(offset int) copiedTime { return f(offset) }

// assignment sets a column to a constant, to an expression over the row, or to its DEFAULT.
type assignment struct {
	column       int
	isDefault    bool
	constant     datum.Datum
	constantType *fieldType // nil unless the value is a constant
	counter      bind.Counter
	isCounter    bool // counter yields the value (SET n = n + 1), unless the sum is out of range
	expr         *rowExpr
	planned      *bind.Assignment // the source of expr; nil if the caller compiled expr
	// rebind, unless it is nil, compiles expr again for each row.
	rebind func() (*rowExpr, error)
	// batchable is set if expr is deterministic and reads no column that an earlier assignment sets. precomputed then holds its
	// values for the current chunk, or is nil if they are computed row by row.
	batchable   bool
	precomputed arrow.Array
}

// columnReader returns the value of an expression's input column, by offset.
type columnReader func(offset int) datum.Datum

// add appends an assignment. first is the offset of the table's first column in the input of the expressions.
func (as *assignments) add(a assignment, first int) {
	if a.planned != nil && a.expr != nil {
		a.batchable = a.expr.plain.IsFunctionOf(func(offset int) bool {
			own := offset - first
			return own < 0 || own >= len(as.touched) || !as.touched[own]
		})
	}
	as.list, as.touched[a.column] = append(as.list, a), true
}

// precomputeMinRows is the smallest chunk for which vectorized evaluation pays off.
const precomputeMinRows = 4

// precompute evaluates the batchable expressions for a whole chunk. It discards the result of an expression that fails or warns.
// apply then evaluates that expression row by row, so that the client sees the first error, and the warnings in row order.
func (as *assignments) precompute(rows rowBatch) {
	for k := range as.list {
		a := &as.list[k]
		if a.precomputed = nil; !a.batchable || rows.rows < precomputeMinRows {
			continue
		}
		as.tg.env.withoutComplaint(func() (err error) {
			a.precomputed, err = a.expr.plain.Batch(rows.Batch)
			return err
		}, func() { a.precomputed = nil })
	}
}

// apply runs the assignments on now, which is row rowIdx of the chunk. columns returns the inputs of the expressions, and reflects
// the assignments made so far.
func (as *assignments) apply(now []datum.Datum, rowIdx int, columns columnReader) error {
	for k := range as.list {
		a := &as.list[k]
		if a.isDefault {
			if err := as.tg.setDefault(now, a.column, as.conv); err != nil {
				return err
			}
			// Only an insert generates a value. NULL would be stored as 0 in keys, but choose the partition of NULL.
			if f := as.tg.fields[a.column]; a.column == as.tg.autoInc && f.NotNull {
				now[a.column] = convert.ImplicitDefault(&f.Field)
			}
			continue
		}
		d, ft, err := a.compute(as.tg.env, rowIdx, columns)
		if was := now[a.column]; err == nil && as.tg.isAmbiguousCopy(as.tg.fields[a.column], d, ft) {
			d = as.resolveCopy(a, d, was)
		} else if err == nil && d.Kind() == datum.Time && was.Kind() == datum.Time && d.Time() == was.Time() {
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

// plannedAssignment prepares a SET item from the planner for execution.
func plannedAssignment(env *Env, p *bind.Assignment) (assignment, error) {
	a := assignment{column: p.Column, isDefault: p.Default, planned: p}
	if a.isDefault {
		return a, nil
	}
	if d, ft, ok := p.Constant(); ok {
		a.constant, a.constantType = d, ft
		return a, nil
	}
	if a.counter, a.isCounter = p.Counter(); a.isCounter {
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

// compute returns the assigned value for one row. The value is valid as long as the chunk is.
func (a *assignment) compute(env *Env, rowIdx int, columns columnReader) (datum.Datum, *fieldType, error) {
	switch {
	case a.constantType != nil:
		return a.constant, a.constantType, nil
	case a.precomputed != nil:
		return datum.FromColumn(a.precomputed, rowIdx, a.expr.ft), a.expr.ft, nil
	case a.rebind != nil:
		var err error
		if a.expr, err = a.rebind(); err != nil {
			return datum.Datum{}, nil, err
		}
	}
	if a.isCounter {
		if d, ok := addCounter(a.counter, columns(a.counter.Column)); ok {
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

// addCounter is the fast path for SET n = n + constant. ok is false if the sum is out of range. The caller then evaluates the
// expression, which reports the error.
func addCounter(c bind.Counter, was datum.Datum) (sum datum.Datum, ok bool) {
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

// end releases the compiled expressions of planned assignments for reuse by later executions.
func (as *assignments) end() {
	for _, a := range as.list {
		if a.planned != nil && a.expr != nil {
			a.expr.plain.End()
		}
	}
}
