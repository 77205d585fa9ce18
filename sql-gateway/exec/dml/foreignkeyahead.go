package dml

import (
	"context"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// readAhead reads at once what the writes of many rows will ask for because of foreign keys. was are the rows before, now after; nil where
// they are new, or are deleted.
func (tg *target) readAhead(ctx context.Context, was, now [][]datum.Datum) error {
	if tg.keys == nil {
		return nil
	}
	tg.keys.c.view.reset()
	for _, ref := range tg.keys.parents {
		if err := tg.keys.readParents(ctx, ref, was, now); err != nil {
			return err
		}
	}
	return tg.keys.readChildren(ctx, was, now, 1)
}

// rowsWith lists those of rows that have a value for a key which they did not have in others.
func (k *foreignKeys) rowsWith(ref *reference, rows, others [][]datum.Datum) (out [][]datum.Datum) {
	for i, r := range rows {
		if !hasNull(r, ref.from) && (others == nil || !sameKey(k.tg, ref, r, others[i])) {
			out = append(out, r)
		}
	}
	return out
}

// prefixes are those of the rows that ref leads to, each once.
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

func (k *foreignKeys) readParents(ctx context.Context, ref *reference, was, now [][]datum.Datum) error {
	rows := k.rowsWith(ref, now, was)
	if len(rows) == 0 {
		return nil
	}
	if err := k.c.parent(ref); err != nil || ref.other == nil {
		return err
	}
	prefixes, err := ref.prefixes(rows)
	if err != nil {
		return err
	}
	if ref.unique {
		return k.c.view.guardAhead(ctx, prefixes)
	}
	return k.c.view.scanAhead(ctx, prefixes)
}

// readChildren reads the children of rows that change, and theirs where they are going to be deleted, too.
func (k *foreignKeys) readChildren(ctx context.Context, was, now [][]datum.Datum, depth int) error {
	for _, ref := range k.children {
		rows := k.rowsWith(ref, was, now)
		if len(rows) == 0 {
			continue
		}
		if err := k.c.child(ref); err != nil {
			return err
		}
		if ref.other == nil {
			continue
		}
		prefixes, err := ref.prefixes(rows)
		if err != nil {
			return err
		}
		fresh := k.c.view.unknown(prefixes) // rows may refer to each other in a circle
		if err := k.c.view.scanAhead(ctx, fresh); err != nil {
			return err
		}
		action := ref.OnDelete
		if now != nil {
			action = ref.OnUpdate
		}
		if action != schema.Cascade && action != schema.SetNull || depth == cascadeStepsMax {
			continue
		}
		children, err := k.c.rowsOf(ctx, ref, fresh)
		if err == nil && now == nil && action == schema.Cascade {
			err = ref.other.keys.readChildren(ctx, children, nil, depth+1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsOf reads the rows of all index entries that were read by prefixes.
func (c *cascade) rowsOf(ctx context.Context, ref *reference, prefixes [][]byte) (rows [][]datum.Datum, err error) {
	tg := ref.other
	var handles, keys [][]byte
	for _, prefix := range prefixes {
		for _, p := range c.view.runs[string(prefix)] {
			handle, err := tg.handleOfPair(ref.otherIx, p)
			if err != nil {
				return nil, err
			}
			handles, keys = append(handles, handle), append(keys, tg.recordKey(handle))
		}
	}
	if err := c.view.getAhead(ctx, keys); err != nil {
		return nil, err
	}
	for i, key := range keys {
		record := c.view.vals[string(key)]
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
