package infoschema

import (
	"context"
	"encoding/hex"
	"strconv"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// lockTables are the tables of performance_schema about locks. Row locks are described in InnoDB's terms.
func lockTables() []performanceTable {
	return []performanceTable{{
		name: "data_locks", rows: dataLocks,
		columns: `ENGINE s, ENGINE_LOCK_ID l, ENGINE_TRANSACTION_ID u, THREAD_ID u, OBJECT_SCHEMA s, OBJECT_NAME s, INDEX_NAME s,
			LOCK_TYPE s, LOCK_MODE s, LOCK_STATUS s, LOCK_DATA l`,
	}, {
		name: "data_lock_waits", rows: dataLockPairs,
		columns: `ENGINE s, REQUESTING_ENGINE_LOCK_ID l, REQUESTING_ENGINE_TRANSACTION_ID u, REQUESTING_THREAD_ID u,
			BLOCKING_ENGINE_LOCK_ID l, BLOCKING_ENGINE_TRANSACTION_ID u, BLOCKING_THREAD_ID u`,
	}, {
		name: "metadata_locks", rows: ownMetadataLocks, gathered: true, owner: "OWNER_THREAD_ID",
		columns: `OBJECT_TYPE s, OBJECT_SCHEMA s, OBJECT_NAME s, COLUMN_NAME s, OBJECT_INSTANCE_BEGIN u, LOCK_TYPE s, LOCK_DURATION s,
			LOCK_STATUS s, SOURCE s, OWNER_THREAD_ID u, OWNER_EVENT_ID u`,
	}}
}

// lockEngine is the storage engine name that MySQL reports for row locks.
const lockEngine = "INNODB"

// dataLocks returns one row per lock and one per waiting lock request.
func dataLocks(ctx context.Context, r *request) error {
	src := r.Source
	locks, err := src.Locks(ctx)
	if err != nil {
		return err
	}
	waits, err := src.LockWaits(ctx)
	if err != nil {
		return err
	}
	threads, err := threadsOf(ctx, src)
	if err != nil {
		return err
	}
	var rows []Row
	for _, l := range locks {
		mode := "X,REC_NOT_GAP"
		if l.LockType == kvrpcpb.Op_SharedPessimisticLock || l.LockType == kvrpcpb.Op_SharedLock {
			mode = "S,REC_NOT_GAP"
		}
		rows = appendLock(rows, src, threads, l.LockVersion, l.Key, mode, "GRANTED")
	}
	last := ""
	for _, w := range waits { // a request has one entry per blocking transaction
		if id := lockID(w.Txn, w.Key); id != last {
			rows, last = appendLock(rows, src, threads, w.Txn, w.Key, nil, "WAITING"), id
		}
	}
	r.rows = rows
	return nil
}

// appendLock appends a row, unless the table has been dropped or is hidden from the user.
func appendLock(rows []Row, src Source, threads map[uint64]any, txn uint64, key []byte, mode any, status string) []Row {
	k, err := tablekey.Decode(key)
	if err != nil {
		return rows
	}
	t := src.Schema().ByID(k.TableID)
	if t == nil {
		return rows
	}
	index, data := "PRIMARY", hex.EncodeToString(k.Rest)
	if k.Index {
		index = t.KeyName(k.IndexID)
	} else if len(k.Rest) == tablekey.IntHandleLen {
		if row, err := tablekey.DecodeIntHandle(k.Rest); err == nil {
			data = strconv.FormatInt(row, 10)
		}
	}
	return append(rows, Row{lockEngine, lockID(txn, key), txn, threads[txn], t.DB, t.Name, index, "RECORD", mode, status, data})
}

// dataLockPairs returns one row per pair of a waiting request and a transaction that blocks it.
func dataLockPairs(ctx context.Context, r *request) error {
	src := r.Source
	waits, err := src.LockWaits(ctx)
	if err != nil {
		return err
	}
	threads, err := threadsOf(ctx, src)
	if err != nil {
		return err
	}
	var rows []Row
	visible := src.Schema()
	for _, w := range waits {
		if k, err := tablekey.Decode(w.Key); !src.Access().Has(account.Process) && (err != nil || visible.EntryByID(k.TableID) == nil) {
			continue // the lock IDs contain the key
		}
		rows = append(rows, Row{lockEngine, lockID(w.Txn, w.Key), w.Txn, threads[w.Txn],
			lockID(w.WaitForTxn, w.Key), w.WaitForTxn, threads[w.WaitForTxn]})
	}
	r.rows = rows
	return nil
}

// lockID identifies the lock that a transaction holds or requests on a key.
func lockID(txn uint64, key []byte) string {
	return strconv.FormatUint(txn, 10) + ":" + hex.EncodeToString(key)
}

// threadsOf maps the start timestamps of the cluster's transactions to their connection ids.
func threadsOf(ctx context.Context, src Source) (map[uint64]any, error) {
	transactions, err := rowsOf(ctx, src, "CLUSTER_TIDB_TRX", "ID", "SESSION_ID")
	threads := make(map[uint64]any)
	for _, t := range transactions {
		threads[unsigned(t[0])] = t[1]
	}
	return threads, err
}
