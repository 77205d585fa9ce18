package kvclient

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// Store is one storage node as the client calls it: tikvpb's unary methods, by direct call in the same process or over
// gRPC to another. Safe for concurrent use.
type Store interface {
	KvGet(context.Context, *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error)
	KvBatchGet(context.Context, *kvrpcpb.BatchGetRequest) (*kvrpcpb.BatchGetResponse, error)
	KvScan(context.Context, *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error)
	KvPrewrite(context.Context, *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error)
	KvFlush(context.Context, *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error)
	KvBufferBatchGet(context.Context, *kvrpcpb.BufferBatchGetRequest) (*kvrpcpb.BufferBatchGetResponse, error)
	KvCommit(context.Context, *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error)
	KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error)
	KvPessimisticLock(context.Context, *kvrpcpb.PessimisticLockRequest) (*kvrpcpb.PessimisticLockResponse, error)
	KVPessimisticRollback(context.Context, *kvrpcpb.PessimisticRollbackRequest) (*kvrpcpb.PessimisticRollbackResponse, error)
	KvTxnHeartBeat(context.Context, *kvrpcpb.TxnHeartBeatRequest) (*kvrpcpb.TxnHeartBeatResponse, error)
	KvCheckTxnStatus(context.Context, *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error)
	KvCheckSecondaryLocks(context.Context, *kvrpcpb.CheckSecondaryLocksRequest) (*kvrpcpb.CheckSecondaryLocksResponse, error)
	KvResolveLock(context.Context, *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error)
	KvScanLock(context.Context, *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error)
	KvDeleteRange(context.Context, *kvrpcpb.DeleteRangeRequest) (*kvrpcpb.DeleteRangeResponse, error)
	KvPrepareFlashbackToVersion(context.Context, *kvrpcpb.PrepareFlashbackToVersionRequest) (*kvrpcpb.PrepareFlashbackToVersionResponse, error)
	KvFlashbackToVersion(context.Context, *kvrpcpb.FlashbackToVersionRequest) (*kvrpcpb.FlashbackToVersionResponse, error)
	GetStoreSafeTS(context.Context, *kvrpcpb.StoreSafeTSRequest) (*kvrpcpb.StoreSafeTSResponse, error)
	MvccGetByKey(context.Context, *kvrpcpb.MvccGetByKeyRequest) (*kvrpcpb.MvccGetByKeyResponse, error)
	SplitRegion(context.Context, *kvrpcpb.SplitRegionRequest) (*kvrpcpb.SplitRegionResponse, error)
	Coprocessor(context.Context, *coprocessor.Request) (*coprocessor.Response, error)

	RawGet(context.Context, *kvrpcpb.RawGetRequest) (*kvrpcpb.RawGetResponse, error)
	RawBatchGet(context.Context, *kvrpcpb.RawBatchGetRequest) (*kvrpcpb.RawBatchGetResponse, error)
	RawGetKeyTTL(context.Context, *kvrpcpb.RawGetKeyTTLRequest) (*kvrpcpb.RawGetKeyTTLResponse, error)
	RawPut(context.Context, *kvrpcpb.RawPutRequest) (*kvrpcpb.RawPutResponse, error)
	RawBatchPut(context.Context, *kvrpcpb.RawBatchPutRequest) (*kvrpcpb.RawBatchPutResponse, error)
	RawDelete(context.Context, *kvrpcpb.RawDeleteRequest) (*kvrpcpb.RawDeleteResponse, error)
	RawBatchDelete(context.Context, *kvrpcpb.RawBatchDeleteRequest) (*kvrpcpb.RawBatchDeleteResponse, error)
	RawScan(context.Context, *kvrpcpb.RawScanRequest) (*kvrpcpb.RawScanResponse, error)
	RawDeleteRange(context.Context, *kvrpcpb.RawDeleteRangeRequest) (*kvrpcpb.RawDeleteRangeResponse, error)
	RawCompareAndSwap(context.Context, *kvrpcpb.RawCASRequest) (*kvrpcpb.RawCASResponse, error)
	RawCoprocessor(context.Context, *kvrpcpb.RawCoprocessorRequest) (*kvrpcpb.RawCoprocessorResponse, error)
}

