package dml

import (
	"context"
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// prefetchReferences reads in batches the parents and children that the foreign key checks of a chunk will need. was holds the rows
// before the change and is nil for an insert. now holds them afterwards and is nil for a delete.
func (tg *target) prefetchReferences(ctx context.Context, was, now [][]datum.Datum) error {
	if tg.keys == nil {
		return nil
	}
	tg.keys.c.cache.reset()
	for _, ref := range tg.keys.parents {
		if err := tg.keys.prefetchParents(ctx, ref, was, now); err != nil {
			return err
		}
	}
	return tg.keys.prefetchChildren(ctx, was, now, 1)
}

// rowsWithChangedKey returns the rows whose foreign key value has no NULL and differs from that of the corresponding row in others.
// If others is nil, all values count as different.
func (k *foreignKeys) rowsWithChangedKey(ref *reference, rows, others [][]datum.Datum) (out [][]datum.Datum) {
	for i, r := range rows {
		if !hasNull(r, ref.from) && (others == nil || !sameKey(k.tg, ref, r, others[i])) {
			out = append(out, r)
		}
	}
	return out
}

// prefixes returns the distinct results of prefix for rows.
func (r *reference) prefixes(rows [][]datum.Datum) ([][]byte, error) {
	seen := make(map[string]bool, len(rows))
	var out [][]byte
	for _, row := range rows {
		p, err := r.prefix(row)
		if err != nil {
			return nil, err
		}
		if !seen[string(p)] {
			seen[string(p)], out = true, append(out, p)
		}
	}
	return out, nil
}

func (k *foreignKeys) prefetchParents(ctx context.Context, ref *reference, was, now [][]datum.Datum) error {
	rows := k.rowsWithChangedKey(ref, now, was)
	if len(rows) == 0 {
		return nil
	}
	if err := k.openParent(ref); err != nil || ref.other == nil {
		return err
	}
	prefixes, err := ref.prefixes(rows)
	if err != nil {
		return err
	}
	if ref.unique {
		return k.c.cache.guardBatch(ctx, prefixes)
	}
	if err = k.c.cache.prefetchScans(ctx, prefixes); err == nil && ref.twofold != nil {
		_, err = k.c.prefetchRows(ctx, ref, prefixes)
	}
	return err
}

// restrictSample is the number of children that are read of a parent whose change they prevent. One is enough, unless the statement
// removes it first. The others are read if it removes all of the sample.
const restrictSample = 16

// prefetchChildren reads the children of updated or deleted rows. It recurses into the children that ON DELETE CASCADE will delete.
func (k *foreignKeys) prefetchChildren(ctx context.Context, was, now [][]datum.Datum, depth int) error {
	for _, ref := range k.children {
		rows := k.rowsWithChangedKey(ref, was, now)
		if len(rows) == 0 {
			continue
		}
		if err := k.openChild(ref); err != nil {
			return err
		}
		if ref.other == nil {
			continue
		}
		prefixes, err := ref.prefixes(rows)
		if err != nil {
			return err
		}
		fresh := k.c.cache.uncached(prefixes) // references may form a cycle
		limit, restricts := math.MaxInt, ref.restricts(now != nil)
		if restricts {
			limit = restrictSample
		}
		if err := k.c.cache.prefetchUpTo(ctx, fresh, limit); err != nil {
			return err
		}
		if restricts || depth == maxCascadeDepth {
			continue
		}
		children, err := k.c.prefetchRows(ctx, ref, fresh)
		if err == nil && now == nil && ref.OnDelete == schema.Cascade {
			err = ref.other.keys.prefetchChildren(ctx, children, nil, depth+1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// prefetchBatch is the number of children that are read together.
const prefetchBatch = 4096

// prefetchRows reads the rows of the cached entries under the given prefixes, as far as there is memory for them.
func (c *cascade) prefetchRows(ctx context.Context, ref *reference, prefixes [][]byte) (rows [][]datum.Datum, err error) {
	tg := ref.other
	var handles, keys [][]byte
	for _, prefix := range prefixes {
		for _, p := range c.cache.scans[string(prefix)] {
			handle, err := tg.handleOfPair(ref.otherIx, p)
			if err != nil {
				return nil, err
			}
			handles, keys = append(handles, handle), append(keys, tg.recordKey(handle))
		}
	}
	for i, key := range keys {
		if i%prefetchBatch == 0 {
			if !c.cache.hasRoomForRows() {
				break
			}
			if err := c.cache.prefetch(ctx, keys[i:min(i+prefetchBatch, len(keys))]); err != nil {
				return nil, err
			}
		}
		record := c.cache.vals[string(key)]
		c.cache.rowBytes += int64(len(key) + len(record) + pairOverheadBytes)
		if record == nil {
			continue
		}
		r, err := tg.read(handles[i], record)
		if err != nil {
			return nil, err
		}
		rows = append(rows, r)
	}
	return rows, nil
}
