package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
)

// Execution describes how another server runs an ALTER TABLE.
type Execution struct {
	// MayCopy is set unless the server is certain to change the table in place.
	MayCopy bool
	// Strict is set for strict sql_mode, and ZoneHasTransitions for a time zone whose UTC offset changes.
	Strict, ZoneHasTransitions bool
}

// ComputedColumns returns the columns of altered whose values in existing rows a server converts, fills in or computes itself. Two
// servers may differ in any of them. Only changes that trivially preserve values are left out.
func ComputedColumns(old, altered *Table, e Execution) (computed []*Column) {
	for _, c := range altered.Named() {
		var preserved bool
		switch was := old.ColumnByID(c.ID); {
		case c.Generated != nil && !c.IsStored():
			preserved = true
		case was == nil:
			preserved = c.hasTrivialDefault()
		case c.IsStored():
			preserved = !e.MayCopy && was.IsStored() && SameExpr(old, was.Generated.Expr, altered, c.Generated.Expr) &&
				preservesValues(was, c, e.Strict) && !slices.ContainsFunc(altered.Inputs(c), func(in *Column) bool {
				before := old.ColumnByID(in.ID)
				return before == nil || !KeepsValues(before, in, e.Strict)
			})
		case e.MayCopy && (c.Type.Tp == column.TypeTimestamp && e.ZoneHasTransitions || c.HasScale()): // a copy converts these again
		default:
			preserved = (was.Generated == nil || was.IsStored()) && preservesValues(was, c, e.Strict)
		}
		if !preserved {
			computed = append(computed, c)
		}
	}
	return computed
}

// NameColumns names columns in a message, such as "columns a, b".
func NameColumns(columns []*Column) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	if len(names) == 1 {
		return "column " + names[0]
	}
	return "columns " + strings.Join(names, ", ")
}

// hasTrivialDefault reports whether a new column is filled with NULL, an exact number, or printable ASCII text.
func (c *Column) hasTrivialDefault() bool {
	switch ft := c.Type; {
	case c.Generated != nil, c.IsAutoIncrement(), c.DefaultExpr != "", c.DefaultGenerated != "":
		return false
	case ft.Flag&column.FlagNotNull == 0 && (!c.HasDefault || c.DefaultNull), isIntegerType(ft.Tp), ft.Tp == column.TypeDecimal:
		return true
	default:
		return c.IsString() && ft.Charset != charset.CharsetBin && !c.RepeatsMember() && !strings.HasSuffix(c.Default, " ") &&
			!strings.ContainsFunc(c.Default, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' })
	}
}

// preservesValues reports whether c has the type of was, or is a wider integer, or a longer VARCHAR in the same character set.
func preservesValues(was, c *Column, strict bool) bool {
	from, to := was.Type, c.Type
	switch {
	case to.Flag&^from.Flag&column.FlagNotNull != 0 && (!strict || to.Tp == column.TypeTimestamp): // NULL is replaced
		return false
	case (from.Flag^to.Flag)&column.FlagUnsigned != 0, c.IsAutoIncrement() && !was.IsAutoIncrement():
		return false
	case isIntegerType(from.Tp):
		return isIntegerType(to.Tp) && intBytes(to.Tp) >= intBytes(from.Tp)
	case from.Tp == column.TypeVarchar:
		return to.Tp == from.Tp && to.Flen >= from.Flen && to.Charset == from.Charset
	}
	return to.Tp == from.Tp && to.Flen == from.Flen && to.Decimal == from.Decimal && to.Collate == from.Collate &&
		slices.Equal(from.Elems, to.Elems)
}
