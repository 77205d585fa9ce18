package schema

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// AutoRandom describes the bit layout of an AUTO_RANDOM column: random shard bits above an auto-increment number. The shard bits
// spread consecutively inserted rows over different regions. The column also has the AUTO_INCREMENT flag.
type AutoRandom struct {
	// Shard is the number of random bits. Range is the total number of bits, including the sign bit of a signed column.
	Shard int `json:"shard"`
	Range int `json:"range"`
}

// Limits and defaults are TiDB's.
const (
	autoRandomShard = 5
	autoRandomMax   = 15
	rangeMin        = 32
	rangeMax        = 64
	// codeAutoRandom is TiDB's code for all AUTO_RANDOM errors.
	codeAutoRandom = 8216
)

// ErrAutoRandom returns the error for an invalid AUTO_RANDOM column or value.
func ErrAutoRandom(format string, args ...any) error {
	return sqlerr.Errorf(codeAutoRandom, "Invalid auto random: "+format, args...)
}

// NumberBits returns the width of the auto-increment number below the shard bits.
func (a *AutoRandom) NumberBits(unsigned bool) int {
	if unsigned {
		return a.Range - a.Shard
	}
	return a.Range - a.Shard - 1
}

// autoRandom applies the AUTO_RANDOM option to col.
func (b *tableBuilder) autoRandom(col *Column, o ast.AutoRandomOption) error {
	a := &AutoRandom{Shard: autoRandomShard, Range: rangeMax}
	if o.ShardBits != types.UnspecifiedLength {
		a.Shard = o.ShardBits
	}
	if o.RangeBits != types.UnspecifiedLength {
		a.Range = o.RangeBits
	}
	switch {
	case col.Type.Tp != column.TypeLongLong:
		return ErrAutoRandom("auto_random option must be defined on `bigint` column, but not on `%s` column", TypeString(col.Type))
	case a.Shard < 1 || a.Shard > autoRandomMax:
		return ErrAutoRandom("the auto_random shard bits must be between 1 and %d, but got %d", autoRandomMax, a.Shard)
	case a.Range < rangeMin || a.Range > rangeMax:
		return ErrAutoRandom("auto_random range bits must be between %d and %d, but got %d", rangeMin, rangeMax, a.Range)
	}
	col.AutoRandom = a
	col.Type.Flag |= column.FlagAutoIncr | column.FlagNotNull
	return nil
}

// finishAutoRandom checks that an AUTO_RANDOM column is the first column of a clustered primary key. It also rejects an ALTER TABLE
// that adds, removes or changes AUTO_RANDOM, because existing values use the old bit layout.
func (b *tableBuilder) finishAutoRandom() error {
	for _, c := range b.Table.Columns {
		if c.AutoRandom != nil && (b.Table.IntHandle != c.Offset && !(b.Table.CommonHandle && b.Table.HandleColumns()[0] == c.Offset)) {
			return ErrAutoRandom("column %s is not the first column of a clustered primary key", c.Name)
		}
		if b.old == nil {
			continue
		}
		var was *AutoRandom
		for _, o := range b.old.Columns {
			if o.ID == c.ID {
				was = o.AutoRandom
			}
		}
		if (was == nil) != (c.AutoRandom == nil) || was != nil && *was != *c.AutoRandom {
			return ErrAutoRandom("ALTER TABLE cannot change AUTO_RANDOM")
		}
	}
	return nil
}

// text formats the option for SHOW CREATE TABLE.
func (a *AutoRandom) text() string {
	if a.Range != rangeMax {
		return fmt.Sprintf(" /*T![auto_rand] AUTO_RANDOM(%d, %d) */", a.Shard, a.Range)
	}
	return fmt.Sprintf(" /*T![auto_rand] AUTO_RANDOM(%d) */", a.Shard)
}

// nextNumberText formats the table's next auto-increment number as the AUTO_INCREMENT or AUTO_RANDOM_BASE option.
func (t *Table) nextNumberText(next uint64) string {
	for _, c := range t.Columns {
		if c.AutoRandom != nil {
			return fmt.Sprintf(" /*T![auto_rand_base] AUTO_RANDOM_BASE=%d */", next)
		}
	}
	return fmt.Sprintf(" AUTO_INCREMENT=%d", next)
}
