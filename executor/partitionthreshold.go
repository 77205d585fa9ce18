package executor

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/simd"
)

// partitionThreshold is a topNThreshold per partition (optimization.TopNThreshold). It serves a sort whose consumer needs only the
// rows up to some row number or rank in each partition.
//
//	Selection[rank <= N](Window(Sort(x)))  =>  Selection[rank <= N](Window(Sort(rows of x within the threshold)))
//
// Precondition: N is between 1 and partitionThresholdLimitMax, and there is an ORDER BY column. It keeps the N smallest sort-key
// prefixes of each partition. A row whose prefix exceeds all of them has at least N rows before it, and is dropped.
type partitionThreshold struct {
	x          *expr.Context
	limit      int
	distinct   bool // equal prefixes count once, for DENSE_RANK
	groups     *agg.Grouper
	dense      *compactor
	keys       []arrow.Array
	numbers    []uint32 // partition number of each selected row of the batch
	prefixes   []uint64 // sort-key prefix of each row of the batch
	least      []uint64 // the limit smallest prefixes of each partition, ascending
	rows       []int32  // result of filter; never nil, which would select all rows
	sampleRows int      // see partitionThresholdSample
	offered    int      // all rows
	seen       int      // those that were not passed unexamined, see pauses
	kept       int      // rows among seen that passed
}

const (
	// partitionThresholdLimitMax is the largest supported limit: inserting a prefix moves up to limit others.
	partitionThresholdLimitMax = 1 << 10
	// partitionThresholdSample is the number of rows after which the threshold is abandoned unless it drops a tenth of them. It
	// is large, because nothing is dropped from a partition until it is full, and a lookup costs a fraction of sorting a row.
	partitionThresholdSample = 1 << 19
	// partitionThresholdPrefixesMax is the number of stored prefixes at which it is abandoned unless it drops half of the rows.
	partitionThresholdPrefixesMax = 1 << 21
	// partitionsCached is the number of partitions beyond which a look-up misses the CPU cache. It then costs nearly as much as
	// sorting a row, and pays off only in partitions with rowsPerLimitMin times as many rows as the limit.
	partitionsCached = 16 << 10
	rowsPerLimitMin  = 4
)

// newPartitionThreshold returns nil if the precondition does not hold or the partition keys cannot be hashed.
func newPartitionThreshold(x *expr.Context, keys []*tipb.FieldType, orders int, limit uint64, distinct bool) *partitionThreshold {
	if limit == 0 || limit > partitionThresholdLimitMax || orders == 0 {
		return nil
	}
	p := &partitionThreshold{x: x, limit: int(limit), distinct: distinct, keys: make([]arrow.Array, len(keys)), rows: []int32{}}
	p.sampleRows = expr.Threshold(x, partitionThresholdSample, 8*loweredBatchRows)
	if len(keys) > 0 {
		groups, err := agg.NewGrouperFor(keys, x)
		if err != nil { // some sortable types cannot be keys of a hash table
			return nil
		}
		p.groups, p.dense = groups, newCompactor(keys)
	}
	return p
}

// filter selects the rows of b that may be within the limit. keys are the partition columns, and values is the first ORDER BY
// column. It reports false once the threshold drops too few rows to be worthwhile.
func (p *partitionThreshold) filter(b Batch, keys []arrow.Array, spec *sortSpec, values arrow.Array) ([]int32, bool) {
	if p.offered += b.Len(); p.pauses() {
		return b.Sel, true
	}
	p.assignPartitions(b, keys)
	p.prefixes = slices.Grow(p.prefixes[:0], values.Len())[:values.Len()]
	clear(p.prefixes)
	spec.putPrefixes(p.prefixes, values, allWords)
	p.rows = p.rows[:0]
	for i := range p.numbers {
		p.numbers[i] *= uint32(p.limit)
	}
	simd.Prefetch(p.least, p.numbers)
	for i := range b.Len() {
		r := b.Row(i)
		at := 0
		if p.groups != nil {
			at = int(p.numbers[i])
		}
		if p.admits(p.least[at:at+p.limit], p.prefixes[r]) {
			p.rows = append(p.rows, int32(r))
		}
	}
	p.seen, p.kept = p.seen+b.Len(), p.kept+len(p.rows)
	if len(p.least) > expr.Threshold(p.x, partitionThresholdPrefixesMax, 128) {
		return p.rows, 2*p.kept < p.seen
	}
	return p.rows, p.seen < p.sampleRows || 10*p.kept < 9*p.seen
}

// pauses reports whether there are many partitions, which are still too small on average. Skipping rows only loosens the threshold.
func (p *partitionThreshold) pauses() bool {
	return p.groups != nil && p.groups.Len() > expr.Threshold(p.x, partitionsCached, 32) &&
		p.offered < rowsPerLimitMin*len(p.least)
}

// assignPartitions numbers the partitions of the rows of b, and extends least for new partitions.
func (p *partitionThreshold) assignPartitions(b Batch, keys []arrow.Array) {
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

// admits reports whether a row with the prefix may be within the limit, and inserts the prefix into least if it belongs there.
func (p *partitionThreshold) admits(least []uint64, prefix uint64) bool {
	last := len(least) - 1
	if prefix >= least[last] {
		return prefix == least[last]
	}
	at, found := slices.BinarySearch(least, prefix)
	if !found || !p.distinct {
		copy(least[at+1:], least[at:last])
		least[at] = prefix
	}
	return true
}

func (p *partitionThreshold) bytes() int64 {
	if p == nil {
		return 0
	}
	n := int64(8 * cap(p.least))
	if p.groups != nil {
		n += p.groups.Bytes()
	}
	return n
}
