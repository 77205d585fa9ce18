package dml

import (
	"context"
	"errors"
	"fmt"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// A parent and its child leave the collation value.Superseded0900 at different moments. Meanwhile their indexes disagree on which
// texts are equal, so a child references a parent only if their texts are equal under both rules. Either index then finds all
// matches, and some further rows. From the finalization on, new children have to match in that way even if both tables are
// unchanged. The migration checks the older ones before it changes the first table.

// findSuperseded sets r.twofold for the table tg, once the other table is open. toParent is true if that is the parent.
func (r *reference) findSuperseded(tg *target, toParent bool) {
	for i, col := range r.from {
		own, other := tg.fields[col].ft.Collate, r.other.fields[r.to[i]].ft.Collate
		switch {
		case value.PublicID(own) != value.PublicID(other):
		case own != other, own == value.Superseded0900 && toParent && !dag.Supersedes(tg.env.Plan.Expr.Flags):
			r.twofold, r.unique = append(r.twofold, i), false
		}
	}
}

// matching returns those of the other table's entries whose rows equal row under both rules.
func (c *cascade) matching(ctx context.Context, ref *reference, row []datum.Datum, pairs []pair) (out []pair, _ error) {
	if ref.twofold == nil {
		return pairs, nil
	}
	old, oldErr := value.CollatorByID(value.Superseded0900)
	current, err := value.CollatorByID(value.Current0900)
	if err := errors.Join(oldErr, err); err != nil {
		return nil, err
	}
	for _, p := range pairs {
		handle, err := ref.other.handleOfPair(ref.otherIx, p)
		if err != nil {
			return nil, err
		}
		other, err := c.currentRow(ctx, ref.other, handle)
		if err != nil {
			return nil, err
		}
		equal := true // also for a row that is being deleted
		for _, i := range ref.twofold {
			if other == nil || row[ref.from[i]].Kind() != datum.Bytes { // an ENUM or SET matches by its number
				continue
			}
			// The index has compared the trailing spaces, which a CHAR column lacks.
			a, b := value.TrimSpaces(row[ref.from[i]].Bytes()), value.TrimSpaces(other.row[ref.to[i]].Bytes())
			equal = equal && old.Compare(a, b) == 0 && current.Compare(a, b) == 0
		}
		if equal {
			out = append(out, p)
		}
	}
	return out, nil
}

// checkParentsStay fails for a row that has a parent only under the superseded rules. Rows without any parent pass.
func (k *foreignKeys) checkParentsStay(ctx context.Context, rows [][]datum.Datum) error {
	for _, ref := range k.parents {
		if ref.twofold == nil { // the prefetch has opened it, unless all rows have a NULL
			continue
		}
		for _, row := range k.rowsWithChangedKey(ref, rows, nil) {
			prefix, err := ref.prefix(row)
			if err != nil {
				return err
			}
			parents, err := k.c.cache.scan(ctx, prefix)
			if err != nil {
				return err
			}
			staying, err := k.c.matching(ctx, ref, row, parents)
			if err != nil {
				return err
			}
			if len(staying) == 0 && len(parents) > 0 {
				col := ref.from[ref.twofold[0]]
				return fmt.Errorf("the row with '%s' would lose its parent (%s)",
					appendEntryText(nil, row[col], k.tg.fields[col].ft), describeForeignKey(k.tg.table, ref.ForeignKey))
			}
		}
	}
	return nil
}
