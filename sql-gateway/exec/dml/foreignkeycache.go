package dml

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/storage/kvclient"
)

// readCache serves the reads of foreign key checks, which must see every write of the transaction, whichever statement has made it.
// It holds values and scans that were prefetched in batches for a chunk of rows, and overlays them with the transaction's buffer.
// That is correct because no write from before the prefetch is rolled back while the chunk lasts.
type readCache struct {
	env *Env
	// vals holds the values of keys at the time they were read.
	vals record.Known
	// guarded records whether each key passed to Env.Guard exists. Other transactions cannot change the keys that do.
	guarded map[string]bool
	// scans holds the pairs under each scanned prefix at the time they were read.
	scans map[string][]pair
	// samples holds the first pairs under prefixes that have more, and that are not in scans for that reason.
	samples map[string][]pair
	// complete lists the scanned indexes, by indexPrefix, to which the transaction has added no key between the prefetch and the
	// savepoint examined. Their scans need no range of the buffer, which would have to be sorted for each row.
	complete [][]byte
	examined int
	// pairBytes is the memory of scans, and rowBytes that of the prefetched children. checkedBytes of the former are known to fit.
	pairBytes, rowBytes, checkedBytes int64
}

const (
	// pairOverheadBytes is the memory of a cached pair beside its key and value.
	pairOverheadBytes = 96
	// cacheStepBytes is the size up to which a cache is not compared with the statement's memory, and the step after that.
	cacheStepBytes = 1 << 20
	// childrenShare is the fraction, 1/8, of the statement's memory up to which children are prefetched.
	childrenShare = 8
)

// countPair fails if the statement's memory has no room for the scans with one more pair. They cannot spill.
func (v *readCache) countPair(key, val []byte) error {
	if v.pairBytes += int64(len(key) + len(val) + pairOverheadBytes); v.pairBytes < v.checkedBytes+cacheStepBytes {
		return nil
	}
	memory := v.env.Runtime.Env().Memory
	if err := memory.Grow(v.pairBytes); err != nil {
		return err
	}
	memory.Shrink(v.pairBytes)
	v.checkedBytes = v.pairBytes
	return nil
}

// hasRoomForRows reports whether further children should be prefetched. The others are read one by one.
func (v *readCache) hasRoomForRows() bool {
	return v.rowBytes < cacheStepBytes || v.rowBytes < v.env.Runtime.Env().Memory.Share(childrenShare, math.MaxInt64)
}

type pair struct{ key, val []byte }

// reset empties the cache.
func (v *readCache) reset() { *v = readCache{env: v.env} }

// get returns nil for a key that does not exist.
func (v *readCache) get(ctx context.Context, key []byte) ([]byte, error) {
	if val, written := v.env.Txn.Internal().Written(key); written {
		return val, nil
	}
	if val, ok := v.vals[string(key)]; ok {
		return val, nil
	}
	return v.env.Txn.Get(ctx, key)
}

// prefetch reads the values of keys in one batch.
func (v *readCache) prefetch(ctx context.Context, keys [][]byte) error {
	return v.vals.Read(ctx, v.env.Txn, keys)
}

// guard reports whether a key exists, and if so keeps other transactions from changing it. Keys that this transaction has written
// need no guard: they are locked already, or will be.
func (v *readCache) guard(ctx context.Context, key []byte) (found bool, err error) {
	if val, written := v.env.Txn.Internal().Written(key); written {
		return val != nil, nil
	}
	if _, asked := v.guarded[string(key)]; !asked {
		if err := v.guardBatch(ctx, [][]byte{key}); err != nil {
			return false, err
		}
	}
	return v.guarded[string(key)], nil
}

