package catalog

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// withValidAliases replaces the aliases in a stored query that MySQL refuses anywhere in a view. They are the texts of long
// expressions. The view's own columns keep their names, which precede the query.
func withValidAliases(text string) string {
	stmt, err := dialect.ParseStored(text)
	if err != nil {
		return text
	}
	lower, number, renamed := strings.ToLower(text), 0, make(map[string]ast.CIStr)
	astutil.Each(stmt, func(f *ast.SelectField) {
		name := f.AsName.O
		if v, ok := astutil.Unparen(f.Expr).(ast.ValueExpr); ok && name == "" {
			name = v.GetString() // a string is its own name
		}
		if name == "" || schema.IsValidColumnName(name) && !strings.Contains(name, "\x00") {
			return
		}
		key := strings.ToLower(name)
		for renamed[key].O == "" {
			number++
			if alias := ast.NewCIStr(schema.ExpressionName(number)); !strings.Contains(lower, alias.L) {
				renamed[key] = alias
			}
		}
		f.AsName = renamed[key]
	})
	if len(renamed) == 0 {
		return text
	}
	astutil.Each(stmt, func(c *ast.ColumnName) {
		if alias, ok := renamed[c.Name.L]; ok {
			c.Name = alias
		}
	})
	if short, err := dialect.PrintQuery(stmt, ""); err == nil {
		return short
	}
	return text
}
