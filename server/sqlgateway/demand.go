package sqlgateway

import (
	"context"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/server/hotspot"
)

// demandStore counts the requests of a node's gateway by region, as their leaders count those of all clients.
type demandStore struct {
	store
	demand *hotspot.Recorder
}

func demanded[Req interface{ GetContext() *kvrpcpb.Context }, Resp any](
	ctx context.Context, s demandStore, req Req, call func(context.Context, Req) (Resp, error),
) (Resp, error) {
	resp, err := call(ctx, req)
	s.record(req.GetContext(), req, resp)
	return resp, err
}

func (s demandStore) record(at *kvrpcpb.Context, req, resp any) {
	if access, ok := hotspot.Measure(req, resp); ok {
		access.Region = at.GetRegionId()
		s.demand.Record(access)
	}
}

// KvGet implements kvclient.Store.
func (s demandStore) KvGet(ctx context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	return demanded(ctx, s, req, s.store.KvGet)
}

// KvBatchGet implements kvclient.Store.
func (s demandStore) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	return demanded(ctx, s, req, s.store.KvBatchGet)
}

// KvScan implements kvclient.Store.
func (s demandStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	return demanded(ctx, s, req, s.store.KvScan)
}

// KvPessimisticLock implements kvclient.Store.
func (s demandStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	return demanded(ctx, s, req, s.store.KvPessimisticLock)
}

// KvPrewrite implements kvclient.Store.
func (s demandStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return demanded(ctx, s, req, s.store.KvPrewrite)
}

// KvFlush implements kvclient.Store.
func (s demandStore) KvFlush(ctx context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	return demanded(ctx, s, req, s.store.KvFlush)
}

// KvCommit implements kvclient.Store.
func (s demandStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	return demanded(ctx, s, req, s.store.KvCommit)
}

// Query implements distsql.Store.
func (s demandStore) Query(
	ctx context.Context, req *coprocessor.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	resp, err := s.store.Query(ctx, req, broadcasts, sink)
	s.record(req.Context, req, resp)
	return resp, err
}
