package schema

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

type followsRenamesKey struct{}

// WithFollowedRenames returns a context under which ALTER TABLE updates the expressions that refer to a renamed column, as MariaDB
// does. Otherwise it rejects the statement, as MySQL does.
func WithFollowedRenames(ctx context.Context) context.Context {
	return context.WithValue(ctx, followsRenamesKey{}, true)
}

// inheritExprs handles the expressions that the draft has from the old table. It updates them if follow is set. Otherwise the
// columns that they read have to keep their names, even if other columns would take those.
func (a *Alteration) inheritExprs(follow bool) (err error) {
	inherit := func(text string, where exprContext, name string) string {
		switch {
		case err != nil || text == "":
		case follow:
			text, err = withNewNames(text, a.old, a.Table)
		default:
			err = a.checkInputsKept(text, where, name)
		}
		return text
	}
	for i, check := range a.Table.Checks {
		if text := inherit(check.Expr, inCheck, check.Name); text != check.Expr {
			renamed := *check
			renamed.Expr = text
			a.Table.Checks[i] = &renamed
		}
	}
	for _, col := range a.Table.Columns {
		switch was := a.old.ColumnByID(col.ID); {
		case was == nil:
		case col.Generated != nil && col.Generated == was.Generated:
			g := *col.Generated
			g.Expr = inherit(col.expression())
			col.Generated = &g
		case col.Generated == nil && col.DefaultGenerated == was.DefaultGenerated && (follow || a.definitions[col.ID] == nil):
			col.DefaultGenerated = inherit(col.expression())
		}
	}
	if p := a.Table.Partitioning; err == nil && follow && p != nil && p.Function != "" {
		p.Function, err = withNewNames(p.Function, a.old, a.Table)
	}
	return err
}

// checkInputsKept rejects dropping or renaming a column that an expression of the old table reads.
func (a *Alteration) checkInputsKept(text string, where exprContext, name string) error {
	for _, was := range a.old.columnsIn(text) {
		if col := a.Table.ColumnByID(was.ID); col == nil || !strings.EqualFold(col.Name, was.Name) {
			return a.errMissingColumn(was.Name, where, name)
		}
	}
	return nil
}

// withNewNames returns an expression of the table old with the names that its columns have in altered.
func withNewNames(text string, old, altered *Table) (string, error) {
	node, err := ParseExpr(text)
	if err != nil {
		return "", err
	}
	changed := false
	for _, ref := range usesOf(node, inCheck).columns {
		if was := old.Column(ref.Name.L); was != nil {
			if col := altered.ColumnByID(was.ID); col != nil && col.Name != was.Name {
				ref.Name, changed = ast.NewCIStr(col.Name), true
			}
		}
	}
	if !changed {
		return text, nil
	}
	return ExprText(node)
}

// SameExpr reports whether an expression of the table old equals one of altered, apart from the names of renamed columns. Equal
// texts differ if their names belong to other columns now.
func SameExpr(old *Table, oldText string, altered *Table, text string) bool {
	if oldText != text {
		if renamed, err := withNewNames(oldText, old, altered); err != nil || renamed != text {
			return false
		}
	}
	return slices.EqualFunc(old.columnsIn(oldText), altered.columnsIn(text), func(a, b *Column) bool { return a.ID == b.ID })
}
