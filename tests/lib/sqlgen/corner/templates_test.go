package corner

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTypeMatrixCoversEveryClass checks that each argument meets each class.
func TestTypeMatrixCoversEveryClass(t *testing.T) {
	g := New(rand.New(rand.NewPCG(1, 1)))
	matrix := g.TypeMatrix(family("s", `LEFT({s}, {n})`))
	for class, names := range g.byClass {
		for _, format := range []string{`^LEFT\((%s),`, `, (%s)\)$`} {
			call := regexp.MustCompile(strings.Replace(format, "%s", strings.Join(names, "|"), 1))
			require.True(t, slices.ContainsFunc(matrix, call.MatchString), "class %s in %s", class, format)
		}
	}
}
