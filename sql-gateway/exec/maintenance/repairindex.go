package maintenance

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// An index is repaired in batches, while the table is in use. Each batch is compared at a snapshot of its own, without locks. Only
// the rows with a difference are then locked, compared again and repaired. A repair never waits for a lock while it holds one, so
// it cannot make a writer the victim of a deadlock.

const (
	batchPairs = 256
	batchBytes = 4 << 20
)

// IndexRepair adds the missing entries of an index, or removes those that belong to no row.
type IndexRepair struct {
	// Env is for computing indexed expressions. The repair sets its transaction.
	Env *dml.Env
	// Begin starts a pessimistic transaction.
	Begin func(context.Context) (*kvclient.Txn, error)
	// LockWait limits the wait for one row lock.
	LockWait time.Duration
	// Warn reports a row that cannot be repaired.
	Warn func(error)

	table *schema.Table
	index int64
	codec *dml.IndexCodec // of the current batch
	// compare finds the suspects in a batch, and fix repairs one of them under its locks.
	compare func(context.Context, *kvclient.Txn, []kvclient.Pair) ([]suspect, error)
	fix     func(context.Context, *kvclient.Txn, suspect) (changed bool, err error)

	scanned, changed int64
}

// suspect is an index entry that was missing or superfluous in a snapshot.
type suspect struct {
	entry  []byte
	record []byte // nil if the entry is malformed
	unique bool
}

// locks returns the keys that a writer of the entry has to lock or write.
func (s suspect) locks() [][]byte {
	switch {
	case s.record == nil:
		return [][]byte{s.entry}
	case s.unique:
		return [][]byte{s.record, s.entry}
	default:
		return [][]byte{s.record}
	}
}

// Recover writes the entries that are missing from the named index or have a wrong value. It returns their number and that of the
// rows.
func (r *IndexRepair) Recover(ctx context.Context, t *schema.Table, index string) (added, scanned int64, err error) {
	r.compare, r.fix = r.findMissing, r.addEntry
	err = r.run(ctx, t, index, func(table, _ int64) tablekey.Range { return tablekey.RecordRange(table) })
	return r.changed, r.scanned, err
}

// CleanUp removes the entries of the named index that no row has, and returns their number.
func (r *IndexRepair) CleanUp(ctx context.Context, t *schema.Table, index string) (removed int64, err error) {
	r.compare, r.fix = r.findDangling, r.removeEntry
	err = r.run(ctx, t, index, tablekey.IndexRange)
	return r.changed, err
}

// findIndex returns the ID of the named index. stored is false for a clustered primary key or a vector index, which have no
// entries.
func findIndex(t *schema.Table, name string) (id int64, stored bool, err error) {
	if ix := t.Key(name); ix != nil {
		return ix.ID, !ix.Clustered, nil
	}
	if t.VectorIndexNamed(name) != nil {
		return 0, false, nil
	}
	for _, ix := range t.Fulltext {
		if strings.EqualFold(ix.Name, name) {
			return ix.ID, true, nil
		}
	}
	return 0, false, sqlerr.New(mysql.ErrKeyDoesNotExist, name, t.Name)
}

func (r *IndexRepair) run(ctx context.Context, t *schema.Table, index string, keys func(table, index int64) tablekey.Range) error {
	if err := requireBaseTable(t); err != nil {
		return err
	}
	id, stored, err := findIndex(t, index)
	if err != nil || !stored {
		return err
	}
	r.table, r.index = t, id
	for _, physical := range t.PhysicalIDs() {
		for rest := kvclient.KeyRange(keys(physical, id)); rest.Start != nil; {
			var suspects []suspect
			if suspects, rest.Start, err = r.nextSuspects(ctx, rest); err != nil {
				return err
			}
			if err := r.repair(ctx, suspects); err != nil {
				return err
			}
		}
	}
	return nil
}

// nextSuspects compares the first batch of a range. next is where the following batch starts, or nil after the last one.
func (r *IndexRepair) nextSuspects(ctx context.Context, keys kvclient.KeyRange) (found []suspect, next []byte, err error) {
	txn, err := r.Begin(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer txn.Rollback()
	r.Env.Txn = txn
	if r.codec, err = dml.NewIndexCodec(r.Env, r.table, r.index); err != nil {
		return nil, nil, err
	}
	it := txn.Scan(ctx, keys, false)
	defer it.Close()
	var batch []kvclient.Pair
	for size := 0; ; {
		key, val, ok, err := it.Next()
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			break
		}
		if len(batch) == batchPairs || size >= batchBytes {
			next = bytes.Clone(key)
			break
		}
		batch, size = append(batch, kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)}), size+len(key)+len(val)
	}
	r.scanned += int64(len(batch))
	found, err = r.compare(ctx, txn, batch)
	return found, next, err
}

func (r *IndexRepair) findMissing(ctx context.Context, txn *kvclient.Txn, records []kvclient.Pair) ([]suspect, error) {
	var all []suspect
	var keys, values [][]byte
	for _, p := range records {
		entries, err := r.codec.Entries(p.Key, p.Value)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			all, keys, values = append(all, suspect{e.Key, p.Key, e.Unique}), append(keys, e.Key), append(values, e.Value)
		}
	}
	stored, err := txn.BatchGet(ctx, slices.Clone(keys))
	var missing []suspect
	for i, s := range all {
		if !bytes.Equal(stored[string(s.entry)], values[i]) {
			missing = append(missing, s)
		}
	}
	return missing, err
}

