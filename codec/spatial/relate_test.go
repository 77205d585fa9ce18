package spatial

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The way for shapes with many members agrees with the intersection matrix.
func TestContainsByOverlay(t *testing.T) {
	texts := []string{
		"POLYGON((0 0,4 0,4 4,0 4,0 0))", "POLYGON((0 0,4 0,4 4,0 4,0 0),(1 1,2 1,1 2,1 1))", "POLYGON((0 0,4 0,2 1,0 0))",
		"LINESTRING(0 0,4 0)", "LINESTRING(0 0,4 0,3 3)", "MULTILINESTRING((1 0,2 0),(3 0,4 0))", "MULTILINESTRING((0 0,3 3),(5 5,6 6))",
		"MULTIPOINT(0 0,4 0)", "MULTIPOINT(0 0,3 3)", "GEOMETRYCOLLECTION(POINT(3 3),LINESTRING(0 0,2 0))",
		"GEOMETRYCOLLECTION(POLYGON((0 0,4 0,4 4,0 0)),POLYGON((0 0,4 4,0 4,0 0)))",
	}
	for _, outer := range texts {
		for _, inner := range texts {
			a, b := mustValue(t, outer), mustValue(t, inner)
			want, err := Contains(a, b)
			require.NoError(t, err)
			g, h, _, err := overlayOperands(a, b)
			require.NoError(t, err)
			got, err := a.containsByOverlay(g, h)
			require.NoError(t, err)
			require.Equal(t, want, got, "%s and %s", outer, inner)
		}
	}
}

// A predicate is refused if the library would need minutes for it, and could not be interrupted.
func TestRelateOfManyMembersIsRefused(t *testing.T) {
	points := make([]string, 10_000)
	for i := range points {
		points[i] = fmt.Sprint(i, " ", i%2)
	}
	list := "(" + strings.Join(points, ",") + ")"
	_, _, err := Touches(mustValue(t, "MULTIPOINT"+list), mustValue(t, "LINESTRING"+list))
	require.ErrorContains(t, err, "pairs of a member and a point")
}
