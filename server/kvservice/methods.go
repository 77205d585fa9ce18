package kvservice

import (
	"context"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/storage"
)

// This file implements the unary methods of tikvpb.TikvServer and kvclient.Store. Each one looks up its request type in the
// commands table and runs that handler.

// KvGet implements tikvpb.TikvServer.
func (s *Service) KvGet(ctx context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	return call[kvrpcpb.GetResponse](ctx, s, req)
}

// KvBatchGet implements tikvpb.TikvServer.
func (s *Service) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	return call[kvrpcpb.BatchGetResponse](ctx, s, req)
}

// KvScan implements tikvpb.TikvServer.
func (s *Service) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	return call[kvrpcpb.ScanResponse](ctx, s, req)
}

// KvPrewrite implements tikvpb.TikvServer.
func (s *Service) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if p := storage.PiggybackOf(ctx); p != nil {
		return s.prewriteWithTimestamps(ctx, req, p)
	}
	return call[kvrpcpb.PrewriteResponse](ctx, s, req)
}

// KvCommit implements tikvpb.TikvServer.
func (s *Service) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	return call[kvrpcpb.CommitResponse](ctx, s, req)
}

// KvBatchRollback implements tikvpb.TikvServer.
func (s *Service) KvBatchRollback(ctx context.Context, req *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return call[kvrpcpb.BatchRollbackResponse](ctx, s, req)
}

// KvCleanup implements tikvpb.TikvServer.
func (s *Service) KvCleanup(ctx context.Context, req *kvrpcpb.CleanupRequest) (*kvrpcpb.CleanupResponse, error) {
	return call[kvrpcpb.CleanupResponse](ctx, s, req)
}

// KvTxnHeartBeat implements tikvpb.TikvServer.
func (s *Service) KvTxnHeartBeat(ctx context.Context, req *kvrpcpb.TxnHeartBeatRequest) (*kvrpcpb.TxnHeartBeatResponse, error) {
	return call[kvrpcpb.TxnHeartBeatResponse](ctx, s, req)
}

// KvCheckTxnStatus implements tikvpb.TikvServer.
func (s *Service) KvCheckTxnStatus(
	ctx context.Context, req *kvrpcpb.CheckTxnStatusRequest,
) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return call[kvrpcpb.CheckTxnStatusResponse](ctx, s, req)
}

// KvCheckSecondaryLocks implements tikvpb.TikvServer.
func (s *Service) KvCheckSecondaryLocks(
	ctx context.Context, req *kvrpcpb.CheckSecondaryLocksRequest,
) (*kvrpcpb.CheckSecondaryLocksResponse, error) {
	return call[kvrpcpb.CheckSecondaryLocksResponse](ctx, s, req)
}

// KvResolveLock implements tikvpb.TikvServer.
func (s *Service) KvResolveLock(ctx context.Context, req *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	return call[kvrpcpb.ResolveLockResponse](ctx, s, req)
}

// KvScanLock implements tikvpb.TikvServer.
func (s *Service) KvScanLock(ctx context.Context, req *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
	return call[kvrpcpb.ScanLockResponse](ctx, s, req)
}

// KvDeleteRange implements tikvpb.TikvServer.
func (s *Service) KvDeleteRange(ctx context.Context, req *kvrpcpb.DeleteRangeRequest) (*kvrpcpb.DeleteRangeResponse, error) {
	return call[kvrpcpb.DeleteRangeResponse](ctx, s, req)
}

// KvPessimisticLock implements tikvpb.TikvServer.
func (s *Service) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	if len(metadata.ValueFromIncomingContext(ctx, storage.EarlyLocksHeader)) > 0 {
		ctx = storage.WithEarlyLocks(ctx)
	}
	if p := storage.PiggybackOf(ctx); p != nil {
		defer func() { p.TS = s.localTS(ctx) }()
	}
	return call[kvrpcpb.PessimisticLockResponse](ctx, s, req)
}

// KVPessimisticRollback implements tikvpb.TikvServer.
func (s *Service) KVPessimisticRollback(
	ctx context.Context, req *kvrpcpb.PessimisticRollbackRequest,
) (*kvrpcpb.PessimisticRollbackResponse, error) {
	return call[kvrpcpb.PessimisticRollbackResponse](ctx, s, req)
}

// KvFlush implements tikvpb.TikvServer.
func (s *Service) KvFlush(ctx context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	return call[kvrpcpb.FlushResponse](ctx, s, req)
}

// KvBufferBatchGet implements tikvpb.TikvServer.
func (s *Service) KvBufferBatchGet(
	ctx context.Context, req *kvrpcpb.BufferBatchGetRequest,
) (*kvrpcpb.BufferBatchGetResponse, error) {
	return call[kvrpcpb.BufferBatchGetResponse](ctx, s, req)
}

