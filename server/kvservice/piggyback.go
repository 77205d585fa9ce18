package kvservice

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/txnrpc"
)

var _ txnrpc.Service = (*Service)(nil)

// localTS returns a new timestamp, or 0 if this process cannot issue one. The client then asks the placement driver, which reports
// any error.
func (s *Service) localTS(ctx context.Context) uint64 {
	if s.d.LocalTS == nil {
		return 0
	}
	if ts, ok, err := s.d.LocalTS(ctx); ok && err == nil {
		return ts
	}
	return 0
}

const (
	// commitTSWait bounds the time for which a commit holds its latches while it waits for the placement driver.
	commitTSWait = 250 * time.Millisecond
	// commitTSPause is the time after a failure in which commits do not ask it again.
	commitTSPause = 5 * time.Second
)

// commitTS is like localTS, but also asks a placement driver in another process.
func (s *Service) commitTS(ctx context.Context) uint64 {
	if ts := s.localTS(ctx); ts != 0 || s.d.Oracle == nil {
		return ts
	}
	if failed := s.commitTSFailed.Load(); failed != nil && time.Since(*failed) < commitTSPause {
		return 0
	}
	bounded, cancel := context.WithTimeout(ctx, commitTSWait)
	defer cancel()
	ts, err := s.d.Oracle.TS(bounded)
	if err == nil {
		return ts
	}
	if ctx.Err() == nil {
		if last := s.commitTSFailed.Swap(new(time.Now())); last == nil || time.Since(*last) >= commitTSPause {
			s.d.Logger.Info("cannot get a commit timestamp in time; validated commits take two phases", "for", commitTSPause, "err", err)
		}
	}
	return 0
}

// prewriteWithTimestamps serves a prewrite that has a storage.Piggyback.
func (s *Service) prewriteWithTimestamps(
	ctx context.Context, req *kvrpcpb.PrewriteRequest, p *storage.Piggyback,
) (*kvrpcpb.PrewriteResponse, error) {
	if p.Floor {
		floor := s.localTS(ctx)
		if floor == 0 {
			return &kvrpcpb.PrewriteResponse{RegionError: &errorpb.Error{
				Message: "the leading placement driver is in another process", MaxTimestampNotSynced: &errorpb.MaxTimestampNotSynced{},
			}}, nil
		}
		req = new(*req)
		req.MinCommitTs = max(req.MinCommitTs, floor+1)
	}
	if p.Validate {
		p.NewTS = s.commitTS
	}
	resp, err := call[kvrpcpb.PrewriteResponse](ctx, s, req)
	if p.TS = s.localTS(ctx); p.TS != 0 && len(p.Regions) > 0 {
		p.Barrier = new(s.d.Txn.ReadBarrier(p.TS, p.Regions))
	}
	return resp, err
}

// ReadBarrier implements txnrpc.Service.
func (s *Service) ReadBarrier(ctx context.Context, req *storage.BarrierRequest) (*storage.BarrierResponse, error) {
	if err := s.checkIssued(ctx, req.TS); err != nil {
		return nil, err
	}
	resp, ts := new(storage.BarrierResponse), req.TS
	for range req.Timestamps {
		issued := s.localTS(ctx)
		if issued == 0 {
			resp.Timestamps = nil
			break
		}
		resp.Timestamps, ts = append(resp.Timestamps, issued), max(ts, issued)
	}
	resp.Barrier = s.d.Txn.ReadBarrier(ts, req.Regions)
	return resp, nil
}
