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

// Visible is the set of tables and indexes in a schema. DDL backfills new ones with past timestamps before it adds them to the
// schema, and deletes all their versions if it fails. A log of MVCC versions therefore ignores keys that are not visible, and
// copies a table or index in full when it first appears in a schema.
type Visible struct {
	schema *schema.Snapshot
	data   *retainedData // instead of schema, see KeptBy
}

// Data identifies the rows of a table or partition, or the entries of an index. It holds the physical id, and the index id or 0 for
// rows.
type Data [2]int64

// DataOf returns the table or index that a key belongs to. all is set if key is only their common prefix, which is not the key of
// any row or entry.
func DataOf(key []byte) (d Data, all, ok bool) {
	k, err := tablekey.Decode(key)
	return Data{k.TableID, k.IndexID}, len(k.Rest) == 0, err == nil
}

// Has reports whether key belongs to a visible table or index.
func (v *Visible) Has(key []byte) bool {
	d, _, ok := DataOf(key)
	return ok && v.has(d)
}

func (v *Visible) has(d Data) bool {
	if v.schema == nil {
		return v.data.indexes[d] || v.data.tables[d[0]]
	}
	t := v.schema.ByID(d[0])
	if t == nil || t.View != nil || t.Partitioning != nil && t.ID == d[0] {
		return false
	}
	return d[1] == 0 || slices.ContainsFunc(t.Keys(), func(ix *schema.Index) bool { return ix.ID == d[1] }) ||
		slices.ContainsFunc(t.Fulltext, func(ix *schema.FulltextIndex) bool { return ix.ID == d[1] })
}

// KeptBy returns the tables and indexes whose data a backup contains, including dropped ones that can be recovered. meta are the
// meta records of the backup in key order.
func KeptBy(ctx context.Context, meta []kvclient.Pair) (*Visible, error) {
	data, err := findRetained(ctx, records(meta))
	return &Visible{data: data}, err
}

// records is a read-only Txn over key-value pairs in key order.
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

var errReadOnly = errors.New("backup records are read-only")

// Set implements Txn.
func (r records) Set([]byte, []byte) error { return errReadOnly }

// Delete implements Txn.
func (r records) Delete([]byte) error { return errReadOnly }

// StartTS implements Txn.
func (r records) StartTS() uint64 { return 0 }

// SetFence implements Txn.
func (r records) SetFence(kvclient.Fence) {}

// Commit implements Txn.
func (r records) Commit(context.Context) error { return errReadOnly }

// Rollback implements Txn.
func (r records) Rollback() {}

// VisibleAt returns the tables and indexes in the schema at ts.
func VisibleAt(ctx context.Context, store Store, ts uint64) (*Visible, error) {
	return new(Visible).At(ctx, store, ts)
}

// At is VisibleAt, but decodes only the tables that differ from those of v.
func (v *Visible) At(ctx context.Context, store Store, ts uint64) (*Visible, error) {
	h := &History{Store: store}
	h.last.Store(v.schema)
	s, err := h.At(ctx, ts)
	if err != nil {
		return nil, err
	}
	return &Visible{schema: s}, nil
}

// Since returns, in ascending order, the key ranges that are visible in v but not in before. Both are results of VisibleAt or At.
func (v *Visible) Since(before *Visible) (fresh []kvclient.KeyRange) {
	changed := &retainedData{indexes: make(map[[2]int64]bool)}
	for id := range v.schema.ChangedSince(before.schema) {
		if t := v.schema.ByID(id); t != nil && t.View == nil {
			changed.addTable(t)
		}
	}
	for id := range changed.indexes {
		switch {
		case before.has(id):
		case id[1] == 0:
			fresh = append(fresh, kvclient.TableRange(id[0]))
		default:
			fresh = append(fresh, kvclient.IndexRange(id[0], id[1]))
		}
	}
	slices.SortFunc(fresh, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return fresh
}

// Reduced returns the tables of v that have lost rows or an index in a later schema. Both are results of VisibleAt or At.
func (v *Visible) Reduced(later *Visible) (tables []*schema.Table) {
	for id := range later.schema.ChangedSince(v.schema) {
		t := v.schema.ByID(id)
		if t == nil || t.View != nil {
			continue
		}
		had := &retainedData{indexes: make(map[[2]int64]bool)}
		had.addTable(t)
		for d := range had.indexes {
			if !later.has(d) {
				tables = append(tables, t)
				break
			}
		}
	}
	return tables
}

// IsPurge reports whether the deletion of the meta record key, whose value was val, means that garbage collection has deleted a
// table or index. A restore from a log of versions recreates that data. It therefore keeps the record, so that garbage collection
// deletes the data in the restored cluster too.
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
