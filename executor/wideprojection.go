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
	wide   []int // the offsets of the computed strings
	step   int   // the rows of the next slice
	slicer batchSlicer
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
		if isWide(e) {
			wide = append(wide, i)
		}
	}
	return wide
}

// isWide reports whether e is a function call that may yield long strings. A length of 0 is one that the request has omitted.
func isWide(e *tipb.Expr) bool {
	ft := e.GetFieldType()
	return e.GetTp() == tipb.ExprType_ScalarFunc && ft != nil && column.KindOf(ft) == column.Bytes &&
		(ft.Flen <= 0 || ft.Flen >= wideLengthMin)
}

func (p *wideProjection) Next(ctx context.Context) (Batch, error) {
	b, err := p.slicer.read(ctx, p.in, p.step)
	if err != nil {
		return Batch{}, withCopy(err, p.desc, newProjection)
	}
	if b, err = project(p.exprs, b, p.cols); err != nil {
		return Batch{}, err
	}
	bytes := 1
	for _, at := range p.wide {
		if strings, ok := p.cols[at].(*array.Binary); ok {
			bytes += len(strings.ValueBytes())
		}
	}
	p.step = max(1, min(b.Len()*wideBatchBytes/bytes, p.step*wideStepGrowth, column.BatchSize))
	return b, nil
}
