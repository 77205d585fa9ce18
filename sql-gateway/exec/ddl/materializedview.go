package ddl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// applySettings replaces the session's settings of a new view with those that its statement names.
func applySettings(m *schema.Materialization, named map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(named)) {
		if !slices.Contains(schema.CopiedVariables, name) {
			return schema.NotSupported("%s as a setting of a materialized view", name)
		}
		variable, _ := sysvar.Lookup(name)
		value, _, err := variable.Check(named[name])
		if err != nil {
			return err
		}
		if name == "time_zone" { // SYSTEM may differ between gateways
			value = scalar.ZoneName(sysvar.ZoneOrSystem(value))
		}
		m.Settings[slices.Index(schema.DefinitionVariables, name)].Value = value
	}
	return nil
}

// buildView builds the stored rows of a new materialized view. The view is readable during the build, and is dropped if that fails
// or is cancelled, unless it has replaced another.
func (s *Statement) buildView(ctx context.Context, name *ast.TableName, replaces bool) error {
	view, err := s.materializedView(name)
	if err != nil {
		return err
	}
	if err = s.Maintainer.Refresh(ctx, view.ID, true); err != nil && !replaces {
		err = errors.Join(err, s.abandonView(ctx, view))
	}
	return err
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
	if _, err := s.Catalog.DropTables(ctx, drop); err != nil {
		return fmt.Errorf("drop the unfinished materialized view: %w", err)
	}
	return nil
}

// materializedView resolves a name that must be that of a materialized view.
func (s *Statement) materializedView(name *ast.TableName) (*schema.Table, error) {
	t, err := s.Catalog.Current().Table(name.Schema.O, name.Name.O)
	if err == nil && !t.IsMaterialized() {
		return nil, schema.NewError(mysql.ErrWrongObject, t.DB, t.Name, "MATERIALIZED VIEW")
	}
	return t, err
}

func (r *resolver) resolveDropMaterialized(stmt *ast.DropTableStmt) action {
	drop := r.resolveDropTables(stmt)
	for _, name := range stmt.Tables {
		if r.Catalog.Current().Entry(name.Schema.O, name.Name.O) != nil { // else DROP VIEW reports it
			_, err := r.materializedView(name)
			r.check(err)
		}
	}
	return drop
}

func (s *Statement) refreshView(ctx context.Context, stmt *dialect.RefreshViewStmt) error {
	view, err := s.materializedView(stmt.View)
	if err != nil {
		return err
	}
	return s.Maintainer.Refresh(ctx, view.ID, stmt.Complete)
}