// rowsAtOnce bounds the rows that are read for entries in one request, because their size is not known in advance.
const rowsAtOnce = 32

func (r *IndexRepair) findDangling(ctx context.Context, txn *kvclient.Txn, entries []kvclient.Pair) (dangling []suspect, _ error) {
	for part := range slices.Chunk(entries, rowsAtOnce) {
		var all []suspect
		var keys [][]byte
		for _, p := range part {
			record, unique := r.codec.RecordKey(p.Key, p.Value)
			if all = append(all, suspect{p.Key, record, unique}); record != nil {
				keys = append(keys, record)
			}
		}
		rows, err := txn.BatchGet(ctx, keys)
		if err != nil {
			return nil, err
		}
		for _, s := range all {
			want, err := r.valueFor(s.entry, s.record, rows[string(s.record)])
			if err != nil {
				return nil, err
			}
			if want == nil {
				dangling = append(dangling, s)
			}
		}
	}
	return dangling, nil
}

// valueFor returns the value that a row requires for an entry. It returns nil if the row does not exist or has no such entry.
func (r *IndexRepair) valueFor(entry, record, row []byte) ([]byte, error) {
	if row == nil {
		return nil, nil
	}
	entries, err := r.codec.Entries(record, row)
	if at := slices.IndexFunc(entries, func(e dml.Entry) bool { return bytes.Equal(e.Key, entry) }); at >= 0 {
		return entries[at].Value, err
	}
	return nil, err
}

// readValueFor is valueFor with the row that txn reads. record may be nil.
func (r *IndexRepair) readValueFor(ctx context.Context, txn *kvclient.Txn, entry, record []byte) ([]byte, error) {
	if record == nil {
		return nil, nil
	}
	row, err := txn.Get(ctx, record)
	if err != nil {
		return nil, err
	}
	return r.valueFor(entry, record, row)
}

func (r *IndexRepair) addEntry(ctx context.Context, txn *kvclient.Txn, s suspect) (bool, error) {
	want, err := r.readValueFor(ctx, txn, s.entry, s.record)
	if err != nil || want == nil {
		return false, err
	}
	have, err := txn.Get(ctx, s.entry)
	if err != nil || bytes.Equal(have, want) {
		return false, err
	}
	if owner, _ := r.codec.RecordKey(s.entry, have); have != nil && !bytes.Equal(owner, s.record) {
		owned, err := r.readValueFor(ctx, txn, s.entry, owner)
		if err != nil {
			return false, err
		}
		if owned != nil {
			r.Warn(dml.DuplicateError(r.table, s.entry, have, func(key []byte) ([]byte, error) { return txn.Get(ctx, key) }))
			return false, nil
		}
	}
	return true, txn.Set(s.entry, want)
}

func (r *IndexRepair) removeEntry(ctx context.Context, txn *kvclient.Txn, s suspect) (bool, error) {
	have, err := txn.Get(ctx, s.entry)
	if err != nil || have == nil {
		return false, err
	}
	if owner, _ := r.codec.RecordKey(s.entry, have); !bytes.Equal(owner, s.record) {
		return false, nil // a writer has replaced the entry
	}
	if want, err := r.readValueFor(ctx, txn, s.entry, s.record); err != nil || want != nil {
		return false, err
	}
	return true, txn.Delete(s.entry)
}

// repair fixes suspects in one transaction if none of their keys is locked. Otherwise it divides them until it can wait for one.
func (r *IndexRepair) repair(ctx context.Context, list []suspect) error {
	if len(list) == 0 {
		return nil
	}
	if len(list) <= batchPairs {
		if err := r.lockAndFix(ctx, list, nil); !isContention(err) {
			return err
		}
	}
	if half := len(list) / 2; half > 0 {
		if err := r.repair(ctx, list[:half]); err != nil {
			return err
		}
		return r.repair(ctx, list[half:])
	}
	for keys, i := list[0].locks(), 0; ; i++ {
		if err := r.lockAndFix(ctx, list, keys[i%len(keys)]); !isContention(err) {
			return err
		}
	}
}

func isContention(err error) bool {
	return errors.Is(err, kvclient.ErrLockNoWait) || errors.As(err, new(*kvclient.WriteConflictError))
}

// lockAndFix fixes suspects in one transaction. It waits for the lock of the key awaited, which may be nil, and for no other.
func (r *IndexRepair) lockAndFix(ctx context.Context, list []suspect, awaited []byte) error {
	txn, err := r.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if awaited != nil {
		if err := txn.LockRead(ctx, [][]byte{awaited}, r.LockWait); err != nil {
			return err
		}
	}
	var keys [][]byte
	for _, s := range list {
		keys = append(keys, s.locks()...)
	}
	if err := txn.LockRead(ctx, keys, kvclient.NoWait); err != nil {
		return err
	}
	if err := txn.ReadNewest(ctx); err != nil {
		return err
	}
	var fixed int64
	for _, s := range list {
		changed, err := r.fix(ctx, txn, s)
		if err != nil {
			return err
		}
		if changed {
			fixed++
		}
	}
	if fixed == 0 {
		return nil
	}
	if err := txn.Commit(ctx); err != nil {
		return err
	}
	r.changed += fixed
	return nil
}
