package replica

import (
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// conflictKeys returns the write set of a transaction as hashes. Transactions that share a hash must be applied in source order.
// The hashes cover the unique keys of the before and after images, and the parent keys that foreign keys reference. serial is set
// if the transaction may affect rows that its changes do not list, so that it must run alone.
func conflictKeys(t *Transaction, table func(db, name string) *schema.Table) (keys []uint64, serial bool) {
	k := &keyFinder{table: table, cache: make(map[[2]string]*keyedTable)}
	for i := range t.Changes {
		c := &t.Changes[i]
		to := k.lookupTable(c.DB, c.Table)
		if to == nil {
			return nil, true // unknown table: applying the transaction reports the error
		}
		serial = serial || to.cascades && c.Kind != Insert
		for _, row := range []*Row{c.Before, c.After} {
			if row != nil {
				k.add(to, row)
			}
		}
	}
	slices.Sort(k.keys)
	return slices.Compact(k.keys), serial
}

type keyFinder struct {
	table func(db, name string) *schema.Table
	cache map[[2]string]*keyedTable
	keys  []uint64
	buf   []byte
}

// keyedTable is a table with the unique and foreign keys that can cause conflicts.
type keyedTable struct {
	*schema.Table
	logged []*schema.Column
	keys   []rowKey
	// cascades is set if a row change can cascade to a child table that has children of its own.
	cascades bool
}

// rowKey is a conflict key: transactions with the same value for it must not run concurrently.
type rowKey struct {
	name    string
	columns []int // positions in the logged row
}

func (k *keyFinder) lookupTable(db, name string) *keyedTable {
	at := [2]string{db, name}
	if known, ok := k.cache[at]; ok {
		return known
	}
	var found *keyedTable
	if t := k.table(db, name); t != nil && t.View == nil {
		found = newKeyedTable(t, k.table)
	}
	k.cache[at] = found
	return found
}

func newKeyedTable(t *schema.Table, table func(db, name string) *schema.Table) *keyedTable {
	k := &keyedTable{Table: t, logged: Logged(t)}
	add := func(name string, offsets []int) {
		key := rowKey{name: name}
		for _, o := range offsets {
			key.columns = append(key.columns, slices.Index(k.logged, t.Columns[o]))
		}
		k.keys = append(k.keys, key)
	}
	for _, ix := range t.Indexes {
		if ix.Unique {
			var offsets []int
			for _, c := range ix.Columns {
				if c.Length < 0 { // omit prefix columns: different values can share a prefix
					offsets = append(offsets, c.Offset)
				}
			}
			add(fmt.Sprintf("%d/%d", t.ID, ix.ID), offsets)
		}
	}
	if len(k.keys) == 0 {
		add(fmt.Sprintf("%d", t.ID), nil) // no unique key: all changes of the table conflict
	}
	for _, f := range t.ForeignKeys {
		if parent := table(f.RefDB, f.RefTable); parent != nil {
			add(parentKey(parent, f), t.ChildColumns(f))
		}
	}
	for _, r := range t.ReferencedBy {
		add(parentKey(t, r.Key), t.ParentColumns(r.Key))
		child := table(r.Child.DB, r.Child.Name)
		changes := func(a schema.ReferentialAction) bool { return a != "" && a != schema.NoAction && a != schema.Restrict }
		if (changes(r.Key.OnDelete) || changes(r.Key.OnUpdate)) && child != nil && len(child.ReferencedBy) > 0 {
			k.cascades = true
		}
	}
	return k
}

func parentKey(parent *schema.Table, f *schema.ForeignKey) string {
	return fmt.Sprintf("%d<%v", parent.ID, f.RefColumns)
}

// Logged returns the columns of a table in the order in which a source logs them.
func Logged(t *schema.Table) []*schema.Column { return t.Named() }

func (k *keyFinder) add(t *keyedTable, row *Row) {
	for _, key := range t.keys {
		k.buf = append(append(k.buf[:0], key.name...), 0)
		null := false
		for _, i := range key.columns {
			if i < 0 || i >= row.Len() || !row.Has(i) {
				k.buf = append(k.buf[:0], key.name...) // column not logged: use the key name without a value
				null = false
				break
			}
			null = null || row.Values[i] == nil
			k.buf = appendKey(k.buf, row.Values[i], t.logged[i])
		}
		if !null {
			k.keys = append(k.keys, xxh3.Hash(k.buf))
		}
	}
}

// appendKey appends an encoding of v under which values that compare equal have the same bytes.
func appendKey(dst []byte, v any, c *schema.Column) []byte {
	var text []byte
	switch v := v.(type) {
	case string:
		text = appendText(dst, []byte(v), c)
	case []byte:
		text = appendText(dst, v, c)
	default:
		text = fmt.Append(dst, v)
	}
	return append(text, 0xff, 0)
}

func appendText(dst, text []byte, c *schema.Column) []byte {
	collator, err := value.CollatorByID(c.Type.Collate)
	if err != nil {
		return append(dst, text...)
	}
	return collator.AppendKey(dst, text)
}
