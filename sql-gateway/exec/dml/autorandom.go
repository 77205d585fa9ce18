package dml

import (
	"math/rand/v2"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// addShardBits sets the shard bits in the generated values of an AUTO_RANDOM column. All rows get the same random shard. last is
// the largest generated value. Plain AUTO_INCREMENT values are left unchanged.
func (tg *target) addShardBits(rows [][]datum.Datum, last uint64) error {
	f := tg.fields[tg.autoInc]
	a := f.AutoRandom
	if a == nil {
		return nil
	}
	bits := a.NumberBits(column.IsUnsigned(f.ft))
	if last>>bits != 0 {
		return errorf(mysql.ErrAutoincReadFailed)
	}
	random := rand.Uint64
	if e := tg.env.Plan.Expr; e != nil && e.Random != nil {
		random = e.Random
	}
	shard := random() & (1<<a.Shard - 1) << bits
	for _, r := range rows {
		r[tg.autoInc] = autoIncDatum(f, AutoIncrementValue(r[tg.autoInc])|shard)
	}
	return nil
}

// checkExplicit rejects an explicit value for an AUTO_RANDOM column unless the session allows it. It returns the value without its
// shard bits; values generated later must exceed that.
func (tg *target) checkExplicit(v uint64) (uint64, error) {
	f := tg.fields[tg.autoInc]
	if f.AutoRandom == nil {
		return v, nil
	}
	if vars := tg.env.Plan.Vars; vars != nil {
		if allowed, _ := vars.SysVar("allow_auto_random_explicit_insert", false); allowed != "ON" {
			return 0, schema.ErrAutoRandom(
				"Explicit insertion on auto_random column is disabled. Try to set @@allow_auto_random_explicit_insert = true.")
		}
	}
	return v & (1<<f.AutoRandom.NumberBits(column.IsUnsigned(f.ft)) - 1), nil
}
