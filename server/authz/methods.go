package authz

import "strings"

// Need is the privilege that a method or an HTTP route requires.
type Need uint8

const (
	// Member allows only the cluster's own processes. It is the default for everything without a rule.
	Member Need = iota
	// Admin also allows administrators. It is for methods that inspect or change the cluster.
	Admin
	// Known allows every configured client.
	Known
	// Keys allows a client that has rights to all keys in the request.
	Keys
	// Public allows everybody. Only HTTP routes have it.
	Public
)

// methods maps each RPC of the stores and the placement driver to the privilege that it requires.
var methods = byMethod(map[string]map[Need]string{
	"tikvpb.Tikv": {
		Keys: `KvGet KvBatchGet KvBufferBatchGet KvScan KvScanLock MvccGetByKey KvCheckTxnStatus KvPrewrite KvFlush
			KvPessimisticLock KVPessimisticRollback KvCommit KvBatchRollback KvCleanup KvTxnHeartBeat KvCheckSecondaryLocks
			KvResolveLock KvDeleteRange RawGet RawBatchGet RawGetKeyTTL RawScan RawBatchScan RawChecksum RawPut RawBatchPut
			RawDelete RawBatchDelete RawDeleteRange RawCompareAndSwap RawCoprocessor Coprocessor CoprocessorStream`,
		Known: `BatchCommands GetStoreSafeTS GetHealthFeedback IsAlive`,
		Admin: `MvccGetByStartTs KvPrepareFlashbackToVersion KvFlashbackToVersion SplitRegion UnsafeDestroyRange
			RegisterLockObserver CheckLockObserver RemoveLockObserver PhysicalScanLock GetLockWaitInfo GetLockWaitHistory
			Compact KvGC KvImport`,
		Member: `Raft BatchRaft Snapshot TabletSnapshot CheckLeader ReadIndex BroadcastTxnStatus BatchCoprocessor
			DelegateCoprocessor DispatchMPPTask CancelMPPTask EstablishMPPConnection ReportMPPTaskStatus GetTiFlashSystemTable
			GetEstimateTiCICount TryAddLock TryMarkDelete tryAddLock tryMarkDelete EstablishDisaggTask CancelDisaggTask
			FetchDisaggPages GetDisaggConfig`,
	},
	"debugpb.Debug": {
		Admin: `Get RaftLog RegionInfo RegionSize ScanMvcc Compact InjectFailPoint RecoverFailPoint ListFailPoints GetMetrics
			CheckRegionConsistency ModifyTikvConfig GetRegionProperties GetStoreInfo GetClusterInfo GetAllRegionsInStore
			ResetToVersion GetRangeProperties FlashbackToVersion GetRegionReadProgress`,
	},
	"import_sstpb.ImportSST": {
		Member: `Write Ingest MultiIngest`,
		Admin: `SwitchMode GetMode Upload Compact SetDownloadSpeedLimit Download BatchDownload BatchDownloadLatestMVCC RawWrite
			DuplicateDetect Apply ClearFiles SuspendImportRPC AddForcePartitionRange RemoveForcePartitionRange`,
	},
	"scree.AutoIncrement": {Member: `Advance`},
	"scree.Backfill":      {Member: `Run`},
	"scree.Backup":        {Member: `Run`},
	"scree.Consistency":   {Admin: `Check`, Member: `Digest Discard VerifyColumns`},
	"scree.Txn":           {Member: `ReadBarrier Prewrite PessimisticLock`},
	"deadlock.Deadlock":   {Admin: `GetWaitForEntries`, Member: `Detect`},
	"arrow.flight.protocol.FlightService": {
		Keys:   `DoGet GetFlightInfo GetSchema`,
		Member: `DoPut DoAction DoExchange Handshake ListActions ListFlights PollFlightInfo`,
	},
	"grpc.health.v1.Health": {Known: `Check Watch List`},
	"scree.Relay":           {Member: `Tunnel`},

	"grpc.reflection.v1.ServerReflection":      {Known: `ServerReflectionInfo`},
	"grpc.reflection.v1alpha.ServerReflection": {Known: `ServerReflectionInfo`},

	"pdpb.PD": {
		Known: `GetClusterInfo GetMembers Tso GetMinTS GetDCLocationInfo IsBootstrapped IsSnapshotRecovering GetStore
			GetAllStores GetRegion GetPrevRegion GetRegionByID QueryRegion ScanRegions BatchScanRegions GetClusterConfig
			GetOperator GetExternalTimestamp GetGCSafePoint GetGCSafePointV2 WatchGCSafePointV2 GetAllGCSafePointV2 GetGCState
			GetAllKeyspacesGCStates`,
		Admin: `AllocID PutClusterConfig ScatterRegion SplitRegions SplitAndScatterRegions UpdateGCSafePoint
			UpdateServiceGCSafePoint UpdateGCSafePointV2 UpdateServiceSafePointV2 AdvanceGCSafePoint AdvanceTxnSafePoint
			SetGCBarrier DeleteGCBarrier SetGlobalGCBarrier DeleteGlobalGCBarrier StoreGlobalConfig LoadGlobalConfig
			WatchGlobalConfig SetExternalTimestamp`,
		Member: `Bootstrap PutStore StoreHeartbeat RegionHeartbeat AskSplit ReportSplit AskBatchSplit ReportBatchSplit
			SyncRegions SyncMaxTS ReportBuckets ReportMinResolvedTS`,
	},
	"keyspacepb.Keyspace": {
		Known: `LoadKeyspace LookupKeyspace LoadKeyspaceByID WatchKeyspaces GetAllKeyspaces`,
		Admin: `UpdateKeyspaceState`,
	},
	"meta_storagepb.MetaStorage": {Keys: `Get`, Member: `Watch Put Delete`},

	"etcdserverpb.KV":          {Keys: `Range`, Member: `Put DeleteRange Txn Compact`},
	"etcdserverpb.Watch":       {Member: `Watch`},
	"etcdserverpb.Lease":       {Member: `LeaseGrant LeaseRevoke LeaseKeepAlive LeaseTimeToLive LeaseLeases`},
	"etcdserverpb.Cluster":     {Known: `MemberList`, Member: `MemberAdd MemberRemove MemberUpdate MemberPromote`},
	"etcdserverpb.Maintenance": {Admin: `Status`, Member: `Alarm Defragment Hash HashKV Snapshot MoveLeader Downgrade`},
	"etcdserverpb.Auth": {
		Member: `AuthEnable AuthDisable AuthStatus Authenticate UserAdd UserGet UserList UserDelete UserChangePassword
			UserGrantRole UserRevokeRole RoleAdd RoleGet RoleList RoleDelete RoleGrantPermission RoleRevokePermission`,
	},
})

// FlightGet is the Arrow Flight method that reads rows.
const FlightGet = "/arrow.flight.protocol.FlightService/DoGet"

func byMethod(services map[string]map[Need]string) map[string]Need {
	all := make(map[string]Need)
	for service, needs := range services {
		for need, names := range needs {
			for _, name := range strings.Fields(names) {
				all["/"+service+"/"+name] = need
			}
		}
	}
	return all
}

// Rule returns what a method requires, and whether that is stated.
func Rule(method string) (need Need, ok bool) {
	need, ok = methods[method]
	return need, ok
}
