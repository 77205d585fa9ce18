package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// truncateTemporary truncates a temporary table. It first commits the open transaction, as MySQL does for all DDL on temporary
// tables except CREATE and DROP.
func (s *Statement) truncateTemporary(ctx context.Context, name *ast.TableName) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	warnings, err := s.Temporary.catalog().Truncate(ctx, name)
	s.warn(warnings)
	return wire.OK{}, err
}

// createTemporary executes CREATE TEMPORARY TABLE. The rows of a SELECT are written in the open transaction.
func (s *Statement) createTemporary(ctx context.Context, stmt *ast.CreateTableStmt) (wire.OK, error) {
	named := *stmt
	named.TemporaryKeyword = ast.TemporaryNone
	db, err := s.Catalog.Current().RealDatabase(stmt.Table.Schema.O)
	if err != nil {
		return wire.OK{}, err
	}
	var model schema.Model
	switch {
	case stmt.ReferTable != nil:
		like, err := s.Names.Table(stmt.ReferTable, privilege.Use{Need: account.Select, Rule: privilege.WholeTable})
		if err != nil {
			return wire.OK{}, err
		}
		model.Like = like.Table
	case stmt.Select != nil:
		if model.Selected, err = s.queryColumns(stmt.Select); err != nil {
			return wire.OK{}, err
		}
	}
	own := s.Temporary.catalog()
	existed := own.Current().Entry(db.Name, stmt.Table.Name.O) != nil
	if s.Txn.Current() == nil {
		if err := own.Collect(ctx); err != nil {
			return wire.OK{}, err
		}
	}
	warnings, err := own.CreateTemporary(ctx, db, &named, model)
	s.warn(warnings)
	if err != nil || existed {
		return wire.OK{}, err
	}
	name := &ast.TableName{Schema: stmt.Table.Schema, Name: stmt.Table.Name}
	drop := func(ctx context.Context) error {
		_, err := own.DropTables(ctx, &ast.DropTableStmt{IfExists: true, Tables: []*ast.TableName{name}})
		return err
	}
	if s.OnRetry(drop); stmt.Select == nil {
		return wire.OK{}, nil
	}
	created, err := s.Temporary.Find(db.Name, stmt.Table.Name.O)
	if err != nil {
		return wire.OK{}, err
	}
	ok, err := s.insertSelected(stmt, model.Selected, created)
	if err != nil {
		s.cleanUp(ctx, "cannot drop temporary table after failed CREATE ... SELECT", drop)
	}
	return ok, err
}

// cleanUp runs do even if the client has disconnected, for at most cleanupTimeout. It only logs an error, because the statement's
// result is already determined.
func (s *Statement) cleanUp(ctx context.Context, failure string, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		s.Log.Warn(failure, "connection", s.Conn, "err", err)
	}
}

// createLikeTemporary executes CREATE TABLE ... LIKE for a permanent table whose source is a temporary table. It parses the
// source's CREATE TABLE text and executes it under the new name.
func (s *Statement) createLikeTemporary(ctx context.Context, stmt *ast.CreateTableStmt) ([]schema.Warning, error) {
	like, err := s.Temporary.Find(stmt.ReferTable.Schema.O, stmt.ReferTable.Name.O)
	if err != nil {
		return nil, err
	}
	text, err := schema.CreateTableTextIn(like, 0, s.Now.Location(), schema.ForCopies)
	if err != nil {
		return nil, err
	}
	node, err := new(dialect.Parser).Parse(text)
	if err != nil {
		return nil, err
	}
	create := node.(*ast.CreateTableStmt)
	create.Table, create.IfNotExists, create.TemporaryKeyword = stmt.Table, stmt.IfNotExists, ast.TemporaryNone
	s.addDefaultCollations(create)
	return s.Catalog.CreateTable(ctx, create)
}
