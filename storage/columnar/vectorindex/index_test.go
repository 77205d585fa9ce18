package vectorindex

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/simd"
)

// clustered returns vectors from 30 overlapping clusters in 12 dimensions, embedded in more. They are scaled, then shifted.
func clustered(seed uint64, n, dimensions int, scale, shift float64) (all [][]byte) {
	const latent, clusters = 12, 30
	shape, random := rand.New(rand.NewPCG(7, 7)), rand.New(rand.NewPCG(seed, 1))
	normal := make([]float64, latent*(dimensions+clusters))
	for i := range normal {
		normal[i] = shape.NormFloat64()
	}
	for range n {
		v, center := make([]float32, dimensions), normal[latent*(dimensions+random.IntN(clusters)):]
		for l := range latent {
			x := center[l] + 0.7*random.NormFloat64()
			for i := range v {
				v[i] += float32(scale * x * normal[l*dimensions+i])
			}
		}
		for i := range v {
			v[i] += float32(shift)
		}
		all = append(all, asBytes(v))
	}
	return all
}

func encode(tb testing.TB, m Metric, dimensions int, rows [][]byte) []byte {
	trainer := NewTrainer(m, dimensions, len(rows), 1<<20)
	for _, v := range rows {
		trainer.Add(v)
	}
	b, err := trainer.Train(len(rows), func() error { return nil })
	require.NoError(tb, err)
	for _, v := range rows {
		b.Add(v)
	}
	return b.AppendTo(nil)
}

func mustDecode(t *testing.T, data []byte) *Index {
	x, err := Decode(data)
	require.NoError(t, err)
	return x
}

// distance is that of SQL, with -Inf for NULL.
func distance(q *Query, v []byte) float64 {
	d := math.NaN()
	switch {
	case len(v) == 0:
	case q.Metric == Euclidean:
		d = math.Sqrt(simd.SquaredDistance(v, q.Vector))
	case q.Metric == Cosine:
		d = simd.CosineDistance(v, q.Vector)
	default:
		d = -simd.Dot(v, q.Vector)
	}
	if math.IsNaN(d) {
		return math.Inf(-1)
	}
	return d
}

// outcome compares a search with an exact one, for the rows that pass a filter.
type outcome struct{ found, wanted, candidates, read int }

func (o *outcome) search(t *testing.T, x *Index, rows [][]byte, q Query, passes func(row int) bool) {
	s := NewSearch(q)
	defer s.Close()
	require.True(t, s.AddIndex(x))
	var got, want []float64
	accept := func(list *[]float64, row int) {
		d := distance(&q, rows[row])
		if !passes(row) || d > q.DistanceMax || len(*list) == q.K && d >= (*list)[q.K-1] {
			return
		}
		at, _ := slices.BinarySearch(*list, d)
		*list = slices.Insert((*list)[:min(len(*list), q.K-1)], at, d)
	}
	seen := map[int32]bool{}
	for kth, more := math.Inf(1), true; more; {
		batch := s.Next(nil, q.K, kth)
		for _, c := range batch {
			require.False(t, seen[c.Row])
			seen[c.Row] = true
			accept(&got, int(c.Row))
		}
		if len(got) == q.K {
			kth = got[q.K-1]
		}
		more = len(batch) > 0
	}
	for row := range rows {
		accept(&want, row)
	}
	require.Len(t, got, len(want))
	for _, d := range got {
		if d <= want[len(got)-1] {
			o.found++
		}
	}
	o.wanted, o.candidates, o.read = o.wanted+len(got), o.candidates+len(seen), o.read+s.read
}

func query(m Metric, v []byte, effort int) Query {
	return Query{Metric: m, Vector: v, K: 10, Effort: effort, DistanceMax: math.Inf(1)}
}

func everyRow(int) bool { return true }

// A search reads a part of the rows and compares few. Filters cost it time but no recall, also if they reject the query's
// surroundings.
func TestRecallUnderFilters(t *testing.T) {
	const n, dimensions, queries = 12_000, 80, 20
	rows := clustered(1, n, dimensions, 1, 0.5)
	for m := range Metrics {
		x := mustDecode(t, encode(t, m, dimensions, rows))
		for name, passes := range map[string]func(query []byte, row int) bool{
			"all":      func([]byte, int) bool { return true },
			"2 %":      func(_ []byte, row int) bool { return row%50 == 0 },
			"3 rows":   func(_ []byte, row int) bool { return row%4000 == 0 },
			"opposite": func(query []byte, row int) bool { return simd.Dot(query, rows[row]) < 0 },
		} {
			var o outcome
			for _, v := range clustered(2, queries, dimensions, 1, 0.5) {
				o.search(t, x, rows, query(m, v, 200), func(row int) bool { return passes(v, row) })
			}
			require.GreaterOrEqual(t, o.found, o.wanted*95/100, "metric %d, %s", m, name)
			if name == "all" {
				require.Less(t, o.candidates, 40*queries)
				require.Less(t, o.read, n/4*queries)
			}
		}
	}
}

