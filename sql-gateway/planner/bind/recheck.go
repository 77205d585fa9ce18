package bind

import (
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Condition is a conjunct of the WHERE clause of an UPDATE or DELETE that depends only on a row of the changed table.
type Condition struct {
	// Reads are the offsets of the columns that it reads.
	Reads []int
	test  Assignment
}

// Holds evaluates the condition for a row of the table.
func (c *Condition) Holds(ctx *expr.Context, row []datum.Datum) (bool, error) {
	run, err := c.test.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer run.End()
	d, err := run.Row(func(offset int) datum.Datum { return row[offset] })
	return err == nil && !d.IsNull() && d.Int64() != 0, err
}

// keepConditions sets DMLTable.Conditions.
func (d *dmlBuilder) keepConditions() {
	if len(d.plan.Tables) != 1 || !d.plan.Tables[0].Table.IsCascadeTarget() {
		return
	}
	t := &d.plan.Tables[0]
	own := d.out[t.First : t.First+len(t.Table.Columns)]
	offsets, originals := scalar.OffsetsOf(own), d.viewCopies(scalar.SetOf(own))
	for _, e := range d.conds {
		e = e.Substitute(originals)
		c := Condition{test: Assignment{value: e, offsets: offsets, kept: new(keptProgram)}}
		used := scalar.ColumnSet{}.With(e)
		for at, col := range own {
			if used[col] {
				c.Reads = append(c.Reads, at)
			}
		}
		if len(c.Reads) == len(used) && !e.IsVolatile() && !e.HasEffect() {
			t.Conditions = append(t.Conditions, c)
		}
	}
}
