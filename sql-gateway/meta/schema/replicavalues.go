package schema

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// computesOwnValues reports whether a replica that repeats the alteration could end up with other values than the source.
func (a *Alteration) computesOwnValues(old *Table) bool {
	for _, c := range a.Table.Named() {
		was := old.ColumnByID(c.ID)
		switch {
		case c.IsAutoIncrement() && (was == nil || !was.IsAutoIncrement()): // the numbers depend on the order of the rows
			return true
		case c.isOwnGenerated() &&
			(was == nil || !sameEncoding(was, c) || !sameGeneration(old, was, a.Table, c) || a.retypesInputs(old, c)):
			return true // MySQL has an ordinary column
		case was == nil:
			implicit := c.Type.Flag&column.FlagNotNull != 0 && !c.HasDefault && c.Generated == nil
			filledEmpty := c.Type.Tp == column.TypeJSON || column.IsVector(c.Type) // by MariaDB and MySQL, respectively
			if c.hasComputedDefault() || implicit && filledEmpty {
				return true
			}
			if c.IsStored() || c.HasDefault && !c.DefaultNull && (c.isScaledDouble() || c.defaultsToNegativeZero()) {
				return true
			}
			if c.DefaultGenerated != "" && a.Table.portabilityOf(c, c.DefaultGenerated).obstacle != "" {
				return true
			}
		case c.IsStored() && a.retypesInputs(old, c), was.Type.Collate != c.Type.Collate && (was.RepeatsMember() || c.RepeatsMember()):
			return true
		case !sameEncoding(was, c) || redefinesGeneration(old, was, a.Table, c):
			if a.session.Lenient || !convertsAlike(was, c) {
				return true
			}
		}
	}
	// A replica that copies the table computes its stored columns again, in UTC. MariaDB also rounds a DOUBLE(M,D) again, and then
	// does not find the rows that such a value identifies.
	primary := a.Table.PrimaryKey()
	return a.replicaMayCopy(old) && slices.ContainsFunc(a.Table.Columns, func(c *Column) bool {
		return c.IsStored() && (a.Table.ReadsTimestamp(c) || !a.Table.isPortable(c)) ||
			c.isScaledDouble() && (primary == nil || primary.Has(c.Offset))
	})
}

// retypesInputs reports whether the generated column c reads a column whose values may change. A replica that alters the table in
// place does not compute c again.
func (a *Alteration) retypesInputs(old *Table, c *Column) bool {
	return slices.ContainsFunc(a.Table.Inputs(c), func(in *Column) bool {
		was := old.ColumnByID(in.ID)
		return was != nil && !KeepsValues(was, in, !a.session.Lenient)
	})
}

// replicaMayCopy reports whether InnoDB may copy the table row by row for the alteration, instead of changing it in place.
func (a *Alteration) replicaMayCopy(old *Table) bool {
	return a.Moves || len(a.Reorganized) > 0 || a.NewChecks() || !slices.Equal(a.Table.handleIDs(), old.handleIDs()) ||
		!ChangesColumnsInPlace(old, a.Table) || restatesStored(old, a.Table)
}

// restatesStored reports whether the replica may get a CHANGE COLUMN for a stored column. MariaDB may then copy the table, even
// if the expression is the same.
func restatesStored(old, altered *Table) bool {
	kept := slices.DeleteFunc(slices.Clone(altered.Named()), func(c *Column) bool { return old.ColumnByID(c.ID) == nil })
	byOldOffset := func(a, b *Column) int { return old.ColumnByID(a.ID).Offset - old.ColumnByID(b.ID).Offset }
	reordered := !slices.IsSortedFunc(kept, byOldOffset)
	return slices.ContainsFunc(kept, func(c *Column) bool {
		return c.IsStored() && (reordered || altered.explicitColumnText(c) != old.explicitColumnText(old.ColumnByID(c.ID)))
	})
}

// ChangesColumnsInPlace reports whether InnoDB is certain to change the columns of old into those of altered without copying rows.
func ChangesColumnsInPlace(old, altered *Table) bool {
	moves := len(old.Named()) != len(altered.Named())
	for _, c := range altered.Named() {
		switch was := old.ColumnByID(c.ID); {
		case was == nil:
			if moves = true; c.IsStored() || c.IsAutoIncrement() || c.DefaultGenerated != "" {
				return false
			}
		case !SameColumnType(was, c) || redefinesGeneration(old, was, altered, c) || was.IsAutoIncrement() != c.IsAutoIncrement():
			return false
		case was.Offset != c.Offset:
			moves = true
		}
	}
	isVirtual := func(c *Column) bool { return c.Generated != nil && !c.Generated.Stored }
	return !moves || !slices.ContainsFunc(old.Columns, isVirtual) && !slices.ContainsFunc(altered.Columns, isVirtual)
}

// redefinesGeneration reports whether a column's generation has another meaning or another text, as after a rename of its inputs.
func redefinesGeneration(old *Table, was *Column, altered *Table, c *Column) bool {
	return !sameGeneration(old, was, altered, c) || c.Generated != nil && c.Generated.Expr != was.Generated.Expr
}

// SameColumnType reports whether two columns have the same type, collation and nullability.
func SameColumnType(a, b *Column) bool {
	x, y := a.Type, b.Type
	return x.Tp == y.Tp && (x.Flen == y.Flen || isIntegerType(x.Tp)) && x.Decimal == y.Decimal && x.Collate == y.Collate &&
		(x.Flag^y.Flag)&(column.FlagUnsigned|column.FlagNotNull) == 0 && slices.Equal(x.Elems, y.Elems)
}

