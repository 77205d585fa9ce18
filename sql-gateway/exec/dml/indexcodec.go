package dml

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// IndexCodec maps the records of a table to the entries of one index, and back. The index may be of any kind, but not clustered. An
// IndexCodec is not safe for concurrent use.
type IndexCodec struct {
	tg    *target
	id    int64
	parts int // values in a key, without the handle
}

// NewIndexCodec returns the codec of the index of t with the given ID.
func NewIndexCodec(env *Env, t *schema.Table, id int64) (*IndexCodec, error) {
	tg, err := newTarget(env, t)
	if err != nil {
		return nil, err
	}
	c := &IndexCodec{tg: tg, id: id}
	keys := t.Keys()
	for _, ix := range t.Fulltext {
		keys = append(keys, t.Postings(ix).Indexes...)
	}
	for _, ix := range keys {
		if ix.ID == id && !ix.Clustered {
			c.parts = len(ix.Columns)
		}
	}
	return c, nil
}

// Entries returns the entries that the index must have for a record.
func (c *IndexCodec) Entries(key, val []byte) ([]Entry, error) {
	handle, err := tablekey.RecordHandle(key)
	if err != nil {
		return nil, err
	}
	r, err := c.tg.read(handle, val)
	if err != nil {
		return nil, err
	}
	if c.tg.partitions != nil {
		if err := c.tg.partitions.route(r); err != nil {
			return nil, err
		}
	}
	if at := slices.IndexFunc(c.tg.indexes, func(ix *index) bool { return ix.ID == c.id }); at >= 0 {
		e, err := c.tg.indexEntry(c.tg.indexes[at], r, handle)
		return []Entry{e}, err
	}
	all, err := c.tg.appendInverted(r, handle)
	return slices.DeleteFunc(all, func(e Entry) bool {
		k, err := tablekey.Decode(e.Key)
		return err != nil || k.IndexID != c.id
	}), err
}

// RecordKey returns the key of the record that an entry points to, or nil if the entry is malformed. unique reports that the handle
// is not part of the entry's key.
func (c *IndexCodec) RecordKey(key, val []byte) (record []byte, unique bool) {
	k, err := tablekey.Decode(key)
	handle := k.Rest
	for i := 0; i < c.parts && err == nil; i++ {
		handle, err = datum.Skip(handle)
	}
	ok := true
	switch unique = len(handle) == 0; {
	case err != nil:
		return nil, false
	case unique:
		handle, ok = c.tg.handleOfEntry(val)
	case !c.tg.table.CommonHandle:
		handle, ok = handle[1:], len(handle) == 1+tablekey.IntHandleLen
	}
	if !ok {
		return nil, unique
	}
	return tablekey.AppendRecordKey(nil, k.TableID, handle), unique
}
