package executor

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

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
// prefixes of each partition. A row whose prefix exceeds all of them has at least N rows before it, and is dropped. Each worker has
// its own thresholds.
type partitionThreshold struct {
	rankLimit
	x          *expr.Context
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
	abandoned  bool     // it has dropped too few rows to be worthwhile
	charged    int64    // its part of size
}

// rankLimit describes the rows that are wanted of each partition. The zero value wants all.
type rankLimit struct {
	columns  int // the number of sort columns that are those of the partition
	limit    int
	distinct bool          // equal prefixes count once, for DENSE_RANK
	size     *atomic.Int64 // the memory of the thresholds of all workers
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

// threshold returns the partitionThreshold of a reader, or nil if all rows are wanted.
func (l rankLimit) threshold(r *sortReader) (p *partitionThreshold, err error) {
	if l.limit == 0 {
		return nil, nil
	}
	p = &partitionThreshold{rankLimit: l, x: r.x, keys: make([]arrow.Array, l.columns), rows: []int32{}}
	p.sampleRows = expr.Threshold(r.x, partitionThresholdSample, 8*loweredBatchRows)
	if types := elementsAt(r.types, r.places[:l.columns]); len(types) > 0 {
		p.dense = newCompactor(types)
		p.groups, err = agg.NewGrouperFor(types, r.x)
	}
	return p, err
}

// filter selects the rows of b that may be within the limit. keys are the sort columns.
func (p *partitionThreshold) filter(b Batch, specs []sortSpec, keys []arrow.Array) []int32 {
	if p.offered += b.Len(); p.abandoned || p.pauses() {
		return b.Sel
	}
	spec, values := &specs[p.columns], keys[p.columns]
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
	p.abandoned = p.seen >= p.sampleRows && 10*p.kept >= 9*p.seen ||
		len(p.least) > expr.Threshold(p.x, partitionThresholdPrefixesMax, 128) && 2*p.kept >= p.seen
	if p.abandoned {
		p.least, p.groups = nil, nil
	}
	size := int64(8 * cap(p.least))
	if p.groups != nil {
		size += p.groups.Bytes()
	}
	p.size.Add(size - p.charged)
	p.charged = size
	return p.rows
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
