package sql

import (
	"database/sql"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/simd"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// vectorModel is a table with a vector index, and the rows that it should have.
type vectorModel struct {
	*testing.T
	*rand.Rand
	metric        vectorMetric
	options       testcluster.Options
	cluster       *testcluster.Cluster
	conn          *sql.Conn
	rows          map[int]vectorRow
	found, wanted int
}

type vectorRow struct {
	tag int
	e   []byte // nil: NULL
}

const vectorIDs = 12_000

// vectorMetric is a distance. A few rows are nearer than near to a query, and most are farther than far.
type vectorMetric struct {
	name, function string
	distance       func(a, b []byte) float64 // NaN for NULL
	near, far      float64
}

var vectorMetrics = []vectorMetric{
	{"euclidean", "VEC_L2_DISTANCE", func(a, b []byte) float64 { return math.Sqrt(simd.SquaredDistance(a, b)) }, 2.2, 3},
	{"cosine", "VEC_COSINE_DISTANCE", simd.CosineDistance, 0.1, 0.25},
	{"dot", "VEC_NEGATIVE_INNER_PRODUCT", func(a, b []byte) float64 { return -simd.Dot(a, b) }, -22, -14},
}

// vectorSearch is a FROM clause, with the rows that it has. ? is the query.
type vectorSearch struct {
	from   string
	passes func(id int, r vectorRow, distance float64) bool
}

var vectorSearches = []vectorSearch{
	{"t WHERE e IS NOT NULL", func(_ int, r vectorRow, _ float64) bool { return r.e != nil }},
	{"t WHERE tag < 500", func(_ int, r vectorRow, _ float64) bool { return r.tag < 500 }},
	{"t WHERE tag % 20 = 1", func(_ int, r vectorRow, _ float64) bool { return r.tag%20 == 1 }},
	{"t WHERE tag + 1 = 8", func(_ int, r vectorRow, _ float64) bool { return r.tag == 7 }},
	{"t WHERE doc->>'$.tag' % 3 = 1", func(_ int, r vectorRow, _ float64) bool { return r.tag%3 == 1 }},
	{"t WHERE id BETWEEN 100 AND 2000 OR id > 4000", func(id int, _ vectorRow, _ float64) bool {
		return id >= 100 && id <= 2000 || id > 4000
	}},
	{"t JOIN tags USING (tag) WHERE kind = 1", func(_ int, r vectorRow, _ float64) bool { return r.tag%4 == 1 }},
	{"t WHERE tag NOT IN (SELECT tag FROM tags WHERE kind = 0)", func(_ int, r vectorRow, _ float64) bool { return r.tag%4 != 0 }},
}

// boundedSearches have a condition on the distance.
func (v *vectorMetric) boundedSearches() []vectorSearch {
	where := "t WHERE " + v.function + "(e, ?) "
	return []vectorSearch{
		{fmt.Sprint(where, "< ", v.near), func(_ int, _ vectorRow, d float64) bool { return !math.IsInf(d, -1) && d < v.near }},
		{fmt.Sprint(where, "> ", v.far), func(_ int, _ vectorRow, d float64) bool { return d > v.far }},
	}
}

// Searches with a vector index agree with a model through writes, open transactions, splits and restarts. They return as many rows
// as match, only visible ones, with their exact distances, and nearly all of the nearest.
func TestVectorIndexMatchesModel(t *testing.T) {
	parallelSlow(t)
	for i, metric := range vectorMetrics {
		t.Run(metric.name, func(t *testing.T) {
			m := &vectorModel{T: t, Rand: rand.New(rand.NewPCG(1, uint64(2+i))), metric: metric, rows: map[int]vectorRow{}}
			m.run(t)
		})
	}
}

func (m *vectorModel) run(t *testing.T) {
	m.options = testcluster.Options{Dir: t.TempDir(), Stores: 2}
	m.start()
	m.exec("CREATE TABLE t (id INT PRIMARY KEY, tag INT, doc JSON, e VECTOR(10), VECTOR INDEX (e) DISTANCE=" + m.metric.name + ")")
	m.exec("CREATE TABLE tags (tag INT PRIMARY KEY, kind INT) SELECT n AS tag, n % 4 AS kind FROM generate_series(0, 999) g (n)")
	m.write(9000)
	m.exec("ANALYZE TABLE t, tags")
	m.check() // while the index is missing
	for _, step := range append(m.Perm(5), m.Perm(5)...) {
		m.awaitIndex()
		m.change(step)
		m.check()
	}
	require.GreaterOrEqual(t, m.found, m.wanted*97/100)
	search, err := m.conn.PrepareContext(t.Context(), "SELECT VEC_DISTANCE(e, ?) AS d FROM t ORDER BY d LIMIT 1")
	require.NoError(t, err)
	defer search.Close()
	require.Eventually(t, func() bool { // one plan serves all vectors
		_, err := search.ExecContext(t.Context(), m.vector())
		return err == nil && m.text("SELECT @@last_plan_from_cache") == "1"
	}, 10*time.Second, time.Millisecond)
	m.exec("DROP INDEX e ON t")
	require.Eventually(t, func() bool {
		return m.text("SELECT SUM(indexed_vectors) FROM information_schema.columnar_replicas") == "0"
	}, time.Minute, 20*time.Millisecond)
}

func (m *vectorModel) start() {
	m.cluster = testcluster.Start(m.T, m.options)
	m.conn = connect(m.T, m.cluster.DB, "CREATE DATABASE IF NOT EXISTS script")
}

func (m *vectorModel) exec(text string) {
	_, err := m.conn.ExecContext(m.Context(), text)
	require.NoError(m, err)
}

func (m *vectorModel) text(query string) string {
	lines, err := tpch.Rows(m.Context(), m.conn, query)
	require.NoError(m, err, query)
	return strings.Join(lines, "\n")
}

func (m *vectorModel) change(step int) {
	switch step {
	case 0:
		m.write(50)
	case 1:
		m.write(5000) // enough for a merge
	case 2: // a transaction sees its own writes, and another session does not
		committed, writer := maps.Clone(m.rows), m.conn
		m.exec("BEGIN")
		m.write(200)
		m.check()
		m.rows, m.conn = committed, connect(m.T, m.cluster.DB)
		m.check()
		m.conn = writer
		m.exec("ROLLBACK")
	case 3:
		m.exec(fmt.Sprintf("SPLIT TABLE t BY (%d)", vectorIDs/4+m.IntN(vectorIDs/2)))
		m.write(50)
	case 4:
		m.write(50)
		require.NoError(m, m.conn.Close())
		m.cluster.Stop()
		m.start()
	}
}

// vector draws from 20 overlapping clusters.
func (m *vectorModel) vector() []byte {
	center, elements := rand.New(rand.NewPCG(m.Uint64N(20), 0)), make([]float32, 10)
	for i := range elements {
		elements[i] = float32(center.NormFloat64() + 0.8*m.NormFloat64())
	}
	return vectorBytes(elements...)
}

// write inserts or replaces about n rows, and deletes a tenth as many.
func (m *vectorModel) write(n int) {
	var values, deleted []string
	for _, id := range m.Perm(vectorIDs)[:n] {
		if m.IntN(10) == 0 {
			delete(m.rows, id)
			deleted = append(deleted, strconv.Itoa(id))
			continue
		}
		r, e := vectorRow{tag: m.IntN(1000)}, "NULL"
		if kind := m.IntN(2000); kind > 0 {
			if r.e = m.vector(); kind == 1 {
				clear(r.e) // its cosine distance is NULL
			}
			e = fmt.Sprintf("x'%x'", r.e)
		}
		m.rows[id], values = r, append(values, fmt.Sprintf(`(%d, %d, '{"tag": %[2]d}', %s)`, id, r.tag, e))
	}
	m.exec("REPLACE INTO t VALUES " + strings.Join(values, ","))
	m.exec("DELETE FROM t WHERE id IN (" + strings.Join(append(deleted, "-1"), ",") + ")")
}

var fewRowsRead = regexp.MustCompile(`columns:\{rows:\d{1,3}, .*row_store:\{rows:0\}`)

// awaitIndex waits until a search reads few rows.
func (m *vectorModel) awaitIndex() {
	query := fmt.Sprintf("EXPLAIN ANALYZE FORMAT=ROW SELECT id FROM t ORDER BY %s(e, x'%x') LIMIT 10", m.metric.function, m.vector())
	require.Eventually(m, func() bool { return fewRowsRead.MatchString(m.text(query)) }, time.Minute, 20*time.Millisecond)
}

func (m *vectorModel) check() {
	for _, s := range slices.Concat(vectorSearches, m.metric.boundedSearches()) {
		for _, k := range []int{1, 10, 40} {
			query := m.vector()
			want := map[int]float64{}
			for id, r := range m.rows {
				d := math.Inf(-1)
				if r.e != nil {
					if d = m.metric.distance(r.e, query); math.IsNaN(d) {
						d = math.Inf(-1)
					}
				}
				if s.passes(id, r, d) {
					want[id] = d
				}
			}
			wide := []string{"", ", doc, e"}[m.IntN(2)] // without these, the stores return distances instead of vectors
			text := fmt.Sprintf("SELECT id, %s(e, ?) AS d, tag%s FROM %s ORDER BY d LIMIT %d", m.metric.function, wide, s.from, k)
			m.compare(text, query, k, want)
		}
	}
}

// compare runs a search. want has the distances of all rows that match, with -Inf for NULL.
func (m *vectorModel) compare(text string, query []byte, k int, want map[int]float64) {
	nearest := slices.Sorted(maps.Values(want))[:min(k, len(want))]
	rows, err := m.conn.QueryContext(m.Context(), text, slices.Repeat([]any{query}, strings.Count(text, "?"))...)
	require.NoError(m, err, text)
	defer rows.Close()
	columns, err := rows.Columns()
	require.NoError(m, err)
	var got []float64
	for rows.Next() {
		var id int
		var d sql.NullFloat64
		var r vectorRow
		var doc string
		fields := []any{&id, &d, &r.tag, &doc, &r.e}
		require.NoError(m, rows.Scan(fields[:len(columns)]...))
		if len(columns) == len(fields) {
			require.Equal(m, []any{m.rows[id].e, fmt.Sprintf(`{"tag": %d}`, r.tag)}, []any{r.e, doc}, text)
		}
		if !d.Valid {
			d.Float64 = math.Inf(-1)
		}
		distance, matches := want[id]
		require.Equal(m, []any{true, distance, m.rows[id].tag}, []any{matches, d.Float64, r.tag}, text)
		delete(want, id)
		if got = append(got, distance); distance <= nearest[len(nearest)-1] {
			m.found++
		}
	}
	require.NoError(m, rows.Err(), text)
	require.Len(m, got, len(nearest), text)
	require.True(m, slices.IsSorted(got), text)
	m.wanted += len(nearest)
}
