package kvservice

import (
	"cmp"
	"context"
	"reflect"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"

	"github.com/scree-db/scree/storage/raw"
	"github.com/scree-db/scree/storage/txn"
)

// command describes a unary method of tikvpb.Tikv. gRPC calls, batched commands and in-process calls are all dispatched through its
// entry in commands.
type command struct {
	method string // name in tikvpb.Tikv
	path   string // full gRPC method name
	metric string // TiKV's name for the method in metrics
	access access
	// transactional requests are checked against the store's API version here. The raw service checks raw requests itself.
	transactional bool
	// hasDeadline indicates that run enforces the request's time limit itself.
	hasDeadline       bool
	request, response reflect.Type // pointer types
	run               func(s *Service, ctx context.Context, req any) (resp any, err error)
	index             int // position in commands
}

// access classifies a command as a read or a write.
type access string

const (
	reads  access = "reads"
	writes access = "writes" // includes locking keys and finishing transactions
)

// commands is the dispatch table.
var commands = []*command{
	txnCommand("KvGet", "kv_get", reads, (*txn.Manager).Get),
	txnCommand("KvBatchGet", "kv_batch_get", reads, (*txn.Manager).BatchGet),
	txnCommand("KvScan", "kv_scan", reads, (*txn.Manager).Scan),
	txnCommand("KvPrewrite", "kv_prewrite", writes, (*txn.Manager).Prewrite),
	txnCommand("KvCommit", "kv_commit", writes, (*txn.Manager).Commit),
	txnCommand("KvBatchRollback", "kv_batch_rollback", writes, (*txn.Manager).BatchRollback),
	txnCommand("KvCleanup", "kv_cleanup", writes, (*txn.Manager).Cleanup),
	txnCommand("KvTxnHeartBeat", "kv_txn_heart_beat", writes, (*txn.Manager).TxnHeartBeat),
	txnCommand("KvCheckTxnStatus", "kv_check_txn_status", writes, (*txn.Manager).CheckTxnStatus),
	txnCommand("KvCheckSecondaryLocks", "kv_check_secondary_locks", writes, (*txn.Manager).CheckSecondaryLocks),
	txnServiceCommand("KvResolveLock", "kv_resolve_lock", writes, (*Service).resolveLock),
	txnCommand("KvScanLock", "kv_scan_lock", reads, (*txn.Manager).ScanLock),
	txnServiceCommand("KvDeleteRange", "kv_delete_range", writes, (*Service).deleteRange),
	txnCommand("KvPessimisticLock", "kv_pessimistic_lock", writes, (*txn.Manager).PessimisticLock),
	txnCommand("KVPessimisticRollback", "kv_pessimistic_rollback", writes, (*txn.Manager).PessimisticRollback),
	txnCommand("KvFlush", "kv_flush", writes, (*txn.Manager).Flush),
	txnCommand("KvBufferBatchGet", "kv_buffer_batch_get", reads, (*txn.Manager).BufferBatchGet),
	txnCommand("KvPrepareFlashbackToVersion", "kv_prepare_flashback_to_version", writes, (*txn.Manager).PrepareFlashbackToVersion),
	txnCommand("KvFlashbackToVersion", "kv_flashback_to_version", writes, (*txn.Manager).FlashbackToVersion),
	txnCommand("MvccGetByKey", "mvcc_get_by_key", reads, (*txn.Manager).MvccGetByKey),
	txnCommand("MvccGetByStartTs", "mvcc_get_by_start_ts", reads, (*txn.Manager).MvccGetByStartTs),
	txnCommand("ReadIndex", "read_index", reads, (*txn.Manager).ReadIndex),

	rawCommand("RawGet", "raw_get", reads, (*raw.Service).Get),
	rawCommand("RawBatchGet", "raw_batch_get", reads, (*raw.Service).BatchGet),
	rawCommand("RawGetKeyTTL", "raw_get_key_ttl", reads, (*raw.Service).GetKeyTTL),
	rawCommand("RawPut", "raw_put", writes, (*raw.Service).Put),
	rawCommand("RawBatchPut", "raw_batch_put", writes, (*raw.Service).BatchPut),
	rawCommand("RawDelete", "raw_delete", writes, (*raw.Service).Delete),
	rawCommand("RawBatchDelete", "raw_batch_delete", writes, (*raw.Service).BatchDelete),
	rawCommand("RawScan", "raw_scan", reads, (*raw.Service).Scan),
	rawCommand("RawBatchScan", "raw_batch_scan", reads, (*raw.Service).BatchScan),
	rawCommand("RawDeleteRange", "raw_delete_range", writes, (*raw.Service).DeleteRange),
	rawCommand("RawCompareAndSwap", "raw_compare_and_swap", writes, (*raw.Service).CompareAndSwap),
	rawCommand("RawChecksum", "raw_checksum", reads, (*raw.Service).Checksum),
	serviceCommand("RawCoprocessor", "raw_coprocessor", reads, (*Service).rawCoprocessor),

	coprocessorCommand,
	serviceCommand("SplitRegion", "split_region", writes, (*Service).splitRegion),
	serviceCommand("UnsafeDestroyRange", "unsafe_destroy_range", writes, (*Service).unsafeDestroyRange),
	serviceCommand("BroadcastTxnStatus", "broadcast_txn_status", reads, (*Service).broadcastTxnStatus),
	serviceCommand("RegisterLockObserver", "register_lock_observer", reads, (*Service).registerLockObserver),
	serviceCommand("CheckLockObserver", "check_lock_observer", reads, (*Service).checkLockObserver),
	serviceCommand("RemoveLockObserver", "remove_lock_observer", reads, (*Service).removeLockObserver),
	serviceCommand("PhysicalScanLock", "physical_scan_lock", reads, (*Service).physicalScanLock),
	serviceCommand("GetStoreSafeTS", "get_store_safe_ts", reads, (*Service).getStoreSafeTS),
	serviceCommand("CheckLeader", "check_leader", reads, (*Service).checkLeader),
	serviceCommand("GetLockWaitInfo", "get_lock_wait_info", reads, (*Service).getLockWaitInfo),
	serviceCommand("GetTiFlashSystemTable", "get_system_table", reads, (*Service).getSystemTable),
	serviceCommand("GetHealthFeedback", "get_health_feedback", reads, (*Service).getHealthFeedback),
	emptyCommand,
}

