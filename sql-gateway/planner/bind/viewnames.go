package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// ViewNames records what the names in the query of a new view resolve to. The view is stored as text, and bound again at each use.
// Pin makes that text explicit, so that a column that a table gains later changes no name's meaning.
type ViewNames struct {
	// BeyondMySQL is scalar.Builder.BeyondMySQL.
	BeyondMySQL bool

	stars   map[*ast.WildCardField][]*ast.ColumnName
	columns map[*ast.ColumnName]*ast.ColumnName // the qualifiers of unqualified names
	natural map[*ast.Join][]*ast.ColumnName     // the common columns
}

// NewViewNames returns a record for Context.NewView.
func NewViewNames() *ViewNames {
	return &ViewNames{
		stars:   map[*ast.WildCardField][]*ast.ColumnName{},
		columns: map[*ast.ColumnName]*ast.ColumnName{},
		natural: map[*ast.Join][]*ast.ColumnName{},
	}
}

// recordColumn records that cn means n, which is one of the names of s. v may be nil.
func (v *ViewNames) recordColumn(cn *ast.ColumnName, s *scope, n *name) {
	if v == nil || cn.Table.L != "" || n.table == "" {
		return
	}
	qualifier := &ast.ColumnName{Table: ast.NewCIStr(n.tableLabel)}
	if slices.ContainsFunc(s.names, func(o *name) bool { return o.table == n.table && o.db != n.db }) {
		qualifier.Schema = ast.NewCIStr(n.db)
	}
	v.columns[cn] = qualifier
}

// recordJoin records the columns that a join equates by name. v may be nil.
func (v *ViewNames) recordJoin(j *ast.Join, using [][2]*name) {
	if v == nil || !j.NaturalJoin {
		return
	}
	v.natural[j] = nil
	for _, u := range using {
		v.natural[j] = append(v.natural[j], &ast.ColumnName{Name: ast.NewCIStr(u[0].label)})
	}
}

// Pin rewrites the query that has been bound. It expands stars, names expressions, and turns NATURAL into USING. It also qualifies
// columns if there are several tables.
func (v *ViewNames) Pin(query ast.Node) {
	tables := 0
	astutil.Each(query, func(*ast.TableSource) { tables++ })
	astutil.Each(query, func(cn *ast.ColumnName) {
		if q := v.columns[cn]; q != nil && tables > 1 {
			cn.Schema, cn.Table = q.Schema, q.Table
		}
	})
	astutil.Each(query, func(j *ast.Join) {
		if common, ok := v.natural[j]; ok {
			if j.NaturalJoin, j.Using = false, common; len(common) == 0 {
				j.On = &ast.OnCondition{Expr: ast.NewValueExpr(true, "", "")}
			}
		}
	})
	astutil.Each(query, v.expandStars)
}

// expandStars replaces the stars of a select list, and names its expressions by their original text.
func (v *ViewNames) expandStars(list *ast.FieldList) {
	var fields []*ast.SelectField
	for _, f := range list.Fields {
		if f.WildCard == nil {
			nameField(f)
			fields = append(fields, f)
		}
		for _, name := range v.stars[f.WildCard] {
			fields = append(fields, &ast.SelectField{Expr: &ast.ColumnNameExpr{Name: name}})
		}
	}
	list.Fields = fields
}

// nameField gives an alias to an expression without one. Columns and texts have the same name however they are written.
func nameField(f *ast.SelectField) {
	expr := astutil.Unparen(f.Expr)
	v, constant := expr.(ast.ValueExpr)
	if _, column := expr.(*ast.ColumnNameExpr); column || constant && v.GetType().EvalType().IsStringKind() {
		return
	}
	if f.AsName.O == "" {
		f.AsName = ast.NewCIStr(strings.TrimSpace(f.Text()))
	}
}
