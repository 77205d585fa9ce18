package load

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
)

// Vectorized assignments produce the same rows, warnings and errors as evaluation record by record. The UTF-16 copy of each file
// serves as the reference, because transcoded files are not vectorized.
func TestVectorizedSetMatchesRowByRow(t *testing.T) {
	if testing.Short() {
		t.Skip("loads many large files")
	}
	const ddl = "CREATE TABLE t (a INT NOT NULL PRIMARY KEY, b VARCHAR(9), c DECIMAL(8,2), d DATETIME, e INT DEFAULT 3, f JSON)"
	sets := map[string]string{
		"copies":        "b = @b, c = @c",
		"empty is NULL": "b = NULLIF(@b, ''), c = NULLIF(@c, ''), d = NULLIF(@d, '')",
		"functions":     "b = TRIM(@b), c = IF(@c = '', NULL, @c), d = STR_TO_DATE(@d, '%Y-%m-%d'), e = LENGTH(@b) * 2",
		"conversions":   "c = @c * 2, b = LEFT(@b, 3), e = IFNULL(@d, 5)",
		"constants":     "b = 'same', e = DEFAULT, d = NOW(), c = 1 + 1",
		"columns":       "b = UPPER(@b), c = a + 1, e = c * 2 + LENGTH(b)",
		"documents":     "f = JSON_OBJECT('b', @b, 'c', @c), b = UNHEX(@c)",
		"stateful":      "e = (@n := IFNULL(@n, 0) + 1)",
		"subquery":      "e = (SELECT 4), b = @b",
	}
	random := rand.New(rand.NewPCG(1, 2))
	one := func(values ...string) string { return values[random.IntN(len(values))] }
	file := func(odd int) string {
		var in strings.Builder
		for i := range 5 * dml.ChunkRows {
			fmt.Fprintf(&in, "%d,%s,%s,%s\n",
				i+1, one("", "x", " y ", `\N`, "1"), one("", "1.5", "-3", `\N`, " "), one("", "2020-01-02", `\N`))
			if odd > 0 && random.IntN(odd) == 0 {
				fmt.Fprintf(&in, "%s%d%s\n",
					one("", "x"), i+1, one("", ",too long for it", ",b,none", ",b,1,2020-13-13", ",b,1,2020-01-02,more"))
			}
		}
		return in.String()
	}
	for name, set := range sets {
		for _, how := range []string{"", "LOCAL "} {
			for odd, text := range map[int]string{0: file(0), 700: file(700)} {
				t.Run(fmt.Sprint(name, " ", how, odd), func(t *testing.T) {
					utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
					require.NoError(t, err)
					var fixtures [2]*fixture
					var results [2]*dml.Result
					var failed [2]error
					for i, text := range []string{text, utf16} {
						w := newFixture(t)
						fixtures[i] = w
						w.Create(ddl)
						query := "LOAD DATA " + how + "INFILE 'x' INTO TABLE t FIELDS TERMINATED BY ',' (a, @b, @c, @d) SET " + set
						stmt := dmltest.Parse(t, query).(*ast.LoadDataStmt)
						results[i], failed[i] = Run(t.Context(), w.env(t.Context()), stmt, strings.NewReader(text), Options{})
					}
					require.Equal(t, failed[1], failed[0])
					require.Equal(t, fixtures[1].Warnings, fixtures[0].Warnings)
					if failed[0] == nil {
						require.Equal(t, results[1], results[0])
						require.True(t, maps.EqualFunc(fixtures[1].Store.Data, fixtures[0].Store.Data, bytes.Equal))
					}
				})
			}
		}
	}
}
