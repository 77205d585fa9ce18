package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Visible is the set of tables and indexes that a schema has. DDL fills new ones before they are in the schema, with timestamps of the past, and
// removes them with all their versions if it fails. So a log of versions ignores keys that are not visible, and copies a table or index as a whole
// when a later schema has it for the first time.
type Visible struct{ data *keptData }

// Data identifies the rows of a table or partition, or the entries of an index: a physical id, and the id of the index or 0.
type Data [2]int64

// DataOf returns the table or index that a key belongs to. all: the key is their common prefix, which no row or entry has.
func DataOf(key []byte) (d Data, all, ok bool) {
	k, err := tablekey.Decode(key)
	return Data{k.TableID, k.IndexID}, len(k.Rest) == 0, err == nil
}

// Has reports whether a key is that of a visible row or index entry.
func (v *Visible) Has(key []byte) bool {
	d, _, ok := DataOf(key)
	return ok && (v.data.indexes[d] || v.data.tables[d[0]])
}

// KeptBy returns the tables and indexes of a backup by its meta records, which are in key order: also dropped ones that can be recovered.
func KeptBy(ctx context.Context, meta []kvclient.Pair) (*Visible, error) {
	data, err := findKept(ctx, records(meta))
	return &Visible{data}, err
}

// records are a Txn that reads them.
type records []kvclient.Pair

var _ Txn = records(nil)

func (r records) from(key []byte) int {
	i, _ := slices.BinarySearchFunc(r, key, func(p kvclient.Pair, key []byte) int { return bytes.Compare(p.Key, key) })
	return i
}

// Get implements Txn.
func (r records) Get(_ context.Context, key []byte) ([]byte, error) {
	if i := r.from(key); i < len(r) && bytes.Equal(r[i].Key, key) {
		return r[i].Value, nil
	}
	return nil, nil
}

// Scan implements Txn.
func (r records) Scan(_ context.Context, keys kvclient.KeyRange, reverse bool) kvclient.Iterator {
	part := slices.Clone(r[r.from(keys.Start):r.from(keys.End)])
	if reverse {
		slices.Reverse(part)
	}
	return &part
}

// Next implements kvclient.Iterator.
func (r *records) Next() (key, val []byte, ok bool, err error) {
	if len(*r) == 0 {
		return nil, nil, false, nil
	}
	first := (*r)[0]
	*r = (*r)[1:]
	return first.Key, first.Value, true, nil
}

// Close implements kvclient.Iterator.
func (r *records) Close() {}

var errReadOnly = errors.New("the records of a backup cannot be changed")

// Set implements Txn.
func (r records) Set([]byte, []byte) error { return errReadOnly }

// Delete implements Txn.
func (r records) Delete([]byte) error { return errReadOnly }

// SetFence implements Txn.
func (r records) SetFence(kvclient.Fence) {}

// Commit implements Txn.
func (r records) Commit(context.Context) error { return errReadOnly }

// Rollback implements Txn.
func (r records) Rollback() {}

// VisibleAt returns what the schema of a timestamp has.
func VisibleAt(ctx context.Context, store Store, ts uint64) (*Visible, error) {
	s, err := ReadAt(ctx, store, ts)
	if err != nil {
		return nil, err
	}
	return visibleIn(s), nil
}

func visibleIn(s *schema.Snapshot) *Visible {
	v := &Visible{data: &keptData{indexes: make(map[[2]int64]bool)}}
	s.SomeTable(func(t *schema.Table) bool {
		if t.View == nil {
			v.data.addTable(t)
		}
		return false
	})
	return v
}

// Since are the keys, in ascending order, that were not visible before.
func (v *Visible) Since(before *Visible) (fresh []kvclient.KeyRange) {
	for id := range v.data.indexes {
		switch {
		case before.data.indexes[id]:
		case id[1] == 0:
			fresh = append(fresh, kvclient.TableRange(id[0]))
		default:
			fresh = append(fresh, kvclient.IndexRange(id[0], id[1]))
		}
	}
	slices.SortFunc(fresh, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return fresh
}

// IsPurge reports whether the deletion of a record, which had a value, means that garbage collection has removed a table or index from the stores.
// A restore from versions has that data again. It keeps the record, so that garbage collection removes the data there, too.
func IsPurge(key, val []byte) (bool, error) {
	is := func(prefix string) bool {
		r := keysOf(prefix)
		return bytes.Compare(key, r.Start) >= 0 && bytes.Compare(key, r.End) < 0
	}
	if !is(droppedPrefix) {
		return is(garbagePrefix), nil
	}
	var d droppedTable
	if err := json.Unmarshal(val, &d); err != nil {
		return false, fmt.Errorf("meta key %q: %w", key, err)
	}
	return d.Gone, nil
}
