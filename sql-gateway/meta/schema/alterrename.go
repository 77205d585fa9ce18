package schema

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

type followsRenamesKey struct{}

// WithFollowedRenames returns a context under which ALTER TABLE updates the expressions that refer to a renamed column, as MariaDB
// does. Otherwise it rejects the statement, as MySQL does.
func WithFollowedRenames(ctx context.Context) context.Context {
	return context.WithValue(ctx, followsRenamesKey{}, true)
}

// followRenames updates the expressions that the draft has inherited from the old table.
func (a *Alteration) followRenames() (err error) {
	follow := func(text string) string {
		if err == nil && text != "" {
			text, err = withNewNames(text, a.old, a.Table)
		}
		return text
	}
	for _, was := range a.old.Columns {
		col := a.Table.columnWithID(was.ID)
		if col == nil {
			continue
		}
		if col.Generated != nil && col.Generated == was.Generated {
			g := *col.Generated
			g.Expr = follow(g.Expr)
			col.Generated = &g
		}
		if col.DefaultGenerated == was.DefaultGenerated {
			col.DefaultGenerated = follow(col.DefaultGenerated)
		}
	}
	for i, check := range a.Table.Checks {
		if !slices.Contains(a.old.Checks, check) {
			continue
		}
		if text := follow(check.Expr); text != check.Expr {
			renamed := *check
			renamed.Expr = text
			a.Table.Checks[i] = &renamed
		}
	}
	if p, was := a.Table.Partitioning, a.old.Partitioning; p != nil && was != nil && p.Function == was.Function {
		p.Function = follow(p.Function)
	}
	return err
}

// onlyRenamesInputs reports whether a generated column is computed and stored as before, from columns that may have new names.
func (a *Alteration) onlyRenamesInputs(was, col *Column) bool {
	o, g := was.Generated, col.Generated
	return o != nil && g != nil && o.InRow == g.InRow && SameExpr(a.old, o.Expr, a.Table, g.Expr)
}

func (t *Table) columnWithID(id int64) *Column {
	if i := slices.IndexFunc(t.Columns, func(c *Column) bool { return c.ID == id }); i >= 0 {
		return t.Columns[i]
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
			if col := altered.columnWithID(was.ID); col != nil && col.Name != was.Name {
				ref.Name, changed = ast.NewCIStr(col.Name), true
			}
		}
	}
	if !changed {
		return text, nil
	}
	return ExprText(node)
}

// SameExpr reports whether an expression of the table old equals one of altered, apart from the names of renamed columns.
func SameExpr(old *Table, oldText string, altered *Table, text string) bool {
	if oldText == text {
		return true
	}
	renamed, err := withNewNames(oldText, old, altered)
	return err == nil && renamed == text
}