// inProcess reports whether st is called directly. Such a store keeps no pointer to a get or lock request after it has answered, so
// the caller may reuse the request.
func inProcess(st Store) bool {
	locator, ok := st.(interface{ InProcess() bool })
	return ok && locator.InProcess()
}

// Placement is what the client asks of the placement driver.
type Placement interface {
	// TS returns a new timestamp.
	TS(ctx context.Context) (uint64, error)
	// Region finds the region of an encoded key, with its leader (nil if unknown). A nil region means: not known now.
	Region(ctx context.Context, encodedKey []byte) (*metapb.Region, *metapb.Peer, error)
	// ScanRegions lists regions in order from the one that holds the encoded key start up to end (empty: unbounded), at most
	// limit. What is not known now is left out.
	ScanRegions(ctx context.Context, start, end []byte, limit int) ([]*pdpb.Region, error)
	// Store finds a store by id.
	Store(ctx context.Context, id uint64) (*metapb.Store, error)
}

// Dialer connects to a store. The client caches what it returns by address; closing connections is the dialer's business.
type Dialer interface {
	Dial(ctx context.Context, addr string) (Store, error)
}

// stores caches connections by store id.
type stores struct {
	placement Placement
	dialer    Dialer
	isSlow    func(id uint64) bool
	lookups   sharedLookups[uint64]

	mu      sync.RWMutex
	byID    map[uint64]Store
	shunned map[uint64]time.Time // until when
	zones   map[uint64]storeZone
}

// storeZone is the label zone of a store, which can change.
type storeZone struct {
	name  string
	until time.Time // when it is asked for again
}

// zoneAgeMax is how old the label of a store may be.
const zoneAgeMax = time.Minute

func newStores(p Placement, d Dialer) *stores {
	s := &stores{placement: p, dialer: d, byID: map[uint64]Store{}, shunned: map[uint64]time.Time{}, zones: map[uint64]storeZone{}}
	s.isSlow = func(uint64) bool { return false }
	if informed, ok := p.(interface{ IsSlowStore(id uint64) bool }); ok {
		s.isSlow = informed.IsSlowStore
	}
	return s
}

func (s *stores) get(ctx context.Context, id uint64) (Store, error) {
	if st := s.cached(id); st != nil {
		return st, nil
	}
	return s.connectOnce(ctx, id)
}

func (s *stores) cached(id uint64) Store {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byID[id]
}

func (s *stores) connectOnce(ctx context.Context, id uint64) (st Store, err error) {
	missing := func() (uint64, bool) {
		st = s.cached(id)
		return id, st == nil
	}
	err = s.lookups.do(ctx, missing, func() (err error) {
		st, err = s.connect(ctx, id)
		return err
	})
	return st, err
}

func (s *stores) connect(ctx context.Context, id uint64) (Store, error) {
	meta, err := s.placement.Store(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("find store %d: %w", id, err)
	}
	st, err := s.dialer.Dial(ctx, meta.GetAddress())
	if err != nil {
		return nil, fmt.Errorf("dial store %d at %s: %w", id, meta.GetAddress(), err)
	}
	s.mu.Lock()
	s.byID[id] = st
	s.mu.Unlock()
	return st, nil
}

// all are the stores that are connected.
func (s *stores) all() []Store {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.byID))
}

// forget makes the next use of a store look up its address again.
func (s *stores) forget(id uint64) {
	s.mu.Lock()
	delete(s.byID, id)
	s.mu.Unlock()
}

// shun notes that a store cannot be reached, and forgets its address.
func (s *stores) shun(id uint64, until time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byID, id)
	s.shunned[id] = until
}

// zone is the label zone of a store, "" if it has none or is not known.
func (s *stores) zone(ctx context.Context, id uint64, now time.Time) string {
	s.mu.RLock()
	known := s.zones[id]
	s.mu.RUnlock()
	if now.Before(known.until) {
		return known.name
	}
	known.until = now.Add(zoneAgeMax)
	if meta, err := s.placement.Store(ctx, id); err == nil { // else what was known stands
		known.name = ""
		for _, l := range meta.GetLabels() {
			if strings.EqualFold(l.Key, "zone") {
				known.name = l.Value
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones[id] = known
	return known.name
}

// shuns tells whether reads that others can serve should leave the store alone.
func (s *stores) shuns(id uint64, now time.Time) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return now.Before(s.shunned[id]) || s.isSlow(id)
}
