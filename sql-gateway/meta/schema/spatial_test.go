package schema

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
)

// A table without geometry columns still needs the feature if writers must evaluate a spatial function.
func TestSpatialExpressionsNeedTheFeature(t *testing.T) {
	for text, needs := range map[string]bool{
		"(st_x(`b`) > 0)": true, "(length(point(`a`,1)) > 0)": true, "(`point` <> _utf8mb4'st_x(b)')": false,
	} {
		table := &Table{Checks: []*Check{{Expr: text}}}
		require.Equal(t, needs, slices.Contains(table.Needs(), feature.SpatialTypes), text)
	}
}

// Release 0.6.0 has geometries, but could not write a table that calls a later function.
func TestLaterSpatialFunctionsNeedTheirOwnFeature(t *testing.T) {
	for text, needs := range map[string]bool{
		"st_isvalid(`g`)": true, "(st_area(st_union(`g`,`h`)) > 0)": true, "st_isempty(`g`)": false,
	} {
		table := &Table{Checks: []*Check{{Expr: text}}}
		require.Equal(t, needs, slices.Contains(table.Needs(), feature.SpatialOperations), text)
	}
}
