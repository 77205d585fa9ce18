package dml

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// checkUniqueZones refuses to write a unique index whose duplicates depend on the time zone, unless the session is in UTC like the
// index. It would miss the session's duplicates, and REPLACE would delete other rows. touched is as in computeColumns.
func (te *tableExprs) checkUniqueZones(touched []bool) error {
	env := te.tg.env
	if !te.indexed || env.Replicates || !slices.ContainsFunc(te.computed, func(r *tableExpr) bool { return r.zoned }) {
		return nil
	}
	now := env.Plan.Vars.Now().In(env.Location())
	_, offset := now.Zone()
	if _, otherSeason := now.AddDate(0, 6, 0).Zone(); offset == 0 && otherSeason == 0 {
		return nil
	}
	changed := slices.Clone(touched)
	for _, r := range te.computed {
		if touched != nil {
			if changed[r.column] = changed[r.column] || te.readsChanged(r, changed); !changed[r.column] {
				continue
			}
		}
		for _, ix := range te.tg.table.Keys() {
			if !r.zoned || !ix.Has(r.column) {
				continue
			}
			if depends, err := te.tg.table.UniquenessDependsOnZone(ix); err != nil {
				return err
			} else if depends {
				return sqlerr.NotSupported("writing the UNIQUE index '%s' outside UTC, in which it finds duplicates: "+
					"index a STORED column instead, or SET time_zone = '+00:00'", ix.Name)
			}
		}
	}
	return nil
}
