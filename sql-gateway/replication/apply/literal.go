package apply

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// stringOf returns the value of a string literal, or "".
func stringOf(x ast.ExprNode) (text string) {
	if v, ok := x.(ast.ValueExpr); ok {
		text, _ = v.GetValue().(string)
	}
	return text
}

// tableCollation returns the collation that table options name, or the character set if they name only that, or else inherited.
func tableCollation(options []*ast.TableOption, inherited string) string {
	for _, kind := range []ast.TableOptionType{ast.TableOptionCharset, ast.TableOptionCollate} {
		for _, o := range options {
			if o.Tp == kind {
				inherited = cmp.Or(o.StrValue, inherited)
			}
		}
	}
	return inherited
}

// alteredCollation is tableCollation for all clauses of an ALTER TABLE of t.
func alteredCollation(n *ast.AlterTableStmt, t *schema.Table) string {
	var options []*ast.TableOption
	for _, spec := range n.Specs {
		options = append(options, spec.Options...)
	}
	return tableCollation(options, t.Collate)
}

// columnCollation is tableCollation for a column. The result is in lower case.
func columnCollation(c *ast.ColumnDef, inherited string) string {
	if c.Tp != nil {
		inherited = cmp.Or(c.Tp.GetCollate(), c.Tp.GetCharset(), inherited)
	}
	for _, o := range c.Options {
		if o.Tp == ast.ColumnOptionCollate {
			inherited = o.StrValue
		}
	}
	return strings.ToLower(inherited)
}

// adjustAlterLiterals calls adjustLiterals for the columns that a statement defines in t.
func adjustAlterLiterals(n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) error {
	inherited := alteredCollation(n, t)
	for _, spec := range n.Specs {
		collation := inherited
		if spec.Tp == ast.AlterTableAlterColumn {
			if c := t.Column(spec.NewColumns[0].Name.Name.O); c != nil {
				collation = cmp.Or(c.Type.Charset, "binary")
			}
		}
		if err := adjustLiterals(spec.NewColumns, collation, st); err != nil {
			return err
		}
	}
	return nil
}

// adjustLiterals gives the defaults and members of columns the meaning that they have at the source, or returns an error. inherited
// is the result of tableCollation.
func adjustLiterals(columns []*ast.ColumnDef, inherited string, st *replica.Statement) error {
	for _, c := range columns {
		collation := columnCollation(c, inherited)
		set, _, _ := strings.Cut(collation, "_")
		if err := checkBytes(c, set, st); err != nil {
			return err
		}
		if !st.Source.Scree {
			adjustDefault(c)
		}
		if c.Tp == nil {
			continue
		}
		// TEXT(n) counts characters at the source, and bytes here.
		if cs := charset.Find(set); cs != nil && c.Tp.GetType() == mysql.TypeBlob && c.Tp.GetFlen() > 0 && !st.Source.Scree {
			c.Tp.SetFlen(min(c.Tp.GetFlen()*cs.MaxLen, math.MaxInt32))
		}
		if st.TruncatesFractions {
			truncateDefault(c)
		}
		// MySQL converts a number to text first, unless the column has the collation of numbers.
		if st.Source.MariaDB || !st.Source.Scree && (collation == "latin1" || collation == "latin1_swedish_ci") {
			nameDefaultMembers(c)
		}
	}
	return nil
}

// truncateDefault cuts off the fractional seconds of a default that do not fit its column.
func truncateDefault(c *ast.ColumnDef) {
	if !slices.Contains([]byte{mysql.TypeDuration, mysql.TypeDatetime, mysql.TypeTimestamp}, c.Tp.GetType()) {
		return
	}
	for _, o := range c.Options {
		text := stringOf(o.Expr)
		seconds := strings.TrimRight(text, "0123456789")
		if o.Tp == ast.ColumnOptionDefaultValue && strings.HasSuffix(seconds, ".") && strings.Count(seconds, ":") == 2 {
			cut := text[:min(len(seconds)+max(c.Tp.GetDecimal(), 0), len(text))]
			o.Expr = ast.NewValueExpr(strings.TrimSuffix(cut, "."), "", "")
		}
	}
}

// nameDefaultMembers replaces a number that is the default of an ENUM or SET by the members at its positions.
func nameDefaultMembers(c *ast.ColumnDef) {
	for _, o := range c.Options {
		v, ok := o.Expr.(ast.ValueExpr)
		if !ok || o.Tp != ast.ColumnOptionDefaultValue || len(c.Tp.GetElems()) == 0 {
			continue
		}
		if n, ok := v.GetValue().(int64); ok {
			var members []string
			for i, m := range c.Tp.GetElems() {
				if c.Tp.GetType() == mysql.TypeSet && n>>i&1 != 0 || c.Tp.GetType() == mysql.TypeEnum && n == int64(i+1) {
					members = append(members, m)
				}
			}
			o.Expr = ast.NewValueExpr(strings.Join(members, ","), "", "")
		}
	}
}

// checkBytes rejects a default or member whose bytes the source has stored without converting them, because the client or the
// column is binary. Here they would be taken for UTF-8. set is the column's character set.
func checkBytes(c *ast.ColumnDef, set string, st *replica.Statement) error {
	if c.Tp != nil {
		if tp := c.Tp.GetType(); !types.IsTypeChar(tp) && !types.IsTypeBlob(tp) && tp != mysql.TypeEnum && tp != mysql.TypeSet {
			return nil
		}
	}
	if st.Connection == 0 || syntax.IsASCII(literalsOf(c)) {
		return nil
	}
	recoded := func(name string) bool { return name != "binary" && !strings.HasPrefix(name, "utf8") }
	if client := value.CharsetOf(int32(st.Connection)); client == "binary" && recoded(set) || set == "binary" && recoded(client) {
		return sqlerr.Errorf(mysql.ErrNotSupportedYet, "Column %s in the character set %s has a default or a member with bytes that a "+
			"client has sent as %s: run the statement here with the intended values, and skip it", c.Name.Name.O, set, client)
	}
	return nil
}

// literalsOf concatenates the members and the text default of a column.
func literalsOf(c *ast.ColumnDef) (literals string) {
	if c.Tp != nil {
		literals = strings.Join(c.Tp.GetElems(), "")
	}
	for _, o := range c.Options {
		if o.Tp == ast.ColumnOptionDefaultValue || c.Tp == nil { // ALTER COLUMN ... SET DEFAULT has no type
			literals += stringOf(o.Expr)
		}
	}
	return literals
}
