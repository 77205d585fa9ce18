package authz

import (
	"bytes"
	"fmt"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/meta_storagepb"
	"github.com/pingcap/tipb/go-tipb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	endpoint "github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage"
)

// keyCheck checks the keys of a request against the allowed ranges. problem describes the first violation.
type keyCheck struct {
	verb    string
	allowed []Range
	problem string
}

func (u *keyCheck) key(keys ...[]byte) *keyCheck {
	for _, k := range keys {
		if u.problem == "" && !contains(u.allowed, k, append(bytes.Clone(k), 0)) {
			u.problem = fmt.Sprintf("%s key %q", u.verb, k)
		}
	}
	return u
}

// scan checks the range [start, end). An empty end means no upper bound.
func (u *keyCheck) scan(start, end []byte) *keyCheck {
	if u.problem == "" && !contains(u.allowed, start, end) {
		u.problem = fmt.Sprintf("%s keys from %q to %q", u.verb, start, end)
	}
	return u
}

// scanFrom is scan for requests in which start is the upper bound of a reverse scan.
func (u *keyCheck) scanFrom(start, end []byte, reverse bool) *keyCheck {
	if reverse {
		start, end = end, start
	}
	return u.scan(start, end)
}

func (u *keyCheck) ranges(list []*kvrpcpb.KeyRange, reverse bool) *keyCheck {
	for _, r := range list {
		u.scanFrom(r.GetStartKey(), r.GetEndKey(), reverse)
	}
	return u
}

func (u *keyCheck) mutations(list []*kvrpcpb.Mutation) *keyCheck {
	for _, m := range list {
		u.key(m.GetKey())
	}
	return u
}

// contains reports whether a single one of the ranges covers [start, end).
func contains(ranges []Range, start, end []byte) bool {
	for _, r := range ranges {
		if bytes.Compare(r.Start, start) <= 0 &&
			(len(r.End) == 0 || len(end) > 0 && bytes.Compare(start, r.End) < 0 && bytes.Compare(end, r.End) <= 0) {
			return true
		}
	}
	return false
}

// violation describes the first access in req that the rights do not allow, or returns "" if there is none. A request of an unknown
// type is a violation.
func (r *rights) violation(req any) string {
	if u := r.checkTxn(req); u != nil {
		return u.problem
	}
	if u := r.checkRaw(req); u != nil {
		return u.problem
	}
	switch m := req.(type) {
	case *coprocessor.Request:
		return r.checkCoprocessor(m)
	case *etcdserverpb.RangeRequest:
		return checkRecords(safePointPrefix, m.Key, m.RangeEnd)
	case *meta_storagepb.GetRequest:
		return checkRecords(discoveryPrefix, m.Key, m.RangeEnd)
	}
	return fmt.Sprintf("send a %T", req)
}

// checkTxn checks a transactional request. It returns nil for other requests.
func (r *rights) checkTxn(req any) *keyCheck {
	read, write := &keyCheck{verb: "read", allowed: r.read.txn}, &keyCheck{verb: "write", allowed: r.write.txn}
	switch m := req.(type) {
	case *kvrpcpb.GetRequest:
		return read.key(m.Key)
	case *kvrpcpb.BatchGetRequest:
		return read.key(m.Keys...)
	case *kvrpcpb.BufferBatchGetRequest:
		return read.key(m.Keys...)
	case *kvrpcpb.ScanRequest:
		return read.scanFrom(m.StartKey, m.EndKey, m.Reverse)
	case *kvrpcpb.ScanLockRequest:
		return read.scan(m.StartKey, m.EndKey)
	case *kvrpcpb.MvccGetByKeyRequest:
		return read.key(m.Key)
	case *kvrpcpb.CheckTxnStatusRequest: // readers check the status of the locks that they encounter
		return read.key(m.PrimaryKey)
	case *kvrpcpb.PrewriteRequest:
		return write.mutations(m.Mutations).key(m.PrimaryLock).key(m.Secondaries...)
	case *kvrpcpb.FlushRequest:
		return write.mutations(m.Mutations).key(m.PrimaryKey)
	case *kvrpcpb.PessimisticLockRequest:
		if len(m.Mutations) > 0 && storage.IsRangeOp(m.Mutations[0].GetOp()) { // some apply to all locks of the transaction
			return write.scan(nil, nil)
		}
		return write.mutations(m.Mutations).key(m.PrimaryLock)
	case *kvrpcpb.PessimisticRollbackRequest:
		if len(m.Keys) == 0 { // all locks of the transaction
			return write.scan(nil, nil)
		}
		return write.key(m.Keys...)
	case *kvrpcpb.CommitRequest:
		if len(m.PrimaryKey) > 0 {
			write.key(m.PrimaryKey)
		}
		return write.key(m.Keys...)
	case *kvrpcpb.BatchRollbackRequest:
		return write.key(m.Keys...)
	case *kvrpcpb.CleanupRequest:
		return write.key(m.Key)
	case *kvrpcpb.TxnHeartBeatRequest:
		return write.key(m.PrimaryLock)
	case *kvrpcpb.CheckSecondaryLocksRequest:
		return write.key(m.Keys...)
	case *kvrpcpb.ResolveLockRequest: // without keys, it applies to all keys that the client may write; see Guard.Writable
		return write.key(m.Keys...)
	case *kvrpcpb.DeleteRangeRequest:
		return write.scan(m.StartKey, m.EndKey)
	}
	return nil
}

