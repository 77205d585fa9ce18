package differential

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// A later sort key decides among the rows that have the same distance or none, also if they are more than a search looks for.
func TestVectorSearchBreaksTies(t *testing.T) {
	w := &templates{table: newTable("ties", "e VECTOR(2)")}
	w.table.Indexes = []string{"VECTOR INDEX (e) DISTANCE=cosine"}
	vectors := []string{"NULL", "'[0,0]'", "'[1,2]'", "'[3,1]'"}
	w.values = map[string]func() string{"vector": func() string { w.added++; return vectors[w.added%len(vectors)] }}
	h := newHistory(t, w.fill(1200, "$vector"), rand.New(rand.NewPCG(1, 11)))
	h.start(t, columnar.Options{})
	h.create(t)
	for _, change := range []string{"DO 0", "UPDATE ties SET e = IF(id % 2, NULL, '[0,0]') WHERE id % 25 = 3"} {
		h.exec(t, change)
		for _, where := range []string{"TRUE", "e IS NOT NULL", "VEC_COSINE_DISTANCE(e, '[1,1]') < 1"} {
			for _, order := range []string{"id", "id DESC"} {
				query := "SELECT id FROM ties WHERE " + where + " ORDER BY VEC_COSINE_DISTANCE(e, '[1,1]'), " + order + " LIMIT 9"
				h.check(t, sqlgen.Statement{Shape: "ties", Query: query, Ordered: true})
			}
		}
	}
	require.Equal(t, []string{"1"}, h.rows(t, "SELECT SUM(indexed_vectors) > 0 FROM information_schema.columnar_replicas"))
}
