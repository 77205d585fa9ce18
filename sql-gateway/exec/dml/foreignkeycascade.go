package dml

import (
	"context"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// cascade is what the tables share that a statement writes and looks at because of foreign keys. It carries the changes of parents to
// their children, depth first.
type cascade struct {
	env     *Env
	view    view
	targets map[int64]*target // by table id
	rows    map[int64]int64   // changes of row counts by table id, beside those of the statement's own rows
	steps   []step            // the change under way: the statement's own first, then what follows from it
	changed map[string]bool   // records that changed as a consequence of others
	end     lastEntry
}

// step is one change of a row among those that lead to each other.
type step struct {
	table   int64
	deletes bool
}

// cascadeStepsMax bounds the steps, as InnoDB does.
const cascadeStepsMax = 15

func newCascade(env *Env) *cascade {
	return &cascade{
		env: env, view: view{env: env}, targets: make(map[int64]*target), rows: make(map[int64]int64), changed: make(map[string]bool),
	}
}

func (c *cascade) add(tg *target) {
	c.targets[tg.table.ID] = tg
	tg.keys = newForeignKeys(c, tg)
}

// open finds a table by name, and keeps DDL away from it; nil if there is none.
func (c *cascade) open(name schema.TableName) (*target, error) {
	t, err := c.env.table(name.DB, name.Name)
	var missing *planner.Error
	if errors.As(err, &missing) && (missing.Code == mysql.ErrNoSuchTable || missing.Code == mysql.ErrBadDB) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if tg := c.targets[t.ID]; tg != nil {
		return tg, nil
	}
	return newTarget(c.env, t) // calls add
}

// removed deals with the children of a row whose entry of an index was removed or changed. is is the row as it becomes; nil: it is deleted.
func (k *foreignKeys) removed(ctx context.Context, index int, old, is *EncodedRow) error {
	if k == nil || len(k.children) == 0 {
		return nil
	}
	c, was, now := k.c, old.row, []datum.Datum(nil)
	if is != nil {
		now = is.row
	}
	for _, ref := range k.children {
		if ref.index != index || hasNull(was, ref.from) || now != nil && sameKey(k.tg, ref, was, now) {
			continue
		}
		if err := c.child(ref); err != nil {
			return err
		}
		if ref.other == nil {
			continue
		}
		prefix, err := ref.prefix(was)
		if err == nil {
			err = k.keepReference(ref, was, prefix)
		}
		if err != nil {
			return err
		}
		pairs, err := c.view.scan(ctx, prefix)
		if err != nil {
			return err
		}
		for _, p := range pairs {
			if err := c.follow(ctx, ref, p, now); err != nil {
				return err
			}
		}
	}
	return nil
}

// keepReference has COMMIT look for children that others add to a parent which is removed.
func (k *foreignKeys) keepReference(ref *reference, was []datum.Datum, child []byte) error {
	own, err := k.tg.keyPrefix(ref.index, ref.from, was, ref.from)
	if err != nil {
		return err
	}
	ix := k.tg.table.KeyIndex(ref.from)
	exact := ix.Unique && len(ix.Columns) == len(ref.from)
	k.c.env.Txn.KeepReference(kvclient.Reference{Child: child, Parent: own, Exact: exact, Removes: true})
	return nil
}

// sameKey reports whether a changed row has the same values for the key as before.
func sameKey(tg *target, ref *reference, was, now []datum.Datum) bool {
	for _, col := range ref.from {
		if !sameDatum(tg.fields[col], was[col], now[col]) {
			return false
		}
	}
	return true
}

// follow deals with one child, found by an index entry.
func (c *cascade) follow(ctx context.Context, ref *reference, p pair, parent []datum.Datum) error {
	tg := ref.other
	refused := errorf(mysql.ErrRowIsReferenced2, definition(tg.table, ref.ForeignKey))
	action := ref.OnDelete
	if parent != nil {
		action = ref.OnUpdate
	}
	if action != schema.Cascade && action != schema.SetNull {
		return refused
	}
	next := step{table: tg.table.ID, deletes: parent == nil && action == schema.Cascade}
	if !next.deletes && slices.Contains(c.steps, step{table: next.table}) {
		return refused // as InnoDB: it might never end
	}
	if len(c.steps) >= cascadeStepsMax {
		return value.Errorf(codeForeignKeyDepth, "Foreign key cascade delete/update exceeds max depth of %d.", cascadeStepsMax)
	}
	handle, err := tg.handleOfPair(ref.otherIx, p)
	if err != nil {
		return err
	}
	old, err := c.row(ctx, tg, handle)
	if err != nil || old == nil {
		return err // it is being deleted already
	}
	c.changed[string(old.Record.Key)] = true
	if next.deletes {
		c.rows[next.table]--
		return tg.remove(ctx, old)
	}
	row := slices.Clone(old.row)
	for i, col := range ref.to {
		row[col] = datum.Datum{}
		if action == schema.Cascade {
			row[col] = parent[ref.from[i]]
		}
		if !tg.fields[col].holds(row[col]) {
			return refused
		}
	}
	if err := tg.recompute(row); err != nil {
		return err
	}
	now, err := tg.encode(row, rowIDOf(tg, old.handle))
	if err != nil {
		return err
	}
	return tg.replace(ctx, old, &now, ref.ForeignKey)
}

// codeForeignKeyDepth is MySQL's ER_FK_DEPTH_EXCEEDED.
const codeForeignKeyDepth = 3008

// row reads a row as it is now; nil if it does not exist.
func (c *cascade) row(ctx context.Context, tg *target, handle []byte) (*EncodedRow, error) {
	record, err := c.view.get(ctx, tg.recordKey(handle))
	if err != nil || record == nil {
		return nil, err
	}
	r, err := tg.read(handle, record)
	if err != nil {
		return nil, err
	}
	e, err := tg.encode(r, rowIDOf(tg, handle))
	return &e, err
}

// holds reports whether a value of a column of the same kind is one of this column, too.
func (f *field) holds(d datum.Datum) bool {
	switch {
	case d.IsNull():
		return !f.NotNull
	case d.Kind() != datum.Bytes || f.ft.Flen < 0:
		return true
	case f.IsBinary():
		return len(d.Bytes()) <= int(f.ft.Flen)
	default:
		return utf8.RuneCount(d.Bytes()) <= int(f.ft.Flen)
	}
}

// duplicate is the error of a change that a parent has brought about, where another row is in the way.
func (k *foreignKeys) duplicate(index int, now *EncodedRow, cause *schema.ForeignKey) error {
	ix := k.tg.primary
	if index != clustered {
		ix = k.tg.indexes[index].Index
	}
	var text []byte
	for i, col := range k.tg.table.ChildColumns(cause) {
		if i > 0 {
			text = append(text, '-')
		}
		text = appendEntryText(text, now.row[col], k.tg.fields[col].ft)
	}
	return errorf(mysql.ErrForeignDuplicateKeyWithChildInfo, cause.RefTable, text, k.tg.table.Name, ix.Name)
}

// CascadedRows are the changes of row counts by table id that the statement has brought about in other rows than its own.
func (env *Env) CascadedRows() map[int64]int64 {
	if env.cascade == nil {
		return nil
	}
	return env.cascade.rows
}
