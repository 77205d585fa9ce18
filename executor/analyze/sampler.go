// Package analyze computes the input of table statistics from batches of rows: a row sample, and the NULLs, bytes and an FM sketch
// of each column and group of columns. The stores use it for ANALYZE, and a bulk load for its own rows.
package analyze

import (
	"bytes"
	"container/heap"
	"fmt"
	"math"
	"math/rand/v2"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/agg"
)

const (
	// samplesMax bounds the rows of a sample, and sketchMax the hashes that one sketch keeps.
	samplesMax = 1 << 20
	sketchMax  = 1 << 20
)

// Sampler collects the statistics of rows. Columns come first, then groups of columns.
//
// If it sees only some of a table's rows, they come in two halves with separate sketches. The overlap of the halves gives an
// estimate of the distinct values in all rows.
type Sampler struct {
	in     *tipb.AnalyzeColumnsReq
	fields []*tipb.FieldType
	parts  []samplerPart
	random *rand.Rand
	// size is how many rows to keep of those with the greatest weights; 0: keep each row with probability rate.
	size int
	rate float64

	rows    int64
	first   []*agg.Sketch // of the first half; nil before it is over
	samples samples
	held    int // bytes of samples
	max     int
	hashes  []uint64
	data    []byte // of one row that is kept, with where its columns end
	ends    []int
}

// samplerPart has the statistics of a column, or of a group of columns.
type samplerPart struct {
	columns []int
	hasher  *agg.Hasher
	sketch  *agg.Sketch
	nulls   int64 // of a single column
	bytes   int64
}

// NewSampler returns a sampler for a request. Equal seeds draw equal samples of equal rows.
func NewSampler(in *tipb.AnalyzeColumnsReq, seed uint64, bytesMax int) *Sampler {
	random := rand.New(rand.NewPCG(seed, 0))
	return &Sampler{in: in, random: random, size: int(in.SampleSize), rate: in.GetSampleRate(), max: bytesMax}
}

// Use prepares for rows of the given columns, and checks the request's bounds. It is called again for the second half.
func (s *Sampler) Use(fields []*tipb.FieldType) error {
	if s.fields != nil {
		return nil
	}
	s.fields = fields
	if s.in.SampleSize < 0 || s.in.SampleSize > samplesMax || s.in.SketchSize < 0 || s.in.SketchSize > sketchMax {
		return fmt.Errorf("a sample of %d rows with sketches of %d hashes is out of bounds", s.in.SampleSize, s.in.SketchSize)
	}
	for i := range fields {
		if err := s.addPart(s.in.SketchSize, i); err != nil {
			return err
		}
	}
	for _, g := range s.in.ColumnGroups {
		columns := make([]int, len(g.ColumnOffsets))
		for i, at := range g.ColumnOffsets {
			if at < 0 || at >= int64(len(fields)) {
				return fmt.Errorf("column group with column %d of %d", at, len(fields))
			}
			columns[i] = int(at)
		}
		if err := s.addPart(s.in.SketchSize, columns...); err != nil {
			return err
		}
	}
	return nil
}

// BeginHalf ends the first half.
func (s *Sampler) BeginHalf() {
	for i := range s.parts {
		s.first = append(s.first, s.parts[i].sketch)
		s.parts[i].sketch = agg.NewSketch(int(s.in.SketchSize))
	}
}

func (s *Sampler) addPart(sketchSize int64, columns ...int) error {
	types := make([]*tipb.FieldType, len(columns))
	for i, c := range columns {
		types[i] = s.fields[c]
	}
	hasher, err := agg.NewHasher(types)
	s.parts = append(s.parts, samplerPart{columns: columns, hasher: hasher, sketch: agg.NewSketch(int(sketchSize))})
	return err
}

// Add counts and samples a batch.
func (s *Sampler) Add(b column.Batch) error {
	if b.Sel != nil {
		b = column.Compact(b)
	}
	for i := range s.parts {
		s.hashes = s.parts[i].add(b, s.hashes)
	}
	s.rows += int64(b.Rows)
	if dag.AsksOnlySizes(s.in) {
		return nil
	}
	return s.choose(b)
}

// add counts the rows of a dense batch. A NULL is no value of a column, but it is part of those of a group.
func (p *samplerPart) add(b column.Batch, hashes []uint64) []uint64 {
	cols := make([]arrow.Array, len(p.columns))
	for i, c := range p.columns {
		cols[i] = b.Cols[c]
		p.bytes += valueBytes(cols[i])
	}
	var valid []byte
	if len(cols) == 1 {
		valid = column.NullBits(cols[0])
		p.nulls += int64(cols[0].NullN())
	}
	hashes = p.hasher.Hash(cols, b.Rows, hashes)
	for row, h := range hashes {
		if column.IsValid(valid, row) {
			p.sketch.Add(h)
		}
	}
	return hashes
}

