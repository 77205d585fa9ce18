package kvservice

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/txn"
)

// splitKeysMax bounds the keys of one SplitRegion.
const splitKeysMax = 4096

// splitRegion serves SplitRegion. Transactional clients read bounds that are encoded keys. Who splits raw keys of API
// V1 gets them as bounds, and so does everybody where there is nothing else, under V1 with TTL.
func (s *Service) splitRegion(ctx context.Context, req *kvrpcpb.SplitRegionRequest) (*kvrpcpb.SplitRegionResponse, error) {
	keys := req.SplitKeys
	if len(keys) == 0 && len(req.SplitKey) > 0 {
		keys = [][]byte{req.SplitKey}
	}
	if len(keys) == 0 || len(keys) > splitKeysMax {
		return nil, errors.New("SplitRegion: want 1 to 4096 keys")
	}
	plain := s.d.API == kvrpcpb.APIVersion_V1TTL || s.d.API == kvrpcpb.APIVersion_V1 && req.IsRawKv
	encoded := make([][]byte, len(keys))
	for i, k := range keys {
		if encoded[i] = k; !plain {
			encoded[i] = memcmp.AppendBytes(nil, k)
		}
	}
	regions, err := s.d.Splitter.SplitRegion(ctx, txn.RegionOf(req.Context), encoded)
	if err != nil {
		return nil, err
	}
	resp := &kvrpcpb.SplitRegionResponse{Regions: regions}
	if len(regions) == 2 {
		resp.Left, resp.Right = regions[0], regions[1] // where older clients look
	}
	return resp, nil
}

// resolveLock serves KvResolveLock. Without keys it is about all locks of a region, or those that the client may write.
func (s *Service) resolveLock(ctx context.Context, req *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	ranges, all := s.d.Guard.Writable(ctx)
	if all || len(req.Keys) > 0 {
		return s.d.Txn.ResolveLock(ctx, req)
	}
	for _, r := range ranges {
		resp, err := s.d.Txn.ResolveLocksWithin(ctx, req, r.Start, r.End)
		if err != nil || resp.Error != nil {
			return resp, err
		}
	}
	return &kvrpcpb.ResolveLockResponse{}, nil
}

// getStoreSafeTS serves GetStoreSafeTS.
func (s *Service) getStoreSafeTS(_ context.Context, req *kvrpcpb.StoreSafeTSRequest) (*kvrpcpb.StoreSafeTSResponse, error) {
	start, end := req.GetKeyRange().GetStartKey(), req.GetKeyRange().GetEndKey()
	if len(start) > 0 {
		start = memcmp.AppendBytes(nil, start)
	}
	if len(end) > 0 {
		end = memcmp.AppendBytes(nil, end)
	}
	return &kvrpcpb.StoreSafeTSResponse{SafeTs: s.d.SafeTimestamps.StoreSafeTS(start, end)}, nil
}

// checkLeaderMax bounds the regions of one CheckLeader.
const checkLeaderMax = 1 << 16

// checkLeader serves CheckLeader, for other stores.
func (s *Service) checkLeader(_ context.Context, req *kvrpcpb.CheckLeaderRequest) (*kvrpcpb.CheckLeaderResponse, error) {
	if len(req.Regions) > checkLeaderMax {
		return nil, status.Errorf(codes.InvalidArgument, "CheckLeader: %d regions, want at most %d", len(req.Regions), checkLeaderMax)
	}
	return &kvrpcpb.CheckLeaderResponse{Regions: s.d.SafeTimestamps.CheckLeaders(req.Regions), Ts: req.Ts}, nil
}

// getLockWaitInfo serves GetLockWaitInfo: the pessimistic lock requests that wait on this store.
func (s *Service) getLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error) {
	return &kvrpcpb.GetLockWaitInfoResponse{Entries: s.d.Txn.LockWaits()}, nil
}

// getSystemTable serves GetTiFlashSystemTable, for gateways. The request has the name of a table in place of SQL.
func (s *Service) getSystemTable(
	_ context.Context, req *kvrpcpb.TiFlashSystemTableRequest,
) (*kvrpcpb.TiFlashSystemTableResponse, error) {
	if req.Sql != dag.TableColumnarReplicas {
		return nil, status.Errorf(codes.Unimplemented, "system table %.64q is not supported", req.Sql)
	}
	data, err := json.Marshal(s.d.Coprocessor.Replicas().List())
	return &kvrpcpb.TiFlashSystemTableResponse{Data: data}, err
}

// getHealthFeedback serves GetHealthFeedback: the store is as fast as it can be.
func (s *Service) getHealthFeedback(_ context.Context, req *kvrpcpb.GetHealthFeedbackRequest) (*kvrpcpb.GetHealthFeedbackResponse, error) {
	const bestScore = 1
	return &kvrpcpb.GetHealthFeedbackResponse{
		HealthFeedback: &kvrpcpb.HealthFeedback{StoreId: s.d.StoreID, FeedbackSeqNo: 1, SlowScore: bestScore},
	}, nil
}

// broadcastTxnStatus takes in what clients say of transactions: it is about no region.
func (s *Service) broadcastTxnStatus(_ context.Context, req *kvrpcpb.BroadcastTxnStatusRequest) (*kvrpcpb.BroadcastTxnStatusResponse, error) {
	s.d.Txn.Learn(req.TxnStatus)
	return &kvrpcpb.BroadcastTxnStatusResponse{}, nil
}