// guardBatch guards keys in one batch, and caches the results for guard.
func (v *readCache) guardBatch(ctx context.Context, keys [][]byte) error {
	if v.env.Guard == nil {
		return v.prefetch(ctx, keys)
	}
	fresh := slices.DeleteFunc(slices.Clone(keys), func(k []byte) bool {
		_, written := v.env.Txn.Internal().Written(k)
		_, asked := v.guarded[string(k)]
		return written || asked
	})
	if len(fresh) == 0 {
		return nil
	}
	exist, err := v.env.Guard.GuardKeys(ctx, fresh)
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

// scan returns the pairs under prefix in key order, including the transaction's writes.
func (v *readCache) scan(ctx context.Context, prefix []byte) (out []pair, err error) {
	base, ok := v.scans[string(prefix)]
	if !ok {
		direct := readCache{env: v.env} // the result is not kept: it may reflect writes that will be rolled back
		err := direct.prefetchScans(ctx, [][]byte{prefix})
		return direct.scans[string(prefix)], err
	}
	if err := v.examineWrites(); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(v.complete, func(index []byte) bool { return bytes.HasPrefix(prefix, index) }) {
		for _, p := range base {
			if val, written := v.env.Txn.Internal().Written(p.key); !written {
				out = append(out, p)
			} else if val != nil {
				out = append(out, pair{p.key, val})
			}
		}
		return out, nil
	}
	for key, val := range v.env.Txn.Internal().Writes(kvclient.PrefixRange(prefix)) {
		n, replaces := slices.BinarySearchFunc(base, key, func(p pair, key []byte) int { return bytes.Compare(p.key, key) })
		out, base = append(out, base[:n]...), base[n:]
		if replaces {
			base = base[1:]
		}
		if val != nil {
			out = append(out, pair{key, val})
		}
	}
	return append(out, base...), v.env.Txn.Internal().Err()
}

// examineWrites removes from complete the indexes in which the transaction has set a key.
func (v *readCache) examineWrites() error {
	if len(v.complete) == 0 {
		return nil
	}
	txn, since := v.env.Txn, v.examined
	v.examined = txn.Savepoint()
	return txn.Internal().EachWrittenSince(since, func(keys [][]byte) error {
		for _, key := range keys {
			v.complete = slices.DeleteFunc(v.complete, func(index []byte) bool {
				if !bytes.HasPrefix(key, index) {
					return false
				}
				val, _ := txn.Internal().Written(key)
				return val != nil
			})
		}
		return nil
	})
}

// rollbackTo rolls the transaction back to a savepoint within the chunk. That may restore keys that were examined as deleted.
func (v *readCache) rollbackTo(savepoint int) {
	v.env.Txn.RollbackTo(savepoint)
	if savepoint < v.examined {
		v.complete = nil
	}
}

// indexPrefix returns the prefix shared by all entries of the key's index, or by all records of its table.
func indexPrefix(key []byte) []byte {
	if key[tablekey.RecordPrefixLen-1] == 'r' {
		return key[:tablekey.RecordPrefixLen]
	}
	return key[:tablekey.IndexPrefixLen]
}

// uncached returns the prefixes that have not been scanned.
func (v *readCache) uncached(prefixes [][]byte) [][]byte {
	return slices.DeleteFunc(slices.Clone(prefixes), func(p []byte) bool { _, ok := v.scans[string(p)]; return ok })
}

// prefetchScans scans and caches the pairs under prefixes, which must all belong to one index.
func (v *readCache) prefetchScans(ctx context.Context, prefixes [][]byte) error {
	return v.prefetchUpTo(ctx, prefixes, math.MaxInt)
}

// prefetchUpTo is prefetchScans, but keeps only a sample of a prefix with more than limit pairs.
func (v *readCache) prefetchUpTo(ctx context.Context, prefixes [][]byte, limit int) error {
	prefixes = v.uncached(prefixes)
	if v.scans == nil {
		v.scans, v.samples = make(map[string][]pair, len(prefixes)), map[string][]pair{}
	}
	if len(prefixes) > 0 { // all prefetching precedes the chunk's writes
		v.complete, v.examined = append(v.complete, indexPrefix(prefixes[0])), v.env.Txn.Savepoint()
	}
	for _, p := range prefixes {
		v.scans[string(p)] = nil
	}
	scan := func(r kvclient.KeyRange) kvclient.Iterator { return v.env.Txn.Scan(ctx, r, false) }
	var full error
	err := kvclient.ScanPrefixes(scan, prefixes, func(prefix, key, val []byte) bool {
		if full = cmp.Or(full, v.countPair(key, val)); full != nil {
			return false
		}
		pairs := v.scans[string(prefix)]
		if len(pairs) == limit {
			v.samples[string(prefix)] = pairs
			delete(v.scans, string(prefix))
			return false
		}
		v.scans[string(prefix)] = append(pairs, pair{bytes.Clone(key), bytes.Clone(val)})
		return true
	})
	return cmp.Or(full, err)
}

// hasSampledPair reports whether one of the sampled pairs under prefix still exists.
func (v *readCache) hasSampledPair(prefix []byte) bool {
	return slices.ContainsFunc(v.samples[string(prefix)], func(p pair) bool {
		val, written := v.env.Txn.Internal().Written(p.key)
		return !written || val != nil
	})
}

// handleOfPair returns the row handle of an index entry or a record.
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
	case len(rest) == 0: // a distinct entry has the handle in its value
		if handle, ok := tg.handleOfEntry(p.val); ok {
			return handle, nil
		}
		return nil, errCorruptEntry
	case tg.table.CommonHandle:
		return rest, nil
	default:
		return rest[1:], nil // skip the flag byte
	}
}
