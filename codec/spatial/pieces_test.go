package spatial

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/stretchr/testify/require"
)

// Shapes that are compared in pieces have the library's results for the whole shapes.
func TestPiecesMatchWholeShapes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func() geom.Geometry {
		x, y, radius := 4*random.Float64(), 4*random.Float64(), 0.1+4*random.Float64()
		ring := func(radius float64) string {
			points := make([]string, []int{5, piecePoints + 1, piecePoints + 2}[random.IntN(3)])
			for i := range points {
				sin, cos := math.Sincos(2 * math.Pi * float64(i%(len(points)-1)) / float64(len(points)-1))
				points[i] = fmt.Sprintf("%.6f %.6f", x+radius*cos, y+radius*sin)
			}
			return "(" + strings.Join(points, ",") + ")"
		}
		forms := []string{
			"MULTIPOINT%[1]s", "MULTILINESTRING(%s,%s)", "POLYGON(%s,%s)", "GEOMETRYCOLLECTION(LINESTRING%s,MULTIPOLYGON((%s)))",
		}
		g, err := geom.UnmarshalWKT(fmt.Sprintf(forms[random.IntN(len(forms))], ring(radius), ring(radius/2)), geom.NoValidate{})
		require.NoError(t, err)
		return g
	}
	outcomes := map[bool]int{}
	for i := range 120 {
		g, h := draw(), draw()
		want, _ := geom.Distance(g, h)
		got, ok := outlineOf(g).distance(outlineOf(h), nil)
		require.True(t, ok)
		require.Equal(t, want, got, "case %d", i)
		outcomes[want == 0]++
	}
	require.Greater(t, min(outcomes[false], outcomes[true]), 20)
}
