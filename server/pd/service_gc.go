package pd

import (
	"context"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// GetGCSafePoint implements pdpb.PDServer.
func (s *Service) GetGCSafePoint(_ context.Context, req *pdpb.GetGCSafePointRequest) (*pdpb.GetGCSafePointResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return &pdpb.GetGCSafePointResponse{Header: s.header(nil), SafePoint: lead.GCSafePoint()}, nil
}

// UpdateGCSafePoint implements pdpb.PDServer.
func (s *Service) UpdateGCSafePoint(ctx context.Context, req *pdpb.UpdateGCSafePointRequest) (*pdpb.UpdateGCSafePointResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	ts, err := s.proposeSafePoint(ctx, lead, req.SafePoint)
	return &pdpb.UpdateGCSafePointResponse{Header: s.header(err), NewSafePoint: ts}, nil
}

// UpdateServiceGCSafePoint implements pdpb.PDServer.
func (s *Service) UpdateServiceGCSafePoint(ctx context.Context, req *pdpb.UpdateServiceGCSafePointRequest) (*pdpb.UpdateServiceGCSafePointResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	ts := req.SafePoint
	if string(req.ServiceId) == gcWorker {
		if ts, _, err = s.allowedByGateways(ctx, lead, ts); err != nil {
			return &pdpb.UpdateServiceGCSafePointResponse{Header: s.header(err)}, nil
		}
	}
	service, ttl, least, err := lead.UpdateServiceGCSafePoint(ctx, string(req.ServiceId), ts, req.TTL)
	return &pdpb.UpdateServiceGCSafePointResponse{
		Header: s.header(err), ServiceId: []byte(service), TTL: ttl, MinSafePoint: least,
	}, nil
}

// AdvanceGCSafePoint implements pdpb.PDServer.
func (s *Service) AdvanceGCSafePoint(ctx context.Context, req *pdpb.AdvanceGCSafePointRequest) (*pdpb.AdvanceGCSafePointResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	advance := lead.proposeGCSafePoint
	if isOwn(req.Header) {
		advance = lead.AdvanceGCSafePoint
	}
	old, ts, err := advance(ctx, req.Target)
	return &pdpb.AdvanceGCSafePointResponse{Header: s.header(err), OldGcSafePoint: old, NewGcSafePoint: ts}, nil
}

// AdvanceTxnSafePoint implements pdpb.PDServer.
func (s *Service) AdvanceTxnSafePoint(ctx context.Context, req *pdpb.AdvanceTxnSafePointRequest) (*pdpb.AdvanceTxnSafePointResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	var old, ts uint64
	var blocker string
	if isOwn(req.Header) {
		old, ts, blocker, err = lead.AdvanceTxnSafePoint(ctx, req.Target)
	} else {
		old, ts, blocker, err = s.proposeTxnSafePoint(ctx, lead, req.Target)
	}
	return &pdpb.AdvanceTxnSafePointResponse{
		Header: s.header(err), OldTxnSafePoint: old, NewTxnSafePoint: ts, BlockerDescription: blocker,
	}, nil
}

// SetGCBarrier implements pdpb.PDServer.
func (s *Service) SetGCBarrier(ctx context.Context, req *pdpb.SetGCBarrierRequest) (*pdpb.SetGCBarrierResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	info, err := lead.SetGCBarrier(ctx, req.BarrierId, req.BarrierTs, req.TtlSeconds, isOwn(req.Header))
	return &pdpb.SetGCBarrierResponse{Header: s.header(err), NewBarrierInfo: info}, nil
}

// DeleteGCBarrier implements pdpb.PDServer.
func (s *Service) DeleteGCBarrier(ctx context.Context, req *pdpb.DeleteGCBarrierRequest) (*pdpb.DeleteGCBarrierResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	info, err := lead.DeleteGCBarrier(ctx, req.BarrierId, isOwn(req.Header))
	return &pdpb.DeleteGCBarrierResponse{Header: s.header(err), DeletedBarrierInfo: info}, nil
}

// GetGCState implements pdpb.PDServer.
func (s *Service) GetGCState(_ context.Context, req *pdpb.GetGCStateRequest) (*pdpb.GetGCStateResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	state := lead.GCState(!req.ExcludeGcBarriers)
	state.KeyspaceScope = req.KeyspaceScope
	return &pdpb.GetGCStateResponse{Header: s.header(nil), GcState: state}, nil
}

// Current clients of a keyspace send the following in place of the calls without V2. All keyspaces share the safe points.

// UpdateGCSafePointV2 implements pdpb.PDServer.
func (s *Service) UpdateGCSafePointV2(
	ctx context.Context, req *pdpb.UpdateGCSafePointV2Request,
) (*pdpb.UpdateGCSafePointV2Response, error) {
	resp, err := s.UpdateGCSafePoint(ctx, &pdpb.UpdateGCSafePointRequest{Header: req.Header, SafePoint: req.SafePoint})
	if err != nil {
		return nil, err
	}
	return &pdpb.UpdateGCSafePointV2Response{Header: resp.Header, NewSafePoint: resp.NewSafePoint}, nil
}

// UpdateServiceSafePointV2 implements pdpb.PDServer.
func (s *Service) UpdateServiceSafePointV2(
	ctx context.Context, req *pdpb.UpdateServiceSafePointV2Request,
) (*pdpb.UpdateServiceSafePointV2Response, error) {
	resp, err := s.UpdateServiceGCSafePoint(ctx, &pdpb.UpdateServiceGCSafePointRequest{
		Header: req.Header, ServiceId: req.ServiceId, TTL: req.Ttl, SafePoint: req.SafePoint,
	})
	if err != nil {
		return nil, err
	}
	return &pdpb.UpdateServiceSafePointV2Response{
		Header: resp.Header, ServiceId: resp.ServiceId, Ttl: resp.TTL, MinSafePoint: resp.MinSafePoint,
	}, nil
}
