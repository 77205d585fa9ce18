package main

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/simd"
)

const (
	vectorQueries = 200
	neighbours    = 10
	// tags is the number of values of the column that filters compare.
	tags = 10_000
)

// tagLimits are the filters: tag < limit. The first passes all rows, and is not sent.
var tagLimits = []int{tags, tags / 2, tags / 100, 1}

// vectorSet holds the rows and queries of -vector. Vectors are little-endian float32. No query is a row.
type vectorSet struct {
	name          string
	cosine        bool // the metric; otherwise Euclidean
	rows, queries [][]byte
	tags          []int
	nearest       [][][]int // the IDs of the exact result, by filter and query
}

// newVectorSet reads a NumPy file of float32, or generates a set such as 1000000x128. Sets of up to 128 dimensions use the
// Euclidean distance, as image descriptors do; larger ones the cosine, as text embeddings do.
func newVectorSet(source string) (*vectorSet, error) {
	var all [][]byte
	var rows, dimensions int
	random := rand.New(rand.NewPCG(1, 2))
	if _, err := fmt.Sscanf(source, "%dx%d", &rows, &dimensions); err == nil && rows > 0 && dimensions > 0 {
		all = clusteredVectors(random, rows+vectorQueries, dimensions)
	} else if all, err = readNumPy(source); err != nil {
		return nil, err
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	s := &vectorSet{queries: all[:vectorQueries], rows: all[vectorQueries:], cosine: len(all[0]) > 4*128}
	s.name = strings.TrimSuffix(filepath.Base(source), ".npy")
	for range s.rows {
		s.tags = append(s.tags, random.IntN(tags))
	}
	s.searchExactly()
	return s, nil
}

func (s *vectorSet) dimensions() int { return len(s.rows[0]) / 4 }

// clusteredVectors draws from 1,000 overlapping Gaussian clusters of unequal size and width. They lie in a subspace of 16 + 1/24 of
// the dimensions, which is about the intrinsic dimension of real embeddings. A little noise fills the others.
func clusteredVectors(random *rand.Rand, rows, dimensions int) [][]byte {
	const clusters, noise = 1000, 0.1
	latent := min(16+dimensions/24, dimensions)
	normal := func(n int, scale float64) (v []byte) {
		for range n {
			v = binary.LittleEndian.AppendUint32(v, math.Float32bits(float32(scale*random.NormFloat64())))
		}
		return v
	}
	axes, centers := normal(dimensions*latent, 1/math.Sqrt(float64(latent))), normal(clusters*latent, 1)
	data, all, point := make([]byte, 0, 4*rows*dimensions), make([][]byte, rows), make([]byte, 4*latent)
	for row := range all {
		cluster := int(clusters * math.Pow(random.Float64(), 2))
		width := 0.6 + 0.4*float64(cluster%10)/9
		for i := range latent {
			x := simd.Element(centers, cluster*latent+i) + width*random.NormFloat64()
			binary.LittleEndian.PutUint32(point[4*i:], math.Float32bits(float32(x)))
		}
		for axis := range slices.Chunk(axes, 4*latent) {
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(float32(simd.Dot(axis, point)+noise*random.NormFloat64())))
		}
		all[row] = data[4*row*dimensions:]
	}
	return all
}

var numPyHeader = regexp.MustCompile(`'descr': '<f4', 'fortran_order': False, 'shape': \(\d+, ([1-9]\d*)\)`)

// readNumPy returns the rows of a matrix, except those that are zero.
func readNumPy(path string) (all [][]byte, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	header, data, _ := bytes.Cut(data, []byte(" \n"))
	match := numPyHeader.FindSubmatch(header)
	if match == nil {
		return nil, fmt.Errorf("%s is not a NumPy file with a matrix of float32", path)
	}
	dimensions, err := strconv.Atoi(string(match[1]))
	if err != nil {
		return nil, err
	}
	for v := range slices.Chunk(data, 4*dimensions) {
		if simd.Dot(v, v) > 0 {
			all = append(all, v)
		}
	}
	if len(all) <= vectorQueries {
		return nil, fmt.Errorf("%s has %d vectors: want more than %d", path, len(all), vectorQueries)
	}
	return all, nil
}

func (s *vectorSet) searchExactly() {
	type found struct {
		distance float64
		id       int
	}
	distance := simd.SquaredDistance
	if s.cosine {
		distance = simd.CosineDistance
	}
	best := make([][]found, len(tagLimits)*vectorQueries)
	for id, row := range s.rows {
		for q, query := range s.queries {
			d := distance(row, query)
			for f := 0; f < len(tagLimits) && s.tags[id] < tagLimits[f]; f++ {
				if list := &best[f*vectorQueries+q]; len(*list) < neighbours || d < (*list)[neighbours-1].distance {
					*list = append(*list, found{d, id})
					slices.SortFunc(*list, func(a, b found) int { return cmp.Compare(a.distance, b.distance) })
					*list = (*list)[:min(len(*list), neighbours)]
				}
			}
		}
	}
	ids := make([][]int, len(best))
	for i, list := range best {
		for _, f := range list {
			ids[i] = append(ids[i], f.id)
		}
	}
	s.nearest = slices.Collect(slices.Chunk(ids, vectorQueries))
}

// origin returns the row that has the given ID. The writer deletes rows and inserts them again under the next free ID, so that the
// exact results stay the same.
func (s *vectorSet) origin(id int) int {
	const stride = 1_000_003 // a prime
	if id < len(s.rows) {
		return id
	}
	return (id - len(s.rows)) * stride % len(s.rows)
}

// predecessor returns the ID that the row of a new ID has had so far.
func (s *vectorSet) predecessor(id int) int {
	if id < 2*len(s.rows) {
		return s.origin(id)
	}
	return id - len(s.rows)
}
