package kvclient

import (
	"context"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/txnrpc"
)

// Remote is a Store in another process, reached over gRPC.
type Remote struct {
	rpc      tikvpb.TikvClient
	extended txnrpc.Client
}

var _ Store = Remote{}

// NewRemote returns a Remote that sends its requests over conn.
func NewRemote(conn *grpc.ClientConn) Remote {
	return Remote{tikvpb.NewTikvClient(conn), txnrpc.Client{Conn: conn}}
}

// ReadBarrier asks the store for a read barrier; see TxnOptions.LocalReads.
func (r Remote) ReadBarrier(ctx context.Context, req *storage.BarrierRequest) (*storage.BarrierResponse, error) {
	return r.extended.ReadBarrier(ctx, req)
}

// KvGet implements Store.
func (r Remote) KvGet(ctx context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	return r.rpc.KvGet(ctx, req)
}

// KvBatchGet implements Store.
func (r Remote) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	return r.rpc.KvBatchGet(ctx, req)
}

// KvScan implements Store.
func (r Remote) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	return r.rpc.KvScan(ctx, req)
}

// KvPrewrite implements Store.
func (r Remote) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if storage.PiggybackOf(ctx) != nil {
		return r.extended.KvPrewrite(ctx, req)
	}
	return r.rpc.KvPrewrite(ctx, req)
}

// KvFlush implements Store.
func (r Remote) KvFlush(ctx context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	return r.rpc.KvFlush(ctx, req)
}

// KvBufferBatchGet implements Store.
func (r Remote) KvBufferBatchGet(ctx context.Context, req *kvrpcpb.BufferBatchGetRequest) (*kvrpcpb.BufferBatchGetResponse, error) {
	return r.rpc.KvBufferBatchGet(ctx, req)
}

// KvCommit implements Store.
func (r Remote) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	return r.rpc.KvCommit(ctx, req)
}

// KvBatchRollback implements Store.
func (r Remote) KvBatchRollback(ctx context.Context, req *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return r.rpc.KvBatchRollback(ctx, req)
}

// KvPessimisticLock implements Store.
func (r Remote) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	if storage.PiggybackOf(ctx) != nil {
		return r.extended.KvPessimisticLock(ctx, req)
	}
	if storage.EarlyLocks(ctx) {
		ctx = metadata.AppendToOutgoingContext(ctx, storage.EarlyLocksHeader, "1")
	}
	return r.rpc.KvPessimisticLock(ctx, req)
}

// KVPessimisticRollback implements Store.
func (r Remote) KVPessimisticRollback(
	ctx context.Context, req *kvrpcpb.PessimisticRollbackRequest,
) (*kvrpcpb.PessimisticRollbackResponse, error) {
	return r.rpc.KVPessimisticRollback(ctx, req)
}

// KvTxnHeartBeat implements Store.
func (r Remote) KvTxnHeartBeat(ctx context.Context, req *kvrpcpb.TxnHeartBeatRequest) (*kvrpcpb.TxnHeartBeatResponse, error) {
	return r.rpc.KvTxnHeartBeat(ctx, req)
}

// KvCheckTxnStatus implements Store.
func (r Remote) KvCheckTxnStatus(ctx context.Context, req *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return r.rpc.KvCheckTxnStatus(ctx, req)
}

// KvCheckSecondaryLocks implements Store.
func (r Remote) KvCheckSecondaryLocks(
	ctx context.Context, req *kvrpcpb.CheckSecondaryLocksRequest,
) (*kvrpcpb.CheckSecondaryLocksResponse, error) {
	return r.rpc.KvCheckSecondaryLocks(ctx, req)
}

// KvResolveLock implements Store.
func (r Remote) KvResolveLock(ctx context.Context, req *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	return r.rpc.KvResolveLock(ctx, req)
}

// KvScanLock implements Store.
func (r Remote) KvScanLock(ctx context.Context, req *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
	return r.rpc.KvScanLock(ctx, req)
}

// GetStoreSafeTS implements Store.
func (r Remote) GetStoreSafeTS(ctx context.Context, req *kvrpcpb.StoreSafeTSRequest) (*kvrpcpb.StoreSafeTSResponse, error) {
	return r.rpc.GetStoreSafeTS(ctx, req)
}

// GetLockWaitInfo returns the store's lock waits. Client.LockWaits uses it.
func (r Remote) GetLockWaitInfo(
	ctx context.Context, req *kvrpcpb.GetLockWaitInfoRequest,
) (*kvrpcpb.GetLockWaitInfoResponse, error) {
	return r.rpc.GetLockWaitInfo(ctx, req)
}

