package pd

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc/status"
)

// Tso implements pdpb.PDServer. Requests are answered in order; a client batches its own.
func (s *Service) Tso(stream pdpb.PD_TsoServer) error {
	for {
		req, err := stream.Recv()
		if err != nil {
			return endOfStream(err)
		}
		out, err := s.timestamps(stream.Context(), req)
		if err != nil {
			return err
		}
		if err := stream.Send(out); err != nil {
			return err
		}
	}
}

func (s *Service) timestamps(ctx context.Context, req *pdpb.TsoRequest) (*pdpb.TsoResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	ts, err := lead.timestamps(ctx, req.Count)
	if err != nil {
		return nil, status.Convert(err).Err()
	}
	return &pdpb.TsoResponse{Header: s.header(nil), Count: req.Count, Timestamp: ts.message()}, nil
}

// endOfStream turns a client's orderly end into none of ours.
func endOfStream(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// heartbeatStream lets patrols and the answers to heartbeats share a stream, which allows one sender at a time.
type heartbeatStream struct {
	pdpb.PD_RegionHeartbeatServer
	mu sync.Mutex
}

func (h *heartbeatStream) send(resp *pdpb.RegionHeartbeatResponse) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.Send(resp)
}

// RegionHeartbeat implements pdpb.PDServer. A heartbeat that is refused is answered with region id 0 and the error; the
// stream stays open.
func (s *Service) RegionHeartbeat(stream pdpb.PD_RegionHeartbeatServer) error {
	lead := s.lead.Load()
	if lead == nil {
		return errNotLeader
	}
	h := &heartbeatStream{PD_RegionHeartbeatServer: stream}
	return lead.serveStream(func() error { return s.heartbeats(lead, h) })
}

func (s *Service) heartbeats(lead *leaderTerm, h *heartbeatStream) error {
	var store uint64
	defer func() { lead.unregisterStream(store, h) }()
	for {
		req, err := h.Recv()
		if err != nil {
			return endOfStream(err)
		}
		if err := s.check(req.GetHeader()); err != nil {
			return err
		}
		if at := req.GetLeader().GetStoreId(); at != store {
			lead.unregisterStream(store, h)
			store = at
			lead.registerStream(store, h)
		}
		order, err := lead.RegionHeartbeat(h.Context(), req)
		if err != nil {
			order = &pdpb.RegionHeartbeatResponse{}
		}
		if order == nil {
			continue
		}
		order.Header = s.header(err)
		if err := h.send(order); err != nil {
			return err
		}
	}
}

// ReportBuckets implements pdpb.PDServer: buckets have no reader yet.
func (s *Service) ReportBuckets(stream pdpb.PD_ReportBucketsServer) error {
	for {
		if _, err := stream.Recv(); err != nil {
			if errors.Is(err, io.EOF) {
				return stream.SendAndClose(&pdpb.ReportBucketsResponse{Header: s.header(nil)})
			}
			return err
		}
	}
}
