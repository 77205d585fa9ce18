package infoschema

import (
	"context"
	"encoding/hex"
	"math"
	"strconv"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// lockTables are the tables of performance_schema about locks. Row locks are described in InnoDB's terms.
func lockTables() []performanceTable {
	return []performanceTable{{
		name: "data_locks", rows: dataLocks,
		columns: `ENGINE s, ENGINE_LOCK_ID l, ENGINE_TRANSACTION_ID u, THREAD_ID u, OBJECT_SCHEMA s, OBJECT_NAME s,
			PARTITION_NAME s, INDEX_NAME s, LOCK_TYPE s, LOCK_MODE s, LOCK_STATUS s, LOCK_DATA l, EVENT_ID u, SUBPARTITION_NAME s`,
		zeros: "OBJECT_INSTANCE_BEGIN",
	}, {
		name: "data_lock_waits", rows: dataLockPairs,
		columns: `ENGINE s, REQUESTING_ENGINE_LOCK_ID l, REQUESTING_ENGINE_TRANSACTION_ID u, REQUESTING_THREAD_ID u,
			BLOCKING_ENGINE_LOCK_ID l, BLOCKING_ENGINE_TRANSACTION_ID u, BLOCKING_THREAD_ID u, REQUESTING_EVENT_ID u,
			BLOCKING_EVENT_ID u`,
		zeros: "REQUESTING_OBJECT_INSTANCE_BEGIN BLOCKING_OBJECT_INSTANCE_BEGIN",
	}, {
		name: "metadata_locks", rows: ownMetadataLocks, gathered: true, owner: "OWNER_THREAD_ID",
		columns: `OBJECT_TYPE s, OBJECT_SCHEMA s, OBJECT_NAME s, COLUMN_NAME s, OBJECT_INSTANCE_BEGIN u, LOCK_TYPE s, LOCK_DURATION s,
			LOCK_STATUS s, SOURCE s, OWNER_THREAD_ID u, OWNER_EVENT_ID u`,
	}}
}

// lockEngine is the storage engine name that MySQL reports for row locks.
const lockEngine = "INNODB"

// rowLocksMax bounds the locks that are listed: a bulk write has as many as it has rows.
const rowLocksMax = 100_000

// dataLocks returns one row per lock and one per waiting lock request.
func dataLocks(ctx context.Context, r *request) error {
	src := r.Source
	locks, err := src.Client().Locks(ctx, tableKeys, math.MaxUint64, rowLocksMax)
	if err != nil {
		return err
	}
	ranges, err := listRangeLocks(ctx, src.Client(), tableKeys)
	if err != nil {
		return err
	}
	waits, err := src.Client().LockWaits(ctx)
	if err != nil {
		return err
	}
	threads, err := threadsOf(ctx, src)
	if err != nil {
		return err
	}
	var keys []*lockedKey
	tables := src.Schema()
	add := func(id string, txn uint64, key, end []byte, mode any, status string) {
		if k := newLockedKey(tables, key); k != nil { // else the table has been dropped, or is hidden from the user
			k.end, keys = end, append(keys, k)
			r.rows = append(r.rows, Row{lockEngine, id, txn, threads[txn], k.table.DB, k.table.Name, k.partitionName(),
				k.indexName(), "RECORD", mode, status})
		}
	}
	granted := make(map[string]bool)
	for _, l := range locks {
		shared := l.LockType == kvrpcpb.Op_SharedPessimisticLock || l.LockType == kvrpcpb.Op_SharedLock
		id := lockID(l.LockVersion, l.Key)
		granted[id] = true
		add(id, l.LockVersion, l.Key, nil, lockMode(shared), "GRANTED")
	}
	for _, l := range ranges {
		id, end := l.id(), l.End
		if l.isPoint() {
			end = nil
		}
		if !granted[id] && !l.isImplicit(waits) { // a transaction has one row for a single key
			granted[id] = true
			add(id, l.Txn, l.Start, end, l.mode(), "GRANTED")
		}
	}
	last := ""
	for _, w := range waits { // a request has one entry per blocking transaction
		if id := lockID(w.Txn, w.Key); id != last {
			mode, _ := describeWait(src, w)
			if mode == rangeMode(kvclient.RangeIntent) && granted[lockID(w.WaitForTxn, w.Key)] { // no gap is in its way
				mode = lockMode(false)
			}
			add(id, w.Txn, w.Key, nil, mode, "WAITING")
			last = id
		}
	}
	texts, err := lockData(ctx, src.Client(), src.Location(), keys)
	for i, text := range texts {
		r.rows[i] = append(r.rows[i], text)
	}
	return err
}

func lockMode(shared bool) string {
	if shared {
		return "S,REC_NOT_GAP"
	}
	return "X,REC_NOT_GAP"
}

// describeWait returns the mode of a waiting request and the time at which it began. Both are NULL if its client does not say.
func describeWait(src Source, w *deadlock.WaitForEntry) (mode, since any) {
	request, ok := kvclient.LockRequestOf(w)
	if !ok {
		return nil, nil
	}
	if request.Range != 0 {
		return rangeMode(request.Range), request.Since.In(src.Location())
	}
	return lockMode(request.Shared), request.Since.In(src.Location())
}

// dataLockPairs returns one row per pair of a waiting request and a transaction that blocks it.
func dataLockPairs(ctx context.Context, r *request) error {
	src := r.Source
	waits, err := src.Client().LockWaits(ctx)
	if err != nil {
		return err
	}
	threads, err := threadsOf(ctx, src)
	if err != nil {
		return err
	}
	held, err := rangeLocksBehind(ctx, src.Client(), waits)
	if err != nil {
		return err
	}
	var rows []Row
	visible := src.Schema()
	for _, w := range waits {
		if k, err := tablekey.Decode(w.Key); !src.Access().Has(account.Process) && (err != nil || visible.EntryByID(k.TableID) == nil) {
			continue // the lock IDs contain the key
		}
		request, _ := kvclient.LockRequestOf(w)
		rows = append(rows, Row{lockEngine, lockID(w.Txn, w.Key), w.Txn, threads[w.Txn],
			blockingLockID(w.WaitForTxn, held[w.WaitForTxn], w.Key, request.Range), w.WaitForTxn, threads[w.WaitForTxn]})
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

// innodbTransactions returns the transactions of all gateways as rows of INNODB_TRX. Columns that Scree does not track are NULL.
func innodbTransactions(ctx context.Context, t *schema.Table, src Source) ([]Row, error) {
	var rows []Row
	for _, p := range src.Processes() {
		if p.StartTS == 0 {
			continue
		}
		state := "RUNNING"
		if p.State == LockingState {
			state = "LOCK WAIT"
		}
		row := make(Row, 25)
		row[0], row[1], row[2], row[6], row[7] = p.StartTS, state, tso.Time(p.StartTS).In(src.Location()), p.ID, TextOrNull(p.Info)
		rows = append(rows, row)
	}
	if src.ForPeer() {
		return rows, nil
	}
	others, err := src.PeerRows(ctx, t)
	if rows = append(rows, others...); err != nil || src.Access().Has(account.Process) {
		return rows, err
	}
	return ownRows(ctx, src, rows, t.Column("trx_mysql_thread_id").Offset)
}
