package apply

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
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
	if text == "" || was != nil && (!c.IsStored() || x.keepsValues(c)) {
		return
	}
	p := x.altered.PortabilityOf(c, text)
	if was != nil && x.keepsExpression(c) {
		x.staleRisks(c, p)
	}
	if p.Obstacle != "" {
		x.add(allRows, "has filled %s by %s", x.describe(c), p.Obstacle)
		return
	}
	examinable := true // the conditions of exceptions apply to the table before the statement
	for _, read := range p.Columns {
		examinable = examinable && (x.keepsValues(read) || x.keepsText(read)) && x.before(read).Name == read.Name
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
			x.risks[len(x.risks)-1].onlyWarns = e.IsFraction && !x.st.ShortQuotients // the session's own setting is not logged
		}
	}
}

// backslashRisks adds the risk of a backslash in an expression that MySQL evaluates under NO_BACKSLASH_ESCAPES. It prints the
// expression with escapes, and parses that text without them. was is nil for a new column.
func (x *alteration) backslashRisks(was, c *schema.Column) {
	if x.st.Source.MariaDB || !mysql.SQLMode(x.st.SQLMode).HasNoBackslashEscapesMode() {
		return
	}
	escapes := func(in *schema.Column) bool { return in.Generated != nil && strings.Contains(in.Generated.Expr, `\`) }
	if was == nil && strings.Contains(c.DefaultGenerated+c.Default, `\`) && x.hasDefaultExpression() ||
		c.IsStored() && (x.method != inPlace || !x.keepsValues(c)) && slices.ContainsFunc(append(x.altered.Inputs(c), c), escapes) {
		x.add(allRows, "has filled %s by an expression whose backslashes it doubles under NO_BACKSLASH_ESCAPES", x.describe(c))
	}
}

// hasDefaultExpression reports whether the statement has DEFAULT (expr). The parser drops the parentheses around a literal.
func (x *alteration) hasDefaultExpression() bool {
	parts := syntax.Parts(x.st.Text, mysql.SQLMode(x.st.SQLMode))
	for i := 1; i < len(parts); i++ {
		if parts[i-1].Word == "default" && parts[i].Word == "(" {
			return true
		}
	}
	return false
}

// keepsType reports whether a column of the altered table had the same type before, or a narrower one with the same values.
func (x *alteration) keepsType(c *schema.Column) bool {
	was := x.before(c)
	return was != nil && schema.KeepsValues(was, c, mysql.SQLMode(x.st.SQLMode).HasStrictMode()) &&
		(was.IsAutoIncrement() || !c.IsAutoIncrement())
}

// keepsValues reports whether a column and all that it is generated from keep their types and expressions.
func (x *alteration) keepsValues(c *schema.Column) bool {
	return !slices.ContainsFunc(append(x.altered.Inputs(c), c), func(in *schema.Column) bool {
		return !x.keepsType(in) || !x.keepsExpression(in)
	})
}

func (x *alteration) keepsExpression(c *schema.Column) bool {
	was := x.before(c)
	return c.Generated == nil ||
		was.Generated != nil && was.IsStored() == c.IsStored() && schema.SameExpr(x.old, was.Generated.Expr, x.altered, c.Generated.Expr)
}

// keepsText reports whether a column that is not generated has the same characters as before, perhaps in another collation.
func (x *alteration) keepsText(c *schema.Column) bool {
	was := x.before(c)
	return was != nil && c.Generated == nil && isText(was) && isText(c) && c.Type.Flen >= was.Type.Flen &&
		(was.Type.Tp == c.Type.Tp || isLarge(was) && isLarge(c)) && c.Type.Flag&^was.Type.Flag&column.FlagNotNull == 0 &&
		(was.Type.Charset == c.Type.Charset || c.Type.Charset == mysql.UTF8MB4Charset)
}

// staleRisks adds the risk that the source has changed an input of the stored column c in place, and has not computed c again.
func (x *alteration) staleRisks(c *schema.Column, p *schema.Portability) {
	if x.method == byCopy || slices.ContainsFunc(x.altered.Named(), x.reencodes) {
		return
	}
	for _, in := range x.altered.Inputs(c) {
		was := x.before(in)
		if was == nil || x.keepsType(in) {
			continue
		}
		sameMembers := hasMembers(in) && slices.Equal(was.Type.Elems, in.Type.Elems)
		if hasMembers(in) && !sameMembers || schema.ReadsDifferently(was, in) && (p.UsesCollation || !isText(in) && !sameMembers) {
			x.add(allRows, "may have changed column %s without computing %s again", in.Name, x.describe(c))
		}
	}
}

// reencodes reports whether a text column gets a character set with other bytes, for which every source copies the table.
func (x *alteration) reencodes(c *schema.Column) bool {
	was := x.before(c)
	return was != nil && c.Generated == nil && isText(was) && isText(c) && was.Type.Charset != c.Type.Charset &&
		!slices.Contains([]string{"ascii", "utf8", "utf8mb3", "ucs2"}, was.Type.Charset)
}