// KvPrepareFlashbackToVersion implements tikvpb.TikvServer.
func (s *Service) KvPrepareFlashbackToVersion(
	ctx context.Context, req *kvrpcpb.PrepareFlashbackToVersionRequest,
) (*kvrpcpb.PrepareFlashbackToVersionResponse, error) {
	return call[kvrpcpb.PrepareFlashbackToVersionResponse](ctx, s, req)
}

// KvFlashbackToVersion implements tikvpb.TikvServer.
func (s *Service) KvFlashbackToVersion(
	ctx context.Context, req *kvrpcpb.FlashbackToVersionRequest,
) (*kvrpcpb.FlashbackToVersionResponse, error) {
	return call[kvrpcpb.FlashbackToVersionResponse](ctx, s, req)
}

// MvccGetByKey implements tikvpb.TikvServer.
func (s *Service) MvccGetByKey(ctx context.Context, req *kvrpcpb.MvccGetByKeyRequest) (*kvrpcpb.MvccGetByKeyResponse, error) {
	return call[kvrpcpb.MvccGetByKeyResponse](ctx, s, req)
}

// MvccGetByStartTs implements tikvpb.TikvServer.
func (s *Service) MvccGetByStartTs(
	ctx context.Context, req *kvrpcpb.MvccGetByStartTsRequest,
) (*kvrpcpb.MvccGetByStartTsResponse, error) {
	return call[kvrpcpb.MvccGetByStartTsResponse](ctx, s, req)
}

// ReadIndex implements tikvpb.TikvServer.
func (s *Service) ReadIndex(ctx context.Context, req *kvrpcpb.ReadIndexRequest) (*kvrpcpb.ReadIndexResponse, error) {
	return call[kvrpcpb.ReadIndexResponse](ctx, s, req)
}

// RawGet implements tikvpb.TikvServer.
func (s *Service) RawGet(ctx context.Context, req *kvrpcpb.RawGetRequest) (*kvrpcpb.RawGetResponse, error) {
	return call[kvrpcpb.RawGetResponse](ctx, s, req)
}

// RawBatchGet implements tikvpb.TikvServer.
func (s *Service) RawBatchGet(ctx context.Context, req *kvrpcpb.RawBatchGetRequest) (*kvrpcpb.RawBatchGetResponse, error) {
	return call[kvrpcpb.RawBatchGetResponse](ctx, s, req)
}

// RawGetKeyTTL implements tikvpb.TikvServer.
func (s *Service) RawGetKeyTTL(ctx context.Context, req *kvrpcpb.RawGetKeyTTLRequest) (*kvrpcpb.RawGetKeyTTLResponse, error) {
	return call[kvrpcpb.RawGetKeyTTLResponse](ctx, s, req)
}

// RawPut implements tikvpb.TikvServer.
func (s *Service) RawPut(ctx context.Context, req *kvrpcpb.RawPutRequest) (*kvrpcpb.RawPutResponse, error) {
	return call[kvrpcpb.RawPutResponse](ctx, s, req)
}

// RawBatchPut implements tikvpb.TikvServer.
func (s *Service) RawBatchPut(ctx context.Context, req *kvrpcpb.RawBatchPutRequest) (*kvrpcpb.RawBatchPutResponse, error) {
	return call[kvrpcpb.RawBatchPutResponse](ctx, s, req)
}

// RawDelete implements tikvpb.TikvServer.
func (s *Service) RawDelete(ctx context.Context, req *kvrpcpb.RawDeleteRequest) (*kvrpcpb.RawDeleteResponse, error) {
	return call[kvrpcpb.RawDeleteResponse](ctx, s, req)
}

// RawBatchDelete implements tikvpb.TikvServer.
func (s *Service) RawBatchDelete(ctx context.Context, req *kvrpcpb.RawBatchDeleteRequest) (*kvrpcpb.RawBatchDeleteResponse, error) {
	return call[kvrpcpb.RawBatchDeleteResponse](ctx, s, req)
}

// RawScan implements tikvpb.TikvServer.
func (s *Service) RawScan(ctx context.Context, req *kvrpcpb.RawScanRequest) (*kvrpcpb.RawScanResponse, error) {
	return call[kvrpcpb.RawScanResponse](ctx, s, req)
}

// RawBatchScan implements tikvpb.TikvServer.
func (s *Service) RawBatchScan(ctx context.Context, req *kvrpcpb.RawBatchScanRequest) (*kvrpcpb.RawBatchScanResponse, error) {
	return call[kvrpcpb.RawBatchScanResponse](ctx, s, req)
}

// RawDeleteRange implements tikvpb.TikvServer.
func (s *Service) RawDeleteRange(ctx context.Context, req *kvrpcpb.RawDeleteRangeRequest) (*kvrpcpb.RawDeleteRangeResponse, error) {
	return call[kvrpcpb.RawDeleteRangeResponse](ctx, s, req)
}

// RawCompareAndSwap implements tikvpb.TikvServer.
func (s *Service) RawCompareAndSwap(ctx context.Context, req *kvrpcpb.RawCASRequest) (*kvrpcpb.RawCASResponse, error) {
	return call[kvrpcpb.RawCASResponse](ctx, s, req)
}

