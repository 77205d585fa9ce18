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
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// countingDialer gives stores that count what the gateway reads and writes there.
type countingDialer struct {
	kvclient.Dialer
	traffic *insight.Traffic
}

// countedStore has all that the gateway asks of stores.
type countedStore struct {
	store
	traffic *insight.Traffic
}

type store interface {
	distsql.Store
	kvclient.Importer
	GetLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error)
}

// Dial implements kvclient.Dialer.
func (d countingDialer) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	s, ok := st.(store)
	if !ok {
		return nil, fmt.Errorf("%T is no store for a gateway", st)
	}
	return countedStore{s, d.traffic}, nil
}

// tally adds up the bytes of keys that follow each other in a table.
type tally struct {
	add    func(insight.Place, int)
	region uint64
	table  int64
	bytes  int
}

func (t *tally) key(key []byte, bytes int) {
	if table := tablekey.TableID(key); table != t.table {
		t.end()
		t.table = table
	}
	t.bytes += bytes
}

// end counts what was added up. Keys of no table are the catalog's.
func (t *tally) end() {
	if t.table != 0 && t.bytes > 0 {
		t.add(insight.Place{Region: t.region, Table: t.table}, t.bytes)
	}
	t.bytes = 0
}

func (s countedStore) reads(at *kvrpcpb.Context) *tally {
	return &tally{add: s.traffic.Read, region: at.GetRegionId()}
}

func (s countedStore) writes(at *kvrpcpb.Context) *tally {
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

func (s countedStore) pairs(at *kvrpcpb.Context, pairs []*kvrpcpb.KvPair) {
	t := s.reads(at)
	for _, p := range pairs {
		t.key(p.Key, len(p.Key)+len(p.Value))
	}
	t.end()
}

// KvBatchGet implements kvclient.Store.
func (s countedStore) KvBatchGet(ctx context.Context, req *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error) {
	resp, err := s.store.KvBatchGet(ctx, req)
	s.pairs(req.Context, resp.GetPairs())
	return resp, err
}

// KvScan implements kvclient.Store.
func (s countedStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	resp, err := s.store.KvScan(ctx, req)
	s.pairs(req.Context, resp.GetPairs())
	return resp, err
}

func (s countedStore) mutations(at *kvrpcpb.Context, list []*kvrpcpb.Mutation) {
	t := s.writes(at)
	for _, m := range list {
		t.key(m.Key, len(m.Key)+len(m.Value))
	}
	t.end()
}

// KvPrewrite implements kvclient.Store.
func (s countedStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	s.mutations(req.Context, req.Mutations)
	return s.store.KvPrewrite(ctx, req)
}

// KvFlush implements kvclient.Store.
func (s countedStore) KvFlush(ctx context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	s.mutations(req.Context, req.Mutations)
	return s.store.KvFlush(ctx, req)
}

// ImportPairs implements kvclient.Importer. All pairs are of one table.
func (s countedStore) ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs) (*errorpb.Error, error) {
	if pairs.Len() > 0 {
		t := s.writes(at)
		t.key(pairs.Keys.At(0), pairs.Bytes())
		t.end()
	}
	return s.store.ImportPairs(ctx, at, ts, pairs)
}

func (s countedStore) scanned(req *coprocessor.Request, resp *coprocessor.Response) {
	if len(req.Ranges) > 0 {
		t := s.reads(req.Context)
		t.key(req.Ranges[0].Start, int(resp.GetExecDetailsV2().GetScanDetailV2().GetProcessedVersionsSize()))
		t.end()
	}
}

// Coprocessor implements kvclient.Store.
func (s countedStore) Coprocessor(ctx context.Context, req *coprocessor.Request) (*coprocessor.Response, error) {
	resp, err := s.store.Coprocessor(ctx, req)
	s.scanned(req, resp)
	return resp, err
}

// Query implements distsql.Store.
func (s countedStore) Query(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error) (*coprocessor.Response, error) {
	resp, err := s.store.Query(ctx, req, given, sink)
	s.scanned(req, resp)
	return resp, err
}
