package infoschema

import (
	"context"
	"encoding/hex"
	"strconv"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
)

// rowLockProducers maps the row lock tables of performance_schema to the functions that produce their rows, in InnoDB's terms.
var rowLockProducers = map[string]func(context.Context, Source) ([]Row, error){
	"data_locks":      dataLocks,
	"data_lock_waits": dataLockPairs,
}

// lockEngine is the storage engine name that MySQL reports for row locks.
const lockEngine = "INNODB"

// dataLocks returns one row per lock and one per waiting lock request.
func dataLocks(ctx context.Context, src Source) ([]Row, error) {
	locks, err := src.Locks(ctx)
	if err != nil {
		return nil, err
	}
	waits, err := src.LockWaits(ctx)
	if err != nil {
		return nil, err
	}
	threads := threadsOf(src)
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
	return rows, nil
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
func dataLockPairs(ctx context.Context, src Source) ([]Row, error) {
	waits, err := src.LockWaits(ctx)
	if err != nil {
		return nil, err
	}
	threads := threadsOf(src)
	var rows []Row
	for _, w := range waits {
		rows = append(rows, Row{lockEngine, lockID(w.Txn, w.Key), w.Txn, threads[w.Txn],
			lockID(w.WaitForTxn, w.Key), w.WaitForTxn, threads[w.WaitForTxn]})
	}
	return rows, nil
}

// lockID identifies the lock that a transaction holds or requests on a key.
func lockID(txn uint64, key []byte) string {
	return strconv.FormatUint(txn, 10) + ":" + hex.EncodeToString(key)
}

// threadsOf maps the start timestamps of this gateway's transactions to their connection ids.
func threadsOf(src Source) map[uint64]any {
	threads := make(map[uint64]any)
	for _, p := range src.Processes() {
		if p.StartTS != 0 {
			threads[p.StartTS] = p.ID
		}
	}
	return threads
}
