package agg

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// Sliding is the state of an aggregate function over a window frame, which rows enter and leave. It serves the functions whose
// partial state grows with the frame: percentiles and DISTINCT aggregates.
type Sliding interface {
	// Add adds the rows [from, to) of args, and Remove removes rows that were added.
	Add(args []arrow.Array, from, to int)
	Remove(args []arrow.Array, from, to int)
	// Reset removes all rows.
	Reset()
	// AppendResult appends the function's result for the current rows to b.
	AppendResult(b *column.Builder) error
	// Bytes is the memory held, for the query's account.
	Bytes() int64
}

// Slides reports whether f needs a Sliding as a window function.
func Slides(f *tipb.Expr) bool { return IsPercentile(f.Tp) || f.HasDistinct && !isIdempotent(f.Tp) }

// NewSliding returns the empty state of a function for which Slides is true. APPROX_PERCENTILE is exact here.
func NewSliding(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (Sliding, error) {
	switch {
	case len(args) == 0 || len(args) > 1 && f.Tp != tipb.ExprType_Count:
		return nil, unsupported(f, "over a window with this number of arguments")
	case IsPercentile(f.Tp) && !f.HasDistinct:
		return newSlidingPercentile(f, args[0])
	case IsPercentile(f.Tp) || !isDivisible(f.Tp):
		return nil, unsupported(f, "with DISTINCT over a window")
	}
	return newSlidingDistinct(f, args, ctx)
}

// slidingPercentile keeps the items of a frame in a sorted list that is split into blocks. An insertion or deletion moves part of
// one block. The search for a rank starts at the block of the previous one, which is near.
type slidingPercentile[T cmp.Ordered] struct {
	percentileResult[T]
	blocks [][]T // none is empty
	count  int
	heap   int64
	slots  int // the capacity of all blocks
	// finger is the block of the last rank, or the end of the list, and before is the number of items in the blocks before it.
	finger, before int
}

// sortedBlockMax is the length at which a block is split.
const sortedBlockMax = 1024

func newSlidingPercentile(f *tipb.Expr, arg *tipb.FieldType) (Sliding, error) {
	p, err := parsePercentile(f, arg)
	if err != nil {
		return nil, err
	}
	if cellWidth(column.KindOf(p.Input)) == 8 {
		return &slidingPercentile[uint64]{percentileResult: newPercentileResult[uint64](f, p, wordItems{})}, nil
	}
	keys, err := newSortKeyEncoder(f, p.Input)
	return &slidingPercentile[string]{percentileResult: newPercentileResult(f, p, &cellItems{keys: keys})}, err
}

func (s *slidingPercentile[T]) Bytes() int64 { return s.heap + int64(s.slots*s.items.size()) }
func (s *slidingPercentile[T]) Reset() {
	*s = slidingPercentile[T]{percentileResult: s.percentileResult}
}

// locate returns the block and the position of the first item that is not less than item, or the end of the last block.
func (s *slidingPercentile[T]) locate(item T) (block, at int) {
	block, _ = slices.BinarySearchFunc(s.blocks, item, func(b []T, item T) int { return cmp.Compare(b[len(b)-1], item) })
	block = min(block, len(s.blocks)-1)
	at, _ = slices.BinarySearch(s.blocks[block], item)
	return block, at
}

func (s *slidingPercentile[T]) Add(args []arrow.Array, from, to int) {
	for i := from; i < to; i++ {
		if args[0].IsValid(i) {
			s.insert(s.items.item(args[0], i))
		}
	}
}

func (s *slidingPercentile[T]) insert(item T) {
	k, at := 0, 0
	if s.count == 0 {
		s.blocks = append(s.blocks, nil)
	} else {
		k, at = s.locate(item)
	}
	block := slices.Insert(s.blocks[k], at, item)
	s.count, s.heap, s.slots = s.count+1, s.heap+int64(s.items.heapSize(item)), s.slots+cap(block)-cap(s.blocks[k])
	if k < s.finger {
		s.before++
	}
	if s.blocks[k] = block; len(block) >= sortedBlockMax {
		lower, upper := slices.Clone(block[:len(block)/2]), slices.Clone(block[len(block)/2:])
		s.blocks, s.slots = slices.Replace(s.blocks, k, k+1, lower, upper), s.slots+cap(lower)+cap(upper)-cap(block)
		if k < s.finger {
			s.finger++
		}
	}
}

func (s *slidingPercentile[T]) Remove(args []arrow.Array, from, to int) {
	for i := from; i < to; i++ {
		if args[0].IsNull(i) {
			continue
		}
		item := s.items.item(args[0], i)
		k, at := s.locate(item)
		s.count, s.heap = s.count-1, s.heap-int64(s.items.heapSize(item))
		if k < s.finger {
			s.before--
		}
		if s.blocks[k] = slices.Delete(s.blocks[k], at, at+1); len(s.blocks[k]) == 0 {
			s.slots -= cap(s.blocks[k])
			s.blocks = slices.Delete(s.blocks, k, k+1)
			if k < s.finger {
				s.finger--
			}
		}
	}
}

func (s *slidingPercentile[T]) AppendResult(b *column.Builder) error {
	return s.appendTo(b, uint64(s.count), func(rank uint64) T {
		for int(rank) < s.before {
			s.finger--
			s.before -= len(s.blocks[s.finger])
		}
		for int(rank) >= s.before+len(s.blocks[s.finger]) {
			s.before += len(s.blocks[s.finger])
			s.finger++
		}
		return s.blocks[s.finger][int(rank)-s.before]
	})
}

// slidingDistinct counts the rows of each distinct value of a frame. COUNT is the size of that set. The other functions pass new
// values to an accumulator. That cannot take values back, so it is rebuilt from the set after a value has left the frame.
type slidingDistinct struct {
	keys   []sortKeyEncoder
	key    []byte
	counts map[string]int64
	bytes  int64

	// The other fields are unused for COUNT.
	newTotal func() (Accumulator, error)
	total    Accumulator     // nil if it has to be rebuilt
	pending  *column.Builder // the values that total lacks
}

// distinctEntryBytes estimates the memory of a map entry without the bytes of its key.
const distinctEntryBytes = 48

func newSlidingDistinct(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (_ Sliding, err error) {
	s := &slidingDistinct{keys: make([]sortKeyEncoder, len(args)), counts: map[string]int64{}}
	for i, ft := range args {
		if s.keys[i], err = newSortKeyEncoder(f, ft); err != nil {
			return nil, err
		}
	}
	if f.Tp == tipb.ExprType_Count {
		if column.KindOf(f.FieldType) != column.Int64 {
			return nil, unsupported(f, "with a result that is not BIGINT")
		}
		return s, nil
	}
	if !isNumber(args[0]) {
		return nil, unsupported(f, "of strings with DISTINCT over a window")
	}
	s.newTotal, s.pending = func() (Accumulator, error) { return newPlain(f, args, ctx) }, column.NewBuilder(args[0], 0)
	_, err = s.newTotal()
	return s, err
}

func (s *slidingDistinct) Bytes() int64 {
	if s.pending == nil {
		return s.bytes
	}
	return s.bytes + s.pending.Bytes()
}

func (s *slidingDistinct) Reset() { s.counts, s.bytes, s.total = map[string]int64{}, 0, nil }

// encode sets s.key to the key of row i. It returns false if the row has a NULL.
func (s *slidingDistinct) encode(args []arrow.Array, i int) bool {
	if anyNull(args, i) {
		return false
	}
	s.key = s.key[:0]
	for k, a := range args {
		s.key = s.keys[k].appendKey(s.key, a, i)
	}
	return true
}

func (s *slidingDistinct) Add(args []arrow.Array, from, to int) {
	for i := from; i < to; i++ {
		if !s.encode(args, i) {
			continue
		}
		known := len(s.counts)
		if s.counts[string(s.key)]++; len(s.counts) == known {
			continue
		}
		if s.bytes += int64(len(s.key) + distinctEntryBytes); s.total != nil {
			s.pending.AppendFrom(args[0], i)
		}
	}
}

func (s *slidingDistinct) Remove(args []arrow.Array, from, to int) {
	for i := from; i < to; i++ {
		if !s.encode(args, i) {
			continue
		}
		if n := s.counts[string(s.key)]; n > 1 {
			s.counts[string(s.key)] = n - 1
			continue
		}
		delete(s.counts, string(s.key))
		s.bytes, s.total = s.bytes-int64(len(s.key)+distinctEntryBytes), nil
	}
}

func (s *slidingDistinct) AppendResult(b *column.Builder) error {
	if s.pending == nil {
		b.AppendInt64(int64(len(s.counts)))
		return nil
	}
	if s.total == nil {
		if err := s.restart(); err != nil {
			return err
		}
	}
	if n := s.pending.Len(); n > 0 {
		if err := s.total.Update(make([]uint32, n), []arrow.Array{s.pending.Array()}); err != nil {
			return err
		}
		s.pending.Reset()
	}
	result, err := s.total.Final(0, 1)
	if err == nil {
		b.AppendFrom(result, 0)
	}
	return err
}

// restart creates an empty total and makes all values pending. The key of a number is its encoded value.
func (s *slidingDistinct) restart() (err error) {
	if s.total, err = s.newTotal(); err != nil {
		return err
	}
	s.total.Resize(1)
	s.pending.Reset()
	for key := range s.counts {
		s.key = append(s.key[:0], key...)
		if err := appendEncodedValue(s.pending, s.key); err != nil {
			return err
		}
	}
	return nil
}
