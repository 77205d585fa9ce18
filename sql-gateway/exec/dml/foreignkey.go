package dml

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// foreignKeys enforces the foreign keys in which a target's table is the child or the parent.
//
// A row is written entry by entry: first its record, then its index entries. Before an entry is written, the foreign keys that use
// its index check that the parent exists. After an entry is removed, the foreign keys that reference its index find the child rows,
// and either reject the change or cascade it. This is InnoDB's order. It matters when rows reference each other, and it decides
// which of several errors a statement reports.
//
// Parent rows are guarded until the transaction ends (Env.Guard). A guard acts as a shared lock: other transactions can reference
// the parent too, but one that updates or deletes it waits. Likewise, writing a child waits for a transaction that is changing its
// parent. COMMIT checks the references again, because guards can be lost when a store fails, and explicit optimistic transactions
// take none. See kvclient.Reference. With range locks, Env.Constraints replaces both: a child shares the lock of its parent, and
// the removal of a parent locks the range of its children.
type foreignKeys struct {
	tg       *target
	c        *cascade
	parents  []*reference // the table's own foreign keys
	children []*reference // the foreign keys that reference the table
}

// reference is one direction of a foreign key. It leads from a row of this table to the matching rows of the other table, which is
// the parent or the child.
type reference struct {
	*schema.ForeignKey
	name  schema.TableName // the other table
	index int              // this table's index on from: a position in target.indexes, or clustered
	from  []int            // the key's columns in this table

	// The fields below describe the other table. They are set when a row first needs them.
	opened  bool
	other   *target // nil if the table does not exist, or is a parent without an index for the key
	otherIx int     // the other table's index that starts with the columns in to
	to      []int
	unique  bool // for a reference to a parent: at most one row can match
	// twofold has the positions in the key at which an entry of the other table may not be a match; see cascade.matching.
	twofold []int
}

// useForeignKeys makes writes to the table enforce foreign keys, if it is part of any and foreign_key_checks is on.
func (tg *target) useForeignKeys() {
	if !tg.table.InForeignKey() {
		return
	}
	if !tg.env.ForeignKeyChecks {
		if tg.env.Txn.Internal().HasReferences() {
			tg.unchecked = newForeignKeys(nil, tg)
		}
		return
	}
	if tg.env.cascade == nil {
		tg.env.cascade = newCascade(tg.env)
	}
	tg.env.cascade.add(tg)
}

func newForeignKeys(c *cascade, tg *target) *foreignKeys {
	k := &foreignKeys{tg: tg, c: c}
	for _, f := range tg.table.ForeignKeys {
		from := tg.table.ChildColumns(f)
		k.parents = append(k.parents, &reference{ForeignKey: f, name: f.Parent(), from: from, index: tg.indexFor(from)})
	}
	slices.SortFunc(k.parents, func(a, b *reference) int { return strings.Compare(a.Name, b.Name) })
	for _, r := range tg.table.ReferencedBy {
		if from := tg.table.ParentColumns(r.Key); tg.table.KeyIndex(from) != nil {
			k.children = append(k.children, &reference{ForeignKey: r.Key, name: r.Child, from: from, index: tg.indexFor(from)})
		}
	}
	return k
}

// indexFor returns the position of the index that is used to find rows by the given columns.
func (tg *target) indexFor(columns []int) int {
	ix := tg.table.KeyIndex(columns)
	return slices.IndexFunc(tg.indexes, func(x *index) bool { return x.Index == ix }) // -1 is clustered
}

// openParent resolves the parent table and index of r on first use.
func (k *foreignKeys) openParent(r *reference) error {
	if r.opened {
		return nil
	}
	other, err := k.c.open(r.name, false)
	if err != nil {
		return err
	}
	r.opened = true
	if other == nil {
		return nil
	}
	r.to = other.table.ParentColumns(r.ForeignKey)
	if ix := other.table.KeyIndex(r.to); r.to != nil && ix != nil {
		r.other, r.otherIx, r.unique = other, other.indexFor(r.to), ix.Unique && len(ix.Columns) == len(r.to)
		r.findSuperseded(k.tg, true)
		k.c.countSearch(r)
	}
	return nil
}

// openChild resolves the child table and index of r on first use.
func (k *foreignKeys) openChild(r *reference) error {
	if r.opened {
		return nil
	}
	other, err := k.c.open(r.name, r.ChangesChildren())
	if err != nil {
		return err
	}
	r.opened = true
	if other != nil {
		r.other, r.to = other, other.table.ChildColumns(r.ForeignKey)
		r.otherIx = other.indexFor(r.to)
		r.findSuperseded(k.tg, false)
		k.c.countSearch(r)
	}
	return nil
}

