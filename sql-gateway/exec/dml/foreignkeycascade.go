package dml

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// cascade is the foreign key state of one statement, shared by all tables that it checks or writes. It propagates changes from
// parents to children, depth first.
type cascade struct {
	env       *Env
	cache     readCache
	targets   map[int64]*target // by table id
	rowDelta  map[int64]int64   // row count deltas by table id, excluding the statement's own rows
	steps     []cascadeStep     // the stack of row changes in progress; the statement's own is first
	dryRunEnd lastEntry
}

// cascadeStep is one row change in a chain of cascading changes.
type cascadeStep struct {
	table   int64
	deletes bool
}

// maxCascadeDepth is InnoDB's limit on the length of a chain of cascading changes.
const maxCascadeDepth = 15

func newCascade(env *Env) *cascade {
	return &cascade{
		env: env, cache: readCache{env: env}, targets: make(map[int64]*target),
		rowDelta: make(map[int64]int64),
	}
}

func (c *cascade) add(tg *target) {
	c.targets[tg.table.ID] = tg
	tg.keys = newForeignKeys(c, tg)
}

// open returns the target for a table, or nil if the table does not exist. The lookup takes the table's metadata lock.
func (c *cascade) open(name schema.TableName, writes bool) (*target, error) {
	t, err := c.env.Related.Related(name, writes)
	var missing *sqlerr.Error
	if errors.As(err, &missing) && (missing.Code == mysql.ErrNoSuchTable || missing.Code == mysql.ErrBadDB) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if t.View != nil || t.Virtual {
		return nil, errorf(mysql.ErrNonUpdatableTable, name.Name, "INSERT")
	}
	if tg := c.targets[t.ID]; tg != nil {
		return tg, nil
	}
	return newTarget(c.env, t) // registers the target with add
}

// applyToChildren applies the referential actions to the children of a row whose entry in the given index was deleted or updated.
// updated is the new row, or nil for a delete.
func (k *foreignKeys) applyToChildren(ctx context.Context, index int, old, updated *EncodedRow) error {
	if k == nil || len(k.children) == 0 {
		return nil
	}
	c, was, now := k.c, old.row, []datum.Datum(nil)
	if updated != nil {
		now = updated.row
	}
	for _, ref := range k.children {
		if ref.index != index || hasNull(was, ref.from) || now != nil && sameKey(k.tg, ref, was, now) {
			continue
		}
		if err := k.openChild(ref); err != nil {
			return err
		}
		if ref.other == nil {
			continue
		}
		prefix, err := ref.prefix(was)
		if err == nil {
			err = k.protectRemoval(ctx, ref, was, prefix)
		}
		if err != nil {
			return err
		}
		if ref.restricts(now != nil) && ref.twofold == nil && c.cache.hasSampledPair(prefix) {
			return ref.refusal()
		}
		pairs, err := c.cache.scan(ctx, prefix)
		if err == nil {
			pairs, err = c.matching(ctx, ref, was, pairs)
		}
		if err == nil && !ref.restricts(now != nil) {
			pairs, err = c.inImplicitKeyOrder(ctx, ref, pairs)
		}
		if err != nil {
			return err
		}
		for _, p := range pairs {
			if err := c.applyAction(ctx, ref, p, now); err != nil {
				return err
			}
		}
	}
	return nil
}

// inImplicitKeyOrder returns the entries of a parent's children in InnoDB's order, in which the implicit primary key takes the
// place of the row ID. The order decides the outcome if the cascade of one child removes a row that restricts another.
func (c *cascade) inImplicitKeyOrder(ctx context.Context, ref *reference, pairs []pair) ([]pair, error) {
	tg := ref.other
	index, ok := tg.implicitKey()
	if !ok || len(pairs) < 2 || tg.keys == nil || len(tg.keys.children) == 0 {
		return pairs, nil
	}
	sortKeys := make(map[string][]byte, len(pairs))
	for _, p := range pairs {
		handle, err := tg.handleOfPair(ref.otherIx, p)
		if err != nil {
			return nil, err
		}
		child, err := c.currentRow(ctx, tg, handle)
		if err != nil {
			return nil, err
		}
		if child == nil { // it is being deleted
			continue
		}
		key := p.key
		if !child.entryAt(ref.otherIx).Unique {
			key = slices.Concat(key[:len(key)-len(handle)], child.entryAt(index).Key)
		}
		sortKeys[string(p.key)] = key
	}
	return slices.SortedFunc(slices.Values(pairs), func(a, b pair) int {
		return bytes.Compare(sortKeys[string(a.key)], sortKeys[string(b.key)])
	}), nil
}