// checkRaw checks a raw request. It returns nil for other requests.
func (r *rights) checkRaw(req any) *keyCheck {
	read, write := &keyCheck{verb: "read", allowed: r.read.raw}, &keyCheck{verb: "write", allowed: r.write.raw}
	switch m := req.(type) {
	case *kvrpcpb.RawGetRequest:
		return read.key(m.Key)
	case *kvrpcpb.RawGetKeyTTLRequest:
		return read.key(m.Key)
	case *kvrpcpb.RawBatchGetRequest:
		return read.key(m.Keys...)
	case *kvrpcpb.RawScanRequest:
		return read.scanFrom(m.StartKey, m.EndKey, m.Reverse)
	case *kvrpcpb.RawBatchScanRequest:
		return read.ranges(m.Ranges, m.Reverse)
	case *kvrpcpb.RawChecksumRequest:
		return read.ranges(m.Ranges, false)
	case *kvrpcpb.RawCoprocessorRequest: // exports key-value pairs
		return read.ranges(m.Ranges, false)
	case *kvrpcpb.RawPutRequest:
		return write.key(m.Key)
	case *kvrpcpb.RawBatchPutRequest:
		for _, p := range m.Pairs {
			write.key(p.GetKey())
		}
		return write
	case *kvrpcpb.RawDeleteRequest:
		return write.key(m.Key)
	case *kvrpcpb.RawBatchDeleteRequest:
		return write.key(m.Keys...)
	case *kvrpcpb.RawDeleteRangeRequest:
		return write.scan(m.StartKey, m.EndKey)
	case *kvrpcpb.RawCASRequest:
		return write.key(m.Key)
	}
	return nil
}

// checkCoprocessor checks a coprocessor request. The request reads its ranges and, if the plan has an IndexLookUp, any row of the
// tables that the plan scans.
func (r *rights) checkCoprocessor(req *coprocessor.Request) string {
	u := &keyCheck{verb: "read", allowed: r.read.txn}
	if req.Tp == dag.RequestSelectRaw {
		u.allowed = r.read.raw
	}
	read := func(ranges []*coprocessor.KeyRange) {
		for _, kr := range ranges {
			u.scan(kr.GetStart(), kr.GetEnd())
		}
	}
	versioned := func(ranges []*coprocessor.VersionedKeyRange) {
		for _, kr := range ranges {
			read([]*coprocessor.KeyRange{kr.GetRange()})
		}
	}
	read(req.Ranges)
	versioned(req.VersionedRanges)
	for _, t := range req.Tasks {
		read(t.GetRanges())
		versioned(t.GetVersionedRanges())
	}
	for _, t := range req.TableShardInfos {
		for _, shard := range t.GetShardInfos() {
			read(shard.GetRanges())
		}
	}
	if u.problem != "" || req.Tp != dag.RequestSelect && req.Tp != dag.RequestSelectWithWrites {
		return u.problem
	}
	plan, err := endpoint.DecodePlan(req) // checks the nesting depth before it decodes
	if err != nil {
		return "" // the coprocessor rejects the request for the same reason
	}
	list := plan.Executors
	if plan.RootExecutor != nil {
		list = executor.PostOrder(plan.RootExecutor)
	}
	lookUp := false
	for _, e := range list {
		lookUp = lookUp || e.GetTp() == tipb.ExecType_TypeIndexLookUp
	}
	for _, e := range list {
		if scan := e.GetTblScan(); lookUp && scan != nil {
			rows := tablekey.RecordRange(scan.TableId)
			u.scan(rows.Start, rows.End)
		}
	}
	return u.problem
}

// safePointPrefix is the prefix of the etcd keys from which TiKV's clients read the GC safe point.
const safePointPrefix = "/tidb/store/gcworker/"

// discoveryPrefix is the prefix of the etcd keys at which PD's client looks for microservices when it connects. Scree has none, but
// the client retries a refused request for seconds.
const discoveryPrefix = "/ms/"

// checkRecords returns "" if a read of etcd stays below prefix, and otherwise describes it.
func checkRecords(prefix string, key, end []byte) string {
	allowed := []Range{{[]byte(prefix), prefixEnd([]byte(prefix))}}
	if bytes.HasPrefix(key, []byte(prefix)) && (len(end) == 0 || contains(allowed, key, end) && !bytes.Equal(end, []byte{0})) {
		return ""
	}
	return "read the placement driver's records"
}
