package kvclient

import (
	"bytes"
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

const (
	// countStep is the sampling interval of Count: a store returns one of every countStep keys.
	countStep = 8
	// countBudget is the back-off budget of Count.
	countBudget = 20 * time.Millisecond
)

// Count estimates the number of keys in disjoint ranges by sampling. It stops counting at about most. It ignores locks, and sends
// at least one request per range.
func (s *Snapshot) Count(ctx context.Context, ranges []KeyRange, most int) (n int, err error) {
	bo := s.c.newBackoff(countBudget)
	for _, r := range ranges {
		for more := true; more && n < most; {
			var found int
			if found, more, err = s.countFirstRegion(ctx, bo, &r, most-n); err != nil {
				return 0, err
			}
			n += found
		}
	}
	return n, nil
}

// countFirstRegion estimates the number of keys in the first region of r, and advances r past that region. more reports whether any
// of r remains.
func (s *Snapshot) countFirstRegion(ctx context.Context, bo *Backoff, r *KeyRange, most int) (n int, more bool, err error) {
	limit := uint32(most/countStep + 1)
	var part KeyRange
	var resp *kvrpcpb.ScanResponse
	err = s.send(ctx, bo, r.Start, func(st Store, region *Region) (*errorpb.Error, error) {
		part = r.intersect(region.Range)
		var err error
		resp, err = st.KvScan(ctx, &kvrpcpb.ScanRequest{
			Context: s.context(region), StartKey: part.Start, EndKey: part.End, Version: s.ts,
			Limit: limit, KeyOnly: true, SampleStep: countStep,
		})
		return resp.GetRegionError(), err
	})
	switch {
	case err != nil:
		return 0, false, err
	case resp.Error != nil:
		return 0, false, keyError(resp.Error)
	case len(resp.Pairs) == int(limit):
		return most, false, nil
	case len(resp.Pairs) > 0:
		n = len(resp.Pairs)*countStep - countStep/2 // the last interval is half full on average
	}
	r.Start = part.End
	return n, len(part.End) > 0 && !bytes.Equal(part.End, r.End), nil
}
