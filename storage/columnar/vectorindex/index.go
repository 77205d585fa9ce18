package vectorindex

import (
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

// An encoded index consists of little-endian 32-bit words. D is the padded number of dimensions:
//
//	header     version, metric, dimensions, lists, rows, quantized rows, trained, added
//	mean       D floats
//	centroids  D floats for each list
//	           their codes: D/2 bytes for each list, then 3 floats for each list
//	radii      a float for each list: about the greatest distance of a row from its centroid
//	starts     lists + 3 positions in rows
//	rows       the rows of each list, those that cannot be quantized, and those that are NULL
//	           the codes of the quantized rows
//
// It has no checksum of its own.
const (
	version       = 1
	headerWords   = 8
	dimensionsMax = 1 << 14
)

// model is the result of training. The centroids are relative to the mean, which is rotated like the rows; see Trainer.setMean.
type model struct {
	metric     Metric
	dimensions int
	mean       []float32
	centroids  []float32
	coarse     codes // of the centroids, relative to the origin
}

func (m *model) padded() int { return len(m.mean) }
func (m *model) lists() int  { return len(m.centroids) / m.padded() }

func (m *model) centroid(list int) []float32 { return m.centroids[list*m.padded():][:m.padded()] }

// The lists that follow those with a centroid.
func (m *model) unquantizedList() int { return m.lists() }
func (m *model) nullList() int        { return m.lists() + 1 }

// Index is a decoded index. It is safe for concurrent use.
type Index struct {
	model
	// trained rows were quantized when the model was new, and added ones since.
	trained, added int
	radii          []float32
	starts, rows   []uint32
	codes          codes
}

// ErrMalformed is the error of Decode.
var ErrMalformed = errors.New("malformed vector index")

// Decode returns the index in data, which is aligned to 4 bytes and must not change. It copies nothing. A search of a damaged
// index may return any row numbers.
func Decode(data []byte) (*Index, error) {
	if len(data) < 4*headerWords {
		return nil, ErrMalformed
	}
	next := func(words int) (section []byte) {
		section, data = data[:4*words:4*words], data[4*words:]
		return section
	}
	h := arrow.Uint32Traits.CastFromBytes(next(headerWords))
	if h[0] != version || h[1] >= uint32(Metrics) || h[2] == 0 || h[2] > dimensionsMax || h[3] == 0 || h[5] > h[4] {
		return nil, ErrMalformed
	}
	padded, lists, rows, quantized := paddedDimensions(int(h[2])), int(h[3]), int(h[4]), int(h[5])
	if len(data) != encodedBytes(padded, lists, rows, quantized)-4*headerWords {
		return nil, ErrMalformed
	}
	floats := func(n int) []float32 { return arrow.Float32Traits.CastFromBytes(next(n)) }
	nextCodes := func(n int) codes { return codes{next(n * padded / 8), floats(n * factorsPerPoint)} }
	x := &Index{model: model{Metric(h[1]), int(h[2]), floats(padded), floats(lists * padded), nextCodes(lists)}}
	x.trained, x.added, x.radii = int(h[6]), int(h[7]), floats(lists)
	x.starts, x.rows = arrow.Uint32Traits.CastFromBytes(next(lists+3)), arrow.Uint32Traits.CastFromBytes(next(rows))
	x.codes = nextCodes(quantized)
	if x.starts[0] != 0 || !slices.IsSorted(x.starts) || x.starts[lists] != h[5] || x.starts[lists+2] != h[4] {
		return nil, ErrMalformed
	}
	return x, nil
}

func encodedBytes(padded, lists, rows, quantized int) int {
	return 4 * (headerWords + padded*(1+lists) + 2*lists + 3 + rows + (lists+quantized)*(padded/8+factorsPerPoint))
}

// Rows returns the number of rows.
func (x *Index) Rows() int { return len(x.rows) }

// Dimensions returns those of the vectors.
func (x *Index) Dimensions() int { return x.dimensions }

// IsStale reports whether so many rows have changed since the training that another one would make searches faster.
func (x *Index) IsStale() bool { return x.added > x.trained/2 || x.codes.len() < x.trained/4 }

func (x *Index) rowsOf(list int) []uint32 { return x.rows[x.starts[list]:x.starts[list+1]] }
