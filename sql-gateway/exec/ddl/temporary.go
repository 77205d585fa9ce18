package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// isTemporary reports whether a name is that of a temporary table.
func (s *Statement) isTemporary(name *ast.TableName) bool {
	t, err := s.Temporary.Find(s.dbOf(name), name.Name.O)
	return t != nil || err != nil
}

// changeOfTemporary is how TRUNCATE and ALTER TABLE run for a temporary table; nil for other statements and tables.
func (s *Statement) changeOfTemporary() func(context.Context) (wire.OK, error) {
	if !s.Temporary.Exist() {
		return nil
	}
	if stmt, ok := s.Node.(*ast.TruncateTableStmt); ok && s.isTemporary(stmt.Table) {
		return func(ctx context.Context) (wire.OK, error) { return s.truncateTemporary(ctx, stmt.Table) }
	}
	alter, err := alteration(s.Node)
	if alter == nil || err != nil || !s.isTemporary(alter.Table) {
		return nil
	}
	return func(ctx context.Context) (wire.OK, error) { return s.alterTemporary(ctx, alter) }
}

// truncateTemporary commits the open transaction, as MySQL does for all but CREATE and DROP.
func (s *Statement) truncateTemporary(ctx context.Context, name *ast.TableName) (wire.OK, error) {
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	warnings, err := s.Temporary.catalog().Truncate(ctx, s.DB, name)
	s.warn(warnings)
	return wire.OK{}, err
}

// createTemporary is CREATE TEMPORARY TABLE. The rows of a SELECT are part of the open transaction.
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
		if model.Selected, err = s.selected(stmt.Select); err != nil {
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
	ok, err := s.fill(stmt, model.Selected, nil)
	if err != nil {
		s.cleanUp(ctx, "cannot drop a temporary table that was not filled", func(ctx context.Context) error {
			_, err := own.DropTables(ctx, s.DB, &ast.DropTableStmt{Tables: []*ast.TableName{stmt.Table}})
			return err
		})
	}
	return ok, err
}

// cleanUp does what has to be done even if the client has gone. It logs what goes wrong, as the statement has a result already.
func (s *Statement) cleanUp(ctx context.Context, failure string, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		s.Log.Warn(failure, "connection", s.Conn, "err", err)
	}
}

// createLikeTemporary makes a table of the schema like a temporary one, by the text of its definition.
func (s *Statement) createLikeTemporary(ctx context.Context, stmt *ast.CreateTableStmt) (wire.OK, error) {
	like, err := s.Temporary.Find(s.dbOf(stmt.ReferTable), stmt.ReferTable.Name.O)
	if err != nil {
		return wire.OK{}, err
	}
	text, err := schema.CreateTableTextIn(like, 0, s.Now.Location())
	if err != nil {
		return wire.OK{}, err
	}
	node, err := s.ProgramOptions(&schema.Origin{Charset: mysql.DefaultCharset, Collate: mysql.DefaultCollationName}).Parse(text)
	if err != nil {
		return wire.OK{}, err
	}
	create := node.(*ast.CreateTableStmt)
	create.Table, create.IfNotExists, create.TemporaryKeyword = stmt.Table, stmt.IfNotExists, ast.TemporaryNone
	return s.with(create).change(ctx)
}

// dropTables is DROP TABLE where some tables may be temporary. With TEMPORARY no others are dropped, and the transaction goes on.
func (s *Statement) dropTables(ctx context.Context, stmt *ast.DropTableStmt) (wire.OK, error) {
	own, others := *stmt, *stmt
	own.Tables, others.Tables, own.TemporaryKeyword = nil, nil, ast.TemporaryNone
	for _, name := range stmt.Tables {
		if stmt.TemporaryKeyword == ast.TemporaryLocal || s.isTemporary(name) {
			own.Tables = append(own.Tables, name)
		} else {
			others.Tables = append(others.Tables, name)
		}
	}
	if stmt.TemporaryKeyword != ast.TemporaryLocal {
		if err := s.Txn.Commit(ctx); err != nil {
			return wire.OK{}, err
		}
	}
	if len(others.Tables) > 0 {
		if ok, err := s.with(&others).change(ctx); err != nil {
			return ok, err
		}
	}
	if len(own.Tables) == 0 {
		return wire.OK{}, nil
	}
	warnings, err := s.Temporary.catalog().DropTables(ctx, s.DB, &own)
	s.warn(warnings)
	return wire.OK{}, err
}

// namesTemporary finds a temporary table in a query.
func (s *Statement) namesTemporary(query ast.Node) *ast.TableName {
	if !s.Temporary.Exist() || query == nil {
		return nil
	}
	v := &temporaryNames{s: s}
	query.Accept(v)
	return v.found
}

type temporaryNames struct {
	s     *Statement
	found *ast.TableName
}

// Enter implements ast.Visitor.
func (v *temporaryNames) Enter(n ast.Node) (ast.Node, bool) {
	if name, ok := n.(*ast.TableName); ok && v.s.isTemporary(name) {
		v.found = name
	}
	return n, v.found != nil
}

// Leave implements ast.Visitor.
func (v *temporaryNames) Leave(n ast.Node) (ast.Node, bool) { return n, true }