var (
	// coprocessorCommand is also the entry for CoprocessorStream and Query.
	coprocessorCommand = newCoprocessorCommand()
	// emptyCommand is a probe that occurs only in batches.
	emptyCommand = serviceCommand("", "empty", reads, (*Service).empty)
)

func newCoprocessorCommand() *command {
	c := txnServiceCommand("Coprocessor", "coprocessor", reads, (*Service).coprocessor)
	c.hasDeadline = true
	return c
}

// servicePath is the prefix of the full gRPC method names.
const servicePath = "/tikvpb.Tikv/"

// byRequest maps a request type to its command.
var byRequest = index(commands)

func index(commands []*command) map[reflect.Type]*command {
	byRequest := make(map[reflect.Type]*command, len(commands))
	for i, c := range commands {
		c.index, c.path = i, servicePath+cmp.Or(c.method, "BatchCommands")
		byRequest[c.request] = c
	}
	return byRequest
}

// serviceCommand returns the entry for a command that Service implements itself.
func serviceCommand[Q, R any](method, metric string, kind access, run func(*Service, context.Context, *Q) (*R, error)) *command {
	return &command{
		method: method, metric: metric, access: kind, request: reflect.TypeFor[*Q](), response: reflect.TypeFor[*R](),
		run: func(s *Service, ctx context.Context, req any) (any, error) { return run(s, ctx, req.(*Q)) },
	}
}

func txnServiceCommand[Q, R any](method, metric string, kind access, run func(*Service, context.Context, *Q) (*R, error)) *command {
	c := serviceCommand(method, metric, kind, run)
	c.transactional = true
	return c
}

// txnCommand returns the entry for a command that the transaction manager implements.
func txnCommand[Q, R any](method, metric string, kind access, run func(*txn.Manager, context.Context, *Q) (*R, error)) *command {
	return txnServiceCommand(method, metric, kind, func(s *Service, ctx context.Context, req *Q) (*R, error) {
		return run(s.d.Txn, ctx, req)
	})
}

// rawCommand returns the entry for a command that the raw service implements.
func rawCommand[Q, R any](method, metric string, kind access, run func(*raw.Service, context.Context, *Q) (*R, error)) *command {
	return serviceCommand(method, metric, kind, func(s *Service, ctx context.Context, req *Q) (*R, error) {
		return run(s.d.Raw, ctx, req)
	})
}

// succeeded reports whether a response is free of errors. Only coprocessor responses are inspected; other responses count as
// successful.
func succeeded(resp any) bool {
	r, ok := resp.(*copb.Response)
	return !ok || r.RegionError == nil && r.OtherError == ""
}