// countSearch records that the statement searches the other table of r.
func (c *cascade) countSearch(r *reference) {
	if ix := r.other.table.KeyIndex(r.to); ix != nil && c.env.Usage != nil {
		c.env.Usage.CountSearch(r.other.table, ix)
	}
}

// prefix returns the key prefix of the entries in the other table that match row. The foreign key columns of row must not be NULL.
func (r *reference) prefix(row []datum.Datum) ([]byte, error) {
	return r.other.keyPrefix(r.otherIx, r.to, row, r.from)
}

// keyPrefix returns the prefix of the index keys, or of the record keys if index is clustered, in which each columns[i] equals
// row[from[i]].
func (tg *target) keyPrefix(index int, columns []int, row []datum.Datum, from []int) (key []byte, err error) {
	key = slices.Clip(tg.prefix)
	if index != clustered {
		key = slices.Clip(tg.indexes[index].prefix)
	}
	for i, col := range columns {
		d, f := row[from[i]], tg.fields[col]
		if index == clustered && col == tg.table.IntHandle {
			return memcmp.AppendInt64(key, d.Int64()), nil
		}
		if d, err = tg.stored(f, d); err != nil {
			return nil, err
		}
		if key, err = appendKeyDatum(key, d, f, index != clustered && tg.indexes[index].StoresDesc(col)); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// checkParents checks that the parents of r exist, before its entry in the given index is written. It skips the foreign key except,
// whose cascade is causing the change.
func (k *foreignKeys) checkParents(ctx context.Context, index int, r []datum.Datum, except *schema.ForeignKey) error {
	for _, ref := range k.parents {
		if ref.index != index || ref.ForeignKey == except || hasNull(r, ref.from) {
			continue
		}
		found, err := k.findParent(ctx, ref, r)
		if err != nil {
			return err
		}
		if !found {
			return errorf(mysql.ErrNoReferencedRow2, describeForeignKey(k.tg.table, ref.ForeignKey))
		}
	}
	return nil
}

func hasNull(r []datum.Datum, columns []int) bool {
	return slices.ContainsFunc(columns, func(c int) bool { return r[c].IsNull() })
}

// findParent reports whether the parent of r exists. If so, it guards the parent and registers the reference for the check at
// COMMIT.
func (k *foreignKeys) findParent(ctx context.Context, ref *reference, r []datum.Datum) (found bool, err error) {
	if err := k.openParent(ref); err != nil || ref.other == nil {
		return false, err
	}
	parent, err := ref.prefix(r)
	if err != nil {
		return false, err
	}
	if ref.unique {
		found, err = k.c.guardUnique(ctx, ref, parent)
	} else {
		found, err = k.c.guardOne(ctx, ref, r, parent)
	}
	if err != nil || !found {
		return false, err
	}
	if val, _ := k.c.env.Txn.Internal().Written(parent); val != nil && ref.unique || k.c.env.Constraints != nil {
		return true, nil // no other transaction can remove it
	}
	own, err := k.tg.keyPrefix(ref.index, ref.from, r, ref.from)
	if err == nil {
		k.c.env.Txn.Internal().KeepReference(kvclient.Reference{Child: own, Parent: parent, Exact: ref.unique})
	}
	return err == nil, err
}

// waive exempts from the check at COMMIT the references that a change without foreign_key_checks may break: those to the row as it
// was, and those from the row as it is now. Either row may be nil.
func (k *foreignKeys) waive(was, now []datum.Datum) error {
	if k == nil {
		return nil
	}
	side := func(refs []*reference, r []datum.Datum) error {
		for _, ref := range refs {
			if r == nil || hasNull(r, ref.from) || was != nil && now != nil && sameKey(k.tg, ref, was, now) {
				continue
			}
			prefix, err := k.tg.keyPrefix(ref.index, ref.from, r, ref.from)
			if err != nil {
				return err
			}
			k.tg.env.Txn.Internal().WaiveReferences(prefix)
		}
		return nil
	}
	return errors.Join(side(k.children, was), side(k.parents, now))
}

// describeForeignKey formats a foreign key for error messages.
func describeForeignKey(child *schema.Table, f *schema.ForeignKey) string {
	return sqlquote.Identifier(child.DB) + "." + sqlquote.Identifier(child.Name) + ", " + child.Definition(f)
}