// protectRemoval keeps other transactions from adding a child to the parent that is being removed, or makes COMMIT fail if one has.
func (k *foreignKeys) protectRemoval(ctx context.Context, ref *reference, was []datum.Datum, child []byte) error {
	if k.c.env.Constraints != nil {
		return k.c.env.readPrefix(ctx, child)
	}
	own, err := k.tg.keyPrefix(ref.index, ref.from, was, ref.from)
	if err != nil {
		return err
	}
	ix := k.tg.table.KeyIndex(ref.from)
	exact := ix.Unique && len(ix.Columns) == len(ref.from)
	k.c.env.Txn.Internal().KeepReference(kvclient.Reference{Child: child, Parent: own, Exact: exact, Removes: true})
	return nil
}

// sameKey reports whether an update leaves the foreign key columns of a row unchanged.
func sameKey(tg *target, ref *reference, was, now []datum.Datum) bool {
	return !slices.ContainsFunc(ref.from, func(col int) bool { return !sameDatum(tg.fields[col], was[col], now[col]) })
}

// action returns the referential action for an update or a deletion of the parent.
func (r *reference) action(update bool) schema.ReferentialAction {
	if update {
		return r.OnUpdate
	}
	return r.OnDelete
}

// restricts reports whether a child prevents an update or a deletion of its parent.
func (r *reference) restricts(update bool) bool {
	return r.action(update) != schema.Cascade && r.action(update) != schema.SetNull
}

// refusal returns the error for a parent whose child in the other table prevents its change.
func (r *reference) refusal() error {
	return errorf(mysql.ErrRowIsReferenced2, describeForeignKey(r.other.table, r.ForeignKey))
}

// applyAction applies the referential action of ref to the child with the entry p. parent is the updated parent row, or nil if it
// is deleted.
func (c *cascade) applyAction(ctx context.Context, ref *reference, p pair, parent []datum.Datum) error {
	tg := ref.other
	if ref.restricts(parent != nil) {
		return ref.refusal()
	}
	action := ref.action(parent != nil)
	next := cascadeStep{table: tg.table.ID, deletes: parent == nil && action == schema.Cascade}
	if !next.deletes && slices.Contains(c.steps, cascadeStep{table: next.table}) {
		return ref.refusal() // as in InnoDB: updating a table twice in one chain might not terminate
	}
	if len(c.steps) >= maxCascadeDepth {
		return value.Errorf(codeForeignKeyDepth, "Foreign key cascade delete/update exceeds max depth of %d.", maxCascadeDepth)
	}
	handle, err := tg.handleOfPair(ref.otherIx, p)
	if err != nil {
		return err
	}
	old, err := c.currentRow(ctx, tg, handle)
	if err != nil || old == nil {
		return err // a nil row is already being deleted
	}
	if next.deletes {
		c.rowDelta[next.table]--
		return tg.remove(ctx, old)
	}
	row, touched := slices.Clone(old.row), make([]bool, len(tg.fields))
	for i, col := range ref.to {
		row[col], touched[col] = datum.Datum{}, true
		if action == schema.Cascade {
			row[col] = tg.fields[col].withoutPadding(parent[ref.from[i]])
		}
		if !tg.fields[col].accepts(row[col]) {
			return ref.refusal()
		}
	}
	if err := tg.recompute(row, touched); err != nil {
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

// currentRow reads the current version of a row. It returns nil if the row does not exist.
func (c *cascade) currentRow(ctx context.Context, tg *target, handle []byte) (*EncodedRow, error) {
	record, err := c.cache.get(ctx, tg.recordKey(handle))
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

// withoutPadding returns d, a value of a compatible column, as f stores it: a CHAR column has no trailing spaces.
func (f *field) withoutPadding(d datum.Datum) datum.Datum {
	if d.Kind() != datum.Bytes || f.ft.Tp != column.TypeString || f.IsBinary() {
		return d
	}
	return datum.NewBytes(bytes.TrimRight(d.Bytes(), " "))
}

// accepts reports whether d, a value of a compatible column, satisfies the NOT NULL constraint and the length of f.
func (f *field) accepts(d datum.Datum) bool {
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

// duplicate returns the error for a cascaded update that causes a duplicate key.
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

// CascadedRows returns the row count deltas, by table id, that the statement's cascades have caused.
func (env *Env) CascadedRows() map[int64]int64 {
	if env.cascade == nil {
		return nil
	}
	return env.cascade.rowDelta
}
