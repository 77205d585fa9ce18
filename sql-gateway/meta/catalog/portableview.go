package catalog

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// PortableViewText is CreateViewText in a form that MySQL accepts. A materialized view is an ordinary one there.
//
// A dump has the view in a versioned comment. Clients miss the end of a comment that is nested in that one on the same line, and
// then change or drop the text that follows. So a comment that is not at the end begins a line.
func PortableViewText(s *schema.Snapshot, v *schema.Table, db string, needsQualifier func(function string) bool) string {
	head, query := viewText(v, db, needsQualifier, func(n int, name string) string {
		if valid := schema.ReplicaViewColumn(name, n); valid != name {
			return "\n" + syntax.StandIn(sqlquote.Identifier(valid), sqlquote.Identifier(name), 0)
		}
		return sqlquote.Identifier(name)
	})
	if v.IsMaterialized() {
		security := "SQL SECURITY " + v.View.SecurityType() + " "
		head = strings.Replace(head, security+"VIEW ", security+"\n"+syntax.Hide(v.View.Materialized.Clause(), 0)+" VIEW ", 1)
	}
	if needsStandIn(s, v) {
		return head + syntax.StandIn(schema.StandInQuery(v), query, 0)
	}
	if option := checkOptionText(v); option != "" && isReadOnlyInMySQL(s, v, map[int64]bool{}) {
		query = strings.TrimSuffix(query, option) + " " + syntax.Hide(option[1:], 0)
	}
	return head + syntax.Replace(query, 0, func(t syntax.Token) string {
		if t.Kind == syntax.Hint {
			return "\n" + t.Text
		}
		return ""
	})
}

// needsStandIn reports whether MySQL refuses the query of v, by itself or for an index or column that MySQL does not get.
func needsStandIn(s *schema.Snapshot, v *schema.Table) bool {
	query, err := dialect.ParseStored(v.View.Select)
	return err != nil || v.View.BeyondMySQL || beyond.Query(v.View.Select) || astutil.Contains(query, func(n *ast.TableName) bool {
		t, err := s.Table(n.Schema.O, n.Name.O)
		if err != nil {
			return false
		}
		namesOwnIndex := func(hint *ast.IndexHint) bool {
			return slices.ContainsFunc(hint.IndexNames, func(name ast.CIStr) bool { return t.HasOwnIndex(name.O) })
		}
		isRenamed := func(c *ast.ColumnName) bool {
			return schema.ReplicaViewColumn(c.Name.O, 0) != c.Name.O && t.Column(c.Name.O) != nil
		}
		return slices.ContainsFunc(n.IndexHints, namesOwnIndex) || t.View != nil && astutil.Contains(query, isRenamed)
	})
}

// isReadOnlyInMySQL reports whether v, or a view that it depends on, is a stand-in or has only computed columns. seen are the views
// that have been examined.
func isReadOnlyInMySQL(s *schema.Snapshot, v *schema.Table, seen map[int64]bool) bool {
	seen[v.ID] = true
	query, err := dialect.ParseStored(v.View.Select)
	if err != nil || needsStandIn(s, v) {
		return true
	}
	isColumn := func(f *ast.SelectField) bool {
		_, is := astutil.Unparen(f.Expr).(*ast.ColumnNameExpr)
		return is || f.WildCard != nil
	}
	if block, ok := query.(*ast.SelectStmt); ok && block.Fields != nil && !slices.ContainsFunc(block.Fields.Fields, isColumn) {
		return true
	}
	return astutil.Contains(query, func(n *ast.TableName) bool {
		t, err := s.Table(n.Schema.O, n.Name.O)
		return err == nil && t.View != nil && !seen[t.ID] && isReadOnlyInMySQL(s, t, seen)
	})
}
