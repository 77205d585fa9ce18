package dml

import (
	"math/rand/v2"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// scatter puts random bits above the numbers of rows that are inserted together, if the column is AUTO_RANDOM. last is the greatest of the
// numbers.
func (tg *target) scatter(rows [][]datum.Datum, first, last uint64) (uint64, error) {
	f := tg.fields[tg.autoInc]
	a := f.AutoRandom
	if a == nil {
		return first, nil
	}
	bits := a.NumberBits(column.IsUnsigned(f.ft))
	if last>>bits != 0 {
		return 0, errorf(mysql.ErrAutoincReadFailed)
	}
	random := rand.Uint64
	if e := tg.env.Plan.Expr; e != nil && e.Random != nil {
		random = e.Random
	}
	shard := random() & (1<<a.Shard - 1) << bits
	for _, r := range rows {
		r[tg.autoInc] = autoIncDatum(f, AutoIncrementValue(r[tg.autoInc])|shard)
	}
	return first | shard, nil
}

// checkExplicit refuses a value that a statement gives for an AUTO_RANDOM column, unless the session allows it. It returns the number in
// it, which later ones have to exceed.
func (tg *target) checkExplicit(v uint64) (uint64, error) {
	f := tg.fields[tg.autoInc]
	if f.AutoRandom == nil {
		return v, nil
	}
	if vars := tg.env.Plan.Vars; vars != nil {
		if allowed, _ := vars.SysVar("allow_auto_random_explicit_insert", false); allowed != "ON" {
			return 0, schema.ErrAutoRandom("Explicit insertion on auto_random column is disabled. Try to set @@allow_auto_random_explicit_insert = true.")
		}
	}
	return v & (1<<f.AutoRandom.NumberBits(column.IsUnsigned(f.ft)) - 1), nil
}
