package replica

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// writeSet holds the conflict keys of a transaction as hashes. Two transactions are applied in source order if they have a common
// key that is exclusive in at least one of them.
//
// Each change has exclusive keys for the unique and foreign key values in its images, and a shared key for its table. The key of a
// table is exclusive if the images do not identify everything that the change affects in that table.
type writeSet struct{ exclusive, shared []uint64 }

// conflictKeys returns the write set of a transaction. serial is set if it changes an unknown table, so that it must run alone.
func conflictKeys(t *Transaction, table func(db, name string) *schema.Table) (_ writeSet, serial bool) {
	k := &keyFinder{table: table, cache: make(map[[2]string]*keyedTable), tables: make(map[int64]bool)}
	for i := range t.Changes {
		c := &t.Changes[i]
		to := k.lookupTable(c.DB, c.Table)
		if to == nil {
			return writeSet{}, true // applying the transaction reports the error
		}
		k.addChange(to, c)
	}
	var shared []uint64
	for id, exclusive := range k.tables {
		if exclusive {
			k.keys = append(k.keys, uint64(id))
		} else {
			shared = append(shared, uint64(id))
		}
	}
	slices.Sort(k.keys)
	return writeSet{slices.Compact(k.keys), shared}, false
}

type keyFinder struct {
	table  func(db, name string) *schema.Table
	cache  map[[2]string]*keyedTable
	keys   []uint64
	tables map[int64]bool // by table ID: whether the table's key is exclusive
	buf    []byte
}

// keyedTable is a table with the unique and foreign keys that can cause conflicts.
type keyedTable struct {
	*schema.Table
	logged []*schema.Column
	keys   []rowKey
}

// rowKey is a conflict key: transactions with the same value for it must not run concurrently.
type rowKey struct {
	name    string
	columns []int // positions in the logged row; -1 for a hidden column
	// foreign is nil for a unique key. Otherwise other is the table at its other end, and referenced is set if that is the child.
	foreign    *schema.ForeignKey
	other      *schema.Table
	referenced bool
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
	add := func(key rowKey, offsets []int) {
		for _, o := range offsets {
			key.columns = append(key.columns, slices.Index(k.logged, t.Columns[o]))
		}
		k.keys = append(k.keys, key)
	}
	for _, ix := range t.Keys() {
		if ix.Unique {
			var offsets []int
			for _, c := range ix.Columns {
				if c.Length < 0 { // omit prefix columns: different values can share a prefix
					offsets = append(offsets, c.Offset)
				}
			}
			add(rowKey{name: fmt.Sprintf("%d/%d", t.ID, ix.ID)}, offsets)
		}
	}
	for _, f := range t.ForeignKeys {
		if parent := table(f.RefDB, f.RefTable); parent != nil {
			add(rowKey{name: parentKey(parent, f), foreign: f, other: parent}, t.ChildColumns(f))
		}
	}
	for _, r := range t.ReferencedBy {
		if child := table(r.Child.DB, r.Child.Name); child != nil {
			add(rowKey{name: parentKey(t, r.Key), foreign: r.Key, other: child, referenced: true}, t.ParentColumns(r.Key))
		}
	}
	return k
}

func parentKey(parent *schema.Table, f *schema.ForeignKey) string {
	return fmt.Sprintf("%d<%v", parent.ID, f.RefColumns)
}

// Logged returns the columns of a table in the order in which a source logs them.
func Logged(t *schema.Table) []*schema.Column { return t.Named() }

func (k *keyFinder) addChange(t *keyedTable, c *Change) {
	k.shareTable(t.ID)
	identified := [2]bool{c.Before == nil, c.After == nil}
	kept := c.Before // has the values that the after image omits
	if c.Omitted == Reset {
		kept = nil
	}
	for i := range t.keys {
		key := &t.keys[i]
		changes := c.Kind != Update || c.Omitted == Reset || t.mayChange(key, c)
		for image, row := range [2]*Row{c.Before, c.After} {
			if row == nil {
				continue
			}
			known, null := k.addValue(t, key, row, kept)
			identified[image] = identified[image] || key.foreign == nil && known && !null
			if !known && changes {
				k.tables[t.ID] = true
				if key.other != nil {
					k.tables[key.other.ID] = true
				}
			}
		}
		if key.referenced && changes && c.Kind != Insert {
			k.addChildren(key, c)
		}
	}
	if !identified[0] || !identified[1] {
		k.tables[t.ID] = true
	}
}

func (k *keyFinder) shareTable(id int64) {
	if _, ok := k.tables[id]; !ok {
		k.tables[id] = false
	}
}

// mayChange reports whether an update can change the value of a key.
func (t *keyedTable) mayChange(key *rowKey, c *Change) bool {
	return slices.ContainsFunc(key.columns, func(i int) bool {
		if !c.After.Has(i) {
			return i < 0 || t.logged[i].Generated != nil
		}
		return !c.Before.Has(i) || !reflect.DeepEqual(c.Before.Values[i], c.After.Values[i])
	})
}

// addChildren adds the keys for a change that removes a referenced value. The rows that it cascades to are not in the log.
func (k *keyFinder) addChildren(key *rowKey, c *Change) {
	action := key.foreign.OnDelete
	if c.Kind == Update {
		action = key.foreign.OnUpdate
	}
	if !c.ForeignKeyChecks || action != schema.Cascade && action != schema.SetNull {
		k.shareTable(key.other.ID)
		return
	}
	reached := []*schema.Table{key.other}
	for i := 0; i < len(reached); i++ {
		k.tables[reached[i].ID] = true
		for _, r := range reached[i].ReferencedBy {
			child := k.lookupTable(r.Child.DB, r.Child.Name)
			if child != nil && !slices.Contains(reached, child.Table) {
				reached = append(reached, child.Table)
			}
		}
	}
}

// addValue adds the value of a key in a row image, if it is known and has no NULL. Columns that an update omits from its after
// image have their value from before.
func (k *keyFinder) addValue(t *keyedTable, key *rowKey, row, before *Row) (known, null bool) {
	k.buf = append(append(k.buf[:0], key.name...), 0)
	for _, i := range key.columns {
		from := row
		if !row.Has(i) {
			if from = before; from == nil || !from.Has(i) || t.logged[i].Generated != nil {
				return false, false
			}
		}
		d, ft, err := from.Value(i, t.logged[i])
		switch {
		case err != nil:
			return false, false // applying the change reports the error
		case d.IsNull():
			return true, true
		case d.Kind() == datum.Bytes:
			k.buf = appendText(k.buf, d.Bytes(), t.logged[i])
		case d.Kind() != datum.Float64 || d.Float64() != 0: // 0 and -0 are equal
			k.buf = d.AppendText(k.buf, ft)
		}
		k.buf = append(k.buf, 0xff, 0)
	}
	k.keys = append(k.keys, xxh3.Hash(k.buf))
	return true, false
}

// appendText appends an encoding of text under which values that compare equal in column c have the same bytes.
func appendText(dst, text []byte, c *schema.Column) []byte {
	collator, err := value.CollatorByID(c.Type.Collate)
	if err != nil {
		return append(dst, text...)
	}
	return collator.AppendKey(dst, text)
}
