package agg

import (
	"bytes"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// extremeBy is MAX_BY(value, key) and MIN_BY(value, key). It ignores rows in which either is NULL. The state of a group is the
// greatest or least cell of key and value, so the result does not depend on the row order even if keys are equal.
type extremeBy struct {
	out   *tipb.FieldType
	sign  int // 1 for the greatest cell, -1 for the least
	keys  sortKeyEncoder
	best  [][]byte // empty for a group without rows
	bytes int64    // the capacity of all cells
	cell  []byte
}

func newExtremeBy(f *tipb.Expr, args []*tipb.FieldType) (_ Accumulator, err error) {
	e := &extremeBy{out: f.FieldType, sign: 1}
	if f.Tp == TypeMinBy {
		e.sign = -1
	}
	if Merges(f) {
		return e, nil
	}
	if !isPartial(f) && !sameEncoding(args[0], f.FieldType) {
		return nil, unsupported(f, "of another type than its argument")
	}
	e.keys, err = newSortKeyEncoder(f, args[1])
	return e, err
}

func (e *extremeBy) Resize(groups int) { e.best = grow(e.best, groups) }
func (e *extremeBy) Bytes() int64      { return e.bytes + int64(24*cap(e.best)) }

func (e *extremeBy) Update(groups []uint32, args []arrow.Array) error {
	validValues, validKeys := column.NullBits(args[0]), column.NullBits(args[1])
	for i, g := range groups {
		if !column.IsValid(validValues, i) || !column.IsValid(validKeys, i) {
			continue
		}
		e.cell = e.keys.appendKey(e.cell[:0], args[1], i)
		if best := e.best[g]; len(best) > 0 && e.sign*bytes.Compare(e.cell, best[:min(len(best), len(e.cell))]) < 0 {
			continue // the key decides, without the value
		}
		e.cell = endCell(e.cell, args[0], i)
		e.offer(g, e.cell)
	}
	return nil
}

func (e *extremeBy) offer(g uint32, cell []byte) {
	if best := e.best[g]; len(best) == 0 || e.sign*bytes.Compare(cell, best) > 0 {
		e.best[g] = append(e.best[g][:0], cell...)
		e.bytes += int64(cap(e.best[g]) - cap(best))
	}
}

func (e *extremeBy) Merge(groups []uint32, state []arrow.Array) error {
	return eachState(groups, state[0], "partial state", func(g uint32, cell []byte) error {
		e.offer(g, cell)
		return nil
	})
}

func (e *extremeBy) Partial(from, to int) ([]arrow.Array, error) {
	return stateColumn(AnalyticalStateType(), from, to, func(dst []byte, g int) []byte { return append(dst, e.best[g]...) })
}

func (e *extremeBy) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(e.out, to-from)
	for _, cell := range e.best[from:to] {
		if len(cell) == 0 {
			b.AppendNull()
		} else if err := appendCellValue(b, cell); err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}
