package dml

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// foreignKeys are those that a table takes part in, for writing its rows.
//
// A row is written entry by entry: its record first, then those of its indexes. Before an entry is written, parents are looked for by the
// foreign keys that use its index. After one is removed, children are looked for by the keys that refer to its index, and forbid that or
// change with it. This is InnoDB's order. It shows where rows refer to each other, and decides which of several errors a statement gets.
//
// Parents are guarded until the transaction ends (Env.Guard): others can refer to them, too, but a transaction that changes or removes one waits. So does a row for the
// transaction that changes its parent. COMMIT looks again, as guards may get lost with a store, and optimistic transactions have none: see kvclient.Reference.
type foreignKeys struct {
	tg       *target
	c        *cascade
	parents  []*reference // of keys of the table
	children []*reference // of keys that refer to the table
}

// reference leads from rows of a table to the rows of another with the same values in the columns of a foreign key.
type reference struct {
	*schema.ForeignKey
	name  schema.TableName // of the other table
	index int              // whose entries the reference is about: a position in target.indexes, or clustered
	from  []int            // columns of the table

	// The other table is looked at when a row needs it.
	opened  bool
	other   *target // nil: the parent does not exist, or has no index for the key
	otherIx int     // its index that begins with to
	to      []int
	unique  bool // of a reference to a parent: at most one row has the values
}

// useForeignKeys has writes to the table obey foreign keys, if there are any and the session wants it.
func (tg *target) useForeignKeys() {
	if !tg.env.ForeignKeyChecks || !tg.table.InForeignKey() {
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

// indexFor is the position of the index by which rows are found that have given values in columns.
func (tg *target) indexFor(columns []int) int {
	ix := tg.table.KeyIndex(columns)
	return slices.IndexFunc(tg.indexes, func(x *index) bool { return x.Index == ix }) // -1 is clustered
}

// parent opens a reference to a parent.
func (c *cascade) parent(r *reference) error {
	if r.opened {
		return nil
	}
	other, err := c.open(r.name)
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
	}
	return nil
}

// child opens a reference to a child.
func (c *cascade) child(r *reference) error {
	if r.opened {
		return nil
	}
	other, err := c.open(r.name)
	if err != nil {
		return err
	}
	r.opened = true
	if other != nil {
		r.other, r.to = other, other.table.ChildColumns(r.ForeignKey)
		r.otherIx = other.indexFor(r.to)
	}
	return nil
}

// prefix is how the index keys begin of the rows that r leads to from a row, which has no NULL among the values.
func (r *reference) prefix(row []datum.Datum) ([]byte, error) {
	return r.other.keyPrefix(r.otherIx, r.to, row, r.from)
}

// keyPrefix is how keys of an index begin, or of records, where columns have the values that others, from, have in a row.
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
		if key, err = datum.AppendKey(key, d, f.ft); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// checkParents looks for the parents of a row whose entry of an index is about to be written. except is a key that needs no look, because
// its parent is what changes the row.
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
			return errorf(mysql.ErrNoReferencedRow2, definition(k.tg.table, ref.ForeignKey))
		}
	}
	return nil
}

func hasNull(r []datum.Datum, columns []int) bool {
	return slices.ContainsFunc(columns, func(c int) bool { return r[c].IsNull() })
}

// findParent looks for the parent of a row. COMMIT will look again.
func (k *foreignKeys) findParent(ctx context.Context, ref *reference, r []datum.Datum) (found bool, err error) {
	if err := k.c.parent(ref); err != nil || ref.other == nil {
		return false, err
	}
	parent, err := ref.prefix(r)
	if err != nil {
		return false, err
	}
	if ref.unique {
		found, err = k.c.view.guard(ctx, parent)
	} else {
		found, err = k.c.guardOne(ctx, ref, parent)
	}
	if err != nil || !found {
		return false, err
	}
	own, err := k.tg.keyPrefix(ref.index, ref.from, r, ref.from)
	if err == nil {
		k.c.env.Txn.KeepReference(kvclient.Reference{Child: own, Parent: parent, Exact: ref.unique})
	}
	return err == nil, err
}

// definition is a foreign key as errors show it.
func definition(child *schema.Table, f *schema.ForeignKey) string {
	return sqlquote.Identifier(child.DB) + "." + sqlquote.Identifier(child.Name) + ", " + child.Definition(f)
}
