package executor

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// partitionBar is a topBar for each partition of a sort, of which the rows up to some number or rank are wanted. It keeps the least words of each partition: a row
// beyond all of them has so many before it.
type partitionBar struct {
	limit    int
	distinct bool // the same word counts once: dense ranks are wanted
	groups   *agg.Grouper
	dense    *compactor
	keys     []arrow.Array
	numbers  []uint32 // of the partitions of a batch's rows
	words    []uint64 // of a batch's rows
	least    []uint64 // of each partition limit words, ascending
	rows     []int32  // never nil
	trial    int      // see partitionBarTrial
	seen     int
	kept     int // of those seen
}

const (
	// partitionBarMax is the greatest limit for which words are kept: to insert one moves as many as that.
	partitionBarMax = 1 << 10
	// partitionBarTrial is how many rows come before the bar has to drop half of them.
	partitionBarTrial = 1 << 16
)

// newPartitionBar is nil where no bar is possible.
func newPartitionBar(x *expr.Context, keys []*tipb.FieldType, orders int, limit uint64, distinct bool) *partitionBar {
	if limit == 0 || limit > partitionBarMax || orders == 0 {
		return nil
	}
	p := &partitionBar{limit: int(limit), distinct: distinct, keys: make([]arrow.Array, len(keys)), rows: []int32{}}
	p.trial = expr.Threshold(x, partitionBarTrial, 8*loweredBatchRows)
	if len(keys) > 0 {
		groups, err := agg.NewGrouperFor(keys, x)
		if err != nil { // the sort has an order for values that a table cannot compare
			return nil
		}
		p.groups, p.dense = groups, newCompactor(keys)
	}
	return p
}

// pass selects the rows of b that may be wanted, by the values of the partition's keys and of the first column of the order. It reports false once the bar is of no use.
func (p *partitionBar) pass(b Batch, keys []arrow.Array, spec *sortSpec, values arrow.Array) ([]int32, bool) {
	p.number(b, keys)
	p.words = slices.Grow(p.words[:0], values.Len())[:values.Len()]
	clear(p.words)
	spec.putPrefixes(p.words, values)
	p.rows = p.rows[:0]
	for i := range b.Len() {
		r := b.Row(i)
		at := 0
		if p.groups != nil {
			at = int(p.numbers[i]) * p.limit
		}
		if p.admits(p.least[at:at+p.limit], p.words[r]) {
			p.rows = append(p.rows, int32(r))
		}
	}
	p.seen, p.kept = p.seen+b.Len(), p.kept+len(p.rows)
	return p.rows, p.seen < p.trial || 2*p.kept < p.seen
}

// number finds the partitions of a batch's rows, and makes room for the words of new ones.
func (p *partitionBar) number(b Batch, keys []arrow.Array) {
	partitions := 1
	if p.groups != nil {
		copy(p.keys, keys)
		p.dense.compact(p.keys, b.Sel)
		p.numbers = p.groups.Group(p.keys, b.Len(), p.numbers)
		partitions = p.groups.Len()
	}
	from := len(p.least)
	p.least = slices.Grow(p.least, partitions*p.limit-from)[:partitions*p.limit]
	for i := from; i < len(p.least); i++ {
		p.least[i] = math.MaxUint64
	}
}

// admits reports whether a row with a word may be wanted, and notes the word if it is among the least ones.
func (p *partitionBar) admits(least []uint64, word uint64) bool {
	last := len(least) - 1
	if word >= least[last] {
		return word == least[last]
	}
	at, found := slices.BinarySearch(least, word)
	if !found || !p.distinct {
		copy(least[at+1:], least[at:last])
		least[at] = word
	}
	return true
}

func (p *partitionBar) bytes() int64 {
	if p == nil {
		return 0
	}
	n := int64(8 * cap(p.least))
	if p.groups != nil {
		n += p.groups.Bytes()
	}
	return n
}
