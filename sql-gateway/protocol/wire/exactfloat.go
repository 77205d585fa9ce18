package wire

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
)

// exactFloatsAttribute is the connection attribute with which a client asks for floats that are not rounded to the display decimals
// of their type. Its value is 1.
const exactFloatsAttribute = "scree_exact_floats"

// withExactFloats returns the columns without the display decimals of FLOAT and DOUBLE. Their text then identifies the value.
func withExactFloats(cols []Column) []Column {
	cols = slices.Clone(cols)
	for i, c := range cols {
		if c.Type.Tp == column.TypeFloat || c.Type.Tp == column.TypeDouble {
			exact := *c.Type
			exact.Decimal = -1
			cols[i].Type = &exact
		}
	}
	return cols
}
