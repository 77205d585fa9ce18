package ddl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Materializer checks materialized views and computes their stored rows.
type Materializer interface {
	// Settings returns the session's values of schema.DefinitionVariables.
	Settings() []schema.Setting
	// Check fails if the query of a view cannot be maintained.
	Check(view *schema.Table) error
	// Refresh brings the stored rows of a view up to the present. If complete is set, it computes all of them again.
	Refresh(ctx context.Context, view int64, complete bool) error
}

// createMaterializedView creates a view and builds its stored rows. The view is readable during the build, and is dropped if that
// fails or is cancelled, unless it has replaced another.
func (s *Statement) createMaterializedView(ctx context.Context, stmt *ast.CreateViewStmt) (wire.OK, error) {
	switch name := s.findTemporary(stmt.Select); {
	case name != nil:
		return wire.OK{}, schema.NewError(mysql.ErrViewSelectTmptable, name.Name.O)
	case stmt.Algorithm != ast.AlgorithmUndefined:
		return wire.OK{}, schema.NotSupported("ALGORITHM of a materialized view")
	case dialect.CheckOption(s.Text, s.Mode) != "":
		return wire.OK{}, schema.NewError(mysql.ErrViewNonupdCheck, s.dbOf(stmt.ViewName), stmt.ViewName.Name.O)
	}
	return s.commitAndRun(ctx, func(ctx context.Context) error {
		return s.defineView(stmt, func(columns []*schema.Column, text string) error {
			db, name, m := s.dbOf(stmt.ViewName), stmt.ViewName.Name.O, &schema.Materialization{Settings: s.Views.Settings()}
			def := &schema.View{Select: text, Collate: schema.ConnectionCollation(ctx), Materialized: m}
			if err := s.Views.Check(&schema.Table{DB: db, Name: name, View: def}); err != nil {
				return err
			}
			replaces := s.Catalog.Current().Entry(db, name) != nil
			if err := s.Catalog.CreateMaterializedView(ctx, s.DB, stmt, columns, text, s.User.Plain(), m); err != nil {
				return err
			}
			view, err := s.materializedView(stmt.ViewName)
			if err != nil {
				return err
			}
			if err = s.Views.Refresh(ctx, view.ID, true); err != nil && !replaces {
				err = errors.Join(err, s.abandonView(ctx, view))
			}
			return err
		})
	})
}

// abandonWait bounds the wait for the readers of a view whose creation has failed.
const abandonWait = time.Minute

// abandonView drops a view that the statement has created, even if ctx is done.
func (s *Statement) abandonView(ctx context.Context, view *schema.Table) error {
	if s.Catalog.Current().ByID(view.ID) == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abandonWait)
	defer cancel()
	name := &ast.TableName{Schema: ast.NewCIStr(view.DB), Name: ast.NewCIStr(view.Name)}
	drop := &ast.DropTableStmt{IsView: true, IfExists: true, Tables: []*ast.TableName{name}}
	if _, err := s.Catalog.DropTables(ctx, s.DB, drop); err != nil {
		return fmt.Errorf("drop the unfinished materialized view: %w", err)
	}
	return nil
}

// materializedView resolves a name that must be that of a materialized view.
func (s *Statement) materializedView(name *ast.TableName) (*schema.Table, error) {
	t, err := s.Catalog.Current().Table(s.dbOf(name), name.Name.O)
	if err == nil && !t.IsMaterialized() {
		return nil, schema.NewError(mysql.ErrWrongObject, t.DB, t.Name, "MATERIALIZED VIEW")
	}
	return t, err
}

func (s *Statement) dropMaterializedViews(ctx context.Context, stmt *ast.DropTableStmt) (wire.OK, error) {
	for _, name := range stmt.Tables {
		if s.Catalog.Current().Entry(s.dbOf(name), name.Name.O) == nil {
			continue // DROP VIEW reports it
		}
		if _, err := s.materializedView(name); err != nil {
			return wire.OK{}, err
		}
	}
	return s.with(stmt).permanentChange(ctx)
}

func (s *Statement) refreshView(ctx context.Context, stmt *dialect.RefreshViewStmt) (wire.OK, error) {
	return s.commitAndRun(ctx, func(ctx context.Context) error {
		view, err := s.materializedView(stmt.View)
		if err != nil {
			return err
		}
		return s.Views.Refresh(ctx, view.ID, stmt.Complete)
	})
}
