package infoschema

import (
	"context"
	"encoding/hex"
	"strconv"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
)

// rowLockProducers make the rows of performance_schema's tables about locks of rows, with the words that InnoDB has for them.
var rowLockProducers = map[string]func(context.Context, Source) ([]Row, error){
	"data_locks":      dataLocks,
	"data_lock_waits": dataLockPairs,
}

// lockEngine is what MySQL calls the owner of row locks.
const lockEngine = "INNODB"

// dataLocks has a row for each lock, and for each request that waits for one.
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
	for _, w := range waits { // one for each that is waited for
		if id := lockID(w.Txn, w.Key); id != last {
			rows, last = appendLock(rows, src, threads, w.Txn, w.Key, nil, "WAITING"), id
		}
	}
	return rows, nil
}

// appendLock adds a row, unless the table is gone, or hidden from the user.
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

// dataLockPairs has a row for each request and each transaction that it waits for.
func dataLockPairs(ctx context.Context, src Source) ([]Row, error) {
	waits, err := src.LockWaits(ctx)
	if err != nil {
		return nil, err
	}
	threads := threadsOf(src)
	var rows []Row
	for _, w := range waits {
		rows = append(rows, Row{lockEngine, lockID(w.Txn, w.Key), w.Txn, threads[w.Txn], lockID(w.WaitForTxn, w.Key), w.WaitForTxn, threads[w.WaitForTxn]})
	}
	return rows, nil
}

// lockID names the lock that a transaction has on a key, or waits for.
func lockID(txn uint64, key []byte) string {
	return strconv.FormatUint(txn, 10) + ":" + hex.EncodeToString(key)
}

// threadsOf are the connections of this gateway by their transactions.
func threadsOf(src Source) map[uint64]any {
	threads := make(map[uint64]any)
	for _, p := range src.Processes() {
		if p.StartTS != 0 {
			threads[p.StartTS] = p.ID
		}
	}
	return threads
}
