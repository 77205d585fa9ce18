package pd

import (
	"bytes"
	"context"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// GetRegion implements pdpb.PDServer.
func (s *Service) GetRegion(_ context.Context, req *pdpb.GetRegionRequest) (*pdpb.GetRegionResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return s.region(lead.Region(req.RegionKey)), nil
}

// GetPrevRegion implements pdpb.PDServer.
func (s *Service) GetPrevRegion(_ context.Context, req *pdpb.GetRegionRequest) (*pdpb.GetRegionResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return s.region(lead.PrevRegion(req.RegionKey)), nil
}

// GetRegionByID implements pdpb.PDServer.
func (s *Service) GetRegionByID(_ context.Context, req *pdpb.GetRegionByIDRequest) (*pdpb.GetRegionResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return s.region(lead.RegionByID(req.RegionId)), nil
}

// region answers one region; none is an empty answer, on which clients back off.
func (s *Service) region(r *pdpb.Region, err error) *pdpb.GetRegionResponse {
	out := &pdpb.GetRegionResponse{Header: s.header(err)}
	if r != nil {
		out.Region, out.Leader, out.DownPeers, out.PendingPeers = r.Region, r.Leader, r.DownPeers, r.PendingPeers
	}
	return out
}

// ScanRegions implements pdpb.PDServer, for old clients too, who read metas and leaders.
func (s *Service) ScanRegions(_ context.Context, req *pdpb.ScanRegionsRequest) (*pdpb.ScanRegionsResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	regions, err := lead.ScanRegions(req.StartKey, req.EndKey, int(req.Limit))
	out := &pdpb.ScanRegionsResponse{Header: s.header(err), Regions: regions}
	for _, r := range regions {
		out.RegionMetas = append(out.RegionMetas, r.Region)
		out.Leaders = append(out.Leaders, r.Leader)
	}
	return out, nil
}

// BatchScanRegions implements pdpb.PDServer.
func (s *Service) BatchScanRegions(_ context.Context, req *pdpb.BatchScanRegionsRequest) (*pdpb.BatchScanRegionsResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if err := checkRanges(req.Ranges); err != nil {
		return &pdpb.BatchScanRegionsResponse{Header: s.header(err)}, nil
	}
	regions, err := lead.BatchScanRegions(req.Ranges, int(req.Limit), req.ContainAllKeyRange)
	return &pdpb.BatchScanRegionsResponse{Header: s.header(err), Regions: regions}, nil
}

// checkRanges refuses ranges that are reversed or out of order.
func checkRanges(ranges []*pdpb.KeyRange) error {
	for i, r := range ranges {
		if len(r.EndKey) > 0 && bytes.Compare(r.StartKey, r.EndKey) > 0 {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "invalid key range: start %x lies after end %x", r.StartKey, r.EndKey)
		}
		if i > 0 && (len(ranges[i-1].EndKey) == 0 || bytes.Compare(ranges[i-1].EndKey, r.StartKey) > 0) {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "invalid key ranges: not in order")
		}
	}
	return nil
}

// QueryRegion implements pdpb.PDServer: many look-ups in one message.
func (s *Service) QueryRegion(stream pdpb.PD_QueryRegionServer) error {
	for {
		req, err := stream.Recv()
		if err != nil {
			return endOfStream(err)
		}
		lead, err := s.leading(req.GetHeader())
		if err != nil {
			return err
		}
		if err := stream.Send(s.queryRegions(lead, req)); err != nil {
			return err
		}
	}
}

