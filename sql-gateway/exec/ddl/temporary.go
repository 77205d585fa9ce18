package ddl

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// isTemporary reports whether name refers to a temporary table.
func (s *Statement) isTemporary(name *ast.TableName) bool {
	t, err := s.Temporary.Find(s.dbOf(name), name.Name.O)
	return t != nil || err != nil
}

// temporaryChange returns the names in the statement that denote existing temporary tables, and the function that executes it. That
// is nil if the statement concerns no temporary table. As in MySQL, RENAME TABLE and DROP VIEW do not see such tables.
func (s *Statement) temporaryChange() (change func(context.Context) (wire.OK, error), names []*ast.TableName) {
	resolve := func(name *ast.TableName) bool {
		found := name != nil && s.isTemporary(name)
		if found {
			names = append(names, name)
		}
		return found
	}
	switch stmt := s.Node.(type) {
	case *ast.CreateTableStmt:
		switch like := resolve(stmt.ReferTable); {
		case stmt.TemporaryKeyword == ast.TemporaryLocal:
			change = func(ctx context.Context) (wire.OK, error) { return s.createTemporary(ctx, stmt) }
		case like:
			change = func(ctx context.Context) (wire.OK, error) { return s.createLikeTemporary(ctx, stmt) }
		}
	case *ast.DropTableStmt:
		for _, name := range stmt.Tables {
			if !stmt.IsView && (stmt.TemporaryKeyword == ast.TemporaryLocal || s.isTemporary(name)) {
				names = append(names, name)
				change = func(ctx context.Context) (wire.OK, error) { return s.dropTables(ctx, stmt, names) }
			}
		}
	case *ast.TruncateTableStmt:
		if resolve(stmt.Table) {
			change = func(ctx context.Context) (wire.OK, error) { return s.truncateTemporary(ctx, stmt.Table) }
		}
	default:
		if alter, err := asAlterTable(s.Node); err == nil && alter != nil && resolve(alter.Table) {
			change = func(ctx context.Context) (wire.OK, error) { return s.alterTemporary(ctx, alter) }
		}
	}
	return change, names
}

// truncateTemporary truncates a temporary table. It first commits the open transaction, as MySQL does for all DDL on temporary
// tables except CREATE and DROP.
func (s *Statement) truncateTemporary(ctx context.Context, name *ast.TableName) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	warnings, err := s.Temporary.catalog().Truncate(ctx, s.DB, name)
	s.warn(warnings)
	return wire.OK{}, err
}

// createTemporary executes CREATE TEMPORARY TABLE. The rows of a SELECT are written in the open transaction.
func (s *Statement) createTemporary(ctx context.Context, stmt *ast.CreateTableStmt) (wire.OK, error) {
	named := *stmt
	named.TemporaryKeyword = ast.TemporaryNone
	db, err := s.Catalog.Current().Database(s.dbOf(stmt.Table))
	if err != nil {
		return wire.OK{}, err
	}
	if db.ID == 0 {
		return wire.OK{}, schema.NewError(mysql.ErrDBaccessDenied, "", "", db.Name)
	}
	var model schema.Model
	switch {
	case stmt.ReferTable != nil:
		if model.Like, err = s.Table(stmt.ReferTable.Schema.O, stmt.ReferTable.Name.O); err != nil {
			return wire.OK{}, err
		}
	case stmt.Select != nil:
		if model.Selected, err = s.queryColumns(stmt.Select); err != nil {
			return wire.OK{}, err
		}
	}
	existed := s.isTemporary(stmt.Table)
	own := s.Temporary.catalog()
	if s.Txn.Current() == nil {
		if err := own.Collect(ctx); err != nil {
			return wire.OK{}, err
		}
	}
	warnings, err := own.CreateTemporary(ctx, db, &named, model)
	s.warn(warnings)
	if err != nil || existed || stmt.Select == nil {
		return wire.OK{}, err
	}
	ok, err := s.insertSelected(stmt, model.Selected, nil)
	if err != nil {
		s.cleanUp(ctx, "cannot drop temporary table after failed CREATE ... SELECT", func(ctx context.Context) error {
			_, err := own.DropTables(ctx, s.DB, &ast.DropTableStmt{Tables: []*ast.TableName{stmt.Table}})
			return err
		})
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
func (s *Statement) createLikeTemporary(ctx context.Context, stmt *ast.CreateTableStmt) (wire.OK, error) {
	like, err := s.Temporary.Find(s.dbOf(stmt.ReferTable), stmt.ReferTable.Name.O)
	if err != nil {
		return wire.OK{}, err
	}
	text, err := schema.CreateTableTextIn(like, 0, s.Now.Location())
	if err != nil {
		return wire.OK{}, err
	}
	node, err := new(dialect.Parser).Parse(text)
	if err != nil {
		return wire.OK{}, err
	}
	create := node.(*ast.CreateTableStmt)
	create.Table, create.IfNotExists, create.TemporaryKeyword = stmt.Table, stmt.IfNotExists, ast.TemporaryNone
	return s.with(create).change(ctx)
}

// dropTables executes a DROP TABLE in which the names in own denote temporary tables. DROP TEMPORARY TABLE does not commit the open
// transaction.
func (s *Statement) dropTables(ctx context.Context, stmt *ast.DropTableStmt, own []*ast.TableName) (wire.OK, error) {
	temporary, permanent := *stmt, *stmt
	temporary.Tables, temporary.TemporaryKeyword = own, ast.TemporaryNone
	isOwn := func(name *ast.TableName) bool { return slices.Contains(own, name) }
	permanent.Tables = slices.DeleteFunc(slices.Clone(stmt.Tables), isOwn)
	if stmt.TemporaryKeyword != ast.TemporaryLocal {
		if err := s.Txn.Commit(ctx); err != nil {
			return wire.OK{}, err
		}
	}
	if len(permanent.Tables) > 0 {
		if ok, err := s.with(&permanent).change(ctx); err != nil {
			return ok, err
		}
	}
	warnings, err := s.Temporary.catalog().DropTables(ctx, s.DB, &temporary)
	s.warn(warnings)
	return wire.OK{}, err
}

// findTemporary returns a reference to a temporary table in query, or nil if there is none.
func (s *Statement) findTemporary(query ast.Node) (found *ast.TableName) {
	if !s.Temporary.Exist() || query == nil {
		return nil
	}
	astutil.Each(query, func(name *ast.TableName) {
		if found == nil && s.isTemporary(name) {
			found = name
		}
	})
	return found
}
