package expr

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/invariants"
)

// assertSelection checks that a batch's selection vector is ascending and within its rows, which the kernels rely on.
func assertSelection(b column.Batch) {
	previous := int32(-1)
	for _, row := range b.Sel {
		if row <= previous || int(row) >= b.Rows {
			invariants.Failf("row %d is selected after row %d in a batch of %d rows", row, previous, b.Rows)
		}
		previous = row
	}
}