// smallClusters returns vectors of which number i is in cluster i % 1000. A list has several clusters, and these are far apart.
func smallClusters(seed uint64, n int, scale func(i int, random *rand.Rand) float64) (all [][]byte) {
	random := rand.New(rand.NewPCG(seed, 1))
	for i := range n {
		v, center, factor := make([]float32, 32), rand.New(rand.NewPCG(uint64(i%1000), 5)), scale(i, random)
		for d := range v {
			v[d] = float32(factor * (center.NormFloat64() + 0.35*random.NormFloat64()))
		}
		all = append(all, asBytes(v))
	}
	return all
}

func unscaled(int, *rand.Rand) float64 { return 1 }

// The recall holds if all rows that pass are far from the query, and lie in few clusters.
func TestRecallFarFromRows(t *testing.T) {
	rows := smallClusters(1, 20_000, unscaled)
	for m := range Metrics {
		x, o := mustDecode(t, encode(t, m, 32, rows)), [2]outcome{}
		for cluster, v := range smallClusters(2, 60, unscaled) {
			o[0].search(t, x, rows, query(m, v, 200), func(row int) bool { return row%1000 != cluster })
			o[1].search(t, x, rows, query(m, v, 200), func(row int) bool { return row%10 == (cluster+1)%10 })
		}
		require.GreaterOrEqual(t, min(o[0].found, o[1].found), o[0].wanted*95/100, "metric %d", m)
	}
}

// The recall holds for queries outside the data, whose nearest rows are in the widest lists.
func TestRecallOutsideRows(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 3))
	rectified := func(i int, factor float64) []byte {
		v, center := make([]float32, 32), rand.New(rand.NewPCG(uint64(i%100), 5))
		for d := range v {
			v[d] = float32(factor * max(0, center.NormFloat64()+0.35*random.NormFloat64()))
		}
		return asBytes(v)
	}
	rows := make([][]byte, 20_000)
	for i := range rows {
		rows[i] = rectified(i, 30)
	}
	x, o := mustDecode(t, encode(t, Euclidean, 32, rows)), outcome{}
	for i := range 40 {
		o.search(t, x, rows, query(Euclidean, rectified(i, -30), 200), everyRow)
	}
	require.GreaterOrEqual(t, o.found, o.wanted*95/100)
}

// Near duplicates defeat the estimate of a small index, which is therefore read whole.
func TestExhaustiveSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	rows := slices.Repeat(smallClusters(1, 800, func(int, *rand.Rand) float64 { return math.Exp(random.NormFloat64()) }), 12)
	for m := range Metrics {
		x, o := mustDecode(t, encode(t, m, 32, rows)), outcome{}
		for _, v := range smallClusters(2, 1000, unscaled)[970:] {
			q := query(m, v, 10)
			q.ExhaustiveRows = len(rows)
			o.search(t, x, rows, q, everyRow)
		}
		require.Equal(t, o.wanted, o.found, "metric %d", m)
	}
}

// The recall holds if the norms of the rows differ widely, and a search still reads only a part of them.
func TestRecallWithUnequalNorms(t *testing.T) {
	for name, scale := range map[string]func(i int, random *rand.Rand) float64{
		"log-normal": func(_ int, random *rand.Rand) float64 { return math.Exp(2 * random.NormFloat64()) },
		"outliers":   func(i int, _ *rand.Rand) float64 { return 1 + 1e7*float64(i%997/996) },
	} {
		const queries = 30
		rows := smallClusters(1, 10_000, scale)
		for m := range Metrics {
			x, o := mustDecode(t, encode(t, m, 32, rows)), outcome{}
			for _, v := range smallClusters(2, queries, unscaled) {
				o.search(t, x, rows, query(m, v, 200), everyRow)
			}
			require.GreaterOrEqual(t, o.found, o.wanted*95/100, "metric %d, %s", m, name)
			if m == NegativeInnerProduct {
				require.Less(t, o.read, len(rows)*queries*3/4, name)
			}
		}
	}
}