// RawChecksum implements tikvpb.TikvServer.
func (s *Service) RawChecksum(ctx context.Context, req *kvrpcpb.RawChecksumRequest) (*kvrpcpb.RawChecksumResponse, error) {
	return call[kvrpcpb.RawChecksumResponse](ctx, s, req)
}

// RawCoprocessor implements tikvpb.TikvServer.
func (s *Service) RawCoprocessor(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error) {
	return call[kvrpcpb.RawCoprocessorResponse](ctx, s, req)
}

// SplitRegion implements tikvpb.TikvServer.
func (s *Service) SplitRegion(ctx context.Context, req *kvrpcpb.SplitRegionRequest) (*kvrpcpb.SplitRegionResponse, error) {
	return call[kvrpcpb.SplitRegionResponse](ctx, s, req)
}

// UnsafeDestroyRange implements tikvpb.TikvServer.
func (s *Service) UnsafeDestroyRange(
	ctx context.Context, req *kvrpcpb.UnsafeDestroyRangeRequest,
) (*kvrpcpb.UnsafeDestroyRangeResponse, error) {
	return call[kvrpcpb.UnsafeDestroyRangeResponse](ctx, s, req)
}

// BroadcastTxnStatus implements tikvpb.TikvServer.
func (s *Service) BroadcastTxnStatus(
	ctx context.Context, req *kvrpcpb.BroadcastTxnStatusRequest,
) (*kvrpcpb.BroadcastTxnStatusResponse, error) {
	return call[kvrpcpb.BroadcastTxnStatusResponse](ctx, s, req)
}

// RegisterLockObserver implements tikvpb.TikvServer.
func (s *Service) RegisterLockObserver(
	ctx context.Context, req *kvrpcpb.RegisterLockObserverRequest,
) (*kvrpcpb.RegisterLockObserverResponse, error) {
	return call[kvrpcpb.RegisterLockObserverResponse](ctx, s, req)
}

// CheckLockObserver implements tikvpb.TikvServer.
func (s *Service) CheckLockObserver(
	ctx context.Context, req *kvrpcpb.CheckLockObserverRequest,
) (*kvrpcpb.CheckLockObserverResponse, error) {
	return call[kvrpcpb.CheckLockObserverResponse](ctx, s, req)
}

// RemoveLockObserver implements tikvpb.TikvServer.
func (s *Service) RemoveLockObserver(
	ctx context.Context, req *kvrpcpb.RemoveLockObserverRequest,
) (*kvrpcpb.RemoveLockObserverResponse, error) {
	return call[kvrpcpb.RemoveLockObserverResponse](ctx, s, req)
}

// PhysicalScanLock implements tikvpb.TikvServer.
func (s *Service) PhysicalScanLock(
	ctx context.Context, req *kvrpcpb.PhysicalScanLockRequest,
) (*kvrpcpb.PhysicalScanLockResponse, error) {
	return call[kvrpcpb.PhysicalScanLockResponse](ctx, s, req)
}

// GetStoreSafeTS implements tikvpb.TikvServer.
func (s *Service) GetStoreSafeTS(ctx context.Context, req *kvrpcpb.StoreSafeTSRequest) (*kvrpcpb.StoreSafeTSResponse, error) {
	return call[kvrpcpb.StoreSafeTSResponse](ctx, s, req)
}

// CheckLeader implements tikvpb.TikvServer.
func (s *Service) CheckLeader(ctx context.Context, req *kvrpcpb.CheckLeaderRequest) (*kvrpcpb.CheckLeaderResponse, error) {
	return call[kvrpcpb.CheckLeaderResponse](ctx, s, req)
}

// GetLockWaitInfo implements tikvpb.TikvServer.
func (s *Service) GetLockWaitInfo(
	ctx context.Context, req *kvrpcpb.GetLockWaitInfoRequest,
) (*kvrpcpb.GetLockWaitInfoResponse, error) {
	return call[kvrpcpb.GetLockWaitInfoResponse](ctx, s, req)
}

// GetTiFlashSystemTable implements tikvpb.TikvServer.
func (s *Service) GetTiFlashSystemTable(
	ctx context.Context, req *kvrpcpb.TiFlashSystemTableRequest,
) (*kvrpcpb.TiFlashSystemTableResponse, error) {
	return call[kvrpcpb.TiFlashSystemTableResponse](ctx, s, req)
}

// GetHealthFeedback implements tikvpb.TikvServer.
func (s *Service) GetHealthFeedback(
	ctx context.Context, req *kvrpcpb.GetHealthFeedbackRequest,
) (*kvrpcpb.GetHealthFeedbackResponse, error) {
	return call[kvrpcpb.GetHealthFeedbackResponse](ctx, s, req)
}

// Coprocessor implements tikvpb.TikvServer.
func (s *Service) Coprocessor(ctx context.Context, req *copb.Request) (*copb.Response, error) {
	return call[copb.Response](ctx, s, req)
}
