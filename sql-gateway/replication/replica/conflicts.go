package replica

import (
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// keysOf are hashes of what a transaction has to itself: two with a common one run in the order of the source. They stand for the unique keys of the
// rows as they were and as they are, and for the parents that rows refer to. alone says that the transaction may touch rows that its changes do not
// name, so that it has to run by itself.
func keysOf(t *Transaction, table func(db, name string) *schema.Table) (keys []uint64, alone bool) {
	k := &keyFinder{table: table, kept: make(map[[2]string]*keyedTable)}
	for i := range t.Changes {
		c := &t.Changes[i]
		to := k.of(c.DB, c.Table)
		if to == nil {
			return nil, true // its session says what is wrong
		}
		alone = alone || to.cascades && c.Kind != Insert
		for _, row := range []*Row{c.Before, c.After} {
			if row != nil {
				k.add(to, row)
			}
		}
	}
	slices.Sort(k.keys)
	return slices.Compact(k.keys), alone
}

type keyFinder struct {
	table func(db, name string) *schema.Table
	kept  map[[2]string]*keyedTable
	keys  []uint64
	buf   []byte
}

// keyedTable is a table with its unique and foreign keys.
type keyedTable struct {
	*schema.Table
	logged []*schema.Column
	keys   []rowKey
	// cascades: a change of a row may change rows of other tables, whose rows have children, too.
	cascades bool
}

// rowKey is a key that no two transactions at a time may have the same value of.
type rowKey struct {
	name    string
	columns []int // positions in the log
}

func (k *keyFinder) of(db, name string) *keyedTable {
	at := [2]string{db, name}
	if known, ok := k.kept[at]; ok {
		return known
	}
	var found *keyedTable
	if t := k.table(db, name); t != nil && t.View == nil {
		found = newKeyedTable(t, k.table)
	}
	k.kept[at] = found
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
				if c.Length < 0 { // the values of two rows may agree in a prefix
					offsets = append(offsets, c.Offset)
				}
			}
			add(fmt.Sprintf("%d/%d", t.ID, ix.ID), offsets)
		}
	}
	if len(k.keys) == 0 {
		add(fmt.Sprintf("%d", t.ID), nil) // equal rows cannot be told from each other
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

// Logged are the columns of a table in the order in which a source logs them.
func Logged(t *schema.Table) []*schema.Column { return t.Named() }

func (k *keyFinder) add(t *keyedTable, row *Row) {
	for _, key := range t.keys {
		k.buf = append(append(k.buf[:0], key.name...), 0)
		null := false
		for _, i := range key.columns {
			if i < 0 || i >= row.Len() || !row.Has(i) {
				k.buf = append(k.buf[:0], key.name...) // any value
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

// appendKey appends a value, such that equal ones have equal bytes.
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
