package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// alterTemporary executes ALTER TABLE on a temporary table. It copies the rows from the old table to the new one with INSERT ...
// SELECT.
func (s *Statement) alterTemporary(ctx context.Context, stmt *ast.AlterTableStmt) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	a, err := s.Temporary.catalog().AlterTemporary(ctx, stmt)
	if err != nil {
		return wire.OK{}, err
	}
	s.warn(a.Warnings)
	ok, err := s.copyRows(a)
	if err != nil {
		s.Txn.Rollback()
	}
	s.cleanUp(ctx, "cannot delete leftover rows after altering a temporary table", func(ctx context.Context) error {
		return a.Finish(ctx, err == nil)
	})
	return ok, err
}

func (s *Statement) copyRows(a *catalog.TemporaryAlteration) (wire.OK, error) {
	old := unlistedName(a.Old)
	insert := &ast.InsertStmt{Table: insertInto(&ast.TableName{Schema: ast.NewCIStr(a.New.DB), Name: ast.NewCIStr(a.New.Name)})}
	fields := &ast.FieldList{}
	for _, c := range a.New.Columns {
		value, err := s.sourceValue(a, c)
		if err != nil {
			return wire.OK{}, err
		}
		if value != nil {
			insert.Columns = append(insert.Columns, &ast.ColumnName{Name: ast.NewCIStr(c.Name)})
			fields.Fields = append(fields.Fields, &ast.SelectField{Expr: value})
		}
	}
	insert.Select = &ast.SelectStmt{
		Kind: ast.SelectStmtKindSelect, SelectStmtOpts: &ast.SelectStmtOpts{}, Fields: fields,
		From: &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: old}}},
	}
	return s.Insert(Insert{InsertStmt: insert, Unlisted: a.Old, KeepZero: true})
}

// sourceValue returns the expression that fills column c of the new table: the corresponding old column, or the implicit default of
// an added column. It returns nil if the INSERT supplies the value itself.
func (s *Statement) sourceValue(a *catalog.TemporaryAlteration, c *schema.Column) (ast.ExprNode, error) {
	if c.Generated != nil {
		return nil, nil
	}
	if old := a.Column(c); old != nil {
		return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(old.Name)}}, nil
	}
	if c.IsAutoIncrement() || c.HasDefault || c.DefaultExpr != "" {
		return nil, nil
	}
	v, err := c.Initial()
	if err != nil || v.IsNull() {
		return nil, err
	}
	return ast.NewValueExpr(string(v.AppendText(nil, c.Type)), "", ""), nil
}
