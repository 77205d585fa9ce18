package pd

import (
	"context"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/claim"
)

// Service is a member behind pdpb.PD. It answers with what it knows while it leads; else clients are told to look for the member that
// does. What it does not know answers Unimplemented, which clients take for an older server.
//
// An application error travels in the response header with a gRPC status of OK; a request of another cluster is refused
// with a gRPC error.
type Service struct {
	pdpb.UnimplementedPDServer
	clusterID uint64
	addr      string // of this member
	members   func() members
	etcd      clientv3.KV
	lead      atomic.Pointer[leaderTerm] // nil: this member does not lead
}

var _ pdpb.PDServer = (*Service)(nil)

// header answers with an application error or none.
func (s *Service) header(err error) *pdpb.ResponseHeader {
	return &pdpb.ResponseHeader{ClusterId: s.clusterID, Error: headerError(err)}
}

// check refuses requests that were meant for another cluster.
func (s *Service) check(h *pdpb.RequestHeader) error {
	if id := h.GetClusterId(); id != s.clusterID {
		return status.Errorf(codes.FailedPrecondition, "mismatch cluster id, need %d but got %d", s.clusterID, id)
	}
	return nil
}

// leading is check for requests that the leader answers.
func (s *Service) leading(h *pdpb.RequestHeader) (*leaderTerm, error) {
	if err := s.check(h); err != nil {
		return nil, err
	}
	if lead := s.lead.Load(); lead != nil {
		return lead, nil
	}
	return nil, errNotLeader
}

// GetMembers implements pdpb.PDServer. It needs no cluster id: this is where clients learn it.
func (s *Service) GetMembers(context.Context, *pdpb.GetMembersRequest) (*pdpb.GetMembersResponse, error) {
	m := s.members()
	return &pdpb.GetMembersResponse{Header: s.header(nil), Members: m.all, Leader: m.leader, EtcdLeader: m.etcdLeader}, nil
}

// GetClusterInfo implements pdpb.PDServer.
func (s *Service) GetClusterInfo(ctx context.Context, _ *pdpb.GetClusterInfoRequest) (*pdpb.GetClusterInfoResponse, error) {
	return &pdpb.GetClusterInfoResponse{
		Header: s.header(nil), ServiceModes: []pdpb.ServiceMode{pdpb.ServiceMode_PD_SVC_MODE},
	}, sendVersion(ctx, supportedHeader, feature.Latest())
}

// AllocID implements pdpb.PDServer.
func (s *Service) AllocID(ctx context.Context, req *pdpb.AllocIDRequest) (*pdpb.AllocIDResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if err := lead.awaitUsedIDs(ctx); err != nil {
		return nil, err
	}
	count := max(req.Count, 1)
	id, err := lead.AllocID(ctx, count)
	return &pdpb.AllocIDResponse{Header: s.header(err), Id: id, Count: count}, nil
}

// Bootstrap implements pdpb.PDServer.
func (s *Service) Bootstrap(ctx context.Context, req *pdpb.BootstrapRequest) (*pdpb.BootstrapResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return &pdpb.BootstrapResponse{Header: s.header(lead.Bootstrap(ctx, req.Store, req.Region))}, nil
}

// IsBootstrapped implements pdpb.PDServer.
func (s *Service) IsBootstrapped(_ context.Context, req *pdpb.IsBootstrappedRequest) (*pdpb.IsBootstrappedResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	return &pdpb.IsBootstrappedResponse{Header: s.header(nil), Bootstrapped: lead.IsBootstrapped()}, nil
}

// IsSnapshotRecovering implements pdpb.PDServer: there is no recovery from volume snapshots.
func (s *Service) IsSnapshotRecovering(context.Context, *pdpb.IsSnapshotRecoveringRequest) (*pdpb.IsSnapshotRecoveringResponse, error) {
	return &pdpb.IsSnapshotRecoveringResponse{Header: s.header(nil)}, nil
}

