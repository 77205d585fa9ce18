package kvservice

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tso"
)

// This file rejects timestamps from the future. A client could derive one from a clock that runs ahead, instead of getting it from
// the placement driver. A read at that timestamp would advance the store's maximum read timestamp. Later commits would then get
// still greater timestamps, and stay invisible until real time catches up.

// aheadMax is how far a timestamp may be ahead of the placement driver's. The value is TiKV's.
const aheadMax = time.Minute

// Oracle provides timestamps from the placement driver.
type Oracle interface {
	// LatestTS returns the greatest timestamp that this process has received. TS fetches a new one.
	LatestTS() uint64
	TS(ctx context.Context) (uint64, error)
	// EstimateTS returns the last timestamp received, advanced by the time since then.
	EstimateTS() uint64
}

// checkFutureTS rejects a request with a timestamp that the placement driver cannot have issued.
func (s *Service) checkFutureTS(ctx context.Context, req any) error {
	return s.checkIssued(ctx, greatestTS(req))
}

func (s *Service) checkIssued(ctx context.Context, ts uint64) error {
	if s.d.Oracle == nil { // stale reads are checked too: above the safe timestamp, a leader serves them like any other read
		return nil
	}
	// The estimate keeps a store serving that cannot reach the placement driver.
	if ts <= tso.Add(s.d.Oracle.LatestTS(), s.d.AheadMax) || ts <= tso.Add(s.d.Oracle.EstimateTS(), s.d.AheadMax) {
		return nil
	}
	now, err := s.d.Oracle.TS(ctx)
	if err != nil {
		return fmt.Errorf("check whether timestamp %d is in the future: %w", ts, err)
	}
	if ts > tso.Add(now, s.d.AheadMax) {
		return fmt.Errorf("timestamp %d (%s) is ahead of the placement driver's (%s); get timestamps from the placement driver",
			ts, tso.Time(ts).UTC().Format(time.RFC3339), tso.Time(now).UTC().Format(time.RFC3339))
	}
	return nil
}

// refuseStaleRead returns a follower's response to a stale read in the future, which is DataIsNotReady. Otherwise it returns nil.
func (s *Service) refuseStaleRead(ctx context.Context, c *command, pb *kvrpcpb.Context, req any) any {
	if !pb.GetStaleRead() {
		return nil
	}
	if err := s.d.Txn.CheckStaleRead(ctx, pb, greatestTS(req)); err != nil {
		if refusal := regionError(ctx, err); refusal != nil {
			return c.regionError(refusal)
		}
	}
	return nil
}

// greatestTS returns the greatest timestamp in a transactional request. It ignores math.MaxUint64, which means "read the latest
// version".
func greatestTS(req any) (greatest uint64) {
	consider := func(ts uint64) {
		if ts != math.MaxUint64 {
			greatest = max(greatest, ts)
		}
	}
	if r, ok := req.(interface{ GetVersion() uint64 }); ok {
		consider(r.GetVersion())
	}
	if r, ok := req.(interface{ GetStartTs() uint64 }); ok {
		consider(r.GetStartTs())
	}
	if r, ok := req.(interface{ GetStartVersion() uint64 }); ok {
		consider(r.GetStartVersion())
	}
	if r, ok := req.(interface{ GetForUpdateTs() uint64 }); ok {
		consider(r.GetForUpdateTs())
	}
	if r, ok := req.(interface{ GetCommitVersion() uint64 }); ok {
		consider(r.GetCommitVersion())
	}
	if r, ok := req.(interface {
		GetCallerStartTs() uint64
		GetCurrentTs() uint64
	}); ok {
		consider(r.GetCallerStartTs())
		consider(r.GetCurrentTs())
	}
	return greatest
}
