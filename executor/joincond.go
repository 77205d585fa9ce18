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
	out    []verdict
}

// verdict is the result of the conditions for a candidate.
type verdict uint8

const (
	verdictFalse verdict = iota
	verdictTrue
	verdictUnknown
)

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
	c.out = append(c.out[:0], make([]verdict, b.Rows)...)
	for i := range b.Len() {
		c.out[b.Row(i)] = verdictTrue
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
	j.noteUnknown(p, c.out)
	p.keepTrue(c.out)
	return nil
}

// gather returns the candidates as a batch that has only the columns that the conditions read. It is valid until the next call.
func (c *pairConditions) gather(j *hashJoin, p *pairs) Batch {
	at := 0
	for _, left := range [2]bool{true, false} {
		side, rows, inPlace := j.build.joinSide, p.build, false
		if left != j.buildLeft {
			side, rows, inPlace = j.probe.joinSide, p.probe, j.probe.allPaired()
		}
		for i, ft := range side.in.Fields() {
			if c.needed.needs(at) {
				if c.cols[at] = j.columnsOf(left)[i]; !inPlace {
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
		case c.out[r] == verdictFalse:
		case a.IsNull(r):
			c.out[r] = verdictUnknown
		case !isTrue(a, r):
			c.out[r] = verdictFalse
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
