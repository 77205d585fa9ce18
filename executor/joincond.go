package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// pairConditions are the conditions of a join over the columns of both sides, left ones first.
type pairConditions struct {
	filter *expr.Filter
	fromIn []expr.Expr // equality conditions of an IN, whose NULLs count; only for the kinds that tell false from NULL
	needed neededColumns
	cols   []arrow.Array
	copies []*column.Builder // memory of cols, by column; made on first use
	out    []rowState        // the verdict for each candidate: 0 is false

	unknown pairs // the candidates whose verdict is rowUnknown
}

// newPairConditions returns nil for a join without such conditions.
func newPairConditions(d *tipb.Join, j *hashJoin, env *Env) (*pairConditions, error) {
	others, fromIn := d.OtherConditions, d.OtherEqConditionsFromIn
	if len(others)+len(fromIn) == 0 {
		return nil, nil
	}
	input := slices.Concat(j.left.Fields(), j.right.Fields())
	c := &pairConditions{needed: neededColumns{some: true}.with(others, fromIn), cols: make([]arrow.Array, len(input))}
	c.copies = make([]*column.Builder, len(input))
	if !j.kind.anti && !j.kind.mark {
		others, fromIn = slices.Concat(others, fromIn), nil
	}
	var err error
	if c.filter, err = expr.NewFilter(others, input, env.Expr); err != nil {
		return nil, err
	}
	c.fromIn, err = compileAll(fromIn, input, env)
	return c, err
}

// apply drops the candidates that do not satisfy the conditions, and notes the rows for which these were NULL.
func (c *pairConditions) apply(j *hashJoin, p *pairs) (err error) {
	b := c.gather(j, p)
	if b.Sel, err = c.filter.Apply(b); err != nil {
		return err
	}
	if len(c.fromIn) == 0 {
		p.keep(b.Sel)
		return nil
	}
	c.out = append(c.out[:0], make([]rowState, b.Rows)...)
	for i := range b.Len() {
		c.out[b.Row(i)] = rowMatched
	}
	for _, x := range c.fromIn {
		if b.Len() == 0 {
			break
		}
		a, err := x.Eval(b)
		if err != nil {
			return err
		}
		c.and(b, a)
	}
	c.unknown.reset()
	n := 0
	for i, verdict := range c.out {
		switch verdict {
		case rowMatched:
			p.probe[n], p.build[n] = p.probe[i], p.build[i]
			n++
		case rowUnknown:
			c.unknown.probe, c.unknown.build = append(c.unknown.probe, p.probe[i]), append(c.unknown.build, p.build[i])
		}
	}
	p.probe, p.build = p.probe[:n], p.build[:n]
	j.note(&c.unknown, rowUnknown)
	return nil
}

// gather returns the candidates as a batch that has only the columns that the conditions read. It is valid until the next call.
func (c *pairConditions) gather(j *hashJoin, p *pairs) Batch {
	at := 0
	for _, left := range [2]bool{true, false} {
		side, cols, rows, inPlace := j.build.joinSide, j.build.cols, p.build, false
		if left != j.buildLeft {
			side, cols, rows, inPlace = j.probe.joinSide, j.probe.batch.Cols, p.probe, j.probe.allPaired()
		}
		for i, ft := range side.in.Fields() {
			if c.needed.needs(at) {
				if c.cols[at] = cols[i]; !inPlace {
					c.cols[at] = c.copyRows(at, ft, rows)
				}
			}
			at++
		}
	}
	return Batch{Cols: c.cols, Rows: len(p.probe)}
}

// copyRows returns some rows of c.cols[at], which has the type ft.
func (c *pairConditions) copyRows(at int, ft *tipb.FieldType, rows []int32) arrow.Array {
	if column.IsEncoded(c.cols[at]) {
		return column.Take(c.cols[at], rows)
	}
	if c.copies[at] == nil {
		c.copies[at] = column.NewBuilder(ft, 0)
	}
	c.copies[at].Reset()
	c.copies[at].AppendRows(c.cols[at], rows)
	return c.copies[at].Array()
}

// and combines the verdicts of the selected rows with a boolean column: false wins over unknown over true.
func (c *pairConditions) and(b Batch, a arrow.Array) {
	for i := range b.Len() {
		r := b.Row(i)
		switch {
		case c.out[r] == 0:
		case a.IsNull(r):
			c.out[r] = rowUnknown
		case !isTrue(a, r):
			c.out[r] = 0
		}
	}
}

func isTrue(a arrow.Array, row int) bool {
	switch a := a.(type) {
	case *array.Int64:
		return a.Value(row) != 0
	case *array.Uint64:
		return a.Value(row) != 0
	case *array.Float64:
		return a.Value(row) != 0
	}
	return false
}
