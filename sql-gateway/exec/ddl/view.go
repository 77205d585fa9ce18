package ddl

import (
	"context"
	"errors"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// createView plans the view's SELECT, to check it and to learn its columns. Stars in it are replaced by the columns of now: the view
// does not change with its tables.
func (s *Statement) createView(ctx context.Context, stmt *ast.CreateViewStmt) error {
	return s.defineView(stmt, func(columns []*schema.Column, text string) error {
		return s.Catalog.CreateView(ctx, s.DB, stmt, columns, text, s.User.Plain(), dialect.CheckOption(s.Text, s.Mode))
	})
}

// defineView is createView with another way to store the view's columns and query.
func (s *Statement) defineView(stmt *ast.CreateViewStmt, store func(columns []*schema.Column, text string) error) error {
	node, ok := stmt.Select.(ast.ResultSetNode)
	if !ok {
		return schema.NotSupported("this kind of view")
	}
	stars := make(starColumns)
	cols, err := s.viewColumns(node, func(star *ast.WildCardField, columns []*ast.ColumnName) { stars[star] = columns })
	s.Txn.Rollback() // planning has locked the tables against DDL
	if err != nil {
		return err
	}
	if len(stmt.Cols) > 0 && len(stmt.Cols) != len(cols) {
		return schema.NewError(mysql.ErrViewWrongList)
	}
	for i, name := range stmt.Cols {
		cols[i].Name = name.O
	}
	astutil.Each(node, stars.expand)
	text, err := catalog.SelectText(node, s.DB)
	if err != nil {
		return err
	}
	err = store(cols, text)
	var refused *mysql.SQLError
	if errors.As(err, &refused) && refused.Code == mysql.ErrTableExists && dialect.IfViewNotExists(s.Text, s.Mode) {
		s.Warn(schema.NoteOf(err))
		return nil
	}
	return err
}

// viewColumns are the columns of a view over a query: described as those of a table that is made from it.
func (s *Statement) viewColumns(query ast.ResultSetNode, star func(*ast.WildCardField, []*ast.ColumnName)) ([]*schema.Column, error) {
	p, err := s.Plan(query, star)
	if err != nil {
		return nil, err
	}
	cols := make([]*schema.Column, len(p.Fields))
	for i, f := range p.Fields {
		like, err := s.columnFor(f)
		if err != nil {
			return nil, err
		}
		cols[i] = &schema.Column{ID: int64(i) + 1, Name: f.Name, Offset: i, Type: like.Type, Comment: like.Comment, OnUpdateNow: like.OnUpdateNow,
			HasDefault: like.HasDefault, DefaultNull: like.DefaultNull, Default: like.Default, DefaultExpr: like.DefaultExpr}
	}
	return cols, nil
}

// starColumns are the columns that stars stand for.
type starColumns map[*ast.WildCardField][]*ast.ColumnName

// expand replaces the stars of a select list, and names its expressions by their original text.
func (s starColumns) expand(list *ast.FieldList) {
	var fields []*ast.SelectField
	for _, f := range list.Fields {
		if f.WildCard == nil {
			nameField(f)
			fields = append(fields, f)
		}
		for _, name := range s[f.WildCard] {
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

// alterView is ALTER VIEW: it replaces a view that has to be there.
func (s *Statement) alterView(ctx context.Context, stmt *dialect.AlterViewStmt) (wire.OK, error) {
	name := stmt.ViewName
	old, err := s.Catalog.Current().Table(s.dbOf(name), name.Name.O)
	if err != nil {
		return wire.OK{}, err
	}
	if old.View == nil {
		return wire.OK{}, schema.NewError(mysql.ErrWrongObject, old.DB, old.Name, "VIEW")
	}
	if old.IsMaterialized() {
		return wire.OK{}, schema.NotSupported("ALTER VIEW of a materialized view: use CREATE OR REPLACE MATERIALIZED VIEW")
	}
	return s.with(stmt.CreateViewStmt).permanentChange(ctx)
}
