package dml

import (
	"math/rand/v2"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// shardBits returns random shard bits for the reserved values of an AUTO_RANDOM column, of which last is the largest. It returns 0
// for a plain AUTO_INCREMENT column.
func (tg *target) shardBits(last uint64) (uint64, error) {
	f := tg.fields[tg.autoInc]
	a := f.AutoRandom
	if a == nil {
		return 0, nil
	}
	bits := a.NumberBits(column.IsUnsigned(f.ft))
	if last>>bits != 0 {
		return 0, errorf(mysql.ErrAutoincReadFailed)
	}
	random := rand.Uint64
	if e := tg.env.Plan.Expr; e != nil && e.Random != nil {
		random = e.Random
	}
	return random() & (1<<a.Shard - 1) << bits, nil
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
