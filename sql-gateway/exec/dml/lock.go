package dml

import (
	"context"
	"errors"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// LockRows gives rows once the rows of tables that they come of are locked, as l wants it: take locks their records, and
// is given those of covered tables apart. Under SKIP LOCKED
// it gives those that no other transaction holds. Unless l.OneByOne is set, all are there before the first is given; they are
// charged to the statement's memory, and spill unless locked rows are skipped.
func LockRows(
	env *Env, l *exec.RowLock, rows executor.Operator, take func(ctx context.Context, keys, covered record.Keys) error,
) (executor.Operator, error) {
	out := &lockedRows{Operator: rows, env: env, lock: l, take: take}
	for _, t := range l.Tables {
		reader, err := newKeyReader(env, t)
		if err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		out.tables = append(out.tables, reader)
	}
	return out, nil
}

// lockedRows locks the rows of its input when the first is asked for.
type lockedRows struct {
	executor.Operator
	env    *Env
	lock   *exec.RowLock
	take   func(ctx context.Context, keys, covered record.Keys) error
	tables []*keyReader
	found  *source // nil: nothing has been read
	free   freeRows
	// With RowLock.OneByOne, in is the current batch of the input, and next the position in it.
	in   column.Batch
	next int
}

func (l *lockedRows) Next(ctx context.Context) (executor.Batch, error) {
	if l.found == nil {
		l.found = &source{types: l.Fields(), memory: l.env.Runtime.Env().Memory}
		l.free = freeRows{env: l.env, tables: l.tables, src: l.found, count: l.lock.Count}
		if !l.lock.OneByOne && !l.lock.InBatches {
			if err := l.find(ctx); err != nil {
				return executor.Batch{}, err
			}
		}
	}
	for (l.lock.OneByOne || l.lock.InBatches) && len(l.found.batches) == 0 && l.free.count > 0 {
		if err := l.findNext(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	return l.found.next()
}

func (l *lockedRows) Close() (err error) {
	if l.found != nil {
		err = l.found.close()
	}
	return errors.Join(err, l.Operator.Close())
}

func (l *lockedRows) find(ctx context.Context) error {
	if logical.Skips(l.lock.Clause) {
		return l.free.read(ctx, l.Operator)
	}
	if err := l.found.fill(ctx, l.Operator, l.env.Runtime.Env().Spill); err != nil {
		return err
	}
	return l.lockFound(ctx)
}

// findNext locks at most one row of the input, or one batch with RowLock.InBatches. It returns io.EOF after the last.
func (l *lockedRows) findNext(ctx context.Context) (err error) {
	for l.next == l.in.Rows {
		b, err := l.Operator.Next(ctx)
		if err != nil {
			return err
		}
		l.in, l.next = column.Compact(b), 0
	}
	if logical.Skips(l.lock.Clause) {
		l.next, err = l.free.keep(ctx, l.in, l.next, 1)
		return err
	}
	row := l.in
	if l.lock.InBatches {
		l.next = l.in.Rows
	} else {
		row.Sel = []int32{int32(l.next)}
		l.next++
	}
	if err := l.found.add(column.Compact(row)); err != nil {
		return err
	}
	return l.lockFound(ctx)
}

// lockFound locks the records of all rows that have been found.
func (l *lockedRows) lockFound(ctx context.Context) error {
	var keys, covered record.Keys
	err := l.found.visit(func(b column.Batch) error {
		rb := rowBatch{Batch: b, types: l.found.types, rows: b.Rows}
		for k, t := range l.tables {
			to := &keys
			if l.lock.Tables[k].Covered {
				to = &covered
			}
			for i := range b.Rows {
				key, err := t.key(rb, i)
				if err != nil {
					return err
				}
				if key != nil {
					to.Add(l.env.Txn, key)
				}
			}
		}
		return ctx.Err()
	})
	if err != nil {
		keys.Clear()
		covered.Clear()
		return err
	}
	return l.take(ctx, keys, covered)
}

// ReadRows runs a query to its end. Its rows spill, or are charged to the statement's memory until they are read or the operator is
// closed.
func ReadRows(ctx context.Context, env *Env, q *exec.Query) (_ executor.Operator, empty bool, err error) {
	op, err := q.Open(ctx, env.Runtime)
	if err != nil {
		return nil, false, err
	}
	src, err := drain(ctx, env, op)
	if err != nil {
		return nil, false, err
	}
	return &readRows{src}, src.rows == 0, nil
}

type readRows struct{ src *source }

var _ executor.Operator = (*readRows)(nil)

func (r *readRows) Fields() []*tipb.FieldType { return r.src.types }

func (r *readRows) Next(context.Context) (executor.Batch, error) { return r.src.next() }

func (r *readRows) Close() error { return r.src.close() }

// pop takes the first batch out.
func (s *source) pop() (b column.Batch, ok bool) {
	if len(s.batches) == 0 {
		return b, false
	}
	b, s.batches[0] = s.batches[0], column.Batch{}
	s.batches = s.batches[1:]
	size := batchBytes(b)
	s.memory.Shrink(size)
	s.held -= size
	return b, true
}

// keyReader makes the record keys of one table's rows.
type keyReader struct {
	*target
	at  []int // see exec.LockedTable
	row []datum.Datum
}

func newKeyReader(env *Env, t exec.LockedTable) (*keyReader, error) {
	tg, err := newTarget(env, t.Table)
	if err != nil {
		return nil, err
	}
	return &keyReader{tg, t.Handle, make([]datum.Datum, len(tg.fields))}, nil
}

// key is that of row i, or nil where an outer join has found no row of the table.
func (k *keyReader) key(b rowBatch, i int) ([]byte, error) {
	if b.Cols[k.at[0]].IsNull(i) {
		return nil, nil
	}
	var rowID int64
	for n, c := range k.handles {
		if k.row[c] = b.datum(i, k.at[n]); k.fields[c].toUTC && b.types[k.at[n]].Tp != column.TypeTimestamp { // read in UTC
			local, again, err := k.row[c].Time().Local(k.env.Location())
			if err != nil {
				return nil, err
			}
			k.row[c] = datum.NewLocalTime(local, again)
		}
	}
	if len(k.handles) == 0 {
		rowID = b.datum(i, k.at[0]).Int64()
	}
	handle, err := k.encodeHandle(k.row, rowID)
	if err != nil {
		return nil, err
	}
	if k.partitions != nil {
		id := b.datum(i, k.at[len(k.at)-1]).Int64()
		return append(tablekey.RecordPrefix(id), handle...), nil
	}
	return k.recordKey(handle), nil
}

// LockFilter selects the keys that a pessimistic transaction locks when it writes them: those of records, and those of unique
// indexes. The entries of other indexes are guarded by their row's.
type LockFilter struct {
	Tables interface{ TableByID(id int64) *schema.Table }
	// SkipHiddenIDs excludes the records of tables with hidden row IDs.
	SkipHiddenIDs bool

	table *schema.Table // of the key before
	id    int64
}

// NeedsLock reports whether a written key has to be locked.
func (f *LockFilter) NeedsLock(key []byte) bool {
	k, err := tablekey.Decode(key)
	if err != nil || !k.Index && !f.SkipHiddenIDs {
		return true
	}
	if f.table == nil || f.id != k.TableID {
		f.table, f.id = f.Tables.TableByID(k.TableID), k.TableID
	}
	t := f.table
	if !k.Index {
		return t == nil || t.IntHandle >= 0 || t.CommonHandle
	}
	isIt := func(ix *schema.Index) bool { return ix.ID == k.IndexID && ix.Unique }
	return t != nil && (slices.ContainsFunc(t.Indexes, isIt) || slices.ContainsFunc(t.Arrays, isIt))
}