// valueBytes is the size of a column's values without the NULLs.
func valueBytes(a arrow.Array) int64 {
	if s, ok := a.(*array.Binary); ok {
		return int64(len(s.ValueBytes()))
	}
	width := a.DataType().(arrow.FixedWidthDataType).Bytes()
	return int64(width) * int64(a.Len()-a.NullN())
}

// choose decides which rows of a dense batch belong to the sample.
func (s *Sampler) choose(b column.Batch) error {
	for row := range b.Rows {
		weight := s.random.Int64()
		switch {
		case s.size == 0:
			if s.random.Float64() >= s.rate {
				continue
			}
		case len(s.samples) == s.size:
			if weight <= s.samples[0].Weight {
				continue
			}
			s.held -= sampleBytes(heap.Pop(&s.samples).(*tipb.RowSample))
		}
		if err := s.keep(b, row, weight); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sampler) keep(b column.Batch, row int, weight int64) error {
	one := &tipb.RowSample{Weight: weight, Row: make([][]byte, len(s.fields))}
	data, ends := s.data[:0], s.ends[:0]
	for i, ft := range s.fields {
		var err error
		if data, err = datum.AppendResponse(data, sampledValue(b.Cols[i], row, ft), ft); err != nil {
			return err
		}
		ends = append(ends, len(data))
	}
	s.data, s.ends = data, ends
	data = bytes.Clone(data)
	for i, from := 0, 0; i < len(ends); i++ {
		one.Row[i], from = data[from:ends[i]:ends[i]], ends[i]
	}
	heap.Push(&s.samples, one)
	s.held += sampleBytes(one)
	for s.held > s.max && s.size > 0 && len(s.samples) > 1 { // the rows with the greatest weights are a sample too
		s.held -= sampleBytes(heap.Pop(&s.samples).(*tipb.RowSample))
		s.size = len(s.samples)
	}
	if s.held > s.max {
		return fmt.Errorf("the sample exceeds %d bytes: ask for fewer rows", s.max)
	}
	return nil
}

// sampledTextMax is how much a sample has of a long text, in bytes.
const sampledTextMax = 256

// sampledValue is a value, or the beginning of a long text.
func sampledValue(a arrow.Array, row int, ft *tipb.FieldType) datum.Datum {
	d := datum.FromColumn(a, row, ft)
	if text := d.Bytes(); ft.Tp == column.TypeBlob && len(text) > sampledTextMax {
		end := sampledTextMax
		for end > 0 && !utf8.RuneStart(text[end]) {
			end--
		}
		return datum.NewBytes(text[:end])
	}
	return d
}

func sampleBytes(r *tipb.RowSample) (n int) {
	for _, v := range r.Row {
		n += len(v)
	}
	return n
}

// Result returns the sample, and the counts multiplied by times. The sketches describe only the rows that were seen. A request of
// version dag.AnalyzeHalves gets those of both halves, one after the other; they are equal if there was no second half.
func (s *Sampler) Result(times float64) *tipb.RowSampleCollector {
	all := func(n int64) int64 { return int64(math.Round(float64(n) * times)) }
	out := &tipb.RowSampleCollector{Samples: s.samples, Count: all(s.rows)}
	var second []*tipb.FMSketch
	for i, p := range s.parts {
		out.NullCounts = append(out.NullCounts, all(p.nulls))
		out.TotalSize = append(out.TotalSize, all(p.bytes))
		one, other := p.sketch.Proto(), p.sketch.Proto()
		if s.first != nil {
			one = s.first[i].Proto()
		}
		if s.in.GetVersion() != dag.AnalyzeHalves {
			p.sketch.Merge(one)
			one = p.sketch.Proto()
		}
		out.FmSketch, second = append(out.FmSketch, one), append(second, other)
	}
	if s.in.GetVersion() == dag.AnalyzeHalves {
		out.FmSketch = append(out.FmSketch, second...)
	}
	return out
}

// samples is a heap with the least weight on top.
type samples []*tipb.RowSample

func (s samples) Len() int           { return len(s) }
func (s samples) Less(i, j int) bool { return s[i].Weight < s[j].Weight }
func (s samples) Swap(i, j int)      { s[i], s[j] = s[j], s[i] }
func (s *samples) Push(x any)        { *s = append(*s, x.(*tipb.RowSample)) }
func (s *samples) Pop() any {
	last := len(*s) - 1
	x := (*s)[last]
	*s = (*s)[:last]
	return x
}
