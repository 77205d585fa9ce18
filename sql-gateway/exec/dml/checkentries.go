package dml

import (
	"context"
	"hash/crc64"
	"time"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// EntryCount is the actual and the expected number of entries in a FULLTEXT or multi-valued index.
type EntryCount struct {
	Index       string
	Found, Want uint64
}

// EntryDigest is the number of entries and the sum of their checksums. It does not depend on the order of the entries.
type EntryDigest struct{ Count, Sum uint64 }

var crcTable = crc64.MakeTable(crc64.ECMA)

// DigestOf returns the digest of one entry.
func DigestOf(key, val []byte) EntryDigest {
	return EntryDigest{1, crc64.Update(crc64.Checksum(key, crcTable), crcTable, val)}
}

// Add adds the entries of other.
func (d *EntryDigest) Add(other EntryDigest) { d.Count, d.Sum = d.Count+other.Count, d.Sum+other.Sum }

// Remove is the inverse of Add.
func (d *EntryDigest) Remove(other EntryDigest) {
	d.Count, d.Sum = d.Count-other.Count, d.Sum-other.Sum
}

// CheckInverted compares the FULLTEXT and multi-valued indexes of a table with its rows, and returns the inconsistent ones.
func CheckInverted(ctx context.Context, env *Env, t *schema.Table) (wrong []EntryCount, err error) {
	names := make(map[int64]string)
	for _, ix := range t.Fulltext {
		names[ix.ID] = ix.Name
	}
	for _, ix := range t.Arrays {
		names[ix.ID] = ix.Name
	}
	if len(names) == 0 {
		return nil, nil
	}
	want, err := expectedEntries(ctx, env.InZone(time.UTC), t)
	if err != nil {
		return nil, err
	}
	for id, name := range names {
		var found EntryDigest
		err := eachPair(ctx, env.Txn, tablekey.IndexRange(t.ID, id), func(key, val []byte) error {
			found.Add(DigestOf(key, val))
			return nil
		})
		if err != nil {
			return nil, err
		}
		if found != want[id] {
			wrong = append(wrong, EntryCount{name, found.Count, want[id].Count})
		}
	}
	return wrong, nil
}

// expectedEntries computes from the rows of t the digest that each FULLTEXT and multi-valued index should have, by index id.
func expectedEntries(ctx context.Context, env *Env, t *schema.Table) (map[int64]EntryDigest, error) {
	tg, err := newTarget(env, t)
	if err != nil {
		return nil, err
	}
	want := make(map[int64]EntryDigest)
	return want, eachPair(ctx, env.Txn, tablekey.RecordRange(t.ID), func(key, val []byte) error {
		handle, err := tablekey.RecordHandle(key)
		if err != nil {
			return err
		}
		r, err := tg.read(handle, val)
		if err != nil {
			return err
		}
		entries, err := tg.appendInverted(r, handle)
		if err != nil {
			return err
		}
		for _, x := range entries {
			k, err := tablekey.Decode(x.Key)
			if err != nil {
				return err
			}
			sum := want[k.IndexID]
			sum.Add(DigestOf(x.Key, x.Value))
			want[k.IndexID] = sum
		}
		return nil
	})
}

func eachPair(ctx context.Context, txn *kvclient.Txn, r tablekey.Range, do func(key, val []byte) error) error {
	return kvutil.Each(txn.Scan(ctx, kvclient.KeyRange(r), false), do)
}

// DigestIndex returns the digest of the entries that an index has, and of those that the rows of t require. It covers the key of
// each entry and the record that it points to.
func DigestIndex(ctx context.Context, env *Env, t *schema.Table, index int64) (found, want EntryDigest, err error) {
	codec, err := NewIndexCodec(env, t, index)
	if err != nil {
		return found, want, err
	}
	addRow := func(key, val []byte) error {
		entries, err := codec.Entries(key, val)
		for _, e := range entries {
			want.Add(DigestOf(e.Key, key))
		}
		return err
	}
	addEntry := func(key, val []byte) error {
		record, _ := codec.RecordKey(key, val)
		found.Add(DigestOf(key, record))
		return nil
	}
	for _, id := range t.PhysicalIDs() {
		if err := eachPair(ctx, env.Txn, tablekey.RecordRange(id), addRow); err != nil {
			return found, want, err
		}
		if err := eachPair(ctx, env.Txn, tablekey.IndexRange(id, index), addEntry); err != nil {
			return found, want, err
		}
	}
	return found, want, nil
}
