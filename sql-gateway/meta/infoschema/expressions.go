package infoschema

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// What information_schema and SHOW tell of the expressions in tables' definitions.

// exprText puts an expression as MySQL shows it here: the text of a string literal, whose quotes it escapes.
func exprText(text string) string { return exprEscapes.Replace(text) }

var exprEscapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`)

// GenerationOf is the expression of a generated column, or nothing.
func GenerationOf(c *schema.Column) string {
	if c.Generated == nil {
		return ""
	}
	return exprText(c.Generated.Expr)
}

// extraOfComputed is what Extra says of a column that an expression computes.
func extraOfComputed(c *schema.Column) string {
	switch {
	case c.Generated == nil:
		return "DEFAULT_GENERATED"
	case c.Generated.Stored:
		return "STORED GENERATED"
	default:
		return "VIRTUAL GENERATED"
	}
}

// KeyPartOf is how an index names a column: by its name or, for one that stands for an expression, by that.
func KeyPartOf(c *schema.Column) (name, expression any) {
	if c.Hidden {
		return nil, exprText(c.Generated.Expr)
	}
	return c.Name, nil
}

func checkConstraints(src *scope) (rows []Row) {
	src.eachTable(false, func(t *schema.Table) {
		for _, c := range t.Checks {
			rows = append(rows, Row{catalogName, t.DB, c.Name, exprText(c.Expr)})
		}
	})
	return rows
}
