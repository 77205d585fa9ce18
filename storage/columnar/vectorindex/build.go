package vectorindex

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

const (
	// listRows is the average size of a list. Ranking a list costs about as much as reading a few rows, but assigning a row takes
	// time in proportion to the number of lists.
	listRows = 128
	listsMax = 2048
	// samplesPerList and iterations configure k-means.
	samplesPerList = 32
	iterations     = 6
	// yieldPoints is the number of points that are assigned between two calls of yield.
	yieldPoints = 256
)

// Trainer samples vectors, and computes centroids from them. Equal input gives an equal index.
type Trainer struct {
	model
	rows    int
	share   float64
	random  *rand.Rand
	rotated []float64
	sample  []float32
}

// NewTrainer returns a trainer for about so many vectors. Its sample takes at most sampleBytes.
func NewTrainer(metric Metric, dimensions, rows int, sampleBytes int64) *Trainer {
	padded := paddedDimensions(dimensions)
	size := max(min(rows, samplesPerList*listsFor(rows), int(sampleBytes)/(4*padded)), 1)
	return &Trainer{
		model: model{metric: metric, dimensions: dimensions, mean: make([]float32, padded)},
		rows:  rows, share: float64(size) / float64(max(rows, 1)), random: rand.New(rand.NewPCG(1, 2)),
		rotated: make([]float64, padded), sample: make([]float32, 0, size*padded),
	}
}

func listsFor(rows int) int { return min(rows/listRows+1, listsMax) }

// Add offers a vector to the sample.
func (t *Trainer) Add(v []byte) {
	if len(v) == 4*t.dimensions && len(t.sample) < cap(t.sample) && t.random.Float64() < t.share && rotate(t.rotated, v, t.metric) {
		for _, e := range t.rotated {
			t.sample = append(t.sample, float32(e))
		}
	}
}

// Train runs k-means, and returns a builder for so many rows. It calls yield often, and fails only with its error.
func (t *Trainer) Train(rows int, yield func() error) (*Builder, error) {
	padded := t.padded()
	points := slices.Collect(slices.Chunk(t.sample, padded))
	t.random.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
	t.setMean(points)
	for _, p := range points {
		for i, m := range t.mean {
			p[i] -= m
		}
	}
	members := make([][][]float32, min(listsFor(t.rows), len(points)/4+1))
	t.centroids = make([]float32, len(members)*padded)
	var p probe
	for iteration := 0; ; iteration++ {
		t.moveCentroids(members, points)
		if iteration == iterations {
			return newBuilder(t.model, rows), nil
		}
		for i, point := range points {
			if i%yieldPoints == 0 {
				if err := yield(); err != nil {
					return nil, err
				}
			}
			list := t.nearestList(&p, point)
			members[list] = append(members[list], point)
		}
	}
}

// setMean sets the mean to the median of some of the points in each dimension. A few very long vectors would move an average so
// far that the codes of all centroids were alike.
func (t *Trainer) setMean(points [][]float32) {
	const pointsMax = 255
	column := make([]float32, min(len(points), pointsMax))
	for i := 0; i < len(t.mean) && len(column) > 0; i++ {
		for p := range column {
			column[p] = points[p][i]
		}
		slices.Sort(column)
		t.mean[i] = column[len(column)/2]
	}
}

// moveCentroids moves each centroid to the mean of its members, or to a random point if it has none. It empties the members.
func (t *Trainer) moveCentroids(members [][][]float32, points [][]float32) {
	origin := make([]float32, t.padded())
	t.coarse = codes{t.coarse.nibbles[:0], t.coarse.factors[:0]}
	for list, own := range members {
		if len(own) == 0 && len(points) > 0 {
			own = append(own, points[t.random.IntN(len(points))])
		}
		average(t.centroid(list), own, t.rotated)
		t.coarse.add(t.centroid(list), origin)
		members[list] = own[:0]
	}
}

func average(dst []float32, points [][]float32, sums []float64) {
	clear(sums)
	for _, p := range points {
		for i, e := range p {
			sums[i] += float64(e)
		}
	}
	for i, sum := range sums {
		dst[i] = float32(sum / float64(max(len(points), 1)))
	}
}

// nearestList returns the list of the nearest centroid. It computes few distances exactly.
func (m *model) nearestList(p *probe, point []float32) (nearest int) {
	p.set(point)
	bounds := p.lowerBounds(m.coarse, p.squared, centroidDeviations)
	least := bounds[0]
	for list, bound := range bounds {
		if bound < least {
			nearest, least = list, bound
		}
	}
	first, best := nearest, p.score(m.centroid(nearest))
	limit := float32(best - p.squared)
	for list, bound := range bounds {
		if bound >= limit || list == first {
			continue
		}
		if score := p.score(m.centroid(list)); score < best {
			nearest, best, limit = list, score, float32(score-p.squared)
		}
	}
	return nearest
}

