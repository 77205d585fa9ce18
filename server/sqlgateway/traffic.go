package sqlgateway

import (
	"context"
	"fmt"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/storage/txnrpc"
)

// countingDialer wraps each store connection in a countedStore.
type countingDialer struct {
	kvclient.Dialer
	traffic *insight.Traffic
	demand  *hotspot.Recorder // nil unless the gateway is part of a node
}

// countedStore counts the bytes read from and written to a store, by region and table.
type countedStore struct {
	store
	traffic *insight.Traffic
}

// store has all the methods that the gateway calls on a store.
type store interface {
	distsql.Store
	kvclient.Importer
	kvclient.RowImporter
	txnrpc.Barriers
	GetLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error)
	GetTiFlashSystemTable(context.Context, *kvrpcpb.TiFlashSystemTableRequest) (*kvrpcpb.TiFlashSystemTableResponse, error)
}

// Dial implements kvclient.Dialer.
func (d countingDialer) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	s, ok := st.(store)
	if !ok {
		return nil, fmt.Errorf("%T does not implement the store methods that a gateway needs", st)
	}
	if d.demand != nil {
		s = demandStore{s, d.demand}
	}
	return countedStore{s, d.traffic}, nil
}

// tally sums the bytes of consecutive keys of the same table, and reports each sum with one call to add.
type tally struct {
	add    func(insight.Place, int)
	region uint64
	table  int64
	bytes  int
}

func (t *tally) addKey(key []byte, bytes int) {
	if table := tablekey.TableID(key); table != t.table {
		t.flush()
		t.table = table
	}
	t.bytes += bytes
}

// flush reports the current sum. Keys outside tables belong to the catalog and are not counted.
func (t *tally) flush() {
	if t.table != 0 && t.bytes > 0 {
		t.add(insight.Place{Region: t.region, Table: t.table}, t.bytes)
	}
	t.bytes = 0
}

func (s countedStore) readTally(at *kvrpcpb.Context) *tally {
	return &tally{add: s.traffic.Read, region: at.GetRegionId()}
}

func (s countedStore) writeTally(at *kvrpcpb.Context) *tally {
	return &tally{add: s.traffic.Wrote, region: at.GetRegionId()}
}

// KvGet implements kvclient.Store.
func (s countedStore) KvGet(ctx context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	resp, err := s.store.KvGet(ctx, req)
	if table := tablekey.TableID(req.Key); table != 0 {
		s.traffic.Read(insight.Place{Region: req.Context.GetRegionId(), Table: table}, len(req.Key)+len(resp.GetValue()))
	}
	return resp, err
}

func (s countedStore) countPairs(at *kvrpcpb.Context, pairs []*kvrpcpb.KvPair) {
	t := s.readTally(at)
	for _, p := range pairs {
		t.addKey(p.Key, len(p.Key)+len(p.Value))
	}
	t.flush()
}

// KvBatchGet implements kvclient.Store.
func (s countedStore) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	resp, err := s.store.KvBatchGet(ctx, req)
	s.countPairs(req.Context, resp.GetPairs())
	return resp, err
}

// KvScan implements kvclient.Store.
func (s countedStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	resp, err := s.store.KvScan(ctx, req)
	s.countPairs(req.Context, resp.GetPairs())
	return resp, err
}

func (s countedStore) countMutations(at *kvrpcpb.Context, list []*kvrpcpb.Mutation) {
	t := s.writeTally(at)
	for _, m := range list {
		t.addKey(m.Key, len(m.Key)+len(m.Value))
	}
	t.flush()
}

// KvPrewrite implements kvclient.Store.
func (s countedStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	s.countMutations(req.Context, req.Mutations)
	return s.store.KvPrewrite(ctx, req)
}

// KvFlush implements kvclient.Store.
func (s countedStore) KvFlush(ctx context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	s.countMutations(req.Context, req.Mutations)
	return s.store.KvFlush(ctx, req)
}

// ImportPairs implements kvclient.Importer. All pairs belong to one table.
func (s countedStore) ImportPairs(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs,
) (*errorpb.Error, error) {
	s.countImport(at, pairs)
	return s.store.ImportPairs(ctx, at, ts, pairs)
}

// ImportRows implements kvclient.RowImporter.
func (s countedStore) ImportRows(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments kvclient.Segments,
) (*errorpb.Error, error) {
	s.countImport(at, pairs)
	return s.store.ImportRows(ctx, at, ts, pairs, segments)
}

func (s countedStore) countImport(at *kvrpcpb.Context, pairs *kvbatch.Pairs) {
	if pairs.Len() > 0 {
		t := s.writeTally(at)
		t.addKey(pairs.Keys.At(0), pairs.Bytes())
		t.flush()
	}
}

func (s countedStore) countScan(req *coprocessor.Request, resp *coprocessor.Response) {
	if len(req.Ranges) > 0 {
		t := s.readTally(req.Context)
		t.addKey(req.Ranges[0].Start, int(resp.GetExecDetailsV2().GetScanDetailV2().GetProcessedVersionsSize()))
		t.flush()
	}
}

// Coprocessor implements kvclient.Store.
func (s countedStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	resp, err := s.store.Coprocessor(ctx, req)
	s.countScan(req, resp)
	return resp, err
}

// Query implements distsql.Store.
func (s countedStore) Query(
	ctx context.Context, req *coprocessor.Request, broadcasts []*executor.Broadcast, sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	resp, err := s.store.Query(ctx, req, broadcasts, sink)
	s.countScan(req, resp)
	return resp, err
}
