package apply

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// numberingRisks adds the risk of a column that becomes AUTO_INCREMENT. Rows are numbered in the order in which a server keeps
// them, which is known only for an ascending primary key. was is nil for a new column.
func (x *alteration) numberingRisks(was, c *schema.Column) {
	if !c.IsAutoIncrement() || was != nil && was.IsAutoIncrement() {
		return
	}
	where := allRows
	if was != nil {
		if where = was.Reference() + " IS NULL"; mysql.SQLMode(x.st.SQLMode)&mysql.ModeNoAutoValueOnZero == 0 {
			where += " OR " + was.Reference() + " = 0"
		}
	}
	key := primaryKey(x.old)
	switch {
	case x.st.StepsAutoIncrement:
		x.add(where, "has filled %s by AUTO_INCREMENT with auto_increment_increment or auto_increment_offset", x.describe(c))
	case was != nil || x.old.AutoColumn() != nil || x.setsCounter():
		x.add(where, "has filled %s by AUTO_INCREMENT from its own counter", x.describe(c))
	case key == nil || !key.Clustered || x.old.Partitioning != nil || x.old.Engine != "" || x.has(ast.AlterTableOrderByColumns) ||
		slices.ContainsFunc(key.Columns, func(p schema.IndexColumn) bool { return p.Desc }):
		x.add(where, "has filled %s by AUTO_INCREMENT in its own order of the rows", x.describe(c))
	default:
		for _, p := range key.Columns {
			if rows := x.old.Columns[p.Offset].UnportableOrder(); rows != "" {
				x.add(rows, "has filled %s by AUTO_INCREMENT in its own order of the texts in the primary key", x.describe(c))
			}
		}
	}
}

// setsCounter reports whether the statement or the table's definition has the option AUTO_INCREMENT = n.
func (x *alteration) setsCounter() bool {
	return x.old.AutoIncStart > 1 || slices.ContainsFunc(x.node.Specs, func(s *ast.AlterTableSpec) bool {
		return slices.ContainsFunc(s.Options, func(o *ast.TableOption) bool {
			return o.Tp == ast.TableOptionAutoIncrement && o.UintValue > 1
		})
	})
}

// expressionRisks adds the risks of an expression that fills c in the existing rows. was is nil for a new column.
func (x *alteration) expressionRisks(was, c *schema.Column) {
	text := c.DefaultGenerated
	if c.IsStored() {
		text = c.Generated.Expr
	}
	if text == "" || was != nil && !c.IsStored() {
		return
	}
	p := x.altered.PortabilityOf(c, text)
	if was != nil && was.IsStored() && x.keepsType(c) && schema.SameExpr(x.old, was.Generated.Expr, x.altered, text) &&
		!slices.ContainsFunc(p.Columns, func(read *schema.Column) bool { return !x.keepsType(read) }) {
		return
	}
	if p.Obstacle != "" {
		x.add(allRows, "has filled %s by %s", x.describe(c), p.Obstacle)
		return
	}
	examinable := true // the conditions of exceptions apply to the table before the statement
	for _, read := range p.Columns {
		examinable = examinable && x.keepsType(read) && x.before(read).Name == read.Name
		if read.Type.Tp == column.TypeString && mysql.SQLMode(x.st.SQLMode).HasPadCharToFullLengthMode() {
			x.add(allRows, "has filled %s from values that are padded under PAD_CHAR_TO_FULL_LENGTH", x.describe(c))
		}
	}
	for _, e := range p.Exceptions {
		if !examinable {
			e.Where = allRows
		}
		// MariaDB computes at least nine decimals of a quotient, like Scree.
		if !e.IsQuotient || !x.st.Source.MariaDB || c.Type.Tp != column.TypeDecimal || c.Type.Decimal > 8 {
			x.add(e.Where, "has filled %s by %s", x.describe(c), e.Part)
		}
	}
}

// keepsType reports whether a column of the altered table had the same type before, or a narrower one with the same values.
func (x *alteration) keepsType(c *schema.Column) bool {
	was := x.before(c)
	if was == nil {
		return false
	}
	from, to := was.Type, c.Type
	switch {
	case (from.Flag^to.Flag)&column.FlagUnsigned != 0, mysql.HasZerofillFlag(uint(from.Flag ^ to.Flag)):
		return false
	case integerBytes[from.Tp] > 0:
		return integerBytes[to.Tp] >= integerBytes[from.Tp]
	case from.Tp == column.TypeDecimal, from.Tp == column.TypeVarchar:
		return from.Tp == to.Tp && to.Flen >= from.Flen && from.Decimal == to.Decimal && from.Collate == to.Collate
	}
	return schema.SameColumnType(was, c)
}