// Builder collects the rows of an index, which are numbered in the order of the calls of Add and Copy.
type Builder struct {
	model
	listOf []uint32 // of each row
	codes  codes    // of the quantized rows
	added  int

	source  *Index   // nil after training
	entries []uint32 // for each row of source, its position in source.rows

	probe   probe
	rotated []float64
	point   []float32
}

// BuildBytes returns about how much memory a Builder and its result take.
func BuildBytes(dimensions, rows int) int64 {
	return 2 * int64(encodedBytes(paddedDimensions(dimensions), listsFor(rows), rows, rows))
}

func newBuilder(m model, rows int) *Builder {
	return &Builder{
		model: m, listOf: make([]uint32, 0, rows), rotated: make([]float64, m.padded()), point: make([]float32, m.padded()),
		codes: codes{make([]byte, 0, rows*m.padded()/2), make([]float32, 0, rows*factorsPerPoint)},
	}
}

// Rebuild returns a builder for so many rows that keeps the centroids of x, and can copy its rows.
func (x *Index) Rebuild(rows int) *Builder {
	b := newBuilder(x.model, rows)
	b.source, b.entries = x, make([]uint32, len(x.rows))
	for entry, row := range x.rows {
		if int(row) < len(b.entries) {
			b.entries[row] = uint32(entry)
		}
	}
	return b
}

// Add adds a row. v is empty for NULL.
func (b *Builder) Add(v []byte) {
	list := b.unquantizedList()
	if len(v) == 0 {
		list = b.nullList()
	} else if len(v) == 4*b.dimensions && rotate(b.rotated, v, b.metric) {
		center(b.point, b.rotated, b.mean)
		list = b.nearestList(&b.probe, b.point)
		b.codes.add(b.point, b.centroid(list))
		b.added++
	}
	b.listOf = append(b.listOf, uint32(list))
}

// Copy adds a row of the index that is being rebuilt.
func (b *Builder) Copy(row int) {
	entry := b.entries[row]
	after, _ := slices.BinarySearch(b.source.starts, entry+1)
	if b.listOf = append(b.listOf, uint32(after-1)); after-1 < b.lists() {
		b.codes.append(b.source.codes.slice(int(entry), int(entry)+1, b.padded()))
	}
}

// AppendTo appends the encoded index.
func (b *Builder) AppendTo(dst []byte) []byte {
	padded, lists, quantized := b.padded(), b.lists(), b.codes.len()
	trained, added := quantized, 0
	if b.source != nil {
		trained, added = b.source.trained, b.source.added+b.added
	}
	dst = slices.Grow(dst, encodedBytes(padded, lists, len(b.listOf), quantized))
	for _, word := range [headerWords]int{version, int(b.metric), b.dimensions, lists, len(b.listOf), quantized, trained, added} {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(min(word, math.MaxInt32)))
	}
	starts, rows, points := b.sortByList()
	radii := make([]float32, lists)
	for list := range radii {
		for _, p := range points[starts[list]:starts[list+1]] {
			radii[list] = max(radii[list], b.codes.radius(p))
		}
	}
	for _, section := range [][]byte{
		asBytes(b.mean), asBytes(b.centroids), b.coarse.nibbles, asBytes(b.coarse.factors), asBytes(radii),
		arrow.Uint32Traits.CastToBytes(starts), arrow.Uint32Traits.CastToBytes(rows),
	} {
		dst = append(dst, section...)
	}
	for _, p := range points {
		dst = append(dst, b.codes.slice(p, p+1, padded).nibbles...)
	}
	for _, p := range points {
		dst = append(dst, asBytes(b.codes.slice(p, p+1, padded).factors)...)
	}
	return dst
}

// sortByList returns Index.starts and Index.rows, and the positions of the quantized rows in b.codes.
func (b *Builder) sortByList() (starts, rows []uint32, points []int) {
	starts, rows, points = make([]uint32, b.lists()+3), make([]uint32, len(b.listOf)), make([]int, b.codes.len())
	for _, list := range b.listOf {
		starts[list+1]++
	}
	for list := range b.lists() + 2 {
		starts[list+1] += starts[list]
	}
	next, point := slices.Clone(starts), 0
	for row, list := range b.listOf {
		if rows[next[list]] = uint32(row); int(list) < b.lists() {
			points[next[list]] = point
			point++
		}
		next[list]++
	}
	return starts, rows, points
}
