package dml

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// This file handles data that earlier rules have computed; see schema.Rules. A writer derives a row's keys from its values, so it
// cannot change a row that is stored under other keys.

func (tg *target) errOutdated(what string) error {
	return value.Errorf(mysql.ErrTableNeedsUpgrade, "Table '%s.%s' awaits a migration, and %s: see scree ctl upgrade",
		tg.table.DB, tg.table.Name, what)
}

// refuseOutdated fails if the row of a conflict no longer has the key, which an outdated index has for it. REPLACE would delete an
// unrelated row, and INSERT IGNORE would drop a valid one.
func (l *lookup) refuseOutdated(c *conflict) error {
	if !l.tg.table.HasOutdatedRules() {
		return nil
	}
	if c.record != nil {
		_, e, err := l.row(c)
		isTaken := func(x Entry) bool { return bytes.Equal(x.Key, c.taken) }
		if err != nil || slices.ContainsFunc(e.Indexes, isTaken) || slices.ContainsFunc(e.Postings, isTaken) {
			return err
		}
	}
	return l.tg.errOutdated("a unique index has an outdated entry with this key")
}

// refuseMisplaced fails if a matched row is not in the partition that its values select.
func (tg *target) refuseMisplaced(ctx context.Context, r matchedRow) error {
	if tg.partitions == nil || !tg.table.HasOutdatedPartitions() {
		return nil
	}
	handle, err := tg.handleOf(r.row, r.rowID)
	if err != nil {
		return err
	}
	found, err := tg.readRecords(ctx, [][]byte{tg.recordKey(handle)})
	if err != nil || len(found) > 0 {
		return err
	}
	return tg.errOutdated("a matched row is in the wrong partition")
}

// compareRows is the number of rows that CompareRows evaluates at once.
const compareRows = 256

// CompareRows evaluates the expressions of t for all its rows. It returns the offsets of the stored generated columns that have
// another value in some row, and fails with 3819 if a row violates a CHECK constraint. It skips checks that depend on the zone.
func CompareRows(ctx context.Context, env *Env, t *schema.Table) (differing []int, err error) {
	tg, err := newTarget(env.InZone(time.UTC), t)
	if err != nil || tg.rules == nil {
		return nil, err
	}
	for i, check := range tg.rules.checks {
		if check != nil && (check.Typed.DependsOnZone() || slices.ContainsFunc(check.Reads, func(c int) bool {
			return tg.fields[c].IsVirtual() && tg.rules.exprFor(c).Typed.DependsOnZone()
		})) {
			tg.rules.checks[i] = nil
		}
	}
	var rows [][]datum.Datum
	flush := func() error {
		_, err := tg.rules.checkConstraints(rows)
		differing, rows = tg.appendDiffering(differing, rows), rows[:0]
		return err
	}
	for _, id := range t.PhysicalIDs() {
		err := eachPair(ctx, env.Txn, tablekey.RecordRange(id), func(key, val []byte) error {
			handle, err := tablekey.RecordHandle(key)
			if err != nil {
				return err
			}
			r, err := tg.read(handle, val)
			if rows = append(rows, r); err != nil || len(rows) < compareRows {
				return err
			}
			return flush()
		})
		if err != nil {
			return nil, err
		}
	}
	err = flush()
	return differing, err
}

// appendDiffering adds the stored generated columns to list whose values in rows differ from their expressions. It keeps rows.
func (tg *target) appendDiffering(list []int, rows [][]datum.Datum) []int {
	conv := newConverter(tg.env, false)
	conv.Warnings = nil
	stored := make([]datum.Datum, len(rows))
	for _, r := range tg.rules.computed {
		f := tg.fields[r.column]
		if f.Generated == nil || f.IsVirtual() || slices.Contains(list, r.column) {
			continue
		}
		for i, row := range rows {
			stored[i] = row[r.column]
		}
		err := tg.rules.fill(r, rows, conv)
		differs := err != nil // the expression fails for a row that has a value
		for i, row := range rows {
			differs = differs || !sameDatum(f, stored[i], row[r.column])
			row[r.column] = stored[i]
		}
		if differs {
			list = append(list, r.column)
		}
	}
	return list
}