// IsStored reports whether the column is generated and declared STORED.
func (c *Column) IsStored() bool { return c.Generated != nil && c.Generated.Stored }

// isPortable reports whether all servers compute the same value for the generated column c of t, given the same time zone.
func (t *Table) isPortable(c *Column) bool {
	return t.portabilityOf(c, c.Generated.Expr).obstacle == ""
}

// hasScale reports whether a type is FLOAT(M,D) or DOUBLE(M,D).
func hasScale(ft *tipb.FieldType) bool {
	return (ft.Tp == column.TypeFloat || ft.Tp == column.TypeDouble) && ft.Decimal >= 0 && ft.Decimal <= column.MaxScale && ft.Flen > 0
}

// HasScale reports whether the column is a FLOAT(M,D) or DOUBLE(M,D).
func (c *Column) HasScale() bool { return hasScale(c.Type) }

func (c *Column) isScaledDouble() bool { return c.Type.Tp == column.TypeDouble && c.HasScale() }

func (c *Column) defaultsToNegativeZero() bool {
	return column.EvalOf(c.Type) == column.EvalReal && strings.HasPrefix(c.Default, "-") && strings.Trim(c.Default, "-0.") == ""
}

// RoundLikeMySQL returns the number that MySQL and MariaDB store for v in a FLOAT(M,D) or DOUBLE(M,D), and v for other types. They
// round the fraction alone, so the result need not be the closest to its decimal text.
func RoundLikeMySQL(ft *tipb.FieldType, v float64) float64 {
	if !hasScale(ft) {
		return v
	}
	whole, unit := math.Floor(v), math.Pow10(int(ft.Decimal))
	return whole + math.RoundToEven((v-whole)*unit)/unit
}

// convertsAlike reports whether all servers convert the values of was to the same values of c, if strict mode accepts them. It
// excludes, among others, time zones, the rounding of fractional seconds, and the formatting of floating-point numbers.
func convertsAlike(was, c *Column) bool {
	from, to := was.Type, c.Type
	exact := func(tp int32) bool { return isIntegerType(tp) || tp == column.TypeDecimal }
	switch {
	case (was.Generated == nil) != (c.Generated == nil):
		return false
	case c.Generated != nil:
		return !c.IsStored()
	case exact(from.Tp):
		return exact(to.Tp)
	case from.Tp == column.TypeEnum, from.Tp == column.TypeSet:
		return from.Tp == to.Tp
	case column.IsVector(from) || column.IsVector(to), column.IsGeometry(from) || column.IsGeometry(to):
		return from.Tp == to.Tp
	case isText(from) && isText(to):
		shrinks := !isBlob(to) && to.Flen < from.Flen // Scree cuts off spaces where strict mode stops a replica
		return !shrinks && (from.Charset == charset.CharsetBin) == (to.Charset == charset.CharsetBin)
	case from.Tp == column.TypeTimestamp && to.Flag&^from.Flag&column.FlagNotNull != 0: // NULL becomes the current time
		return false
	case from.Tp == column.TypeFloat, from.Tp == column.TypeDouble:
		return from.Tp == to.Tp && from.Flen == to.Flen && from.Decimal == to.Decimal
	}
	return from.Tp == to.Tp && to.Decimal >= from.Decimal || from.Tp == column.TypeDate && to.Tp == column.TypeDatetime
}

// ReadsTimestamp reports whether a column is a TIMESTAMP, or is generated from one.
func (t *Table) ReadsTimestamp(c *Column) bool {
	return slices.ContainsFunc(append(t.Inputs(c), c), func(in *Column) bool { return in.Type.Tp == column.TypeTimestamp })
}

// hasComputedDefault reports whether the column's default is an expression other than a literal.
func (c *Column) hasComputedDefault() bool {
	return slices.ContainsFunc(syntax.Parts(c.DefaultGenerated, 0), func(p syntax.Part) bool {
		return p.Word == "(" || p.Kind == syntax.Name || strings.HasPrefix(p.Word, "current_")
	})
}

// currentTimestamp returns the column's value for CURRENT_TIMESTAMP at now: in UTC for a TIMESTAMP, and otherwise in now's zone.
func (c *Column) currentTimestamp(now time.Time) string {
	if c.Type.Tp == column.TypeTimestamp {
		now = now.UTC()
	}
	return now.Format(strings.TrimSuffix(time.DateTime+"."+strings.Repeat("0", int(max(c.Type.Decimal, 0))), "."))
}

// PlacesNullElsewhere reports whether MySQL may keep the rows whose partitioning value is NULL in another HASH partition. It hashes
// NULL like the smallest BIGINT, and Scree like 0.
func (t *Table) PlacesNullElsewhere() bool {
	p := t.Partitioning
	return p.Method == PartitionByHash && !p.Linear && 1<<63%uint64(len(p.Partitions)) != 0 &&
		slices.ContainsFunc(t.PartitionColumns(), func(offset int) bool {
			ft := t.Columns[offset].Type
			return ft.Flag&column.FlagNotNull == 0 || !isIntegerType(ft.Tp) // functions of a zero date are NULL
		})
}

// HasOwnPlacement reports whether the partitions of a table may have other rows on a MySQL replica.
func (t *Table) HasOwnPlacement() bool {
	return t.Partitioning.Method == PartitionByKey || t.PlacesNullElsewhere() || t.hasUnportablePlacement()
}
