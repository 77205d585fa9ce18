package agg

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/simd"
)

// distinctBitmaps implements direct indexing for a Distinct whose groups share their values, as the days of a year share their
// users. It numbers the values, and keeps a bitmap of these numbers for each group. A pair then takes a few bits instead of some 50
// bytes of a hash table, and the set stays in the CPU's cache.
//
// A value stands for all that equal it, in whichever group, so the function must not return its arguments.
type distinctBitmaps struct {
	values  *Grouper
	groups  [][]uint64
	words   int // in all bitmaps
	pairs   int
	numbers []uint32
}

const (
	// BitmapValuesMax is the largest number of values of distinct aggregates that are kept in bitmaps. More are better
	// deduplicated in parallel.
	BitmapValuesMax = 1 << 21
	// BitmapBitsPerPair is the size of the bitmaps for each pair of group and value beyond which a hash table replaces them.
	BitmapBitsPerPair = 512
	// bitmapSpareWords is the size that the bitmaps may always have. They are sparse at first.
	bitmapSpareWords = 1 << 18
)

// CountsInBitmaps reports whether the DISTINCT form of a function can use bitmaps.
func CountsInBitmaps(tp tipb.ExprType) bool {
	return tp == tipb.ExprType_Count || tp == tipb.ExprType_Sum || tp == tipb.ExprType_Avg
}

func newDistinctBitmaps(types []*tipb.FieldType, x *expr.Context) (*distinctBitmaps, error) {
	values, err := NewGrouperFor(types, x)
	if err != nil {
		return nil, err
	}
	values.NameStrings()
	return &distinctBitmaps{values: values}, nil
}

func (b *distinctBitmaps) bytes() int64 {
	if b == nil {
		return 0
	}
	return b.values.Bytes() + int64(8*b.words+24*cap(b.groups))
}

// add inserts pairs, and lists the rows of the new ones in the memory of fresh. added is less than the number of rows
// if the bitmaps would become too sparse.
func (b *distinctBitmaps) add(groups []uint32, args []arrow.Array, x *expr.Context, fresh []int32) (_ []int32, added int) {
	b.numbers = b.values.Group(args, len(groups), b.numbers)
	if b.values.Len() > expr.Threshold(x, BitmapValuesMax, 100) {
		return fresh[:0], 0
	}
	spareWords := expr.Threshold(x, bitmapSpareWords, 8)
	simd.Prefetch(b.groups, groups)
	fresh = resize(fresh, len(groups))
	n, numbers := 0, b.numbers[:len(groups)]
	for ; added < len(groups); added++ {
		bitmap, word, bit := &b.groups[groups[added]], numbers[added]/64, numbers[added]%64
		if int(word) >= len(*bitmap) && !b.extend(bitmap, int(word), spareWords+(b.pairs+n)*(BitmapBitsPerPair/64)) {
			break
		}
		old := (*bitmap)[word]
		(*bitmap)[word], fresh[n] = old|1<<bit, int32(added)
		n += int(^old >> bit & 1) // without a branch, so that cache misses overlap
	}
	b.pairs += n
	return fresh[:n], added
}

// extend grows a bitmap beyond a word, unless all bitmaps would then exceed limit words.
func (b *distinctBitmaps) extend(bitmap *[]uint64, word, limit int) bool {
	size := word + word/2 + 1
	if b.words+size-len(*bitmap) > limit {
		return false
	}
	larger := make([]uint64, size)
	b.words += size - copy(larger, *bitmap)
	*bitmap = larger
	return true
}

// each passes all pairs to use, which owns them, batch by batch.
func (b *distinctBitmaps) each(use func(pairs []arrow.Array, rows int) error) error {
	if b == nil || b.pairs == 0 {
		return nil
	}
	values := b.values.Keys(0, b.values.Len())
	var groups []uint32
	var numbers []int32
	flush := func() error {
		pairs := []arrow.Array{groupColumn(groups)}
		for _, a := range values {
			pairs = append(pairs, column.Gather(a, numbers))
		}
		rows := len(groups)
		groups, numbers = groups[:0], numbers[:0]
		return use(pairs, rows)
	}
	for group, bitmap := range b.groups {
		for at, word := range bitmap {
			for ; word != 0; word &= word - 1 {
				if len(groups) == column.BatchSize {
					if err := flush(); err != nil {
						return err
					}
				}
				groups, numbers = append(groups, uint32(group)), append(numbers, int32(64*at+bits.TrailingZeros64(word)))
			}
		}
	}
	return flush()
}

// updateBitmaps is Update while there are bitmaps. If they become too sparse, it moves their pairs to the hash table.
func (d *Distinct) updateBitmaps(groups []uint32, args []arrow.Array) error {
	d.usage.Record(optimization.DirectIndexing)
	b := d.bitmaps
	b.groups = grow(b.groups, d.groups)
	var added int
	d.fresh, added = b.add(groups, args, d.x, d.fresh)
	if err := d.updateFresh(groups, args); err != nil || added == len(groups) {
		return err
	}
	d.bitmaps = nil
	err := b.each(func(pairs []arrow.Array, rows int) error {
		d.Add(pairs, rows)
		return nil
	})
	if err != nil {
		return err
	}
	return d.Update(groups, args) // the rows that were added are duplicates now
}
