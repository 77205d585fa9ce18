package coprocessor

import (
	"bytes"
	"math/big"

	"github.com/cockroachdb/crlib/crbytes"
	"github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
)

const (
	// sampleRangeBytes is the target size of one sampled range: a few blocks of an SST file.
	sampleRangeBytes = 128 << 10
	// sampleRangesMin is the minimum number of samples per range. A range that they would mostly cover is read completely instead.
	sampleRangesMin = 16
	// bisectionsMax bounds the depth of bisection. Each step adds one bit to the common prefix of the bounds, but does not reduce
	// the size if all data lies in one half.
	bisectionsMax = 512
)

// rangeSample is a systematic block sample for ANALYZE: short key ranges at equal byte distances. It represents the whole data,
// even where values correlate with key order, because its ranges are spread evenly. If all is 0, ranges are the complete input.
type rangeSample struct {
	ranges []*coprocessor.KeyRange
	read   uint64 // bytes in ranges
	all    uint64 // bytes in the ranges that were sampled
}

// sampleRanges selects about the given fraction of the data in ranges. It returns them unchanged if sampling is impossible or would
// save little.
func sampleRanges(snap storage.Snapshot, ranges []*coprocessor.KeyRange, fraction float64) (rangeSample, error) {
	whole := rangeSample{ranges: ranges}
	s, ok := snap.(storage.SizeEstimator)
	if !ok || fraction <= 0 || fraction > 0.5 {
		return whole, nil
	}
	var out rangeSample
	for _, kr := range ranges {
		if len(kr.End) == 0 {
			return whole, nil
		}
		c := &rangeSampler{snap: s, from: kr.Start}
		size, err := c.offsetOf(kr.End)
		if err != nil {
			return whole, err
		}
		count := max(uint64(float64(size)*fraction/sampleRangeBytes), sampleRangesMin)
		if size < 2*count*sampleRangeBytes {
			return whole, nil
		}
		c.step = size / count
		c.next = c.step / 2
		if err := c.bisect(kr.Start, kr.End, 0, size, 0); err != nil {
			return whole, err
		}
		out.ranges, out.read, out.all = append(out.ranges, c.found...), out.read+c.read, out.all+size
	}
	return out, nil
}

// halves splits the sample into two interleaved halves. It returns a single list if the ranges are the complete input.
func (p *rangeSample) halves() [][]*coprocessor.KeyRange {
	if p.all == 0 {
		return [][]*coprocessor.KeyRange{p.ranges}
	}
	halves := make([][]*coprocessor.KeyRange, 2)
	for i, kr := range p.ranges {
		halves[i%2] = append(halves[i%2], kr)
	}
	return halves
}

// scaleFactor returns the ratio of all data to the sampled data.
func (p *rangeSample) scaleFactor() float64 {
	if p.all == 0 {
		return 1
	}
	return float64(p.all) / float64(max(p.read, 1))
}

// rangeSampler samples one range at the byte offsets next, next + step, and so on.
type rangeSampler struct {
	snap       storage.SizeEstimator
	from       []byte
	step, next uint64
	found      []*coprocessor.KeyRange
	read       uint64
}

// offsetOf estimates the number of bytes in the range that precede key.
func (c *rangeSampler) offsetOf(key []byte) (uint64, error) {
	return c.snap.ApproximateBytes(storage.CFWrite, memcmp.AppendBytes(nil, c.from), memcmp.AppendBytes(nil, key))
}

// bisect samples the offsets that lie between start and end, whose own offsets are lower and upper. It halves the key range until a
// part has about sampleRangeBytes.
func (c *rangeSampler) bisect(start, end []byte, lower, upper uint64, depth int) error {
	if c.next < lower {
		c.next += (lower - c.next + c.step - 1) / c.step * c.step
	}
	if c.next >= upper {
		return nil
	}
	mid := midKey(start, end)
	if upper-lower <= sampleRangeBytes*3/2 || depth == bisectionsMax || mid == nil {
		c.found = append(c.found, &coprocessor.KeyRange{Start: start, End: end})
		c.read += upper - lower
		c.next += c.step
		return nil
	}
	at, err := c.offsetOf(mid)
	if err != nil {
		return err
	}
	at = min(max(at, lower), upper)
	if err := c.bisect(start, mid, lower, at, depth+1); err != nil {
		return err
	}
	return c.bisect(mid, end, at, upper, depth+1)
}

// midKey returns the key halfway between start and end, treating keys as numbers. It returns nil if no key of limited length lies
// strictly between them.
func midKey(start, end []byte) []byte {
	n := crbytes.CommonPrefix(start, end) + 9 // one byte more than the 8-byte integers in most keys
	number := func(key []byte) *big.Int {
		padded := make([]byte, n)
		copy(padded, key)
		return new(big.Int).SetBytes(padded)
	}
	sum := new(big.Int).Add(number(start), number(end))
	mid := sum.Rsh(sum, 1).FillBytes(make([]byte, n))
	if bytes.Compare(mid, start) <= 0 || bytes.Compare(mid, end) >= 0 {
		return nil
	}
	return mid
}
