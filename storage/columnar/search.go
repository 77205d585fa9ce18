package columnar

import (
	"cmp"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

// Search finds candidates for the nearest vectors in the blocks of plans. The indexes have the rows of the bases. A row that the
// delta hides is dropped, and all that it adds are considered. It is not safe for concurrent use.
type Search struct {
	// Blocks are those that the search covers.
	Blocks []*Block

	search     *vectorindex.Search
	indexes    []*searchedIndex // in the order of vectorindex.Search.AddIndex
	added      []Row            // by the numbers of vectorindex.Search.AddRow
	candidates []vectorindex.Candidate
	metric     vectorindex.Metric
	// bounds are those of the values in the delta of the view bounded.
	bounded *view
	bounds  []float64
}

// Row is a row of one of Search.Blocks.
type Row struct{ Block, Position int32 }

// Compare orders rows by block and position.
func (r Row) Compare(other Row) int {
	return cmp.Or(cmp.Compare(r.Block, other.Block), cmp.Compare(r.Position, other.Position))
}

// searchedIndex is an index during a search.
type searchedIndex struct {
	loadedIndex
	col    int
	starts []int32 // see blockIndex.starts
	// last has for each block of the base the last of Search.Blocks that patches it, or -1. previous links each to the one before.
	last     []int32
	previous map[int32]int32
}

// NewSearch returns a search of the vectors in a column, or nil if no block has an index for the query. rest are the blocks that it
// does not cover. reserve grants the memory for indexes that are not cached. The search must be closed before the plans.
func NewSearch(blocks []*Block, col int, q vectorindex.Query, reserve func(bytes int64) bool) (s *Search, rest []*Block) {
	s = &Search{search: vectorindex.NewSearch(q), metric: q.Metric}
	if s.search == nil {
		return nil, blocks
	}
	byColumn := map[*storedColumn]*searchedIndex{} // several views may share a base
	for _, b := range blocks {
		c := b.v.columns[col]
		x, known := byColumn[c]
		if !known {
			x = s.addIndex(b.v, col, q.Metric, reserve)
			byColumn[c] = x
		}
		if x == nil {
			rest = append(rest, b)
		} else {
			s.addBlock(b, x)
		}
	}
	if len(s.Blocks) == 0 {
		s.Close()
		return nil, rest
	}
	return s, rest
}

func (s *Search) addIndex(v *view, col int, metric vectorindex.Metric, reserve func(int64) bool) *searchedIndex {
	index, ok := v.loadIndex(col, metric, reserve)
	if !ok || !s.search.AddIndex(index.Index) {
		return nil
	}
	x := &searchedIndex{loadedIndex: index, col: col, starts: v.g.blocks.starts()}
	x.last = slices.Repeat([]int32{-1}, len(x.starts))
	s.indexes = append(s.indexes, x)
	return x
}

func (s *Search) addBlock(b *Block, x *searchedIndex) {
	n, p := int32(len(s.Blocks)), b.patch
	s.Blocks, b.v.searched = append(s.Blocks, b), x
	if len(p.copies) > 0 {
		if x.last[p.block] >= 0 {
			if x.previous == nil {
				x.previous = map[int32]int32{}
			}
			x.previous[n] = x.last[p.block]
		}
		x.last[p.block] = n
	}
	if len(p.added) > 0 {
		s.addChanged(b, n, x)
	}
}

// addChanged adds the rows that block n has from the delta.
func (s *Search) addChanged(b *Block, n int32, x *searchedIndex) {
	v, values := b.v, b.v.state.values[x.col].(*array.Binary)
	vector := func(row int) []byte {
		if values.IsNull(row) {
			return nil
		}
		return values.Value(row)
	}
	if s.bounded != v {
		if s.bounded, s.bounds = v, nil; v.state.tails != nil {
			tail, _ := v.state.tails.LoadOrStore(VectorIndex{v.columns[x.col].key, s.metric}, new(vectorindex.Tail))
			s.bounds = s.search.TailBounds(tail.(*vectorindex.Tail), x.Index, values.Len(), vector)
		}
	}
	for i, row := range b.patch.added {
		if int(row) < len(s.bounds) && !math.IsNaN(s.bounds[row]) {
			s.search.AddBounded(int32(len(s.added)), s.bounds[row])
		} else {
			s.search.AddRow(int32(len(s.added)), vector(int(row)))
		}
		s.added = append(s.added, Row{n, b.patch.at[i]})
	}
}

// Next returns up to n more candidates in the memory of dst, in ascending order. See vectorindex.Search.Next.
func (s *Search) Next(dst []Row, n int, kth float64) []Row {
	for dst = dst[:0]; len(dst) == 0; {
		if s.candidates = s.search.Next(s.candidates, n, kth); len(s.candidates) == 0 {
			break
		}
		for _, c := range s.candidates {
			if row, ok := s.locate(c); ok {
				dst = append(dst, row)
			}
		}
	}
	slices.SortFunc(dst, Row.Compare)
	return dst
}

// locate finds a candidate in the blocks. ok is false if the snapshot or the ranges do not have it.
func (s *Search) locate(c vectorindex.Candidate) (_ Row, ok bool) {
	if c.Index == vectorindex.Loose {
		return s.added[c.Row], true
	}
	x := s.indexes[c.Index]
	block, isFirst := slices.BinarySearch(x.starts, c.Row)
	if !isFirst {
		block--
	}
	if block < 0 {
		return Row{}, false
	}
	for n, more := x.last[block], x.last[block] >= 0; more; n, more = x.previous[n] {
		if position, ok := s.Blocks[n].patch.position(c.Row - x.starts[block]); ok {
			return Row{n, position}, true
		}
	}
	return Row{}, false
}

// Close ends the search. Its blocks remain valid.
func (s *Search) Close() { s.search.Close() }