func (s *Service) queryRegions(lead *leaderTerm, req *pdpb.QueryRegionRequest) *pdpb.QueryRegionResponse {
	out := &pdpb.QueryRegionResponse{RegionsById: make(map[uint64]*pdpb.RegionResponse)}
	var failed error
	// add notes one answer and returns its id, 0 where there is no region.
	add := func(r *pdpb.Region, err error) uint64 {
		if err != nil {
			failed = err
		}
		if r == nil {
			return 0
		}
		out.RegionsById[r.Region.Id] = &pdpb.RegionResponse{
			Region: r.Region, Leader: r.Leader, DownPeers: r.DownPeers, PendingPeers: r.PendingPeers,
		}
		return r.Region.Id
	}
	for _, key := range req.Keys {
		out.KeyIdMap = append(out.KeyIdMap, add(lead.Region(key)))
	}
	for _, key := range req.PrevKeys {
		out.PrevKeyIdMap = append(out.PrevKeyIdMap, add(lead.PrevRegion(key)))
	}
	for _, id := range req.Ids {
		add(lead.RegionByID(id))
	}
	out.Header = s.header(failed)
	return out
}

// AskBatchSplit implements pdpb.PDServer.
func (s *Service) AskBatchSplit(ctx context.Context, req *pdpb.AskBatchSplitRequest) (*pdpb.AskBatchSplitResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if err := lead.awaitUsedIDs(ctx); err != nil {
		return nil, err
	}
	ids, err := lead.AskBatchSplit(ctx, req.Region, int(req.SplitCount))
	return &pdpb.AskBatchSplitResponse{Header: s.header(err), Ids: ids}, nil
}

// AskSplit implements pdpb.PDServer, for one new region.
func (s *Service) AskSplit(ctx context.Context, req *pdpb.AskSplitRequest) (*pdpb.AskSplitResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if err := lead.awaitUsedIDs(ctx); err != nil {
		return nil, err
	}
	ids, err := lead.AskBatchSplit(ctx, req.Region, 1)
	if err != nil {
		return &pdpb.AskSplitResponse{Header: s.header(err)}, nil
	}
	return &pdpb.AskSplitResponse{Header: s.header(nil), NewRegionId: ids[0].NewRegionId, NewPeerIds: ids[0].NewPeerIds}, nil
}

// ReportBatchSplit implements pdpb.PDServer.
func (s *Service) ReportBatchSplit(_ context.Context, req *pdpb.ReportBatchSplitRequest) (*pdpb.ReportBatchSplitResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return &pdpb.ReportBatchSplitResponse{Header: s.header(lead.ReportSplit(req.Regions))}, nil
}

// ReportSplit implements pdpb.PDServer.
func (s *Service) ReportSplit(_ context.Context, req *pdpb.ReportSplitRequest) (*pdpb.ReportSplitResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	err = lead.ReportSplit([]*metapb.Region{req.Left, req.Right})
	return &pdpb.ReportSplitResponse{Header: s.header(err)}, nil
}

// ScatterRegion implements pdpb.PDServer. GetOperator tells when a region has arrived.
func (s *Service) ScatterRegion(_ context.Context, req *pdpb.ScatterRegionRequest) (*pdpb.ScatterRegionResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	regions := req.RegionsId
	if len(regions) == 0 { // as old clients ask
		regions = []uint64{req.GetRegionId()} //nolint:staticcheck // deprecated, and sent all the same
	}
	failed, err := lead.Scatter(regions, req.Group)
	if err == nil && len(req.RegionsId) == 0 && len(failed) > 0 {
		err = refuse(pdpb.ErrorType_REGION_NOT_FOUND, "region %d is not known, or has no healthy leader and replicas", regions[0])
	}
	return &pdpb.ScatterRegionResponse{
		Header: s.header(err), FailedRegionsId: failed, FinishedPercentage: uint64(100 * (len(regions) - len(failed)) / len(regions)),
	}, nil
}

// GetOperator implements pdpb.PDServer.
func (s *Service) GetOperator(_ context.Context, req *pdpb.GetOperatorRequest) (*pdpb.GetOperatorResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	desc, status, err := lead.OperatorStatus(req.RegionId)
	return &pdpb.GetOperatorResponse{
		Header: s.header(err), RegionId: req.RegionId, Desc: []byte(desc), Kind: []byte("region"), Status: status,
	}, nil
}
