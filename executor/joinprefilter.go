package executor

import (
	"context"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/simd"
)

// probePrefilter is a runtime bitmap filter on the probe side of a hash join. It tests the bit-packed keys of a scan against the
// build side's keys, and drops rows without a match before any column is decoded.
//
//	HashJoin(scan, build)  =>  HashJoin(Filter[key in bitmap of build](scan), build)
//
// Precondition: the join discards unmatched probe rows and has no probe-side condition, its only key is an integer column of the
// scan, and few of the first rows have matched.
type probePrefilter struct {
	key             int // index of the key column; -1 disables the filter
	probed, matched int
	members         *agg.Members // the build side's keys; nil until the filter is active
	sel             []int32
	// skipLookup means that every row of the last batch has a match, and the join does not need to know which. existenceOnly means
	// that the join only needs to know whether a row has a match.
	skipLookup, existenceOnly bool
}

const (
	// The filter becomes active if, after at least prefilterSampleRows probed rows, fewer than one in prefilterRatio has matched.
	prefilterSampleRows = 2 * column.BatchSize
	prefilterRatio      = 4
)

// init finds the key column of s, a probe side that is a scan.
func (f *probePrefilter) init(s *joinSide, existenceOnly bool) {
	f.key, f.existenceOnly = -1, existenceOnly
	if len(s.keys) == 1 && s.convert[0] == nil && s.filter == nil {
		f.key = s.refs[0]
	}
}

func (f *probePrefilter) recordMatches(probed, matched int) {
	if f.members == nil {
		f.probed, f.matched = f.probed+probed, f.matched+matched
	}
}

// next returns the next batch of scan. If the filter is active, it may have dropped the rows without a match.
func (f *probePrefilter) next(ctx context.Context, scan Scan, build *buildSide) (Batch, error) {
	for f.skipLookup = false; ; {
		b, err := scan.NextRows(ctx)
		if err != nil || !f.applies(build) {
			return b, err
		}
		if b.Cols[f.key] == nil {
			if err := scan.LoadEncoded(f.key, b.Sel); err != nil {
				return Batch{}, err
			}
		}
		numbers, ok := b.Cols[f.key].(*column.Packed)
		if !ok {
			return b, nil
		}
		if f.sel = f.members.Among(numbers, b.Sel, f.sel[:0]); numbers.NullN() > 0 {
			f.sel = simd.SelectSetBits(f.sel, column.NullBits(numbers), f.sel)
		}
		if len(f.sel) > 0 {
			b.Sel, f.skipLookup = f.sel, f.existenceOnly
			return b, nil
		}
	}
}

// applies reports whether the filter is active, and decides that once enough rows have been probed.
func (f *probePrefilter) applies(build *buildSide) bool {
	if f.members != nil {
		return true
	}
	if f.key < 0 || f.probed < expr.Threshold(build.x, prefilterSampleRows, loweredBatchRows) || build.grouper == nil {
		return false
	}
	if f.matched < f.probed/prefilterRatio {
		f.members = build.grouper.Members()
	}
	if f.members == nil {
		f.key = -1
	}
	return f.members != nil
}
