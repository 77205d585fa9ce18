package infoschema

import (
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// This file formats the expressions in table definitions for information_schema and SHOW.

// exprText formats an expression as MySQL does in these tables, with backslashes and single quotes escaped.
func exprText(text string) string { return exprEscapes.Replace(text) }

var exprEscapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`)

// GenerationOf returns the expression of a generated column, or "" for another column.
func GenerationOf(c *schema.Column) string {
	if c.Generated == nil {
		return ""
	}
	return exprText(c.Generated.Expr)
}

// extraOfComputed returns the EXTRA value of a generated column or a column with a default expression.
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

// keyPartOf returns the name of an index column. For the hidden column of a functional index it returns the expression instead.
func keyPartOf(c *schema.Column) (name, expression any) {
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
