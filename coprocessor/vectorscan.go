package coprocessor

import (
	"container/heap"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

// vectorScan is a columnScan that omits rows which are unlikely to be among the nearest. The operators above it are those of an
// exact search: they filter, join, and compute the distances. The TopN reports these back, so the scan knows when enough rows have
// passed, whatever has rejected the others.
//
//	TopN ◄── selections, joins ◄── 1. all rows that have no index
//	  │                            2. candidates from the indexes, nearest first
//	  └───── k-th distance ──────► 3. if too many candidates were needed: all other rows
//
// The third step is an exact search that evaluates the filters first, and reads only the vectors that pass.
type vectorScan struct {
	*columnScan
	query   vectorindex.Query
	col     int
	nearest distances
	search  *columnar.Search // nil if no block has an index
	memory  int64            // of indexes that are not cached

	isSearching bool           // the first step has ended
	indexed     int            // rows in the blocks of search
	returned    int            // candidates so far
	candidates  []columnar.Row // the current batch; empty if it is a block or has rows of the row store
	gatherers   []*columnar.Gatherer
	// compared are the candidates whose vector was loaded. Only they can have reached the TopN.
	compared  []columnar.Row
	nextBlock int // of the third step
	rows, at  []int32
}

const (
	// candidateRows is about how many rows a filter reads in blocks in the time that one candidate takes.
	candidateRows = 64
	// vectorCandidates is the cost of reading a single vector, in candidates. It pays for denseRows vectors in blocks.
	vectorCandidates = 8
	denseRows        = 8
	// candidatesPerK are allowed in any case.
	candidatesPerK = 32
)

// vectorBuffers hold the vectors of a batch of candidates, which would be most of the memory that a search allocates.
var vectorBuffers = sync.Pool{New: func() any { return new([]byte) }}

const vectorBufferBytesMax = 1 << 20

// withVectorSearch returns s, or a vectorScan if the plan allows one.
func (s *columnScan) withVectorSearch() executor.Scan {
	query, col, ok := s.vectorQuery()
	if !ok {
		return s
	}
	v := &vectorScan{columnScan: s, query: query, col: col, gatherers: make([]*columnar.Gatherer, len(s.fields))}
	s.claimBlocks, s.run.env.SortKeys = v.openSearch, v.noteDistances
	return v
}

// openSearch takes the blocks that have an index out of the pieces.
func (s *vectorScan) openSearch() {
	var blocks []*columnar.Block
	s.pieces = slices.DeleteFunc(s.pieces, func(p piece) bool {
		if p.block != nil {
			blocks = append(blocks, p.block)
		}
		return p.block != nil
	})
	s.search, blocks = columnar.NewSearch(blocks, s.col, s.query, s.reserve)
	for _, b := range blocks {
		s.pieces = append(s.pieces, piece{block: b})
	}
	if s.search == nil {
		return
	}
	s.indexed = rowsOf(s.search.Blocks)
	s.counts.skipped += int64(s.indexed)
}

// isScanCheaper reports whether the candidates so far have cost more than the third step would. That reads the vectors of about the
// same share of its rows as of the candidates.
func (s *vectorScan) isScanCheaper() bool {
	vectors := min(vectorCandidates*s.indexed*len(s.compared)/max(s.returned, 1), s.indexed/denseRows)
	return s.nextBlock > 0 || s.returned >= s.indexed/candidateRows+vectors+expr.Threshold(s.x, candidatesPerK, 4)*s.query.K
}

func (s *vectorScan) reserve(bytes int64) bool {
	if !s.run.env.Memory.GrowSpare(bytes) {
		return false // the blocks are searched exactly
	}
	s.memory += bytes
	return true
}

// NextRows implements executor.Scan.
func (s *vectorScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if !s.isSearching {
		b, err := s.columnScan.NextRows(ctx)
		if !errors.Is(err, io.EOF) || s.search == nil {
			return b, err
		}
		s.isSearching = true
	}
	if err := ctx.Err(); err != nil {
		return executor.Batch{}, err
	}
	if s.isScanCheaper() {
		s.candidates = nil
		return s.nextRemaining()
	}
	size := min(max(s.query.K, s.returned/2), column.BatchSize)
	if s.candidates = s.search.Next(s.candidates, size, s.nearest.kth(s.query.K)); len(s.candidates) == 0 {
		return executor.Batch{}, io.EOF
	}
	n := len(s.candidates)
	s.returned, s.counts.rows, s.counts.skipped = s.returned+n, s.counts.rows+int64(n), s.counts.skipped-int64(n)
	clear(s.cols)
	return executor.Batch{Cols: s.cols, Rows: n}, nil
}

// nextRemaining returns the next block of the search, without the rows that the TopN may have seen.
func (s *vectorScan) nextRemaining() (executor.Batch, error) {
	if s.nextBlock == 0 {
		slices.SortFunc(s.compared, columnar.Row.Compare)
		s.compared = slices.Compact(s.compared)
		s.counts.rows, s.counts.skipped = s.counts.rows-int64(s.returned), s.counts.skipped+int64(s.returned)
	}
	for s.nextBlock < len(s.search.Blocks) {
		n := int32(s.nextBlock)
		s.nextBlock++
		b := s.open(s.search.Blocks[n])
		if s.counts.skipped -= int64(b.Rows); len(s.compared) == 0 || s.compared[0].Block != n {
			return b, nil
		}
		all, from := column.Ascending(b.Rows), int32(0)
		for s.rows = s.rows[:0]; len(s.compared) > 0 && s.compared[0].Block == n; s.compared = s.compared[1:] {
			s.rows, from = append(s.rows, all[from:s.compared[0].Position]...), s.compared[0].Position+1
		}
		if s.rows = append(s.rows, all[from:]...); len(s.rows) > 0 {
			b.Sel = s.rows
			return b, nil
		}
	}
	return executor.Batch{}, io.EOF
}

// Load implements executor.Scan.
func (s *vectorScan) Load(col int, sel []int32) error {
	if len(s.candidates) == 0 {
		return s.columnScan.Load(col, sel)
	}
	if s.gatherers[col] == nil {
		s.gatherers[col] = &columnar.Gatherer{Get: s.reader.storedValue, Values: column.NewBuilder(s.fields[col], 0)}
		if col == s.col {
			s.gatherers[col].Values.Data = *vectorBuffers.Get().(*[]byte)
		}
	}
	g, rest := s.gatherers[col], sel
	if g.Values.Reset(); sel == nil {
		rest = column.Ascending(len(s.candidates))
	} else if !slices.IsSorted(sel) {
		rest = slices.Sorted(slices.Values(sel))
	}
	if col == s.col {
		g.Values.Data = slices.Grow(g.Values.Data, len(rest)*len(s.query.Vector))
	}
	for len(rest) > 0 {
		block := s.candidates[rest[0]].Block
		for s.rows, s.at = s.rows[:0], s.at[:0]; len(rest) > 0 && s.candidates[rest[0]].Block == block; rest = rest[1:] {
			if s.rows, s.at = append(s.rows, s.candidates[rest[0]].Position), append(s.at, rest[0]); col == s.col {
				s.compared = append(s.compared, s.candidates[rest[0]])
			}
		}
		if err := g.Gather(s.search.Blocks[block], col, s.rows, s.at); err != nil {
			return s.set(col, nil, err)
		}
	}
	g.Pad(len(s.candidates))
	values, err := s.times[col].convert(g.Values.Array(), sel)
	return s.set(col, values, err)
}

// LoadEncoded implements executor.Scan.
func (s *vectorScan) LoadEncoded(col int, sel []int32) error {
	if len(s.candidates) == 0 {
		return s.columnScan.LoadEncoded(col, sel)
	}
	return s.Load(col, sel)
}

// Next implements executor.Operator.
func (s *vectorScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// Close implements executor.Operator.
func (s *vectorScan) Close() error {
	if s.search != nil {
		s.search.Close()
	}
	if g := s.gatherers[s.col]; g != nil && cap(g.Values.Data) <= vectorBufferBytesMax {
		buffer := g.Values.Data[:0]
		s.gatherers[s.col] = nil
		vectorBuffers.Put(&buffer)
	}
	if s.memory > 0 {
		s.run.env.Memory.Shrink(s.memory)
	}
	index := columnar.VectorIndex{Column: s.keys[s.col], Metric: s.query.Metric}
	s.run.e.replicas.NoteSearch(slices.Compact(slices.Clone(s.spaces)), index)
	return s.columnScan.Close()
}

// noteDistances implements executor.Env.SortKeys.
func (s *vectorScan) noteDistances(keys arrow.Array, b executor.Batch) {
	values, ok := keys.(*array.Float64)
	for i := 0; ok && s.search != nil && i < b.Len(); i++ {
		d := math.Inf(-1)
		if row := b.Row(i); values.IsValid(row) {
			d = values.Value(row)
		}
		if len(s.nearest) < s.query.K {
			heap.Push(&s.nearest, d)
		} else if d < s.nearest[0] {
			s.nearest[0] = d
			heap.Fix(&s.nearest, 0)
		}
	}
}

// distances is a max-heap.
type distances []float64

func (d distances) Len() int           { return len(d) }
func (d distances) Less(i, j int) bool { return d[i] > d[j] }
func (d distances) Swap(i, j int)      { d[i], d[j] = d[j], d[i] }
func (d *distances) Push(x any)        { *d = append(*d, x.(float64)) }

func (d *distances) Pop() (last any) {
	*d, last = (*d)[:len(*d)-1], (*d)[len(*d)-1]
	return last
}

// kth returns the largest of k distances, or +Inf if there are fewer.
func (d distances) kth(k int) float64 {
	if len(d) < k {
		return math.Inf(1)
	}
	return d[0]
}
