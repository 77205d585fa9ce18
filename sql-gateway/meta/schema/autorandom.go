package schema

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/column"
)

// AutoRandom is how the values of an AUTO_RANDOM column are made: a number like that of an AUTO_INCREMENT column, and above it random bits,
// so that rows that are inserted one after the other go to different regions. The column has the flag of AUTO_INCREMENT, too.
type AutoRandom struct {
	// Shard is the number of random bits, and Range that of all bits; the first one is the sign.
	Shard int `json:"shard"`
	Range int `json:"range"`
}

// Limits and defaults are TiDB's.
const (
	autoRandomShard = 5
	autoRandomMax   = 15
	rangeMin        = 32
	rangeMax        = 64
	// codeAutoRandom is TiDB's error of all that is wrong with AUTO_RANDOM.
	codeAutoRandom = 8216
)

// ErrAutoRandom says what is wrong with an AUTO_RANDOM column, or with a value for it.
func ErrAutoRandom(format string, args ...any) error {
	return &mysql.SQLError{Code: codeAutoRandom, State: mysql.DefaultMySQLState, Message: "Invalid auto random: " + fmt.Sprintf(format, args...)}
}

// NumberBits is how many bits the number below the random ones has.
func (a *AutoRandom) NumberBits(unsigned bool) int {
	if unsigned {
		return a.Range - a.Shard
	}
	return a.Range - a.Shard - 1
}

// autoRandom takes the option of a column.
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

// finishAutoRandom checks the column with the table's keys, and that ALTER TABLE leaves it as it is: rows have got their numbers.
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

// text is the option as SHOW CREATE TABLE has it.
func (a *AutoRandom) text() string {
	if a.Range != rangeMax {
		return fmt.Sprintf(" /*T![auto_rand] AUTO_RANDOM(%d, %d) */", a.Shard, a.Range)
	}
	return fmt.Sprintf(" /*T![auto_rand] AUTO_RANDOM(%d) */", a.Shard)
}

// nextNumberText is the option with the table's next number.
func (t *Table) nextNumberText(next uint64) string {
	for _, c := range t.Columns {
		if c.AutoRandom != nil {
			return fmt.Sprintf(" /*T![auto_rand_base] AUTO_RANDOM_BASE=%d */", next)
		}
	}
	return fmt.Sprintf(" AUTO_INCREMENT=%d", next)
}
