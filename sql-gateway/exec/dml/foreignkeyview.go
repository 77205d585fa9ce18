package dml

import (
	"bytes"
	"context"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/storage/kvclient"
)

// view reads what the transaction sees at this moment: a statement that foreign keys connect with rows has to see each of its own changes.
// What a chunk of rows is going to ask for can be read ahead, at once. The rest is kept in step with what the statement writes.
type view struct {
	env *Env
	// vals are values as they were when they were read.
	vals record.Known
	// guarded tells of keys that were asked for with Env.Guard whether they exist. If so, others cannot change them.
	guarded map[string]bool
	// runs are the pairs that begin with a prefix, as they were when they were read.
	runs map[string][]pair
	// added are keys that were written since, by the prefix of their index or table.
	added map[string][][]byte
	// late are the prefixes that were not read ahead, but when they were needed.
	late []string
}

type pair struct{ key, val []byte }

// reset forgets what was read.
func (v *view) reset() { *v = view{env: v.env} }

// get returns nil for a key that does not exist.
func (v *view) get(ctx context.Context, key []byte) ([]byte, error) {
	if val, written := v.env.Txn.Written(key); written {
		return val, nil
	}
	if val, ok := v.vals[string(key)]; ok {
		return val, nil
	}
	return v.env.Txn.Get(ctx, key)
}

// getAhead reads the values of keys.
func (v *view) getAhead(ctx context.Context, keys [][]byte) error {
	return v.vals.Read(ctx, v.env.Txn, keys)
}

// guard reports whether a key exists, and sees to it that others leave it alone then. What the transaction has written itself is locked, or going to be.
func (v *view) guard(ctx context.Context, key []byte) (found bool, err error) {
	if v.env.Guard == nil {
		val, err := v.get(ctx, key)
		return val != nil, err
	}
	if val, written := v.env.Txn.Written(key); written {
		return val != nil, nil
	}
	if _, asked := v.guarded[string(key)]; !asked {
		if err := v.guardAhead(ctx, [][]byte{key}); err != nil {
			return false, err
		}
	}
	return v.guarded[string(key)], nil
}

// guardAhead is guard for keys that will be asked for.
func (v *view) guardAhead(ctx context.Context, keys [][]byte) error {
	if v.env.Guard == nil {
		return v.getAhead(ctx, keys)
	}
	fresh := slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool {
		_, written := v.env.Txn.Written(k)
		_, asked := v.guarded[string(k)]
		return written || asked
	})
	if len(fresh) == 0 {
		return nil
	}
	exist, err := v.env.Guard(ctx, fresh)
	if err != nil {
		return err
	}
	if v.guarded == nil {
		v.guarded = make(map[string]bool, len(fresh))
	}
	for _, k := range fresh {
		v.guarded[string(k)] = exist[string(k)]
	}
	return nil
}

// scan returns the pairs whose keys begin with prefix, in their order.
func (v *view) scan(ctx context.Context, prefix []byte) (out []pair, err error) {
	if _, ok := v.runs[string(prefix)]; !ok {
		if err := v.scanAhead(ctx, [][]byte{prefix}); err != nil {
			return nil, err
		}
		v.late = append(v.late, string(prefix))
	}
	for _, p := range v.runs[string(prefix)] {
		if val, written := v.env.Txn.Written(p.key); !written {
			out = append(out, p)
		} else if val != nil {
			out = append(out, pair{p.key, val})
		}
	}
	found := len(out)
	for _, key := range v.added[space(prefix)] {
		if !bytes.HasPrefix(key, prefix) || slices.ContainsFunc(out, func(p pair) bool { return bytes.Equal(p.key, key) }) {
			continue
		}
		if val, _ := v.env.Txn.Written(key); val != nil {
			out = append(out, pair{key, val})
		}
	}
	if len(out) > found {
		slices.SortFunc(out, comparePairs)
	}
	return out, nil
}

func comparePairs(a, b pair) int { return bytes.Compare(a.key, b.key) }

// wrote notes a key that was written and may not have been there before.
func (v *view) wrote(key []byte) {
	if v.added == nil {
		v.added = make(map[string][][]byte)
	}
	v.added[space(key)] = append(v.added[space(key)], key)
}

// space is the prefix that all entries of the key's index have, or all records of its table.
func space(key []byte) string {
	if key[tablekey.RecordPrefixLen-1] == 'r' {
		return string(key[:tablekey.RecordPrefixLen])
	}
	return string(key[:tablekey.IndexPrefixLen])
}

// unknown lists the prefixes whose pairs were not read.
func (v *view) unknown(prefixes [][]byte) [][]byte {
	return slices.DeleteFunc(slices.Clone(prefixes), func(p []byte) bool { _, ok := v.runs[string(p)]; return ok })
}

// scanAhead reads the pairs that begin with prefixes, which are those of one index.
func (v *view) scanAhead(ctx context.Context, prefixes [][]byte) error {
	prefixes = v.unknown(prefixes)
	if v.runs == nil {
		v.runs = make(map[string][]pair, len(prefixes))
	}
	for _, p := range prefixes {
		v.runs[string(p)] = nil
	}
	scan := func(r kvclient.KeyRange) kvclient.Iterator { return v.env.Txn.Scan(ctx, r, false) }
	return kvclient.ScanPrefixes(scan, prefixes, func(prefix, key, val []byte) bool {
		v.runs[string(prefix)] = append(v.runs[string(prefix)], pair{bytes.Clone(key), bytes.Clone(val)})
		return true
	})
}

// handleOfPair reads the handle of the row that a pair of an index, or a record, belongs to.
func (tg *target) handleOfPair(index int, p pair) ([]byte, error) {
	if index == clustered {
		return p.key[len(tg.prefix):], nil
	}
	ix := tg.indexes[index]
	rest, err := p.key[len(ix.prefix):], error(nil)
	for range ix.Columns {
		if rest, err = datum.Skip(rest); err != nil {
			return nil, err
		}
	}
	switch {
	case len(rest) == 0: // the values are unique
		if handle, ok := tg.handleOfEntry(p.val); ok {
			return handle, nil
		}
		return nil, errCorruptEntry
	case tg.table.CommonHandle:
		return rest, nil
	default:
		return rest[1:], nil // after the flag
	}
}
