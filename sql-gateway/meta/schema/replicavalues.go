package schema

import (
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// computesOwnValues reports whether a replica that repeats the alteration could end up with other values than the source.
func (a *Alteration) computesOwnValues(old *Table) bool {
	converts := false
	for _, c := range a.Table.Named() {
		was := old.columnByID(c.ID)
		switch {
		case c.IsAutoIncrement() && (was == nil || !was.IsAutoIncrement()): // the numbers depend on the order of the rows
			return true
		case was == nil:
			implicit := c.Type.Flag&column.FlagNotNull != 0 && !c.HasDefault && c.Generated == nil
			if c.hasComputedDefault() || implicit && c.Type.Tp == column.TypeJSON { // MariaDB fills it with empty strings
				return true
			}
			converts = converts || c.Generated != nil && c.Generated.Stored
		case !sameEncoding(was, c) || !sameGeneration(was, c):
			if a.session.Lenient || !convertsAlike(was, c) {
				return true
			}
			converts = true
		}
	}
	// A replica that copies the table computes its stored columns again, in UTC.
	copies := converts || a.Moves || len(a.Reorganized) > 0 || !slices.Equal(a.Table.handleIDs(), old.handleIDs())
	return copies && slices.ContainsFunc(a.Table.Columns, func(c *Column) bool {
		return c.Generated != nil && c.Generated.Stored && a.Table.readsTimestamp(c)
	})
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
		return true
	case exact(from.Tp):
		return exact(to.Tp)
	case from.Tp == column.TypeEnum, from.Tp == column.TypeSet:
		return from.Tp == to.Tp
	case isText(from) && isText(to):
		return (from.Charset == charset.CharsetBin) == (to.Charset == charset.CharsetBin)
	case from.Tp == column.TypeTimestamp && to.Flag&^from.Flag&column.FlagNotNull != 0: // NULL becomes the current time
		return false
	case from.Tp == column.TypeFloat, from.Tp == column.TypeDouble:
		return from.Tp == to.Tp && from.Flen == to.Flen && from.Decimal == to.Decimal
	}
	return from.Tp == to.Tp && to.Decimal >= from.Decimal || from.Tp == column.TypeDate && to.Tp == column.TypeDatetime
}

// readsTimestamp reports whether a column is a TIMESTAMP, or is generated from one.
func (t *Table) readsTimestamp(c *Column) bool {
	if c.Type.Tp == column.TypeTimestamp || c.Generated == nil {
		return c.Type.Tp == column.TypeTimestamp
	}
	return slices.ContainsFunc(syntax.Parts(c.Generated.Expr, 0), func(p syntax.Part) bool {
		name, _ := p.Identifier()
		from := t.Column(name)
		return p.Kind == syntax.Name && from != nil && from != c && t.readsTimestamp(from)
	})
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