// GetTiFlashSystemTable returns a system table of the store. Client.SystemTable uses it.
func (r Remote) GetTiFlashSystemTable(
	ctx context.Context, req *kvrpcpb.TiFlashSystemTableRequest,
) (*kvrpcpb.TiFlashSystemTableResponse, error) {
	return r.rpc.GetTiFlashSystemTable(ctx, req)
}

// KvDeleteRange implements Store.
func (r Remote) KvDeleteRange(ctx context.Context, req *kvrpcpb.DeleteRangeRequest) (*kvrpcpb.DeleteRangeResponse, error) {
	return r.rpc.KvDeleteRange(ctx, req)
}

// KvPrepareFlashbackToVersion implements Store.
func (r Remote) KvPrepareFlashbackToVersion(
	ctx context.Context, req *kvrpcpb.PrepareFlashbackToVersionRequest,
) (*kvrpcpb.PrepareFlashbackToVersionResponse, error) {
	return r.rpc.KvPrepareFlashbackToVersion(ctx, req)
}

// KvFlashbackToVersion implements Store.
func (r Remote) KvFlashbackToVersion(
	ctx context.Context, req *kvrpcpb.FlashbackToVersionRequest,
) (*kvrpcpb.FlashbackToVersionResponse, error) {
	return r.rpc.KvFlashbackToVersion(ctx, req)
}

// MvccGetByKey implements Store.
func (r Remote) MvccGetByKey(ctx context.Context, req *kvrpcpb.MvccGetByKeyRequest) (*kvrpcpb.MvccGetByKeyResponse, error) {
	return r.rpc.MvccGetByKey(ctx, req)
}

// SplitRegion implements Store.
func (r Remote) SplitRegion(ctx context.Context, req *kvrpcpb.SplitRegionRequest) (*kvrpcpb.SplitRegionResponse, error) {
	return r.rpc.SplitRegion(ctx, req)
}

// Coprocessor implements Store.
func (r Remote) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	return r.rpc.Coprocessor(ctx, req)
}

// RawGet implements Store.
func (r Remote) RawGet(ctx context.Context, req *kvrpcpb.RawGetRequest) (*kvrpcpb.RawGetResponse, error) {
	return r.rpc.RawGet(ctx, req)
}

// RawBatchGet implements Store.
func (r Remote) RawBatchGet(ctx context.Context, req *kvrpcpb.RawBatchGetRequest) (*kvrpcpb.RawBatchGetResponse, error) {
	return r.rpc.RawBatchGet(ctx, req)
}

// RawGetKeyTTL implements Store.
func (r Remote) RawGetKeyTTL(ctx context.Context, req *kvrpcpb.RawGetKeyTTLRequest) (*kvrpcpb.RawGetKeyTTLResponse, error) {
	return r.rpc.RawGetKeyTTL(ctx, req)
}

// RawPut implements Store.
func (r Remote) RawPut(ctx context.Context, req *kvrpcpb.RawPutRequest) (*kvrpcpb.RawPutResponse, error) {
	return r.rpc.RawPut(ctx, req)
}

// RawBatchPut implements Store.
func (r Remote) RawBatchPut(ctx context.Context, req *kvrpcpb.RawBatchPutRequest) (*kvrpcpb.RawBatchPutResponse, error) {
	return r.rpc.RawBatchPut(ctx, req)
}

// RawDelete implements Store.
func (r Remote) RawDelete(ctx context.Context, req *kvrpcpb.RawDeleteRequest) (*kvrpcpb.RawDeleteResponse, error) {
	return r.rpc.RawDelete(ctx, req)
}

// RawBatchDelete implements Store.
func (r Remote) RawBatchDelete(ctx context.Context, req *kvrpcpb.RawBatchDeleteRequest) (*kvrpcpb.RawBatchDeleteResponse, error) {
	return r.rpc.RawBatchDelete(ctx, req)
}

// RawScan implements Store.
func (r Remote) RawScan(ctx context.Context, req *kvrpcpb.RawScanRequest) (*kvrpcpb.RawScanResponse, error) {
	return r.rpc.RawScan(ctx, req)
}

// RawDeleteRange implements Store.
func (r Remote) RawDeleteRange(ctx context.Context, req *kvrpcpb.RawDeleteRangeRequest) (*kvrpcpb.RawDeleteRangeResponse, error) {
	return r.rpc.RawDeleteRange(ctx, req)
}

// RawCoprocessor implements Store.
func (r Remote) RawCoprocessor(ctx context.Context, req *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error) {
	return r.rpc.RawCoprocessor(ctx, req)
}

// RawCompareAndSwap implements Store.
func (r Remote) RawCompareAndSwap(ctx context.Context, req *kvrpcpb.RawCASRequest) (*kvrpcpb.RawCASResponse, error) {
	return r.rpc.RawCompareAndSwap(ctx, req)
}