// GetClusterConfig implements pdpb.PDServer.
func (s *Service) GetClusterConfig(_ context.Context, req *pdpb.GetClusterConfigRequest) (*pdpb.GetClusterConfigResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if !lead.IsBootstrapped() {
		return &pdpb.GetClusterConfigResponse{Header: s.header(errNotBootstrapped)}, nil
	}
	cluster := &metapb.Cluster{Id: s.clusterID, MaxPeerCount: uint32(lead.Config().MaxReplicas)}
	return &pdpb.GetClusterConfigResponse{Header: s.header(nil), Cluster: cluster}, nil
}

// PutStore implements pdpb.PDServer.
func (s *Service) PutStore(ctx context.Context, req *pdpb.PutStoreRequest) (*pdpb.PutStoreResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	cl, err := claim.FromContext(ctx)
	if err == nil {
		err = lead.Admit(ctx, req.Store, cl)
	}
	return &pdpb.PutStoreResponse{Header: s.header(err)}, nil
}

// GetStore implements pdpb.PDServer. An unknown store is a gRPC error: clients look for its text.
func (s *Service) GetStore(_ context.Context, req *pdpb.GetStoreRequest) (*pdpb.GetStoreResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	store, stats, err := lead.Store(req.StoreId)
	if err != nil && lead.IsBootstrapped() {
		return nil, status.Error(codes.Unknown, err.Error())
	}
	return &pdpb.GetStoreResponse{Header: s.header(err), Store: store, Stats: stats}, nil
}

// GetAllStores implements pdpb.PDServer.
func (s *Service) GetAllStores(ctx context.Context, req *pdpb.GetAllStoresRequest) (*pdpb.GetAllStoresResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	if err := lead.sendSlowStores(ctx); err != nil {
		return nil, err
	}
	stores, err := lead.Stores(req.ExcludeTombstoneStores)
	return &pdpb.GetAllStoresResponse{Header: s.header(err), Stores: stores}, sendVersion(ctx, feature.Header, lead.features.Version())
}

// StoreHeartbeat implements pdpb.PDServer.
func (s *Service) StoreHeartbeat(ctx context.Context, req *pdpb.StoreHeartbeatRequest) (*pdpb.StoreHeartbeatResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	demand, err := hotspot.DemandFromContext(ctx)
	if err != nil {
		return nil, err
	}
	resp, err := lead.StoreHeartbeat(req.Stats)
	if err == nil && demand != nil {
		lead.ReportDemand(req.Stats.StoreId, demand, demand.Member == s.addr)
	}
	if err != nil {
		resp = &pdpb.StoreHeartbeatResponse{}
	} else {
		resp.RecoveryPlan = lead.RescuePlan(req.Stats.StoreId)
		if err := lead.TrackRestart(ctx, req.Stats); err != nil {
			lead.log.Warn("cannot record the planned restart of a store", "store", req.Stats.StoreId, "err", err)
		}
	}
	resp.Header = s.header(err)
	return resp, nil
}

// ReportMinResolvedTS implements pdpb.PDServer. The value has no reader yet; stores use the call to send their claims.
func (s *Service) ReportMinResolvedTS(
	ctx context.Context, req *pdpb.ReportMinResolvedTsRequest,
) (*pdpb.ReportMinResolvedTsResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	cl, err := claim.FromContext(ctx)
	if cl != nil {
		err = lead.ReportClaim(ctx, req.StoreId, *cl)
		if err == nil {
			err = lead.Peers().Reply(ctx)
		}
	}
	return &pdpb.ReportMinResolvedTsResponse{Header: s.header(err)}, nil
}

// GetMinTS implements pdpb.PDServer.
func (s *Service) GetMinTS(ctx context.Context, req *pdpb.GetMinTSRequest) (*pdpb.GetMinTSResponse, error) {
	lead, err := s.leading(req.GetHeader())
	if err != nil {
		return nil, err
	}
	ts, err := lead.timestamps(ctx, 1)
	return &pdpb.GetMinTSResponse{Header: s.header(err), Timestamp: ts.message()}, nil
}

func (t Timestamp) message() *pdpb.Timestamp {
	return &pdpb.Timestamp{Physical: t.Physical(), Logical: t.Logical()}
}
