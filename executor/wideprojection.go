package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// wideProjection is a projection whose computed strings may be much larger than its input, as those of REPEAT. It evaluates an
// input batch in slices, sized so that the output has about wideBatchBytes.
type wideProjection struct {
	*projection
	wide     []int // the offsets of the computed strings
	withhold func(delta int32)

	step  int // the rows of the next slice
	input Batch
	next  int // the first selected row of input that has not been output
	sel   []int32
}

const (
	wideBatchBytes = 2 << 20
	// wideStepFirst is the number of rows that are evaluated before their size is known. A step grows by at most wideStepGrowth.
	wideStepFirst, wideStepGrowth = 32, 16
	// wideLengthMin is the declared length from which a string counts as wide.
	wideLengthMin = 4 << 10
)

// wideColumns returns the offsets of the function calls that may yield long strings.
func wideColumns(exprs []*tipb.Expr) (wide []int) {
	for i, e := range exprs {
		if ft := e.GetFieldType(); e.GetTp() == tipb.ExprType_ScalarFunc && column.KindOf(ft) == column.Bytes &&
			(ft.Flen < 0 || ft.Flen >= wideLengthMin) {
			wide = append(wide, i)
		}
	}
	return wide
}

func (p *wideProjection) Next(ctx context.Context) (Batch, error) {
	if p.next == 0 {
		var err error
		if p.input, err = p.in.Next(ctx); err != nil {
			return Batch{}, err
		}
	}
	b := p.slice()
	if err := evalAll(p.exprs, b, p.cols); err != nil {
		return Batch{}, err
	}
	bytes := 1
	for _, at := range p.wide {
		if strings, ok := p.cols[at].(*array.Binary); ok {
			bytes += len(strings.ValueBytes())
		}
	}
	p.step = max(1, min(b.Len()*wideBatchBytes/bytes, p.step*wideStepGrowth, column.BatchSize))
	return Batch{Cols: p.cols, Sel: b.Sel, Rows: b.Rows}, nil
}

// slice selects the next rows of the input batch.
func (p *wideProjection) slice() Batch {
	b, from := p.input, p.next
	to := from + p.step
	if to >= b.Len() || from == 0 && p.step == column.BatchSize {
		to = b.Len()
	}
	p.next = to % max(b.Len(), 1)
	if from == 0 && to == b.Len() {
		return b
	}
	if p.withhold != nil && from == 0 {
		p.withhold(1)
	} else if p.withhold != nil && p.next == 0 {
		p.withhold(-1)
	}
	p.sel = p.sel[:0]
	for i := from; i < to; i++ {
		p.sel = append(p.sel, int32(b.Row(i)))
	}
	b.Sel = p.sel
	return b
}