// The bounds hold for any magnitudes, dimensions and duplicates: a search that reads all lists is exact. So is one with a bound on
// the distance that too few rows meet.
func TestBoundsHold(t *testing.T) {
	for _, c := range []struct {
		dimensions   int
		scale, shift float64
	}{{1, 1, 0}, {3, 1, 1e5}, {64, 1e-9, 0}, {65, 1e9, 0}, {200, 1, 100}, {8, 1e30, 0}, {8, 1e-30, 0}, {8, 0, 1}} {
		for m := range Metrics {
			t.Run(fmt.Sprint(c, m), func(t *testing.T) {
				rows := clustered(1, 600, c.dimensions, c.scale, c.shift)
				rows = append(rows, rows[0], rows[0], nil, make([]byte, 4*c.dimensions), clustered(3, 1, c.dimensions, 1e30, 0)[0])
				x, o := mustDecode(t, encode(t, m, c.dimensions, rows)), outcome{}
				scale := cmp.Or(map[float64]float64{1e30: 1, 1e-30: 1}[c.scale], c.scale)
				queries := clustered(2, 5, c.dimensions, scale, c.shift)
				for _, v := range append(queries, clustered(1, 1, c.dimensions, scale, c.shift)...) {
					q := query(m, v, 100_000)
					o.search(t, x, rows, q, everyRow)
					q.Effort, q.K, q.DistanceMax = 1, len(rows), distance(&q, rows[17])
					o.search(t, x, rows, q, everyRow)
				}
				require.Equal(t, o.wanted, o.found)
			})
		}
	}
}

// Copying a row gives the same index as adding it again, and many additions or deletions make the index stale.
func TestRebuild(t *testing.T) {
	const dimensions = 20
	rows := append(clustered(1, 1000, dimensions, 1, 0), nil, make([]byte, 4*dimensions))
	x := mustDecode(t, encode(t, Cosine, dimensions, rows))
	require.False(t, x.IsStale())
	copied, added, few := x.Rebuild(len(rows)), x.Rebuild(len(rows)), x.Rebuild(1)
	for row, v := range slices.Backward(rows) {
		copied.Copy(row)
		added.Add(v)
	}
	few.Copy(0)
	a, b := mustDecode(t, copied.AppendTo(nil)), mustDecode(t, added.AppendTo(nil))
	require.Equal(t, []bool{false, true, true}, []bool{a.IsStale(), b.IsStale(), mustDecode(t, few.AppendTo(nil)).IsStale()})
	b.added = 0
	require.Equal(t, a, b)
}

// FuzzDecode checks that any index that decodes can be searched to its end and rebuilt.
func FuzzDecode(f *testing.F) {
	for m := range Metrics {
		f.Add(encode(f, m, 3, append(clustered(1, 8, 3, 1, 0), nil)))
		f.Add(encode(f, m, 2, nil))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		x, err := Decode(append(make([]byte, 0, len(data)+16), data...))
		if err != nil {
			return
		}
		v := clustered(2, 1, x.dimensions, 1, 0)[0]
		s, returned := NewSearch(query(x.metric, v, 100)), 0
		defer s.Close()
		require.True(t, s.AddIndex(x))
		for batch := s.Next(nil, 3, math.Inf(1)); len(batch) > 0; batch = s.Next(batch, 3, math.Inf(1)) {
			returned += len(batch)
		}
		require.LessOrEqual(t, returned, x.Rows())
		b := x.Rebuild(x.Rows() + 1)
		for row := range x.Rows() {
			b.Copy(row)
		}
		b.Add(v)
		mustDecode(t, b.AppendTo(nil))
	})
}

// The bounds of rows widen with the effort, so a very high one misses no row.
func TestHighEffortMissesNoRow(t *testing.T) {
	const dimensions = 6
	rows := clustered(1, 1500, dimensions, 1, 20)
	for m := range Metrics {
		x, o := mustDecode(t, encode(t, m, dimensions, rows)), outcome{}
		for _, v := range clustered(2, 1500, dimensions, 1, 20) {
			q := query(m, v, 10_000)
			q.ExhaustiveRows = len(rows)
			o.search(t, x, rows, q, everyRow)
		}
		require.Equal(t, o.wanted, o.found, "metric %d", m)
	}
}

// At a very high effort, the bounds of a tail's rows do not exceed their scores.
func TestHighEffortBoundsTail(t *testing.T) {
	const dimensions = 6
	rows := clustered(1, 1500, dimensions, 1, 20)
	for m := range Metrics {
		x, tail, exceeded := mustDecode(t, encode(t, m, dimensions, rows)), new(Tail), 0
		for _, v := range clustered(2, 100, dimensions, 1, 20) {
			q := query(m, v, 10_000)
			s := NewSearch(q)
			require.True(t, s.AddIndex(x))
			for row, bound := range s.TailBounds(tail, x, len(rows), func(row int) []byte { return rows[row] }) {
				if bound > s.scoreOf(distance(&q, rows[row])) {
					exceeded++
				}
			}
			s.Close()
		}
		require.Zero(t, exceeded, "metric %d", m)
	}
}
